import CLibrary
import Synchronization

extension LocalDisk {
  /// As many wait for the disk at once. File systems bring to the disk together what several ask for: two thousand
  /// small files take 0.4 s by 8 threads, and 11 s by one.
  private static let waitersMax = 16
  private static let stackBytes = 256 << 10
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
    var waiters: [PosixThread] = []
    for number in 1..<max(1, min(LocalDisk.waitersMax, paths.count)) {
      // Without further threads, this thread syncs the rest.
      do throws(HostError) {
        waiters.append(try PosixThread(name: "sync \(number)", stackBytes: LocalDisk.stackBytes) { queue.run() })
      } catch { break }
    }
    // Which files this thread gets depends on the speed of the others, and must not decide a simulated run.
    Simulation.keepingTurn { queue.run() }
    for waiter in waiters { waiter.join() }
    if let failure = queue.failure { throw failure }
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

/// Paths that are still to be synced.
private final class SyncQueue: Sendable {
  private let paths: [String]
  private let next = Atomic(0)
  private let failed = Mutex<HostError?>(nil)

  init(_ paths: [String]) { self.paths = paths }

  var failure: HostError? { failed.withLock { $0 } }

  func run() {
    while failure == nil {
      let place = next.wrappingAdd(1, ordering: .relaxed).oldValue
      guard place < paths.count else { return }
      do throws(HostError) { try LocalFile(LocalDisk.expanded(paths[place]), flags: O_RDONLY).sync() } catch {
        let failure = error
        failed.withLock { $0 = $0 ?? failure }
      }
    }
  }
}
