import Synchronization

/// Keeps the values of one output apart where their mode needs it.
package final class ValueSeparator: Sendable {
  private let hasShown = Atomic(false)

  package init() {}

  /// The next value begins a new output.
  package func reset() { hasShown.store(false, ordering: .relaxed) }

  /// What is written for a value; nil for JSON lines without any. Markdown has an empty line between two tables.
  /// Output for spreadsheets begins with a byte order mark.
  package func separated(_ text: String, _ mode: ValueView.Mode) -> String? {
    if mode == .jsonl, text.isEmpty { return nil }
    let isFirst = !hasShown.exchange(true, ordering: .relaxed)
    if mode == .spreadsheet, isFirst { return "\u{FEFF}" + text }
    return mode == .markdown && !isFirst ? "\n" + text : text
  }
}
