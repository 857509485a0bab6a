import WeirRuntime
import WeirSyntax
import WeirTables

/// The range that the conditions of a query leave of the time column: rows outside need not be read.
struct TimeBounds {
  private(set) var low = Int64.min
  private(set) var high = Int64.max

  init() {}

  /// What the conditions of a statement say of the time column of its source.
  init(_ conditions: [Expression], _ source: SeriesSource, _ context: QueryContext) throws {
    guard let time = source.timeColumn else { return }
    let columns = Set(source.columns.map(\.name))
    for condition in conditions {
      try narrow(by: condition) { expression in
        if case .member(let table, let member) = expression.kind, source.store != nil {
          return table.seriesName?.seriesText == source.columns[time].table
            && member.identifier(at: expression.span)?.seriesText == source.columns[time].name
        }
        guard let name = expression.seriesName?.seriesText else { return false }
        return name == source.columns[time].name || name == "_rowts" || name == "_c0"
      } value: {
        try TimeBounds.constant($0, besides: columns, context)
      }
    }
  }

  /// The tick that an expression stands for; nil for one that reads columns, and for fractions.
  private static func constant(
    _ expression: Expression, besides columns: Set<String>, _ context: QueryContext
  ) throws -> Int64? {
    var collector = NameCollector()
    collector.visit(expression)
    let placeholders = context.moment?.values ?? [:]
    let readsRows = collector.names.contains { name in
      let name = name.lowercased()
      return columns.contains(name) || (name.hasPrefix("_") && placeholders[name] == nil)
    }
    guard !readsRows, let bound = try? context.constants.bind(expression), !bound.type.form.isFractional else {
      return nil
    }
    // No row lies further away, and the windows around a moment can still be counted.
    let limit = context.clock.precision.ticksMax + 1
    return try context.tick(expression).map { max(-limit, min(limit, $0)) }
  }

  /// Whether a condition holds exactly for the rows in its bounds, so that a scan of that range need not test it.
  static func areExact(for condition: Expression, _ source: SeriesSource, _ context: QueryContext) throws -> Bool {
    let limits: [Expression]
    switch condition.kind {
    case .binary(let operation, let left, let right)
    where [.less, .lessOrEqual, .greater, .greaterOrEqual, .equal].contains(operation):
      limits = [left.seriesName?.seriesText == source.columns[0].name ? right : left]
    case .between(_, let first, let last): limits = [first, last]
    default: return false
    }
    guard condition.isOwn, !condition.calledFunctions.contains("rand") else { return false }
    let bounds = try TimeBounds([condition], source, context)
    guard limits.count == 1 ? bounds.hasLow || bounds.hasHigh : bounds.hasLow && bounds.hasHigh else { return false }
    return try limits.allSatisfy { limit in
      guard try constant(limit, besides: Set(source.columns.map(\.name)), context) != nil else { return false }
      return try context.constants.bind(limit).type.sessionElement == nil
    }
  }

  var range: ClosedRange<Int64> { low <= high ? low...high : .max ... .max }

  var hasLow: Bool { low != .min }
  var hasHigh: Bool { high != .max }

  /// Takes in a condition, as far as it compares the time with a constant.
  /// - Parameter isTime: whether an expression is the time column.
  mutating func narrow(
    by condition: Expression, isTime: (Expression) -> Bool, value: (Expression) throws -> Int64?
  ) rethrows {
    switch condition.kind {
    case .binary(.and, let left, let right):
      try narrow(by: left, isTime: isTime, value: value)
      try narrow(by: right, isTime: isTime, value: value)
    case .binary(.or, let left, let right):
      // From the lowest bound to the highest.
      var (first, second) = (TimeBounds(), TimeBounds())
      try first.narrow(by: left, isTime: isTime, value: value)
      try second.narrow(by: right, isTime: isTime, value: value)
      (low, high) = (max(low, min(first.low, second.low)), min(high, max(first.high, second.high)))
    case .tuple(let members) where members.count == 1:
      if let condition = members[0] { try narrow(by: condition, isTime: isTime, value: value) }
    case .binary(let operation, let left, let right):
      if isTime(left), let tick = try value(right) {
        narrow(operation, tick)
      } else if isTime(right), let tick = try value(left) {
        narrow(operation.mirrored, tick)
      }
    case .between(let operand, let first, let last) where isTime(operand):
      if let tick = try value(first) { narrow(.greaterOrEqual, tick) }
      if let tick = try value(last) { narrow(.lessOrEqual, tick) }
    case .infix(let operand, let function, let list)
    where function.seriesName?.text.lowercased() == "in" && isTime(operand):
      // Other expressions may stand for several values.
      let members = list.listed.filter(\.isOwn)
      let ticks = try members.compactMap(value)
      guard ticks.count == list.listed.count, let first = ticks.min(), let last = ticks.max() else { return }
      narrow(.greaterOrEqual, first)
      narrow(.lessOrEqual, last)
    default: return
    }
  }

  private mutating func narrow(_ operation: BinaryOperator, _ tick: Int64) {
    switch operation {
    case .equal:
      low = max(low, tick)
      high = min(high, tick)
    case .greater: low = max(low, tick == .max ? tick : tick + 1)
    case .greaterOrEqual: low = max(low, tick)
    case .less: high = min(high, tick == .min ? tick : tick - 1)
    case .lessOrEqual: high = min(high, tick)
    default: return
    }
  }
}

extension BinaryOperator {
  /// The same comparison with its sides changed.
  var mirrored: BinaryOperator {
    switch self {
    case .less: .greater
    case .lessOrEqual: .greaterOrEqual
    case .greater: .less
    case .greaterOrEqual: .lessOrEqual
    default: self
    }
  }
}
