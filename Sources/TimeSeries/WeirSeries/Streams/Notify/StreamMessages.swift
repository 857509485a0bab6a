import WeirRuntime
import WeirTables

/// The events of a stream with `notify`: the newest ones for `streamNotices`, and those that its outbox lacks.
final class StreamMessages {
  struct Message {
    /// Nanoseconds since 1970.
    let time: Int64
    let event: EventOptions.Event
    let key: [Scalar]
    let table: String
    let start: Int64
    let end: Int64
    /// The rows of the query as JSON: an object for one, an array for several, and empty for none.
    let result: String
  }

  struct Unsent {
    let message: Message
    /// The starts of the nested windows around the event, the outermost first.
    let outerStarts: [Int64]
    /// The member `result` in the format of the stream; empty for none.
    let result: String
  }

  private var messages: [Message] = []
  /// A failure is an event whose condition could not be computed.
  private var unsent: [Result<Unsent, any Error>] = []
  private static let countMax = 100_000

  var newest: ArraySlice<Message> { messages.suffix(Self.countMax) }

  /// Adds an event, if `notify` asks for it.
  /// - Parameters:
  ///   - result: nil if the query has not run for the event.
  ///   - isNew: false for an event of the journal, which an earlier process has sent.
  /// - Throws: `.memory`, `.interrupted`. Any other error costs only this event.
  func add(
    _ occasion: StreamOccasion, _ key: [Scalar], _ result: SeriesResult?, of plan: EventPlan, isNew: Bool, now: Int64
  ) throws {
    guard let notice = plan.notice, notice.events.contains(occasion.event) else { return }
    var sent = result
    if let filter = notice.filter, let result {
      do {
        let rows = try filter.matchingRows(of: result, plan, now: now)
        guard !rows.isEmpty else { return }
        if notice.format == .tdengine, rows.count < result.count { try sent?.keep(rows) }
      } catch {
        if [.memory, .interrupted].contains(ScriptError(error, at: .none).kind) { throw error }
        if isNew { unsent.append(.failure(error)) }
        return
      }
    } else if notice.filter != nil, notice.format == .legacy {
      return
    }
    let rows = sent.map { $0.jsonMembers(named: $0.columns.map(\.name), quotesDecimals: false) } ?? []
    let message = Message(
      time: now, event: plan.trigger.isTimed ? .time : occasion.event, key: key, table: plan.tableName(key),
      start: occasion.start - plan.trigger.shift, end: occasion.end - plan.trigger.shift,
      result: rows.count == 1 ? "{\(rows[0])}" : rows.isEmpty ? "" : Self.array(ofObjects: rows))
    if messages.count >= 2 * Self.countMax { messages.removeFirst(Self.countMax) }
    messages.append(message)
    guard isNew else { return }
    var json = message.result
    if notice.format == .tdengine, let sent {
      json = Self.serverResult(sent, rows, isSingle: result?.count == 1, plan, notice.targetNames)
    }
    unsent.append(.success(Unsent(message: message, outerStarts: occasion.outerWindows.map(\.start), result: json)))
  }

  func takeUnsent() -> [Result<Unsent, any Error>] {
    defer { unsent = [] }
    return unsent
  }

  private static func array(ofObjects members: [String]) -> String {
    members.isEmpty ? "[]" : "[{" + members.joined(separator: "}, {") + "}]"
  }

  private static let serverMembers = ["data", "curSize", "curOffset", "finish"]

  /// The member `result` as TDengine's server sends it.
  /// - Parameters:
  ///   - rows: the members of each row in the legacy format.
  ///   - isSingle: whether the query has returned one row. The legacy format has its members directly in `result`.
  private static func serverResult(
    _ result: SeriesResult, _ rows: [String], isSingle: Bool, _ plan: EventPlan, _ targetNames: [String]
  ) -> String {
    let own = result.columns.map(\.name)
    var names = own
    if targetNames.count == own.count {
      names = targetNames
    } else if targetNames.count == plan.columns.count {
      // A table that the query reads with `*` has got a column.
      names = own.map { name in plan.columns.firstIndex { $0.name == name }.map { targetNames[$0] } ?? name }
    }
    let isSame = names == own && !result.columns.contains(where: \.type.isDecimal)
    let data = array(ofObjects: isSame ? rows : result.jsonMembers(named: names, quotesDecimals: true))
    let server = "\"data\": \(data), \"curSize\": \(result.count), \"curOffset\": 0, \"finish\": true"
    guard isSingle, var legacy = rows.first else { return "{\(server)}" }
    if own.contains(where: serverMembers.contains) {
      legacy = result.jsonMembers(named: own.map { serverMembers.contains($0) ? nil : $0 }, quotesDecimals: false)[0]
    }
    return legacy.isEmpty ? "{\(server)}" : "{\(server), \(legacy)}"
  }
}
