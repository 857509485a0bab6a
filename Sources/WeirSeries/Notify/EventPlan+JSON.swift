import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The expressions of a state window or an event window, whose values the events of `notify` have.
enum TriggerDetails {
  /// A condition: its alternatives, which `or` joins, and the columns that it reads.
  typealias Condition = (alternatives: [VectorExpression], columns: [Int])

  case states([VectorExpression])
  case conditions(start: Condition, end: Condition)

  /// - Returns: nil for other triggers.
  init?(_ kind: StreamEvent.Kind, over source: SeriesSource, _ context: QueryContext) throws {
    let binder = context.binder(RowScope(source, hasWindow: false))
    func alternatives(_ expression: Expression) -> [Expression] {
      guard case .binary(.or, let left, let right) = expression.kind else { return [expression] }
      return alternatives(left) + alternatives(right)
    }
    func condition(_ expression: Expression) throws -> Condition {
      var collector = NameCollector()
      collector.visit(expression)
      let names = Set(collector.names.map { $0.lowercased() })
      return (
        try alternatives(expression).map { binder.condition(try binder.bind($0)) },
        source.columns.indices.filter { names.contains(source.columns[$0].name.lowercased()) }
      )
    }
    switch kind {
    case .window(.state(let states, _, _), _): self = .states(try states.map { try binder.bind($0) })
    case .window(.event(let start, let end), _):
      self = .conditions(start: try condition(start), end: try condition(end))
    default: return nil
    }
  }
}

// An event as TDengine's receivers read it.
// Source: TDengine's SQL reference, "Notification Mechanism in Stream Processing".
extension EventPlan {
  func json(of message: StreamMessages.Message, in stream: SeriesStream) throws -> String {
    let group = message.key.isEmpty ? 0 : StreamTarget.groupNumber(message.key)
    let id = StreamTarget.groupNumber([.integer(stream.created), .integer(group), .integer(message.start)])
    let table = stream.targetName.isEmpty ? message.table : try stream.target.name(ofPartition: message.key)
    let isWindow = if case .windows = trigger { true } else { false }
    var members: [(String, String)] = [
      ("tableName", SeriesResult.quoted(table)),
      ("eventType", SeriesResult.quoted(isWindow ? message.event.rawValue.uppercased() : "ON_TIME")),
      ("eventTime", String(message.time / 1_000_000)), ("triggerId", "\"\(UInt64(bitPattern: id))\""),
      ("triggerType", SeriesResult.quoted(triggerType)), ("groupId", "\"\(group)\""),
    ]
    if isWindow {
      func time(_ ticks: Int64) -> String {
        let (own, wanted) = (clock.precision, resultClock.precision)
        return String(own == wanted ? ticks : wanted.ticks(ofNanoseconds: ticks.clampedProduct(own.nanosecondsPerTick)))
      }
      members.append(("windowStart", time(message.start)))
      if message.event == .close { members.append(("windowEnd", time(message.end))) }
      members += try details(of: message)
    }
    if !message.result.isEmpty { members.append(("result", message.result)) }
    return Self.object(members)
  }

  private static func object(_ members: [(String, String)]) -> String {
    "{" + members.map { "\(SeriesResult.quoted($0)): \($1)" }.joined(separator: ", ") + "}"
  }

  private var triggerType: String {
    switch trigger {
    case .period: "Period"
    case .steps: "Sliding"
    case .windows(let query):
      switch query.program.rule {
      case .whole, .interval: "Interval"
      case .session: "Session"
      case .state: "State"
      case .event: "Event"
      case .count: "Count"
      }
    }
  }

  private func details(of message: StreamMessages.Message) throws -> [(String, String)] {
    let isOpening = message.event == .open
    func find(at tick: Int64, step: Int64) throws -> RowBatch? { try nearestRow(message, at: tick, step: step) }
    switch notice?.details {
    case nil: return []
    case .states(let states)?:
      func state(at tick: Int64, step: Int64) throws -> String {
        guard let row = try find(at: tick, step: step) else { return "null" }
        let values = try states.map { SeriesResult.json(Scalar(try $0.values(row), at: 0), $0.type) }
        return values.count == 1 ? values[0] : "[\(values.joined(separator: ", "))]"
      }
      let current = ("curState", try state(at: message.start, step: 1))
      return isOpening
        ? [("prevState", try state(at: message.start - 1, step: -1)), current]
        : [current, ("nextState", try state(at: message.end + 1, step: 1))]
    case .conditions(let start, let end)?:
      let condition = isOpening ? start : end
      guard let row = try find(at: isOpening ? message.start : message.end, step: 0) else { return [] }
      let index = try condition.alternatives.firstIndex { Scalar(try $0.values(row), at: 0) == .integer(1) } ?? 0
      let values = condition.columns.map { place in
        let column = source.source.columns[place]
        return (column.name, SeriesResult.json(Scalar(row.columns[place], at: 0), column.type))
      }
      return [
        ("triggerCondition", Self.object([("conditionIndex", String(index)), ("fieldValue", Self.object(values))]))
      ]
    }
  }

  /// The row of an event's partition at a tick, or else the nearest one in the direction of `step`.
  private func nearestRow(_ message: StreamMessages.Message, at tick: Int64, step: Int64) throws -> RowBatch? {
    var reach: Int64 = 0
    while true {
      let end = tick.clampedSum(reach * step)
      var rows = try storedRows(message.key, min(tick, end)...max(tick, end), columns: source.used, now: message.time)
      let ticks = rows.ticks
      if let nearest = step < 0 ? ticks.max() : ticks.min(), let index = ticks.firstIndex(of: nearest) {
        try rows.keep([index])
        return RowBatch(rows.columns, count: 1, now: clock.precision.ticks(ofNanoseconds: message.time))
      }
      guard step != 0, reach < .max else { return nil }
      reach = max(1000, reach.clampedProduct(32))
    }
  }
}
