import WeirRuntime
import WeirSyntax
import WeirTables

/// The tests such as `ts = 2024.05.06` and `ts in days` of timestamps that have VALUE partitions of dates. In a query
/// they match the whole day, as on DolphinDB's server. Everywhere else a date means midnight, so a change is refused.
struct DayMatches {
  /// The numbers of the tests among all equalities of the conditions.
  private(set) var places: [Int] = []
  private var firstColumn: Expression?

  init() {}

  /// - Parameter dayColumns: as `PartitionView.dayColumns`.
  /// - Parameter isChange: whether `!=` counts too, with which a change would reach the rest of that day.
  init(
    _ conditions: [Expression], _ dayColumns: [Int], of layout: SourceRows, _ scope: Scope, _ frame: Frame,
    isChange: Bool
  ) throws {
    guard !dayColumns.isEmpty, !conditions.isEmpty else { return }
    let query: QueryExecution = try QueryExecution(SelectStatement(), layout, frame, scope)
    var place: Int = 0
    _ = try Self.replacingSides(of: conditions, includesUnequal: isChange) { side, other in
      defer { place += 1 }
      guard query.binder.column(side).map(dayColumns.contains) == true, try Self.isDate(other, query) else {
        return side
      }
      places.append(place)
      firstColumn = firstColumn ?? side
      return side
    }
  }

  /// The conditions with `date(ts)` for the timestamps of these tests.
  func applied(to conditions: [Expression]) throws -> [Expression] {
    guard !places.isEmpty else { return conditions }
    var place: Int = 0
    return try Self.replacingSides(of: conditions) { side, _ in
      defer { place += 1 }
      let date: Expression = Expression(.name(Name(builtin: "date")), span: side.span)
      return places.contains(place) ? Expression(.call(date, [Argument(value: side)]), span: side.span) : side
    }
  }

  func refuse(in session: SessionContext) throws {
    guard let column = firstColumn else { return }
    let name: String = TreePrinter.metacode.text(column)
    try session.refuse(
      .midnightMatch, at: column.span, "`\(name)` is compared with a DATE, which may mean its whole day or midnight",
      spelling: "write `date(\(name))` for the day, or a time such as `2024.05.06T00:00:00` for midnight")
  }

  /// Whether an expression has no columns, and gives dates. The query itself reports one that fails.
  private static func isDate(_ expression: Expression, _ query: QueryExecution) throws -> Bool {
    try query.frame.tolerating {
      guard try expression.isRepeatable(query), case let bound = try query.binder.bind(expression),
        bound.ownColumns.isEmpty
      else { return false }
      let value: Cell = try TrialRun.silently { try query.evaluate(bound) }
      let members: Vector? = try value.tuple.map { try ResultAssembly.collapsed($0) }
      return ((members ?? value.table?.memorySnapshot.columns.first)?.type ?? value.elementType) == .date
    } ?? false
  }

  /// Replaces each side of the `=` and the first operand of the `in` under `and`, `or` and `not`.
  private static func replacingSides(
    of conditions: [Expression], includesUnequal: Bool = false,
    by replace: (_ side: Expression, _ other: Expression) throws -> Expression
  ) throws -> [Expression] {
    func replaced(_ test: Expression) throws -> Expression {
      try NestingLimit.checkStack()
      switch test.kind {
      case .unary(.not, _), .binary(.and, _, _), .binary(.or, _, _), .binary(.orSign, _, _):
        return try test.mapChildren(replaced)
      case .binary(let operation, let left, let right)
      where operation == .equal || operation == .notEqual && includesUnequal:
        return Expression(.binary(operation, try replace(left, right), try replace(right, left)), span: test.span)
      default:
        guard let call = PlainCall(test), call.name == "in", call.arguments.count == 2 else { return test }
        var sides: [Expression] = [try replace(call.arguments[0], call.arguments[1]), call.arguments[1]]
        return try test.replacingOperands { _ in sides.removeFirst() }
      }
    }
    return try conditions.map(replaced)
  }
}

extension PartitionView {
  /// The timestamp columns whose dates name VALUE partitions.
  var dayColumns: [Int] {
    levels.filter { $0.scheme.kind == .value && $0.scheme.type == .date }.compactMap { shape.columnIndex($0.column) }
      .filter { DateComparison.timestamps.contains(shape.columns[$0].type) }
  }
}

extension OpenSource {
  /// The `PartitionView.dayColumns` of its tables, as indices into `layout`.
  var dayColumns: [Int] {
    switch kind {
    case .segments(let view): view.dayColumns
    case .join(let join, _, let left, let right):
      left.dayColumns + (join.window == nil ? right.dayColumns.map { $0 + left.layout.columns.count } : [])
    case .rows, .unread, .subquery: []
    }
  }
}
