import WeirHost
import WeirRaft

/// The Raft log of one server on the disk of this machine, for clusters in real time.
///
/// A thread of its own writes, so that other events go on meanwhile. Entries that come during a sync share the next
/// one.
final class ServerLog: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor. `storage` belongs to the thread during a
  // write, and nobody else uses it then.
  private struct Job {
    let write: RaftWrite
    let finish: (KernelError?) -> Void
  }

  let directory: String
  private let membership: RaftMembership
  private let host: Host
  /// Whether the files outlive the cluster.
  private let isKept: Bool
  private let monitor = Monitor()
  private var storage: RaftStorage
  private var job: Job?
  private var isWriting = false
  private var isClosed = false
  private var thread: (any RunningThread)?

  private static let stackBytes = 1 << 20

  /// - Parameter membership: see `RaftStorage.open`.
  /// - Throws: `.io`, also where the directory of a log that is not kept exists: it may be that of another cluster.
  init(_ directory: String, _ membership: RaftMembership, isKept: Bool = false, on host: Host) throws {
    self.isKept = isKept
    (self.directory, self.membership, self.host) = (directory, membership, host)
    guard try isKept || !onDisk({ try host.disk.exists(directory) }) else {
      throw KernelError(.io, "'\(directory)' exists: it may be the Raft log of another cluster")
    }
    storage = try RaftStorage.open(directory, on: host.disk, clock: host.clock, membership: membership).storage
    do {
      thread = try host.threads.start(name: "weir raft log", stackBytes: Self.stackBytes) { [self] in work() }
    } catch { throw KernelError(error) }
  }

  /// - Precondition: the write before has ended.
  /// - Parameter finish: called by the thread, with the reason where the disk has refused the write.
  func write(_ write: RaftWrite, _ finish: @escaping (KernelError?) -> Void) {
    monitor.withLock {
      job = Job(write: write, finish: finish)
      monitor.wakeAll()
    }
  }

  /// The state that the disk has when the server starts again.
  /// - Throws: `.io` for a damaged log.
  func reopen() throws -> PersistentState {
    awaitWrite()
    // Opening would take missing files for an empty log, and the server would forget its promises.
    try RaftStorage.requireFiles(in: directory, on: host.disk)
    let (storage, state) = try RaftStorage.open(
      directory, on: host.disk, clock: host.clock, membership: membership)
    self.storage = storage
    return state
  }

  func awaitWrite() { monitor.withLock { while job != nil || isWriting { monitor.wait() } } }

  /// Ends the thread, and removes a log that is not kept.
  func close() {
    monitor.withLock {
      isClosed = true
      monitor.wakeAll()
    }
    thread?.join()
    thread = nil
    // Clusters are also closed when the process ends, where nobody hears of an error. A directory that could not be
    // removed makes the next cluster fail with its path.
    if !isKept { try? host.disk.removeTree(directory) }
  }

  // MARK: The thread

  private func work() {
    while let job = nextJob() {
      var failure: KernelError?
      do { try storage.write(job.write) } catch { failure = KernelError(converting: error) }
      monitor.withLock {
        isWriting = false
        monitor.wakeAll()
      }
      job.finish(failure)
    }
  }

  private func nextJob() -> Job? {
    monitor.withLock {
      while job == nil, !isClosed { monitor.wait() }
      isWriting = job != nil
      return job.take()
    }
  }
}
