import WeirStorage
import WeirSyntax
import WeirTables

// `create database`, `create table` and `drop` of databases on disk, which are named by a path in quotes.
extension Lowerer {
  /// Nil for a database of another kind.
  func lowerCreateDatabase(_ create: CreateDatabaseStatement, _ scope: Scope, at span: SourceSpan) -> Action? {
    guard !create.partitionedBy.isEmpty, let database = storedName(create.name.parts, isNew: true) else { return nil }
    var levels: [CreateDatabaseAction.Level] = []
    for expression in create.partitionedBy {
      guard case .call(let word, let arguments) = expression.kind, let name = word.plainName,
        let kind = PartitionScheme.Kind(named: name), arguments.count == 1, let value = arguments[0].value
      else {
        return failedAction(
          .syntax, "a partition scheme is VALUE(…), RANGE(…), LIST(…) or HASH([type, count])", at: expression.span)
      }
      levels.append((kind, lower(value, scope)))
    }
    let options = lowerOptions(create.options, among: ["engine", "atomic", "chunkGranularity"], scope)
    return CreateDatabaseAction(
      database, levels: levels, options: options, ifNotExists: create.ifNotExists, span: span)
  }

  /// Nil for a table that is not in a database on disk.
  func lowerCreateDatabaseTable(_ create: CreateTableStatement, _ scope: Scope, at span: SourceSpan) -> Action? {
    guard create.tags.isEmpty, let database = storedName(create.name.qualifiers) else { return nil }
    let columns = create.columns.compactMap(columnType)
    guard columns.count == create.columns.count else { return EmptyAction(span: span) }
    let known: Set = [
      "sortColumns", "keepDuplicates", "comment", "sortKeyMappingFunction", "softDelete", "indexes", "latestKeyCache",
      "compressHashSortKey", "encryptMode", "primaryKey",
    ]
    let options = lowerOptions(create.options, among: known, scope)
    return CreateDatabaseTableAction(
      database, create.name.last.text, columns, comments: create.columns.map { lowerOption("comment", $0, scope) },
      indexes: create.columns.map { lowerOption("indexes", $0, scope) },
      constraints: create.columns.compactMap { column in
        let words = constraint(of: column, besides: ["comment", "compress", "indexes", "null"])
        return words.map { "the `\($0)` of `\(column.name.text)`" }
      },
      partitionColumns: create.partitionedBy.map(partitionColumn),
      options: options,
      ifNotExists: create.ifNotExists, span: span)
  }

  /// The name of a partitioning column, or the text of a call such as `f(column)`.
  private func partitionColumn(_ expression: Expression) -> String {
    if case .quotedColumn(let name) = expression.kind { return name }
    if case .constant(.string(let literal)) = expression.kind { return literal.text }
    return expression.plainName ?? TreePrinter.metacode.text(expression)
  }

  /// Nil for what is not on disk.
  func lowerDropStored(_ drop: DropStatement, at span: SourceSpan) -> Action? {
    let names: [(StoredName?, String?)]
    switch drop.kind {
    case .database: names = drop.names.map { (storedName($0.parts), nil) }
    case .table: names = drop.names.map { (storedName($0.qualifiers), $0.last.text) }
    default: return nil
    }
    let known = names.compactMap { database, table in database.map { (database: $0, table: table) } }
    return known.count == names.count ? DropStoredAction(known, ifExists: drop.ifExists, span: span) : nil
  }

  private func lowerOption(_ name: String, _ column: ColumnDefinition, _ scope: Scope) -> Node? {
    column.options.first { $0.keyword?.text.lowercased() == name }?.value.map { lower($0, scope) }
  }

  private func lowerOptions(_ options: [Argument], among known: Set<String>, _ scope: Scope) -> [String: Node] {
    var nodes: [String: Node] = [:]
    for option in options {
      guard let name = option.keyword, let value = option.value else { continue }
      guard let word = known.first(where: { $0.lowercased() == name.text.lowercased() }) else {
        report(
          ScriptError(.unsupported, "there is no option `\(name.text)` of databases and tables on disk", at: name.span))
        continue
      }
      nodes[word] = lower(value, scope)
    }
    return nodes
  }
}

extension PartitionScheme.Kind {
  fileprivate init?(named name: String) {
    guard let kind = [PartitionScheme.Kind.value, .range, .list, .hash].first(where: { $0.name == name.uppercased() })
    else { return nil }
    self = kind
  }
}
