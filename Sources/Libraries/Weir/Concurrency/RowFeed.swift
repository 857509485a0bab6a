import Synchronization
import WeirRuntime
import WeirSeries
import WeirStreams
import WeirTables

/// The subscription behind a ``RowBatches``. It keeps its workspace until it is closed.
final class RowFeed: Sendable {
  private let reader: StreamReader
  private let workspace: Mutex<Workspace?>
  private let home: String?
  private let closed = Atomic(false)
  /// The task that reads the rows; before the loop, the one that has subscribed.
  private let readingTask = Mutex<Int?>(nil)

  /// The open feeds that a task reads.
  private static let read = Mutex<[ObjectIdentifier: RowFeed]>([:])
  private static var currentTask: Int? { withUnsafeCurrentTask { $0?.hashValue } }

  /// Closes the feed when its holder goes.
  final class Lease: Sendable {
    let feed: RowFeed

    init(_ feed: RowFeed) { self.feed = feed }
    deinit { feed.close() }
  }

  init(_ reader: StreamReader, in workspace: Workspace?) {
    self.reader = reader
    self.workspace = Mutex(workspace)
    home = workspace?.site.settings.home
  }

  var hasInstants: Bool { reader.hasInstants }
  var isClosed: Bool { closed.load(ordering: .acquiring) }

  /// Runs `body`, in which the calling task waits for a session. Meanwhile that session's statements do not wait for
  /// the feeds that the task reads, and only for a limited time for those that its parent may read.
  static func waiting<Output>(for origin: RowOrigin, _ body: () async throws -> Output) async rethrows -> Output {
    let task = currentTask
    let feeds = read.withLock { Array($0.values) }
    let calls = feeds.map { $0.setAwaited([origin], by: task) ? nil : $0.reader.beginCall(of: origin) }
    defer {
      for (feed, call) in zip(feeds, calls) {
        if let call { feed.reader.endCall(call) } else { _ = feed.setAwaited([], by: task) }
      }
    }
    return try await body()
  }

  /// - Returns: false, with nothing done, when another task reads the feed.
  private func setAwaited(_ origins: [RowOrigin], by task: Int?) -> Bool {
    readingTask.withLock { reading in
      if reading == task { reader.setAwaited(origins) }
      return reading == task
    }
  }

  /// Makes the calling task the one that reads.
  func adopt() {
    let task = Self.currentTask
    guard readingTask.withLock({ exchange(&$0, with: task) }) != task else { return }
    reader.setAwaited([])
    Self.read.withLock { if !isClosed { $0[ObjectIdentifier(self)] = self } }
  }

  func liftLimit() { reader.liftLimit() }

  func next() async throws -> Rows? {
    adopt()
    let rows = try await withTaskCancellationHandler { () -> Rows? in
      await withCheckedContinuation { (ready: CheckedContinuation<Void, Never>) in reader.whenReady { ready.resume() } }
      do { if let queued = try reader.takeQueuedRows() { return Rows(queued) } } catch {
        close()
        throw WeirError(withoutScript: error)
      }
      return try await BlockingWork.run { try self.take() }
    } onCancel: {
      close()
    }
    if rows == nil { try Task.checkCancellation() }
    return rows
  }

  private func take() throws -> Rows? {
    var rows: Rows?
    defer {
      if rows == nil {
        close()
        release()
      }
    }
    do { rows = try reader.next().map { Rows($0) } } catch { throw WeirError(withoutScript: error) }
    return rows
  }

  /// Takes no more rows; the queued ones can still be read. It may block.
  /// - Parameter gap: the reason why rows may be missing.
  func finish(gap: String?) { if isClosed { release() } else { reader.finish(gap: gap) } }

  /// Unsubscribes at once. All that may block is left to another thread.
  func close() {
    guard !closed.exchange(true, ordering: .acquiringAndReleasing) else { return }
    reader.close()
    Self.read.withLock { $0[ObjectIdentifier(self)] = nil }
    PendingReleases.shared.begin(home)
    BlockingWork.startOrRun {
      self.release()
      PendingReleases.shared.end(self.home)
    }
  }

