import WeirSyntax

/// The notices about habits of standard SQL that a session has given.
struct ReportedHabits {
  /// Bounds the memory of a session that runs new texts for months.
  fileprivate static let countMax = 4096

  fileprivate var spans: Set<SourceSpan> = []
  /// The notices without their hints. A loop that builds its query as a string gets a new span in each turn.
  fileprivate var texts: Set<String> = []
}

extension SessionContext {
  /// Gives a notice about code that is valid and almost surely a mistake, once for each source location. The text of
  /// `runSQL` has no locations to show. Trees that were built without a text get no notice.
  func reportHabit(at span: SourceSpan, _ text: @autoclosure () -> String, hint: @autoclosure () -> String) {
    if reportedHabits.spans.count >= ReportedHabits.countMax { reportedHabits.spans = [] }
    guard span != .none, reportedHabits.spans.insert(span).inserted else { return }
    let rendered = DiagnosticRenderer.render(ScriptError(.value, text(), at: span), in: sources, severity: "warning")
    let heading = String(rendered.prefix { $0 != "\n" })
    if reportedHabits.texts.count >= ReportedHabits.countMax { reportedHabits.texts = [] }
    if reportedHabits.texts.insert(heading).inserted { site.notifyOnce(["\(heading); \(hint())"]) }
  }
}
