import Synchronization
import WeirHost
import WeirTables

/// The source location and the user of a call that creates an object, such as an engine or a parser. The object can
/// give warnings with them later, from any task.
package final class WarningOrigin: Sendable {
  /// `file:line:column: `; empty for a call from outside of a script.
  private let prefix: String
  private let notices: SiteNotices
  private let channel: NoticeChannel
  private let runCount = Atomic(0)

  package init(_ call: borrowing Call) {
    let (session, span) = (call.session, call.span)
    if let source = session.sources[span] {
      let (line, column) = source.position(of: span.start)
      prefix = "\(source.name):\(line):\(column): "
    } else {
      prefix = ""
    }
    notices = session.site.notices
    channel = session.notices
  }

  /// Counts a run, and tells whether to check it; see `CheckSchedule`.
  package func isCheckDue() -> Bool { CheckSchedule.includes(runCount.wrappingAdd(1, ordering: .relaxed).newValue) }

  /// Gives each text once.
  package func warn(_ text: String, hint: String) {
    let line = ControlCharacters.escaped("weir: \(prefix)warning: \(text); \(hint)")
    channel.actingByDefault { notices.notifyOnce(line) }
  }
}
