import WeirSyntax
import WeirTables

/// The warnings that a session has given, about code that is valid and almost surely a mistake.
struct GivenWarnings {
  /// Bounds the memory of a session that runs new texts for months.
  private static let countMax = 4096

  private var spans: Set<SourceSpan> = []
  /// The warnings without their hints. A loop that builds its query as a string gets a new span in each turn.
  private var headings: Set<String> = []

  func has(_ span: SourceSpan) -> Bool { spans.contains(span) }

  /// Whether this is the first call with `span`.
  mutating func isFirst(_ span: SourceSpan) -> Bool {
    if spans.count >= Self.countMax { spans = [] }
    return spans.insert(span).inserted
  }

  /// Whether this is the first call with `heading`.
  mutating func isFirst(_ heading: String) -> Bool {
    if headings.count >= Self.countMax { headings = [] }
    return headings.insert(heading).inserted
  }
}

extension SessionContext {
  /// Gives a warning once for each source location.
  /// - Parameter span: `.none` for a call by a client or a subscription. Such a warning is left out when the same text
  ///   was given before, with or without a location.
  package func warn(at span: SourceSpan, _ text: String, hint: String) {
    guard span == .none || givenWarnings.isFirst(span), notices.isFirst(text) || span != .none else { return }
    let rendered = DiagnosticRenderer.render(ScriptError(.value, text, at: span), in: sources, severity: "warning")
    let heading = String(rendered.prefix { $0 != "\n" })
    if givenWarnings.isFirst(heading) { site.notifyOnce(["\(heading); \(ControlCharacters.escaped(hint))"]) }
  }

  /// Gives a warning about a habit of standard SQL. The text of `runSQL` has no locations to show. Trees that were
  /// built without a text get no warning.
  func reportHabit(at span: SourceSpan, _ text: @autoclosure () -> String, hint: @autoclosure () -> String) {
    if span != .none, !givenWarnings.has(span) { warn(at: span, text(), hint: hint()) }
  }
}

extension Call {
  /// The location of the call; `.none` for a call from outside of a script. A built-in has to read it before it calls
  /// other functions.
  package var span: SourceSpan { state.pointee.callSpan }

  /// Gives a warning about this call, once for its source location.
  package func warn(_ text: String, hint: String) { session.warn(at: span, text, hint: hint) }
}
