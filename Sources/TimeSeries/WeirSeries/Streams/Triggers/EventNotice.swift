import WeirRuntime
import WeirSyntax
import WeirTables

/// `notify(…)`: the events that a stream sends to its receivers, and that `streamNotices` shows.
struct EventNotice {
  let addresses: [String]
  /// The events of the trigger that are sent.
  let events: Set<EventOptions.Event>
  /// Set when the columns of the query are known.
  var filter: NoticeFilter?
  let tellsHistory: Bool
  let pausesOnFailure: Bool
  let details: TriggerDetails?
  let format: NoticeFormat
  /// The names in `into r (a, b)`.
  let targetNames: [String]

  /// - Throws: `.value` for what a notice does not have.
  init(
    _ written: StreamNotice, _ trigger: EventPlan.Trigger, _ details: TriggerDetails?, _ format: NoticeFormat,
    targetNames: [String], _ context: QueryContext
  ) throws {
    self.details = details
    self.format = format
    self.targetNames = targetNames
    addresses = try written.addresses.map { address in
      guard let text = try context.constants.bind(address).scalar(now: 0).letters, text.contains("://") else {
        throw ScriptError(.value, "an address such as 'ws://localhost:8080' is expected", at: address.span)
      }
      return text
    }
    let listed = try written.events.map(EventOptions.events) ?? [.close]
    // The timed triggers have one kind of event, whatever `on` lists. That of `sliding` is the close of an interval.
    switch trigger {
    case .windows: events = listed
    case .steps: events = [.close]
    case .period: events = [.time]
    }
    for option in written.options where !["notify_history", "on_failure_pause"].contains(option.name.text.lowercased())
    {
      throw ScriptError(.value, "there is no such option of a notice", at: option.name.span)
    }
    tellsHistory = written.options.contains { $0.name.text.lowercased() == "notify_history" }
    pausesOnFailure = written.options.contains { $0.name.text.lowercased() == "on_failure_pause" }
  }
}

extension SeriesResult {
  /// For each row the members of its JSON object, without the braces.
  /// - Parameter names: nil for a column that is left out.
  func jsonMembers(named names: [String?], quotesDecimals: Bool) -> [String] {
    let members = names.enumerated().compactMap { index, name in name.map { (index, JSONDisplay.string($0) + ": ") } }
    return (0..<count).map { row in
      members.map { index, name in
        name + SeriesResult.json(Scalar(values[index], at: row), columns[index].type, quotesDecimals: quotesDecimals)
      }.joined(separator: ", ")
    }
  }

  /// - Parameter quotesDecimals: makes a DECIMAL a string, so that no receiver rounds it to a double.
  static func json(_ value: Scalar, _ type: DataType, quotesDecimals: Bool) -> String {
    if quotesDecimals, type.isDecimal, !value.isNull { return "\"\(json(value, type))\"" }
    // Parsers read `-0` as an integer, which has no sign.
    if case .real(let number) = value, number == 0, number.sign == .minus { return "-0.0" }
    return json(value, type)
  }

  static func json(_ value: Scalar, _ type: DataType) -> String {
    switch value {
    case .null: "null"
    case .integer(let number): type.form == .boolean ? (number == 0 ? "false" : "true") : String(number)
    case .real(let number): number.isFinite ? NumberText.shortest(number) : "null"
    case .decimal(let number): number.text
    case .text(let text): JSONDisplay.string(text)
    }
  }
}
