import WeirRuntime
import WeirSeries
import WeirSyntax

/// One `select` with what the rules can know of its sources before it runs.
struct CheckedQuery {
  struct Column {
    var name: String
    /// The alias or name of its table.
    var table: String?
    /// Nil when it is not known.
    var type: DataType?
    var isTag = false
    /// Whether it may be the timestamp of a table's key.
    var mayBeKey = true
  }

  let select: SelectStatement
  /// Whether it belongs to a stream.
  var isOfStream = false
  /// The source, if that is one table.
  private(set) var table: SeriesSite.Found?
  /// The known columns of all sources.
  private(set) var columns: [Column] = []
  private(set) var joins: [CheckedJoin] = []
  /// Every expression and subexpression, without those within subqueries.
  private(set) var parts: [Expression] = []

  init(_ select: SelectStatement, _ check: PortabilityCheck) {
    self.select = select
    if case .table(let expression) = select.source?.kind { table = expression.tableName.flatMap(check.table) }
    if let source = select.source { add(source, check) }
    parts = (select.rowExpressions + (select.window?.expressions ?? []) + joins.compactMap(\.on)).flatMap(\.sqlParts)
  }

  private mutating func add(_ source: TableSource, _ check: PortabilityCheck) {
    switch source.kind {
    case .table(let expression):
      let alias = source.alias?.seriesText
      if let query = expression.subquery { return columns += CheckedQuery(query, check).results(as: alias) }
      guard let name = expression.tableName, let found = check.table(name) else { return }
      let rows =
        switch found {
        case .table(let table): SeriesSource(table, name: alias)
        case .family(let family): SeriesSource(family, name: alias)
        }
      columns += rows.columns.enumerated().map { index, column in
        Column(
          name: column.name, table: column.table, type: column.type, isTag: index >= rows.valueCount,
          mayBeKey: index == 0)
      }
    case .join(_, let left, let right, _, _), .product(let left, let right):
      add(left, check)
      add(right, check)
      joins.append(CheckedJoin(source, left, right, check))
    }
  }

  private func results(as alias: String?) -> [Column] {
    select.items.flatMap { item -> [Column] in
      guard let name = (item.aliases.first ?? item.columnName)?.seriesText else { return [] }
      let type = select.setOperations.isEmpty ? type(of: item.expression) : nil
      return [Column(name: name, table: alias, type: type, mayBeKey: type == nil || type == .timestamp)]
    }
  }

  var isOnSuperTable: Bool { if case .family = table { true } else { false } }

  var keys: [SelectItem] { select.partition + select.grouping.flatMap(\.keys) }

  /// The known columns that an expression names: several if the name is ambiguous.
  func columns(named expression: Expression) -> [Column] {
    guard let (table, name) = expression.columnReference else { return [] }
    // An alias may hide a column.
    if table == nil, let item = select.aliases[name], !item.span.range.contains(Int(expression.span.start)) {
      return []
    }
    return columns.filter { $0.name == name && (table == nil || $0.table?.lowercased() == table) }
  }

  func column(_ expression: Expression) -> Column? {
    let found = columns(named: expression)
    return found.count == 1 ? found[0] : nil
  }

  /// The type that TDengine gives to an expression; nil for null, and when it is not known.
  func type(of expression: Expression) -> DataType? {
    switch expression.kind {
    case .constant(.bool): return .bool
    case .constant(.duration): return .bigint
    case .constant(.number(let literal)): return literal.bigint != nil || expression.isDuration ? .bigint : .double
    case .constant(.string) where expression.seriesName == nil: return .text
    case .tuple(let members) where members.count == 1: return members[0].flatMap(type)
    case .cast(_, let name): return DataType(known: name)
    case .comparisons, .between, .isNull, .unary(.not, _): return .bool
    case .binary(let operation, let left, let right):
      guard operation.isArithmetic else { return operation.level == .comparison ? .bool : nil }
      guard let first = type(of: left), let second = type(of: right) else { return nil }
      guard first == .timestamp || second == .timestamp else {
        return left.isDuration || right.isDuration ? nil : .double
      }
      let isShift = [.add, .subtract].contains(operation) && (first.form.isInteger || second.form.isInteger)
      return isShift ? .timestamp : .double
    case .call:
      guard let call = expression.call else { return nil }
      return FunctionSignature.resultType(of: call.name) { call.arguments.operands.first.flatMap(type) }
    default: return column(expression)?.type
    }
  }
}

/// A join, or two sources with a comma between them.
struct CheckedJoin {
  let source: TableSource
  let sides: [TableSource]
  /// The sides that are subqueries.
  let subqueries: [CheckedQuery]
  /// The precisions of the sides that are known tables.
  let precisions: [TimePrecision]

  init(_ source: TableSource, _ left: TableSource, _ right: TableSource, _ check: PortabilityCheck) {
    self.source = source
    sides = [left, right]
    let tables = sides.compactMap(\.expression)
    subqueries = tables.compactMap(\.subquery).map { CheckedQuery($0, check) }
    precisions = tables.compactMap(\.tableName).compactMap { check.database(of: $0)?.precision }
  }

  var kind: JoinKind { if case .join(let kind, _, _, _, _) = source.kind { kind } else { .inner } }
  var on: Expression? { if case .join(_, _, _, let on, _) = source.kind { on } else { nil } }
}

extension DataType {
  /// Nil for an invalid type, which the statement reports when it runs.
  init?(known name: TypeName) {
    do { try self.init(name) } catch { return nil }
  }
}

extension BinaryOperator {
  var isArithmetic: Bool { [.add, .subtract, .multiply, .divide, .ratio, .modulo].contains(self) }
}

extension Expression {
  var subquery: SelectStatement? {
    switch kind {
    case .select(let query), .exists(let query), .quantified(_, let query): query
    default: nil
    }
  }

  /// `10s`, `1h`
  var duration: DurationLiteral? {
    switch kind {
    case .constant(.duration(let literal)): literal
    case .constant(.number(let literal)) where literal.bigint == nil: literal.duration
    default: nil
    }
  }

  /// The operands of an operation of time-series SQL, without the names of functions.
  var sqlOperands: [Expression] {
    switch kind {
    case .call(_, let arguments): arguments.operands
    case .infix(let left, _, let right): [left] + right.listed
    case .unary, .isNull, .cast, .binary, .comparisons, .between, .caseWhen, .tuple: children
    default: []
    }
  }

  /// The expression and all of its `sqlOperands`, the whole first.
  var sqlParts: [Expression] {
    var parts: [Expression] = []
    var pending = [self]
    while let part = pending.popLast() {
      parts.append(part)
      pending += part.sqlOperands.reversed()
    }
    return parts
  }

  func isCall(among names: Set<String>) -> Bool { call.map { names.contains($0.name) } ?? false }
}
