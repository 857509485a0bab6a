import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// An event as TDengine's receivers read it.
// Source: TDengine's source/libs/new-stream/src/streamUtil.c, and its tests in 18-StreamProcessing/05-Notify.
extension EventPlan {
  private typealias Members = [(name: String, json: String)]

  private var isLegacy: Bool { notice?.format == .legacy }

  func json(of event: StreamMessages.Unsent, in stream: SeriesStream) throws -> String {
    let message = event.message
    let group = message.key.isEmpty ? 0 : StreamTarget.groupNumber(message.key)
    let table = stream.targetName.isEmpty ? message.table : try stream.target.name(ofPartition: message.key)
    var members: Members = [
      ("tableName", JSONDisplay.string(table)), ("eventType", "\"\(message.event.rawValue.uppercased())\""),
      ("eventTime", String(message.time / 1_000_000)), ("triggerId", "\"\(triggerID(event, group, stream))\""),
      ("triggerType", "\"\(triggerType)\""), ("groupId", "\"\(group)\""),
    ]
    if !isLegacy { members.append(("triggerTableName", JSONDisplay.string(message.table))) }
    members += bounds(of: message)
    switch notice?.details {
    case nil: break
    case .states(let states)?: members += try stateMembers(of: event, states)
    case .conditions(let start, let end)?:
      members += try conditionMembers(of: message, message.event == .open ? start : end)
    }
    if !event.result.isEmpty { members.append(("result", event.result)) }
    return Self.object(members)
  }

  private static func object(_ members: Members) -> String {
    "{" + members.map { "\(JSONDisplay.string($0.name)): \($0.json)" }.joined(separator: ", ") + "}"
  }

  /// The id that the opening and the closing of a window share: a decimal number, or 32 hexadecimal digits for a nested
  /// window.
  private func triggerID(_ event: StreamMessages.Unsent, _ group: Int64, _ stream: SeriesStream) -> String {
    let identity = [stream.created, group, event.message.start]
    guard !isLegacy, !layers.isEmpty else { return String(StreamTarget.groupNumber(identity.map { .integer($0) })) }
    var digest = MD5()
    for number in identity + event.outerStarts { digest.update(Array("\(number),".utf8)) }
    let value = digest.finish()
    return NoticeFormat.hexDigits(value.high, value.low)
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

  private func bounds(of message: StreamMessages.Message) -> Members {
    func time(_ ticks: Int64) -> String {
      let (own, wanted) = (clock.precision, resultClock.precision)
      return String(own == wanted ? ticks : wanted.ticks(ofNanoseconds: ticks.clampedProduct(own.nanosecondsPerTick)))
    }
    if isLegacy, trigger.isTimed { return [] }
    // The events of the clock count nanoseconds.
    if case .period = trigger { return [("windowStart", String(message.end)), ("windowEnd", String(message.end))] }
    if message.event == .open { return [("windowStart", time(message.start))] }
    return [("windowStart", time(message.start)), ("windowEnd", time(message.end))]
  }

  // MARK: Event windows

  private func conditionMembers(
    of message: StreamMessages.Message, _ condition: TriggerDetails.Condition
  ) throws -> Members {
    // The index -1 stands for a window that has no sub-windows.
    let windowIndex: Members = isLegacy ? [] : [("windowIndex", "-1")]
    let tick = message.event == .open ? message.start : message.end
    let rows = try triggerRows(of: message, tick...tick).batch
    guard rows.count > 0 else { return windowIndex }
    let index = try condition.alternatives.firstIndex { Scalar(try $0.values(rows), at: 0) == .integer(1) } ?? 0
    func values(quotesDecimals: Bool) -> String {
      Self.object(
        condition.columns.map { index in
          let column = source.source.columns[index]
          let value = Scalar(rows.columns[index], at: 0)
          return (column.name, SeriesResult.json(value, column.type, quotesDecimals: quotesDecimals))
        })
    }
    var members: Members = [("conditionIndex", String(index)), ("fieldValue", values(quotesDecimals: false))]
    if !isLegacy { members.append(("fieldValues", values(quotesDecimals: true))) }
    return [("triggerCondition", Self.object(members))] + windowIndex
  }

  // MARK: State windows

  private func stateMembers(of event: StreamMessages.Unsent, _ keys: [VectorExpression]) throws -> Members {
    let message = event.message
    func json(_ state: [Scalar]?) -> String {
      guard let state else { return "null" }
      let values = zip(state, keys).map { SeriesResult.json($0, $1.type, quotesDecimals: !isLegacy) }
      return isLegacy && values.count == 1 ? values[0] : "[\(values.joined(separator: ", "))]"
    }
    func find(_ first: Int64, _ last: Int64, _ search: StateSearch) throws -> [Scalar]? {
      first <= last ? try state(keys, of: message, in: first...last, search) : nil
    }
    // TDengine's server sends null only for the state before the first window.
    let unknown: [Scalar]? = isLegacy ? nil : keys.map { _ in .null }
    if message.event == .open {
      let previous = try find(event.outerStarts.max() ?? -.max, message.start - 1, .lastWindow)
      return [("prevState", json(previous)), ("curState", json(try find(message.start, .max, .firstRow) ?? unknown))]
    }
    return [
      ("curState", json(try find(message.start, message.end, .firstWindow) ?? unknown)),
      ("nextState", json(try find(message.end + 1, .max, .firstRow) ?? unknown)),
    ]
  }

  /// The part of a time range whose state is wanted. In a window, other rows fill the null keys of a row.
  private enum StateSearch { case firstRow, firstWindow, lastWindow }

  /// Reads a time range from one end in growing parts, until the state is known. Rows without a state are skipped.
  private func state(
    _ keys: [VectorExpression], of message: StreamMessages.Message, in range: ClosedRange<Int64>, _ search: StateSearch
  ) throws -> [Scalar]? {
    let isBackward = search == .lastWindow
    var state: [Scalar]?
    var rest = range
    var reach: Int64 = 0
    while true {
      let (first, last) = (rest.lowerBound, rest.upperBound)
      let part =
        isBackward ? max(first, last.clampedDifference(reach))...last : first...min(last, first.clampedSum(reach))
      let (rows, ticks) = try triggerRows(of: message, part)
      let columns = ticks.isEmpty ? [] : try keys.map { try $0.values(rows) }
      let order = ticks.indices.sorted { ticks[$0] < ticks[$1] }
      for row in isBackward ? order.reversed() : order {
        let values = columns.map { Scalar($0, at: row) }
        if values.allSatisfy(\.isNull) { continue }
        let pairs = zip(state ?? values, values)
        guard pairs.allSatisfy({ $0.isNull || $1.isNull || $0 == $1 }) else { return state }
        let merged = pairs.map { $0.isNull ? $1 : $0 }
        if search == .firstRow || !merged.contains(.null) { return merged }
        state = merged
      }
      guard part != rest else { return state }
      rest = isBackward ? first...(part.lowerBound - 1) : (part.upperBound + 1)...last
      reach = max(1000, reach.clampedProduct(32))
    }
  }

  /// The rows of an event's partition in a time range, and their timestamps.
  private func triggerRows(
    of message: StreamMessages.Message, _ range: ClosedRange<Int64>
  ) throws -> (batch: RowBatch, ticks: [Int64]) {
    let rows = try storedRows(message.key, range, columns: source.used, now: message.time)
    let now = clock.precision.ticks(ofNanoseconds: message.time)
    return (RowBatch(rows.columns, count: rows.count, now: now), rows.ticks)
  }
}
