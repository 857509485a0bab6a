import WeirHost
import WeirTables

/// Sends each notice to the site's own output, and to the client whose task has caused it.
///
/// A notice is one line, because that output may be a log, and the text may quote a user's data.
package struct SiteNotices: Sendable {
  /// Writes to the site's own output only: the terminal, the server's standard error, or the host program.
  package let report: @Sendable (String) -> Void
  /// Remembers the notices of clients and services in that output, which gets each once.
  private let reported = NoticeChannel()

  init(report: @escaping @Sendable (String) -> Void) { self.report = report }

  func notify(_ text: String) {
    let text = ControlCharacters.escapedLine(text)
    report(text)
    NoticeChannel.current?.add(notice: text)
  }

  /// Like `notify`, but each session gets a text only once.
  func notifyOnce(_ text: String) {
    let channel = NoticeChannel.current ?? reported
    guard channel.isFirst(text) else { return }
    notify(text, to: channel, loggedOnceFor: text)
  }

  /// Of the notices of clients that have the same key, the site's own output gets only the first.
  func notify(_ text: String, to channel: NoticeChannel, loggedOnceFor key: String) {
    let text = ControlCharacters.escapedLine(text)
    channel.add(notice: text)
    if !channel.hasClient || reported.isFirst(key) { report(text) }
  }
}

extension Site {
  /// Gives each notice once in the session of the calling task, however often its cause occurs.
  package func notifyOnce(_ notices: [String]) {
    for notice in notices { self.notices.notifyOnce("weir: \(notice)") }
  }
}

extension SessionContext {
  /// Gives a notice to the person of this session, from any task.
  package func notify(_ text: String) { showNotice(ControlCharacters.escapedLine(text)) }

  /// Gives a notice with an error below it.
  package func notify(_ heading: String, failure: ScriptError) {
    let rendered: String = DiagnosticRenderer.render(failure.onOneLine, in: sources)
    showNotice(ControlCharacters.escapedLine(heading) + "\n" + rendered)
  }

  /// Gives a notice of several lines, whose caller has escaped the texts of users.
  package func showNotice(_ text: String) {
    site.notices.report(text)
    notices.add(notice: text)
  }

  /// Shows the print of a handler that runs in this session, beside the scripts of its author.
  package func printInBackground(_ text: String) {
    site.notices.report(text)
    notices.add(print: text)
  }
}
