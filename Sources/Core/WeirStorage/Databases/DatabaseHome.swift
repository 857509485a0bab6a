import Synchronization
import WeirHost
import WeirTables

/// What happens to rows with a value that a VALUE scheme does not have.
package enum NewValuePolicy: String, Sendable, CaseIterable {
  /// The value gets a new partition.
  case add
  /// The rows are dropped.
  case skip
  /// The write fails.
  case fail
}

/// The directory of databases without a path of their own. It is created and locked at the first write.
///
/// Until then the process *follows* the directory: another one may write it, so each store reads its files again when
/// they have changed, and changes none. A store that finds `isLocked` reads them one last time, and then *owns* its
/// state in memory. The lock is never released, so that state stays true.
///
/// Invariants:
/// 1. A store calls `open` before it reads the state on which a write is based.
/// 2. A store looks at `isLocked` before it reads its files. A state that was read earlier is never owned.
package final class DatabaseHome: Sendable {
  package let directory: String
  package let isReadOnly: Bool
  package let newValues: NewValuePolicy
  /// The setting `allowMissingPartitions`; nil if it is not set.
  let allowsMissingPartitions: Bool?
  package let disk: any Disk
  let call: PartitionFunction.Caller
  /// They sort and encode the columns of large writes.
  let threads: any Threads
  /// The source of the identities of new columns.
  let entropy: any Entropy
  let locks = LockManager()
  /// Of `TableLog`.
  let openLogCount: Atomic<Int> = Atomic(0)
  package let backupLock: BackupLock
  package let reserve: DiskReserve
  private let state = Mutex(State())
  private let hasLock: Atomic<Bool> = Atomic(false)

  private struct State {
    var lock: (any FileLock)?
  }

  /// - Parameters:
  ///   - reserve: the reserve of an enclosing data directory; nil for a directory with its own.
  ///   - call: runs the functions by which tables tell their partitions.
  package init(
    _ directory: String, on disk: any Disk, isReadOnly: Bool = false, newValues: NewValuePolicy = .add,
    allowsMissingPartitions: Bool? = nil,
    threads: any Threads = SerialThreads(), entropy: any Entropy = SystemEntropy(), reserve: DiskReserve? = nil,
    call: @escaping PartitionFunction.Caller = { function, _ in
      throw KernelError.unsupported("nothing here runs the partition function `\(function.call)`")
    }
  ) {
    (self.directory, self.disk, self.isReadOnly, self.newValues) = (directory, disk, isReadOnly, newValues)
    self.allowsMissingPartitions = allowsMissingPartitions
    self.call = call
    self.threads = threads
    self.entropy = entropy
    backupLock = BackupLock(locks)
    self.reserve = reserve ?? DiskReserve(in: directory)
  }

  /// The directory, made and locked for this process. Only a writer calls this.
  /// - Throws: `.io` when another process has it.
  package func open() throws -> String {
    guard !isReadOnly, !isLocked else { return directory }
    try state.withLock { state in
      guard state.lock == nil else { return }
      state.lock = try Simulation.keepingTurn { try DatabaseHome.take(directory, disk) }
      if disk is LocalDisk { reserve.open() }
      hasLock.store(true, ordering: .releasing)
    }
    return directory
  }

  /// Sizes the reserve for the manifests of the databases that are not open yet.
  package func coverManifests() throws {
    for folder in try disk.paths(in: FilePath.join(directory, "dfs"), of: .directory) {
      for name in try disk.list(folder) where name.hasSuffix(".manifest") {
        reserve.cover(manifest: FilePath.join(folder, name))
      }
    }
  }

  /// Whether this process has taken the directory.
  package var isLocked: Bool { hasLock.load(ordering: .acquiring) }

  /// Keeps other processes from writing. A home that is only read is locked while the result lives.
  /// - Throws: `.io` when another process has the directory.
  func excludeOtherWriters() throws -> (any FileLock)? {
    if isReadOnly { return try DatabaseHome.take(directory, disk) }
    _ = try open()
    return nil
  }

  /// Whether there is anything: looking does not make the directory.
  func exists() throws -> Bool { try onDisk { try disk.exists(directory) } }

  static func take(_ directory: String, _ disk: any Disk) throws -> any FileLock {
    try onDisk {
      try HomeRescue.requireFinished(directory, on: disk)
      try disk.makeDirectories(directory)
      let path = FilePath.join(directory, "lock")
      var attempt = try disk.lock(path)
      // A thread of a workspace that has just ended may still be releasing its tables.
      for _ in 0..<100 {
        guard case .refused(let holder) = attempt, holder == SystemProcess.id else { break }
        disk.waitForOthers(milliseconds: 10)
        attempt = try disk.lock(path)
      }
      switch attempt {
      case .taken(let lock):
        try BackupFolder(directory, on: disk).complete()
        return lock
      case .refused(let holder):
        let process = holder.map { " \($0)" } ?? ""
        throw KernelError(
          .io,
          "another process\(process) uses the home directory '\(directory)', so this one can only read it: "
            + "give it another with --home, or store nothing with --home :memory:")
      }
    }
  }
}
