extension TreePrinter {
  func tableText(_ statement: Statement) -> String {
    switch statement.kind {
    case .insert(let insert): "insert into " + insert.targets.map(text).joined(separator: " ")
    case .update(let update): text(update)
    case .delete(let delete): text(delete)
    case .createTable(let create): text(create)
    case .createSubtables(let subtables):
      (subtables[0].columnSources == nil ? "create table " : "create vtable ")
        + subtables.map(text).joined(separator: " ")
    case .createDatabase(let create): text(create)
    case .createNamed(let create) where create.table != nil: tsmaText(create)
    case .createNamed(let create):
      "create \(create.replaces ? "or replace " : "")\(create.kind) \(condition(create.ifNotExists))\(text(create.name))"
        + options(create.options)
        + topicText(create) + indexText(create)
    case .alterTable(let alter):
      "alter \(alter.isVirtual ? "vtable" : "table") \(text(alter.table)) "
        + alter.changes.map(text).joined(separator: ", ") + furtherTagsText(alter)
    case .drop(let drop):
      "drop \(drop.kind.rawValue) \(drop.ifExists ? "if exists " : "")\(drop.isForced ? "force " : "")"
        + drop.names.map(text).joined(separator: drop.kind == .consumerGroup ? " on " : ", ")
    case .show(let show): text(show)
    case .describe(let name): "describe \(text(name))"
    default: streamText(statement)
    }
  }

  private func text(_ target: InsertStatement.Target) -> String {
    let columns =
      target.columns.isEmpty
      ? "" : " (" + target.columns.map { isExact ? word($0) : columnName($0.text) }.joined(separator: ",") + ")"
    let rows =
      switch target.rows {
      case .values(let groups): "values " + groups.map { "(" + list($0, separator: ", ") + ")" }.joined(separator: ", ")
      case .query(let query): text(query)
      case .table(let table): text(table)
      case .file(let name): "file \(text(name))"
      }
    // The arguments of a call would be a list of columns.
    let isCall: Bool = if case .call = target.table.kind { isExact } else { false }
    return (isCall ? "(\(text(target.table)))" : text(target.table)) + (target.subtable.map { " " + text($0) } ?? "")
      + columns + " " + rows
  }

  private func text(_ clause: SubtableClause) -> String { text(clause, sources: [:]) }

  private func text(_ clause: SubtableClause, sources: [Int: SourceDefinition]) -> String {
    let names = clause.tagNames.isEmpty ? "" : " (" + clause.tagNames.map(word).joined(separator: ",") + ")"
    let values: [String] = clause.tagValues.enumerated().map { index, value in
      sources[index].map { ($0.name == nil ? "from " : "") + sourceText($0) } ?? text(value)
    }
    return "using \(text(clause.superTable))\(names) tags (\(values.joined(separator: ", ")))"
      + wordOptions(clause.options)
  }

  private func sourceText(_ definition: SourceDefinition) -> String {
    (definition.name.map { columnName($0.text) + " from " } ?? "") + text(definition.source)
  }

  private func wordOptions(_ options: [Argument]) -> String {
    options.map { " \($0.keyword?.text ?? "") \($0.value.map { text($0) } ?? "")" }.joined()
  }

  private func tsmaText(_ create: CreateNamedStatement) -> String {
    let table: String = create.table.map { text($0) } ?? ""
    return "create \(create.kind) \(condition(create.ifNotExists))\(text(create.name)) on \(table)"
      + wordOptions(create.options)
  }

  private func text(_ update: UpdateStatement) -> String {
    let table = text(update.table) + (update.alias.map { " as \(word($0))" } ?? "")
    let head = update.setsTags ? "alter table using \(table) set tag " : "update \(table) set "
    var parts = [head + update.settings.map(text).joined(separator: ",")]
    if let source = update.source { parts.append("from \(text(source))") }
    if !update.conditions.isEmpty { parts.append("where \(list(update.conditions))") }
    if let grouping = update.grouping { parts.append(text(grouping)) }
    if let having = update.having { parts.append("having \(text(having))") }
    return parts.joined(separator: " ")
  }

  private func text(_ setting: UpdateStatement.Setting) -> String { "\(text(setting.column)) = \(text(setting.value))" }

  private func text(_ delete: DeleteStatement) -> String {
    var parts = [
      delete.source.map { "delete \(text(delete.table)) from \(text($0))" } ?? "delete from \(text(delete.table))"
    ]
    if let alias = delete.alias { parts.append("as \(word(alias))") }
    if !delete.conditions.isEmpty { parts.append("where \(list(delete.conditions))") }
    if let grouping = delete.grouping { parts.append(text(grouping)) }
    if let having = delete.having { parts.append("having \(text(having))") }
    return parts.joined(separator: " ")
  }

  func text(_ name: QualifiedName) -> String {
    name.parts.map { $0.isQuoted ? quoted($0.text) : $0.text }.joined(separator: ".")
  }

  private func condition(_ ifNotExists: Bool) -> String { ifNotExists ? "if not exists " : "" }

  /// Words without a value stand without commas.
  private func options(_ options: [Argument]) -> String {
    var result = ""
    for option in options {
      if option.value == nil, let word = option.keyword {
        result += " \(word.text)"
      } else {
        result += (result.isEmpty ? " " : ", ") + text([option])
      }
    }
    return result
  }

