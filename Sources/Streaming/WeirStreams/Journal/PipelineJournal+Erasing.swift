import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage

// The answers of reads are copies of stored values, so they leave the files once a checkpoint has passed them.
extension PipelineJournal {
  /// A subscription passes each of its batches, and an erasure takes several syncs.
  private static let erasurePauseMilliseconds: Int = 1000

  /// Whether it may have values of a table. A journal knows its tables from its first write on.
  /// - Parameter target: nil for any table.
  func holdsAnswers(of target: StoredTarget?) -> Bool {
    let (hasAnswers, hasTargets): (Bool, Bool) = state.withLock { own in
      (own.firstAnswer < .max || own.pending.contains { $0.kind == .answer }, !own.reads.targets.isEmpty)
    }
    return hasAnswers && (!hasTargets || target.map(uses) != false)
  }

  /// - Precondition: `writing` is held.
  func erasePassedAnswers() throws {
    guard !isClosed, let passed = state.withLock({ $0.hasPassedAnswers ? $0.passed : nil }) else { return }
    try syncCheckpoint?()
    try removeOutdatedFiles()
    let stored: Int? = try files.rewrite(after: passed, of: id) { $0.reach(isOfSubscription: isOfSubscription) }
    let first: Int = min(stored ?? .max, taken.first { $0.kind == .answer }?.reach ?? .max)
    state.withLock { $0.firstAnswer = first }
    hasLongFiles.store(files.isLong, ordering: .relaxed)
    nextErasure = Deadline(milliseconds: Self.erasurePauseMilliseconds)
  }

  /// Erases the passed answers now. After a failure of the disk, the writer's thread tries again and reports it.
  /// - Throws: `.interrupted`
  func eraseAnswers() throws {
    guard !isFenced, holdsAnswers(of: nil) else { return }
    do {
      try sync(through: wantedEntry.load(ordering: .sequentiallyConsistent))
      try writing.withLock { try erasePassedAnswers() }
    } catch  where isFenced || FailureClass(of: error) != .stop(.interruption) { activate() }
  }
}
