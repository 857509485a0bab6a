import Synchronization
import WeirHost
import WeirRuntime

/// The offset up to which a subscription has handled its rows, and the moment at which that offset is stored.
///
/// In a pipeline, a checkpoint stores it. Otherwise it is stored after each batch, once the receivers of dispatch
/// engines have taken that batch and all earlier ones. It is withheld while the rows may still reach a pipeline.
final class SubscriptionProgress: @unchecked Sendable {
  // Unchecked: the monitor guards `store` and the variables.

  /// Counts the handler and the lanes that still have rows of one batch.
  final class Receipt: Sendable {
    static let current = TaskLocal<Receipt>(isInherited: true)

    fileprivate let holderCount = Atomic<Int>(1)
    /// -1 unless the handler has succeeded outside a pipeline.
    fileprivate let offset = Atomic<Int>(-1)
    let progress: SubscriptionProgress

    fileprivate init(_ progress: SubscriptionProgress) { self.progress = progress }

    func retained() -> Receipt {
      holderCount.add(1, ordering: .relaxed)
      return self
    }

    /// - Throws: `.io` when an offset cannot be stored.
    func release() throws {
      if holderCount.subtract(1, ordering: .acquiringAndReleasing).newValue == 0 { try progress.storeReceived() }
    }
  }

  /// Nil without `persistOffset`.
  let store: (any OffsetStore)?
  let hasFile: Bool
  let sends: PendingSends = PendingSends()
  /// Whether the checkpoints of its Raft group have taken over the offset.
  private let isLeased = Atomic<Bool>(false)
  private var followsCheckpoints: Bool { hasFile || isLeased.load(ordering: .relaxed) }
  /// Hears of each stored offset. It is set before the first batch of a subscription.
  let journal = Mutex<PipelineJournal?>(nil)
  private let monitor = Monitor()
  private var receipts: [Receipt] = []
  /// The receipts that have `releaseWithheld` as a holder.
  private var withheld: [Receipt] = []
  /// The number of writers that have rows of released receipts, and have not made them durable.
  private var pauseCount = 0
  /// The last offset that was not stored for that reason; -1 for none.
  private var pausedOffset = -1
  private let receiptCount = Atomic<Int>(0)
  private let firstOffset = Atomic<Int>(-1)
  private let handledOffset = Atomic<Int>(-1)
  private let storedOffset = Atomic<Int>(-1)

  init(_ store: (any OffsetStore)?) {
    self.store = store
    hasFile = store is TopicOffset
  }

  /// The offset of the first row of the subscription; nil before it has begun.
  var first: Int? {
    let offset: Int = firstOffset.load(ordering: .relaxed)
    return offset < 0 ? nil : offset
  }

  var handled: Int { handledOffset.load(ordering: .relaxed) }
  var awaitsCheckpoint: Bool { followsCheckpoints && handled != storedOffset.load(ordering: .relaxed) }
  var awaitsReceivers: Bool { receiptCount.load(ordering: .relaxed) > 0 }

  /// The offset at which `offset=-2` begins.
  var next: Int { first != nil ? handled + 1 : store?.offset.map { $0 + 1 } ?? 0 }

  func begin(at offset: Int) {
    if first == nil { storedOffset.store(offset - 1, ordering: .relaxed) }
    firstOffset.store(offset, ordering: .relaxed)
    handledOffset.store(offset - 1, ordering: .relaxed)
  }

  /// Notes rows that the call of another subscription has handled.
  /// - Precondition: only the checkpoints of a graph store its offsets.
  func skip(to offset: Int) { handledOffset.store(offset, ordering: .relaxed) }

  /// Runs the handler of the rows up to an offset.
  /// - Throws: the error of `body`, or `.io`.
  func handle(upTo offset: Int, as node: PipelineNode, _ body: () throws -> Void) throws {
    var isHandled = true
    defer { if isHandled { handledOffset.store(offset, ordering: .relaxed) } }
    // The checkpoints of a graph store all its offsets.
    guard store != nil, node.owner?.rounds.journal == nil else { return try body() }
    let receipt: Receipt = addReceipt()
    let outcome: Result<Void, any Error> = Result { try Receipt.current.withValue(receipt, body) }
    // The engines may have taken the rows of a call that fails, so a checkpoint passes them too.
    if case .failure(let failure) = outcome {
      let error: ScriptError = ScriptError(failure, at: .none)
      isHandled = error.kind != .interrupted
      // A pipeline holds its checkpoints back itself.
      let isOfDisk: Bool = [.diskFull, .systemLimit, .deviceFailure].contains(error.cause)
      if isOfDisk, node.owner == nil, !node.isMember.load(ordering: .relaxed) { holdUntilRestart() }
    }
    if !followsCheckpoints, node.isMember.load(ordering: .relaxed) {
      // A member has no pipeline once its site has ended.
      isLeased.store(node.hub.monitor.withLock { node.pipeline.map { $0.lease != nil } ?? true }, ordering: .relaxed)
    }
    // A restart before the first checkpoint has to begin at the same row.
    let start: Int = hasFile && first == handled + 1 && !awaitsCheckpoint ? handled : -1
    if followsCheckpoints, node.isMember.load(ordering: .relaxed) {
      receipt.offset.store(start, ordering: .relaxed)
    } else if case .success = outcome {
      // If it joins a pipeline later, the stored offset is ahead of the states until the next checkpoint.
      if hasFile { node.isDue.store(true, ordering: .relaxed) }
      receipt.offset.store(hasFile && withholds(offset, as: node) ? start : offset, ordering: .relaxed)
    }
    try receipt.release()
    try outcome.get()
  }

