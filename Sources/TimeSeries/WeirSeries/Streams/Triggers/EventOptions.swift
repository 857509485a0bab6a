import WeirRuntime
import WeirSyntax
import WeirTables

/// `stream_options(…)` of a stream whose trigger is apart from its query.
struct EventOptions {
  enum Event: String, CaseIterable { case open = "window_open", close = "window_close", time = "on_time" }

  /// When windows of the trigger close, and which of its rows count.
  var windows = StreamOptions()
  var filter: Expression?
  var fillsHistory = false
  /// Ticks; rows of the history before it are no events.
  var historyStart = Int64.min
  /// Ticks after which a late row is no event.
  var expiry: Int64?
  var countsDeleted = false
  var notifiesOnly = false
  var forcesOutput = false
  var ignoresEmpty = false
  /// The output of a child table goes with it.
  var dropsOutput = false
  /// The end of an outer window closes the open windows within it, which otherwise are no events.
  var flushesInner = false
  var events: Set<Event> = [.close]

  private static let names = [
    "watermark", "expired_time", "ignore_disorder", "delete_recalc", "delete_output_table", "fill_history",
    "fill_history_first", "calc_notify_only", "low_latency_calc", "pre_filter", "force_output", "max_delay",
    "event_type", "ignore_nodata_trigger", "flush_on_outer_close",
  ]

  /// - Throws: `.value` for an option that is not known, given twice, or has no such argument.
  init(_ written: [StreamEvent.Option], _ context: QueryContext) throws {
    // The query reads the tables itself: rows from before the stream are no matter of the trigger.
    windows.fillsHistory = true
    windows.trigger = .windowClose
    var seen: Set<String> = []
    for option in written {
      let name = option.name.text.lowercased()
      if ["idle_timeout", "config"].contains(name) {
        throw ScriptError(.unsupported, "Weir does not have TDengine's stream option `\(name)`", at: option.name.span)
      }
      guard EventOptions.names.contains(name) else {
        throw ScriptError(
          .value, "Invalid stream option: there is no `\(option.name.text)`", at: option.name.span,
          hint: Suggestion.nearest(to: name, among: EventOptions.names).map { "did you mean `\($0)`?" })
      }
      guard seen.insert(name).inserted else {
        throw ScriptError(.value, "Invalid stream option: `\(name)` is given twice", at: option.name.span)
      }
      let needed = ["watermark", "expired_time", "pre_filter", "max_delay", "event_type"].contains(name) ? 1 : 0
      let most = name.hasPrefix("fill_history") ? 1 : needed
      guard (needed...most).contains(option.arguments.count) else {
        throw ScriptError(
          .arguments, "Invalid stream option: `\(name)` takes \(most == 0 ? "no" : "one") argument",
          at: option.name.span)
      }
      try take(name, option.arguments.first, context)
    }
  }

  private mutating func take(_ name: String, _ argument: Expression?, _ context: QueryContext) throws {
    switch name {
    case "ignore_disorder": windows.ignoresExpired = true
    case "delete_recalc": countsDeleted = true
    case "calc_notify_only": notifiesOnly = true
    case "force_output": forcesOutput = true
    case "ignore_nodata_trigger": ignoresEmpty = true
    case "fill_history", "fill_history_first":
      fillsHistory = true
      if let argument, let start = try context.tick(argument) { historyStart = start }
    case "delete_output_table": dropsOutput = true
    case "flush_on_outer_close": flushesInner = true
    default:
      guard let argument else { return }
      let precision = context.clock.precision
      switch name {
      case "watermark": windows.watermark = try StreamOptions.ticks(argument, precision)
      case "expired_time": expiry = try StreamOptions.ticks(argument, precision)
      case "max_delay": windows.trigger = try StreamOptions.Trigger(.maxDelay(argument), precision)
      case "pre_filter": filter = argument
      case "event_type": events = try EventOptions.events(argument)
      default: return
      }
    }
  }

  /// `window_open | window_close`, `('WINDOW_OPEN', 'WINDOW_CLOSE')`
  static func events(_ written: Expression) throws -> Set<Event> {
    switch written.kind {
    case .binary(.bitOr, let left, let right): return try events(left).union(events(right))
    case .tuple(let members): return try members.compactMap { $0 }.reduce(into: []) { $0.formUnion(try events($1)) }
    case .constants(let constants):
      return try constants.reduce(into: []) {
        $0.formUnion(try events(Expression(.constant($1), span: written.span)))
      }
    default:
      var name = written.seriesName?.text
      if case .constant(.string(let literal)) = written.kind { name = literal.text }
      guard let event = name.flatMap({ Event(rawValue: $0.lowercased()) }) else {
        throw ScriptError(.value, "an event is window_open, window_close or on_time", at: written.span)
      }
      return [event]
    }
  }
}
