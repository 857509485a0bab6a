import WeirHost
import WeirSyntax
import WeirTables

/// The source location and the user of a call that creates an object, such as an engine or a parser. The object can
/// give warnings with them later, from any task.
package final class WarningOrigin: Sendable {
  /// `file:line:column: `; empty for a call from outside of a script.
  private let prefix: String
  private let silenced: [Warning]
  /// Whether warnings are errors.
  package let isFatal: Bool
  private let notices: SiteNotices
  private let channel: NoticeChannel
  private let fatal: [Warning]

  package convenience init(_ call: borrowing Call) { self.init(call.session, at: call.span) }

  package init(_ session: SessionContext, at span: SourceSpan) {
    prefix = session.sources.prefix(for: session.relocated(span))
    silenced = Warning.allCases.filter { session.silences($0, at: span) }
    isFatal = session.failsOnWarnings
    fatal = Warning.allCases.filter(session.fails)
    notices = session.site.notices
    channel = session.notices
  }

  /// Gives each text once.
  /// - Throws: `.value` when warnings are errors.
  package func warn(_ warning: Warning, _ text: String, hint: String) throws {
    guard !silenced.contains(warning) else { return }
    if fatal.contains(warning) { throw warning.error(text, at: .none, hint: hint) }
    let line = Warning.line(prefix, text, hint: hint, names: warning.rawValue)
    channel.actingByDefault { notices.notifyOnce(line) }
  }
}