  /// Under the lock, so that no caller returns before the workspace is released.
  private func release() {
    workspace.withLock { workspace in
      if workspace != nil { reader.disconnect() }
      workspace = nil
    }
  }
}

extension Session {
  /// Subscribes to a shared stream table, a time-series table (`db.t`), or a replicated table. The subscription begins
  /// with this call, not with the loop.
  ///
  /// - Parameters:
  ///   - start: a time-series table gives only its next rows.
  ///   - capacity: a writer waits, after its rows are stored, while so many rows are unread. A session does not wait
  ///     while the loop's own task awaits it. If another task calls it during a turn of the loop, it waits for two
  ///     seconds at most. The same limit holds for this session itself, whose calls may block the thread of the
  ///     loop. The rows of a replicated table wait on its nodes.
  ///   - node: a node of the session's cluster that has the table; the subscription follows the leader.
  /// - Throws: `WeirError` of kind `value` when there is no such table, node or row; `range` for a capacity below 1.
  public func subscribe(
    to table: String, from start: RowBatches.Start = .next, capacity: Int = RowBatches.defaultCapacity,
    node: String? = nil
  ) throws -> RowBatches {
    try subscribe(to: table, from: start, capacity: capacity, node: node, isBlocking: true)
  }

  /// - Parameter isBlocking: false for the session of an `AsyncSession`.
  func subscribe(
    to table: String, from start: RowBatches.Start, capacity: Int, node: String?, isBlocking: Bool
  ) throws -> RowBatches {
    let reader = try run {
      guard capacity > 0 else { throw KernelError.range("the capacity is at least 1 row, got \(capacity)") }
      let offset =
        switch start {
        case .next: MessageBlock.latest
        case .first: MessageBlock.earliest
        case .offset(let row) where row >= 0: row
        case .offset(let row): throw KernelError.range("an offset is at least 0, got \(row)")
        }
      return try context.enterFromOutside {
        try StreamReader(table, server: node, offset: offset, rowsMax: capacity, in: context)
      }
    }
    if isBlocking { reader.setBlocking(context.rowOrigin) }
    let feed = RowFeed(reader, in: workspace)
    feeds.removeAll(where: \.isClosed)
    feeds.append(feed)
    // A session without a zone may still adopt one for the rows that it writes.
    let zone: SessionZone = context.zone.current == nil ? context.zone : SessionZone(context.zone.inherited)
    return RowBatches(lease: RowFeed.Lease(feed), zone: zone)
  }

  /// Ends the subscriptions, when the session's rows have passed the handlers and engines on their way to them.
  func finishFeeds() {
    let feeds = exchange(&feeds, with: [])
    var gap: String?
    defer { for feed in feeds { feed.finish(gap: gap) } }
    guard feeds.contains(where: { !$0.isClosed }) else { return }
    for feed in feeds { feed.liftLimit() }
    do { try deliverLastRows(of: context.rowOrigin) } catch { gap = (error as? WeirError)?.message ?? "\(error)" }
  }

  /// See `StreamHub.deliverLastRows`.
  package func deliverLastRows(of origin: RowOrigin) throws {
    let patience = context.site.settings.configuration.closeWaitMilliseconds
    try run {
      context.cancellation.liftLimit()
      try context.enterFromOutside {
        try StreamHub.of(context).deliverLastRows(of: origin, patienceMilliseconds: patience)
      }
    }
  }

  /// See `StreamHub.observeEnd`.
  package func observeEnd(of topic: String, with function: Function) throws {
    try run {
      try context.enterFromOutside { try StreamHub.of(context).observeEnd(of: topic, with: function, in: context) }
    }
  }
}

extension WeirError {
  fileprivate init(withoutScript error: any Error) {
    let error = ScriptError(error, at: .none)
    self.init(kind: error.kind.rawValue, message: error.text)
  }
}
