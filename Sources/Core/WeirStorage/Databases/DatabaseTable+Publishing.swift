import Synchronization
import WeirHost
import WeirTables

// A version becomes true on the disk, by a manifest or a record of the log, and then in memory.
extension DatabaseTable {
  struct Logging {
    /// Whether the last write was a small one. A single small write is cheaper without a log.
    var followsSmallWrite: Bool = false
    /// Nil if the next version needs a manifest.
    var log: TableLog?
  }

  /// The step from one version to the next.
  struct Step {
    let before: DatabaseTableVersion
    var next: DatabaseTableVersion
    let changed: [PartitionMap.Change]
    let added: [DatabaseFile]
    let removed: [DatabaseFile]
  }

  /// Publishes the next version.
  ///
  /// - Parameters:
  ///   - fitsLog: whether `TableLog.append` takes the change.
  ///   - change: makes the next version from the present one, which may have changed since the caller read it.
  /// - Throws: `.io`; the table then has the version on the disk.
  func publish(fitsLog: Bool = false, _ change: (inout DatabaseTableVersion) throws -> Void) throws {
    try publishing.withLock {
      guard fitsLog, let log = try openLog() else { return try writeManifest(of: try prepare(change)) }
      var step: Step = try step(change)
      do { try log.append(step) } catch {
        // After a failed sync, a reader in another process may have seen the record.
        guard log.isBroken || ErrorCause.of(error) != .diskFull else { throw error }
        logging.withLock { $0.log = nil }
        throw takeBack(step) ? error : KernelError.unknownOutcome(of: error)
      }
      for file in step.added { file.keep() }
      for file in step.removed where file.stored.held != nil { file.drop() }
      step.next.superseded += step.removed.filter { $0.stored.held == nil }
      adopt(step)
    }
  }

  /// Ends the log that this process has written to, unless a script has removed its directory.
  func closeLog() throws {
    guard let log = logging.withLock({ $0.log }), try onDisk({ try database.disk.exists(log.path) }) else { return }
    try publish { _ in }
  }

  /// Returns a log with room, after a new manifest if there is none.
  private func openLog() throws -> TableLog? {
    try requireThere()
    if let log = logging.withLock({ $0.log }), !log.isFull { return log }
    var step: Step = try prepare { _ in }
    guard let log = try TableLog(of: number, after: step.next.number, in: database) else { return nil }
    step.next.logBase = step.next.number
    try writeManifest(of: step)
    logging.withLock { $0.log = log }
    return log
  }

  private func writeManifest(of step: Step) throws {
    for file in step.added { file.keep() }
    do { try step.next.write(to: database.manifestPath(of: number), on: database.disk) } catch {
      throw takeBack(step) ? error : KernelError.unknownOutcome(of: error)
    }
    for file in step.removed { file.drop() }
    adopt(step)
    removeLog(of: step.before)
    database.reserve.cover(manifest: database.manifestPath(of: number))
  }

  /// Makes the next version for a manifest. Readers see no change.
  /// - Precondition: `publishing` is held until the step is adopted.
  func prepare(_ change: (inout DatabaseTableVersion) throws -> Void) throws -> Step {
    var step: Step = try step(change)
    try step.next.leaveLog(on: database.disk)
    // The manifest may be replaced even if its write fails.
    logging.withLock { $0.log = nil }
    return step
  }

  private func step(_ change: (inout DatabaseTableVersion) throws -> Void) throws -> Step {
    try requireThere()
    precondition(isOwned, "a table is changed without the lock of its database")
    try database.sweepOnce()
    try onDisk { try database.prepareForWriting() }
    let before: DatabaseTableVersion = current
    var next: DatabaseTableVersion = before
    try change(&next)
    next.number += 1
    next.nextFile = nextFile.load(ordering: .relaxed)
    let changed: [PartitionMap.Change] = next.partitions.changes(from: before.partitions)
    let (added, removed) = DatabaseTableVersion.files(of: changed)
    return Step(before: before, next: next, changed: changed, added: added, removed: removed)
  }

  /// Shows readers a version that is on the disk.
  func adopt(_ step: Step) {
    version.withLock { $0 = step.next }
    let levels: [DatabaseLevel] = database.levels
    views.withLock { if $0?.advance(to: step.next, by: step.changed, levels, database.call) != true { $0 = nil } }
  }

  /// - Precondition: a later manifest is durable.
  func removeLog(of earlier: DatabaseTableVersion) {
    guard let path = database.logPath(of: number, in: earlier) else { return }
    for file in earlier.superseded { file.drop() }
    do { try database.disk.remove(path) } catch {
      // The file counts for nothing. The sweep of the next process removes it.
    }
  }

  /// After a step that may or may not be on the disk: the version before it gets a new manifest. Where that fails too,
  /// the table goes on with the version that is there.
  /// - Returns: whether the change is certainly undone, also after a power failure.
  @_optimize(size)
  private func takeBack(_ step: Step) -> Bool {
    defer { views.withLock { $0 = nil } }
    do {
      var back: DatabaseTableVersion = step.before
      back.number = step.next.number + 1
      try back.leaveLog(on: database.disk)
      try back.write(to: database.manifestPath(of: number), on: database.disk)
      version.withLock { $0 = back }
      removeLog(of: step.before)
    } catch {
      let there: DatabaseTableVersion? = try? database.readVersion(of: number)
      guard there?.number == step.before.number else {
        if let there { version.withLock { $0 = there } }
        return false
      }
      // It was not replaced, as on a full disk: nothing names the new files.
    }
    for file in step.added { file.drop() }
    return true
  }
}
