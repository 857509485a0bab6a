import WeirSyntax

/// The kinds of the tables that an SQL statement reads or changes, also through subqueries in `from` and `with`.
struct QueryTables {
  private struct Kinds: OptionSet {
    let rawValue: UInt8

    static let script = Kinds(rawValue: 1)
    static let timeSeries = Kinds(rawValue: 2)
  }

  let span: SourceSpan
  private var kinds: Kinds = []
  /// Whether a statement around this one, or one of its subqueries, has a time-series table.
  private var isBesideTimeSeries: Bool
  /// The tables of `with` that the statement and its subqueries see.
  private var commonTables: [String: Kinds]
  private let variables: Set<String>
  /// Whether the statement runs later, so that a name which means nothing yet may become any table.
  private let isLater: Bool
  private let lowerer: Lowerer
  private let scope: Scope

  init(_ query: Ambiguity.Query, within outer: QueryTables?, isLater: Bool, _ lowerer: Lowerer, _ scope: Scope) {
    self.isLater = isLater
    span = query.statement.span
    commonTables = outer?.commonTables ?? [:]
    variables = query.variables
    self.lowerer = lowerer
    self.scope = scope
    isBesideTimeSeries = outer.map { $0.isBesideTimeSeries || $0.kinds.contains(.timeSeries) } ?? false
    kinds = kinds(of: query.statement)
    if kinds.isEmpty { kinds = outer?.kinds ?? [] }
    // An `update` of an ordinary table is a statement of the script language, also for the lexer.
    if case .update = query.statement.kind { return }
    guard outer == nil, kinds == .script else { return }
    var words = NameCollector()
    words.visit(query.statement)
    for subquery in words.subqueries where kinds(of: subquery).contains(.timeSeries) { isBesideTimeSeries = true }
  }

  /// Nil if neither the statement nor one around it has a table.
  var reading: SQLReading? {
    switch kinds {
    case []: nil
    case .script: isBesideTimeSeries ? .mixed : .script
    case .timeSeries: .timeSeries
    default: .mixed
    }
  }

  /// Whether the statement itself has ordinary tables, and no others.
  var areOrdinary: Bool { kinds == .script }

  private mutating func kinds(of statement: Statement) -> Kinds {
    switch statement.kind {
    case .expression(let expression):
      guard case .select(let query) = expression.kind else { return [] }
      return kinds(of: query)
    case .update(let update): return kinds(of: update.source) ?? kinds(ofTable: update.table)
    case .delete(let delete): return kinds(of: delete.source) ?? kinds(ofTable: delete.table)
    case .insert(let insert) where insert.targets.count == 1 && insert.targets[0].subtable == nil:
      return kinds(ofTable: lowerer.withColumnList(insert.targets[0], scope).table)
    default: return lowerer.isTimeSeries(statement, scope) ? .timeSeries : .script
    }
  }

  private mutating func kinds(of query: SelectStatement) -> Kinds {
    for table in query.commonTables { commonTables[table.name.text] = kinds(of: table.query) }
    var all = kinds(of: query.source) ?? []
    for operation in query.setOperations { all.formUnion(kinds(of: operation.query)) }
    return all
  }

  private mutating func kinds(of source: TableSource?) -> Kinds? {
    switch source?.kind {
    case nil: return nil
    case .table(let table): return kinds(ofTable: table)
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return (kinds(of: left) ?? []).union(kinds(of: right) ?? [])
    }
  }

  private mutating func kinds(ofTable table: Expression) -> Kinds {
    switch table.kind {
    case .select(let query): return kinds(of: query)
    case .inlineTable: return .timeSeries
    case .name(let name):
      if let common = commonTables[name.text] { return common }
      if variables.contains(name.text) || isLater && !lowerer.knowsTimeSeriesTable(name.text) { return .script }
    case .member(let base, _): if base.plainName.map(variables.contains) == true { return .script }
    case .call(let function, let arguments) where function.plainName.flatMap(JoinMethod.init(rawValue:)) != nil:
      var all: Kinds = []
      for side in arguments.prefix(2).compactMap(\.value) { all.formUnion(kinds(ofTable: side)) }
      return all
    default: break
    }
    return lowerer.timeSeriesTable(table, scope) == nil ? .script : .timeSeries
  }
}
