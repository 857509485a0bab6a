import WeirStorage
import WeirSyntax
import WeirTables

// `create table`, `alter table` and `drop table` of tables in memory.
extension Lowerer {
  /// Nil for a statement that makes, changes or drops something else.
  func lowerTableDefinition(_ statement: Statement, _ scope: Scope) -> Action? {
    let span = statement.span
    switch statement.kind {
    case .createDatabase(let create): return lowerCreateDatabase(create, scope, at: span)
    case .createTable(let create):
      if let action = lowerCreateDatabaseTable(create, scope, at: span) { return action }
      guard create.name.parts.count == 1 else {
        return failedAction(
          .name, "there is no database or schema `\(create.name.parts[0].text)`", at: create.name.span,
          hint: "`create database` makes one")
      }
      guard create.partitionedBy.isEmpty else {
        return failedAction(
          .unsupported, "a table in memory is not partitioned by this statement", at: span,
          hint: "name a database, as in `create table \"dfs://db\".\"\(create.name.last.text)\" …`")
      }
      guard create.kind != .superTable, create.tags.isEmpty else { return nil }
      if let error = create.columns.lazy.compactMap(constraintError).first { return failedAction(error) }
      let name = create.name.last.text
      let columns = create.columns.compactMap(columnType)
      guard columns.count == create.columns.count else { return EmptyAction(span: span) }
      return CreateTableAction(
        columns, place: place(name, scope, at: create.name.span), ifNotExists: create.ifNotExists,
        lastingName: scope.isTopLevel && create.kind == .table ? name : nil, span: span)
    case .alterTable(let alter):
      let name = alter.table.parts.dropFirst().reduce(
        Expression(.name(Name(alter.table.parts[0].text)), span: alter.table.parts[0].span)
      ) { Expression(.member($0, .name($1)), span: alter.table.span) }
      let changes = alter.changes.compactMap { tableChange($0) }
      guard changes.count == alter.changes.count else { return nil }
      return AlterTableAction(queries.lowerChangedTable(name, scope), changes, span: span)
    case .drop(let drop):
      if let action = lowerDropStored(drop, at: span) { return action }
      guard drop.kind == .table, drop.names.allSatisfy({ $0.parts.count == 1 }) else { return nil }
      scope.tableParameters.values.formUnion(drop.names.map(\.last.text))
      return DropTableAction(drop.names.map(\.last.text), ifExists: drop.ifExists, scope: scope, span: span)
    default: return nil
    }
  }

  /// What other databases say of a column behind its type, and a table in memory cannot hold to.
  private func constraintError(_ column: ColumnDefinition) -> ScriptError? {
    guard let words = constraint(of: column, besides: ["comment", "compress"]) else { return nil }
    return ScriptError(
      .unsupported, "a table in memory has no `\(words)` of a column", at: column.name.span,
      hint: column.isKey ? "`keyedTable(`id, …)` makes a table with a key" : nil)
  }

  /// The words of the first option of a column that is not among the known ones, such as `not null`.
  func constraint(of column: ColumnDefinition, besides known: Set<String>) -> String? {
    let option = column.options.lazy.compactMap { $0.keyword?.text.lowercased() }.first { !known.contains($0) }
    return column.isKey ? "primary key" : option == "not" ? "not null" : option
  }

  func columnType(_ column: ColumnDefinition) -> TableColumnType? {
    elementType(column.type).map {
      TableColumnType(name: column.name.text, type: $0.type, scale: $0.scale, isArray: column.type.isArray)
    }
  }

  /// The element type with this name; reports an error and gives nil when there is none.
  package func elementType(_ name: TypeName) -> (type: ElementType, scale: Int)? {
    if let type = name.elementType { return type }
    report(ScriptError(.type, "there is no type `\(name.words.joined(separator: " "))`", at: name.span))
    return nil
  }

  private func tableChange(_ change: AlterTableStatement.Change) -> AlterTableAction.Change? {
    switch change {
    case .addColumns(let columns):
      let types = columns.compactMap(columnType)
      return types.count == columns.count ? .add(types) : nil
    case .dropColumns(let names): return .drop(names.map(\.text))
    case .renameColumn(let old, let new): return .rename(old.text, to: new.text)
    default: return nil
    }
  }
}