  private func text(_ create: CreateTableStatement) -> String {
    let word =
      switch create.kind {
      case .table: "table"
      case .superTable: "stable"
      case .virtualTable: "vtable"
      case .temporary: "local temporary table"
      }
    var result = "create \(word) \(condition(create.ifNotExists))\(text(create.name)) (\(columns(create.columns)))"
    if !create.tags.isEmpty { result += " tags (\(columns(create.tags)))" }
    if !create.partitionedBy.isEmpty { result += " partitioned by \(list(create.partitionedBy, separator: ", "))" }
    return result + options(create.options)
  }

  private func columns(_ columns: [ColumnDefinition]) -> String { columns.map(text).joined(separator: ", ") }

  private func text(_ column: ColumnDefinition) -> String {
    var plain = "\(columnName(column.name.text)) \(text(column.type))"
    if let source = column.source { plain += " from \(text(source))" }
    if let value = column.value { plain += " = \(text(value))" }
    if !column.options.isEmpty { plain += "[\(text(column.options))]" }
    return column.isKey ? plain + " primary key" : plain
  }

  func text(_ table: InlineTable) -> String {
    switch table.rows {
    case .values(let groups):
      let rows = groups.map { "(" + list($0, separator: ", ") + ")" }
      return "text(\(columns(table.columns))) values \(rows.joined(separator: " "))"
    case .file(let path, let hasHeader, let delimiter):
      let options = "header=\(hasHeader), delimiter=\(quoted(delimiter))"
      return "file(\(text(path)), \(quoted(columns(table.columns))), \(options))"
    }
  }

  private func furtherTagsText(_ alter: AlterTableStatement) -> String {
    alter.furtherTags.map { table, settings in
      // A name in double quotes would continue the value before it.
      let name = table.parts.map { $0.isQuoted ? "`\($0.text)`" : $0.text }.joined(separator: ".")
      return " \(name) \(text(AlterTableStatement.Change.setTags(settings)))"
    }.joined()
  }

  private func indexText(_ create: CreateNamedStatement) -> String {
    create.indexed.map { " on \(text($0.table)) (\($0.tag.text))" } ?? ""
  }

  private func text(_ subtable: CreateSubtable) -> String {
    if let file = subtable.file {
      let names = subtable.clause.tagNames.map(\.text).joined(separator: ",")
      return "\(condition(subtable.ifNotExists))using \(text(subtable.name)) (\(names)) file \(text(file))"
    }
    let sources = subtable.columnSources ?? []
    let columns = sources.isEmpty ? "" : " (" + sources.map(sourceText).joined(separator: ", ") + ")"
    return "\(condition(subtable.ifNotExists))\(text(subtable.name))\(columns) "
      + text(subtable.clause, sources: subtable.tagSources)
  }

  private func text(_ create: CreateDatabaseStatement) -> String {
    var result = "create database \(condition(create.ifNotExists))\(text(create.name))"
    if !create.partitionedBy.isEmpty { result += " partitioned by \(list(create.partitionedBy, separator: ", "))" }
    return result + options(create.options)
  }

  private func text(_ change: AlterTableStatement.Change) -> String {
    switch change {
    case .addColumns(let added): "add " + columns(added)
    case .dropColumns(let names): "drop " + names.map(\.text).joined(separator: ", ")
    case .renameColumn(let old, let new): "rename \(old.text) to \(new.text)"
    case .modifyColumn(let column): "modify \(text(column))"
    case .setCompression(let name, let options): "modify column \(name.text)" + wordOptions(options)
    case .addTag(let tag): "add tag \(text(tag))"
    case .dropTag(let name): "drop tag \(name.text)"
    case .renameTag(let old, let new): "rename tag \(old.text) \(new.text)"
    case .modifyTag(let tag): "modify tag \(text(tag))"
    case .setTags(let settings): "set tag " + settings.map(text).joined(separator: ", ")
    case .setSource(let name, let source): "alter column \(name.text) set \(source.map { text($0) } ?? "null")"
    case .options(let options): text(options)
    }
  }

  private func text(_ show: ShowStatement) -> String {
    let names = show.names.map(text).joined(separator: " ")
    if !show.columns.isEmpty {
      let columns: [String] = show.columns.map { text(QualifiedName(parts: [$0])) }
      let tables: [String] = show.names.map { " from \(text($0))" }
      return "show table tags \(columns.joined(separator: ", "))\(tables.joined())"
    }
    return "show " + show.words.joined(separator: " ") + (names.isEmpty ? "" : " \(names)")
      + (show.pattern.map { " like \(text($0))" } ?? "")
  }
}

extension TreePrinter {
  private func topicText(_ create: CreateNamedStatement) -> String {
    guard let source = create.topicSource else { return create.query.map { " as " + text($0) } ?? "" }
    let conditions: [String] = (create.query?.conditions ?? []).map { text($0) }
    return " as \(source.isDatabase ? "database" : "stable") \(text(source.name))"
      + (conditions.isEmpty ? "" : " where " + conditions.joined(separator: ", "))
  }
}
