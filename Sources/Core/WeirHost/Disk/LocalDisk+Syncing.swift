import CLibrary
import Synchronization

extension LocalDisk {
  /// As many wait for the disk at once. File systems bring to the disk together what several ask for: two thousand
  /// small files take 0.4 s by 8 threads, and 11 s by one.
  private static let waitersMax = 16
  /// From so many files on, the whole file system is synced before them. They are then on the disk, and their own syncs
  /// only say so, or what went wrong: ten thousand files take 1 s instead of 2.5 s.
  private static let filesWithSystemMin = 256

  package func sync(_ paths: [String]) throws(HostError) {
    Simulation.offerTurn()
    let paths = paths.filter { !TemporaryDirectories.contain($0) }
    if paths.count >= LocalDisk.filesWithSystemMin {
      syncFileSystem(of: try LocalFile(LocalDisk.expanded(paths[0]), flags: O_RDONLY).descriptor)
    }
    let queue = SyncQueue(paths)
    SyncWaiters.ofProcess.run(queue, helperCount: min(LocalDisk.waitersMax, paths.count) - 1)
    if let failure = queue.failure { throw failure }
    // One file at a time needs one descriptor, and only the calling task can wait for it.
    for path in queue.unopened.withLock({ $0 }) { try LocalFile(LocalDisk.expanded(path), flags: O_RDONLY).sync() }
  }

  /// Each name on the path is synced once in a process.
  package func syncPath(to directory: String) throws(HostError) {
    let directory = try canonical(directory)
    guard !TemporaryDirectories.contain(directory) else { return }
    var names: [String] = []
    var child = directory
    while child != "/", LocalDisk.mayHaveMade(child) {
      if durableDirectories.withLock({ [child] in !$0.contains(child) }) { names.append(child) }
      child = FilePath.parent(of: child)
    }
    try sync([directory] + names.map(FilePath.parent(of:)))
    durableDirectories.withLock { [names] in $0.formUnion(names) }
  }

  /// False for a mount point, and for a name in a directory that this user cannot both change and sync.
  private static func mayHaveMade(_ path: String) -> Bool {
    let parent = native(FilePath.parent(of: path))
    var own = stat()
    var above = stat()
    return stat(native(path), &own) == 0 && stat(parent, &above) == 0 && own.st_dev == above.st_dev
      && access(parent, R_OK | W_OK) == 0
  }
}

/// The threads that wait for the disk beside the caller of a sync. Starting them would cost more than the syncs of a
/// small write, so each stays until it has been idle for a while.
private final class SyncWaiters: @unchecked Sendable {
  // `@unchecked`: the variables, and `helperCount` of the queues, are accessed under `lock`.
  private let lock: SystemLock = SystemLock()
  private let hasWork: SystemLock.Condition = SystemLock.Condition()
  private var queues: [SyncQueue] = []
  private var idleCount: Int = 0

  private static let stackBytes: Int = 256 << 10
  private static let idleMilliseconds: Int = 1000
  private static let shared: Atomic<Unmanaged<SyncWaiters>?> = Atomic(nil)
  /// A forked child has neither the threads of its parent nor a usable lock.
  private static let forkHandler: Int32 = pthread_atfork(nil, nil) { SyncWaiters.shared.store(nil, ordering: .relaxed) }

  static var ofProcess: SyncWaiters {
    if let known = shared.load(ordering: .acquiring) { return known.takeUnretainedValue() }
    _ = forkHandler
    let made: Unmanaged<SyncWaiters> = .passRetained(SyncWaiters())
    if !shared.compareExchange(expected: nil, desired: made, ordering: .acquiringAndReleasing).exchanged {
      made.release()
    }
    return SyncWaiters.ofProcess
  }

  deinit {
    hasWork.deallocate()
    lock.deallocate()
  }

  /// Returns when all paths are synced, or one has failed and no thread works on the queue.
  func run(_ queue: SyncQueue, helperCount: Int) {
    let wanted: Int = max(helperCount, 0)
    let woken: Int = lock.withLock {
      queues.append(queue)
      let count: Int = min(wanted, idleCount)
      for _ in 0..<count { hasWork.wake() }
      return count
    }
    for _ in woken..<wanted {
      // Without further threads, the others sync the rest.
      if (try? PosixThread(name: "weir sync", stackBytes: Self.stackBytes) { [self] in help() }) == nil { break }
    }
    // Which files this thread gets depends on the speed of the others, and must not decide a simulated run.
    Simulation.keepingTurn { queue.run() }
    lock.withLock {
      queues.removeAll { $0 === queue }
      while queue.helperCount > 0 { lock.wait() }
    }
  }

  private func help() {
    lock.lock()
    defer { lock.unlock() }
    var end: Deadline = Deadline(milliseconds: Self.idleMilliseconds)
    while true {
      if let queue = queues.first(where: \.hasPathsLeft) {
        queue.helperCount += 1
        lock.unlock()
        queue.run()
        lock.lock()
        queue.helperCount -= 1
        if queue.helperCount == 0 { lock.wakeAll() }
        end = Deadline(milliseconds: Self.idleMilliseconds)
        continue
      }
      guard !end.isOver else { return }
      idleCount += 1
      hasWork.wait(lock, milliseconds: end.millisecondsLeft)
      idleCount -= 1
    }
  }
}

/// Paths that are still to be synced.
private final class SyncQueue: Sendable {
  nonisolated(unsafe) var helperCount: Int = 0
  private let paths: [String]
  private let next = Atomic(0)
  private let failed = Mutex<HostError?>(nil)
  /// The paths for which a thread has got no descriptor.
  let unopened = Mutex<[String]>([])

  init(_ paths: [String]) { self.paths = paths }

  var failure: HostError? { failed.withLock { $0 } }

  var hasPathsLeft: Bool { failure == nil && next.load(ordering: .relaxed) < paths.count }

  func run() {
    while failure == nil {
      let place = next.wrappingAdd(1, ordering: .relaxed).oldValue
      guard place < paths.count else { return }
      do throws(HostError) { try LocalFile(LocalDisk.expanded(paths[place]), flags: O_RDONLY).sync() } catch {
        let failure = error
        guard failure.cause != .shortage(.descriptors) else {
          unopened.withLock { $0.append(paths[place]) }
          continue
        }
        failed.withLock { $0 = $0 ?? failure }
      }
    }
  }
}
