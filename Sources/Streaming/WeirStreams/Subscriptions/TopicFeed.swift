import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// Brings the rows in the log of a time-series topic to one subscription, and stores its offset in a consumer group.
///
/// The subscription counts its rows from 0 in each run. The feed commits a message when all its rows are handled.
final class TopicFeed: RemoteStream, OffsetStore, @unchecked Sendable {
  // Unchecked: `reading` guards `next`, and a mutex the other variables.
  private struct Progress {
    /// For each message that is not committed, the offset after its rows, and that of the next message.
    var ends: ArraySlice<(row: Int, message: Int)> = []
    var storedRow: Int?
    var didFail: (@Sendable (KernelError) -> Void)?
  }

  let publisher: String
  let serverAlias: String
  let filterColumn: String? = nil
  let areRowsSynced: Bool = true
  let storedEnd: Int = 0
  let isBehind: Bool = false
  /// The origin of the subscriber, whose statements wait for the rows.
  fileprivate let origin: RowOrigin? = RowOrigin.current
  private let name: String
  private let log: any TopicSource
  private let host: Host
  private let notify: @Sendable (String) -> Void
  private let board: TopicFeeds
  private let reading: RecursiveLock = RecursiveLock()
  private var next: Int
  private let progress: Mutex<Progress> = Mutex(Progress())

  private static let pauseMilliseconds: Int = 200

  /// - Parameter offset: the argument of `subscribeTable`.
  init(_ name: String, _ log: any TopicSource, from offset: Int, in session: SessionContext) {
    self.name = name
    self.log = log
    publisher = StreamHub.publisher(session.site)
    serverAlias = session.site.alias
    host = session.site.host
    notify = session.site.settings.notify
    board = session.site.services.service { TopicFeeds() }
    let stored: Int? = offset == MessageBlock.stored ? log.committedOffset : nil
    next = min(offset == MessageBlock.latest ? .max : stored ?? log.offsets.lowerBound, log.offsets.upperBound)
  }

  var table: Table { log.table }
  func isServed(by server: String) -> Bool { false }
  func open(from offset: Int) -> Int { 0 }

  // MARK: Rows

  func begin(didFail: @escaping @Sendable (KernelError) -> Void) {
    progress.withLock { $0.didFail = didFail }
    board.feeds.withLock { $0.append(self) }
    do {
      _ = try host.threads.start(name: "weir topic", stackBytes: sessionStackBytes) { [self] in
        var isFailing: Bool = false
        while isActive {
          do {
            try deliver()
            isFailing = false
          } catch {
            // The next attempt reads the same messages.
            if !exchange(&isFailing, with: true) {
              notify("weir: the subscription of \(name) waits: \(KernelError(converting: error).text)")
            }
            host.clock.sleep(nanoseconds: Int64(Self.pauseMilliseconds) * 1_000_000)
          }
          log.wait(until: Deadline(milliseconds: Self.pauseMilliseconds))
        }
      }
    } catch { fail(KernelError(converting: error)) }
  }

  func fetch() {}

  func end() {
    progress.withLock { $0.didFail = nil }
    board.feeds.withLock { $0.removeAll { $0 === self } }
    // The site must not close during a read.
    reading.withLock {}
  }

  private var isActive: Bool { progress.withLock { $0.didFail != nil } }

  private func fail(_ error: KernelError) {
    guard let didFail = progress.withLock({ $0.didFail.take() }) else { return }
    notify("weir: the subscription of \(name) gets no more rows: \(error.text)")
    didFail(error)
  }

  /// Hands on the messages that the log has now.
  /// - Throws: an error that may pass.
  fileprivate func deliver() throws {
    var end: Int?
    do {
      while try reading.withLock({ try isActive && next < end ?? .max && origin.acting(readMessages) }) {
        end = end ?? log.offsets.upperBound
        table.catchUp()
      }
    } catch let error as KernelError where error.cause == .missing(.topic) || error.cause == .corruption { fail(error) }
  }

  /// - Returns: whether there were any.
  private func readMessages() throws -> Bool {
    let (first, messages) = try log.read(from: next)
    if first > next { notify("weir: \(first - next) messages of \(name) have expired before their subscription") }
    next = first
    for message in messages {
      let columns: [Vector]
      do { columns = try message.get() } catch {
        notify("weir: the query of the topic \(name) has failed on a message: \(error.text)")
        columns = []
      }
      let end: (row: Int, message: Int) = (table.endOffset + (columns.first?.count ?? 0), next + 1)
      progress.withLock { own in
        if own.ends.last?.row == end.row { own.ends.removeLast() }
        own.ends.append(end)
      }
      if end.row > table.endOffset { try table.appendCommitted(columns) }
      next += 1
    }
    return !messages.isEmpty
  }

  // MARK: The offset

  var offset: Int? { progress.withLock { $0.storedRow } }

  /// A crash before the first batch must not move the start.
  func begin(at offset: Int) throws { try log.commit(next) }

  func store(_ offset: Int) throws {
    let done = progress.withLock { $0.ends.prefix { $0.row <= offset + 1 }.last }
    if let done { try log.commit(done.message) }
    progress.withLock { own in
      own.ends = own.ends.drop { $0.message <= done?.message ?? 0 }
      own.storedRow = offset
    }
  }

  func removeOffset() throws { try log.commit(nil) }
}

/// Lets a script wait for the rows that it has written to its own topics, as it does for those of a stream table.
private final class TopicFeeds: SiteService {
  let feeds: Mutex<[TopicFeed]> = Mutex([])
  private let isStopping: Atomic<Bool> = Atomic(false)

  func checkRemoval(of name: String) {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }
  func willStop() { isStopping.store(true, ordering: .relaxed) }

  func settle() throws {
    guard !StreamHub.isInsideNode, let origin = RowOrigin.current else { return }
    let own: [TopicFeed] = feeds.withLock { $0.filter { $0.origin === origin } }
    for feed in own { try feed.deliver() }
    if !own.isEmpty, let site = SessionContext.ofTask.value?.site { try StreamHub.existing(at: site)?.settle() }
  }

  func stopSources(isWanted: Bool) {
    for feed in feeds.withLock({ $0 }) {
      // The next run gets the messages that are left.
      if isWanted, !isStopping.load(ordering: .relaxed) { try? feed.deliver() }
    }
  }
}

extension StreamHub {
  func topicFeed(of topic: String) -> TopicFeed? { monitor.withLock { topics[topic]?.remote as? TopicFeed } }
}