  private func addReceipt() -> Receipt {
    let receipt = Receipt(self)
    monitor.withLock { receipts.append(receipt) }
    receiptCount.add(1, ordering: .relaxed)
    return receipt
  }

  /// Keeps an offset back if its rows have reached a pipeline since the call, or may still do so.
  private func withholds(_ offset: Int, as node: PipelineNode) -> Bool {
    let (hub, graph) = (node.hub, node.hub.pipelines)
    guard graph.isInUse.load(ordering: .relaxed), hub.monitor.withLock({ graph.mayJoin(node) }) else {
      return node.isMember.load(ordering: .relaxed)
    }
    let receipt: Receipt = addReceipt()
    receipt.offset.store(offset, ordering: .relaxed)
    monitor.withLock { withheld.append(receipt) }
    hub.monitor.withLock {
      if !graph.undecided.contains(where: { $0.node === node }) { graph.undecided.append((node, self)) }
    }
    hub.releaseOffsets()
    return true
  }

  /// - Throws: `.io` when an offset cannot be stored.
  func releaseWithheld(as node: PipelineNode) throws {
    for receipt in monitor.withLock({ exchange(&withheld, with: []) }) {
      if node.isMember.load(ordering: .relaxed) { receipt.offset.store(-1, ordering: .relaxed) }
      receipt.holderCount.subtract(1, ordering: .acquiringAndReleasing)
    }
    try storeReceived()
  }

  private func storeReceived() throws {
    try monitor.withLock {
      let done: ArraySlice<Receipt> = receipts.prefix { $0.holderCount.load(ordering: .acquiring) == 0 }
      let (count, offset): (Int, Int) = (done.count, done.reduce(-1) { max($0, $1.offset.load(ordering: .relaxed)) })
      receipts.removeFirst(count)
      defer { receiptCount.subtract(count, ordering: .relaxed) }
      guard pauseCount == 0 else { return pausedOffset = max(pausedOffset, offset) }
      guard offset >= 0 else { return }
      try store?.store(offset)
      noteStored(offset)
    }
  }

  /// Stores the offset after the last batches, which have failed, as the next successful batch would.
  func passFailedBatches() throws {
    try monitor.withLock {
      let offset: Int = handled
      guard receipts.isEmpty, pauseCount == 0, offset > storedOffset.load(ordering: .relaxed) else { return }
      try store?.store(offset)
      noteStored(offset)
    }
  }

  /// Stores no further offset, so that a restart delivers a batch that has failed through no fault of its rows.
  func holdUntilRestart() {
    pause()
    // The positions of later results would make a restart skip the missing ones.
    journal.withLock { $0 }?.isDisabled.store(true, ordering: .relaxed)
  }

  /// Stores no offset of a batch until `resume`.
  func pause() { monitor.withLock { pauseCount += 1 } }

  /// - Throws: `.io` when an offset cannot be stored.
  func resume() throws {
    try monitor.withLock {
      pauseCount -= 1
      guard pauseCount == 0 else { return }
      let offset: Int = exchange(&pausedOffset, with: -1)
      // A checkpoint may have stored a later one.
      guard offset >= max(0, storedOffset.load(ordering: .relaxed)) else { return }
      try store?.store(offset)
      noteStored(offset)
    }
  }

  /// Syncs the stored offset, by which a restart recognises a checkpoint whose offset was not stored.
  /// - Returns: nil unless checkpoints store the offset in a file.
  func durableOffset() throws -> Int? {
    guard let file = store as? TopicOffset else { return nil }
    return try monitor.withLock {
      try file.sync()
      return file.version
    }
  }

  /// Stores and syncs the offset before the first row, unless a batch has stored a later one.
  func storeStart(_ first: Int) throws {
    try monitor.withLock {
      guard let file = store as? TopicOffset, file.offset ?? .min < first - 1 else { return }
      try file.store(first - 1)
      try file.sync()
    }
  }

  /// Removes the stored offset of a subscription that has ended, except for the engines that resume their snapshots.
  func leaveToSnapshots() throws { try monitor.withLock { try store?.store(TopicOffset.leftToSnapshots) } }

  func didCommit(_ offset: Int) throws {
    guard hasFile else { return noteStored(offset) }
    try monitor.withLock {
      if let file = store as? TopicOffset, file.offset ?? -1 != offset { try file.store(offset) }
      noteStored(offset)
    }
  }

  private func noteStored(_ offset: Int) {
    storedOffset.store(offset, ordering: .relaxed)
    journal.withLock { $0 }?.pass(offset)
  }
}
