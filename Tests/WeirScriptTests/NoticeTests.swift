import Synchronization
import Testing
import Weir

@Suite struct NoticeTests {
  private final class Messages: Sendable {
    let texts = Mutex<[String]>([])
  }

  @Test func eachSessionOfAWorkspaceGetsANoticeOnce() throws {
    let messages = Messages()
    let workspace = try Workspace(isReadOnly: true) { text in messages.texts.withLock { $0.append(text) } }
    let (first, second) = (Session(in: workspace), Session(in: workspace))
    for (session, count) in [(first, 1), (first, 1), (second, 2), (first, 2)] {
      try session.evaluate("temporalAdd(2060.03.01, 1, \"XSHG\")")
      #expect(messages.texts.withLock { $0.count } == count)
    }
  }
}
