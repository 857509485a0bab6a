import WeirRuntime
import WeirSyntax
import WeirTables

/// `notify(…)`: the events that a stream sends to its receivers, and that `streamNotices` shows.
struct EventNotice {
  let addresses: [String]
  let events: Set<EventOptions.Event>
  let condition: Expression?
  let tellsHistory: Bool
  let pausesOnFailure: Bool
  let details: TriggerDetails?

  /// - Throws: `.value` for what a notice does not have.
  init(_ written: StreamNotice, isTimed: Bool, _ details: TriggerDetails?, _ context: QueryContext) throws {
    self.details = details
    addresses = try written.addresses.map { address in
      guard let text = try context.constants.bind(address).scalar(now: 0).letters, text.contains("://") else {
        throw ScriptError(.value, "an address such as 'ws://localhost:8080' is expected", at: address.span)
      }
      return text
    }
    events = try written.events.map(EventOptions.events) ?? [isTimed ? .time : .close]
    condition = written.condition
    for option in written.options where !["notify_history", "on_failure_pause"].contains(option.name.text.lowercased())
    {
      throw ScriptError(.value, "there is no such option of a notice", at: option.name.span)
    }
    tellsHistory = written.options.contains { $0.name.text.lowercased() == "notify_history" }
    pausesOnFailure = written.options.contains { $0.name.text.lowercased() == "on_failure_pause" }
  }
}

/// The messages of a stream, the newest ones.
final class StreamMessages {
  struct Message {
    /// Nanoseconds since 1970.
    let time: Int64
    let event: EventOptions.Event
    let key: [Scalar]
    let table: String
    let start: Int64
    let end: Int64
    /// The result of the query as JSON; empty without one.
    let result: String
  }

  private var messages: [Message] = []
  private var unsent: [Message] = []
  private static let countMax = 100_000

  /// - Parameter isNew: false for an event of the journal, which an earlier process has sent.
  func add(_ message: Message, isNew: Bool) {
    if isNew { unsent.append(message) }
    if messages.count >= 2 * StreamMessages.countMax { messages.removeFirst(StreamMessages.countMax) }
    messages.append(message)
  }

  func takeUnsent() -> [Message] {
    defer { unsent = [] }
    return unsent
  }

  var newest: ArraySlice<Message> { messages.suffix(StreamMessages.countMax) }
}

extension SeriesResult {
  /// The rows as JSON: an object for one, a list for several.
  func json(_ clock: SeriesClock) -> String {
    let rows = (0..<count).map { row in
      let members = zip(columns, values).map { column, values in
        "\(SeriesResult.quoted(column.name)): \(SeriesResult.json(Scalar(values, at: row), column.type))"
      }
      return "{\(members.joined(separator: ", "))}"
    }
    return rows.count == 1 ? rows[0] : rows.isEmpty ? "" : "[\(rows.joined(separator: ", "))]"
  }

  static func json(_ value: Scalar, _ type: DataType) -> String {
    switch value {
    case .null: "null"
    case .integer(let number): type.form == .boolean ? (number == 0 ? "false" : "true") : String(number)
    case .real(let number): number.isFinite ? NumberText.shortest(number) : "null"
    case .decimal(let number): number.text
    case .text(let text): quoted(text)
    }
  }

  /// A string of JSON.
  static func quoted(_ text: String) -> String {
    var quoted = "\""
    for letter in text.unicodeScalars {
      switch letter {
      case "\"", "\\": quoted += "\\\(letter)"
      case "\n": quoted += "\\n"
      case _ where letter.value < 32:
        quoted += "\\u00" + (letter.value < 16 ? "0" : "") + String(letter.value, radix: 16)
      default: quoted.unicodeScalars.append(letter)
      }
    }
    return quoted + "\""
  }
}
