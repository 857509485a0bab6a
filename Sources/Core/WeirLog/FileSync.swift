import Synchronization
import WeirHost

/// The group commit of one log file, and its repair after a fault of the disk.
///
///     let file: FileSync = lock.withLock { log.fileSync }
///     try file.sync()
///
/// Any task may sync without the lock of the log, while the writer goes on. Tasks that come during a sync share the
/// next one.
///
/// States: sound ⇄ broken. A failed sync, or a failed removal of records, breaks the file. Each later sync first
/// repairs it (see `LogTail`), and makes it sound if it succeeds.
///
/// Invariants:
/// 1. A record counts as synced only if it was written, or written again, after the last failed sync.
/// 2. The writer calls `repair` before it appends, so a broken file refuses records.
/// 3. Every change of the file holds the monitor, so a repair never overwrites a later record.
package final class FileSync: @unchecked Sendable {
  // Unchecked: the monitor guards `tail`, `error` and `isSyncing`.
  private let file: any OpenFile
  private let name: Mutex<String>
  private let monitor: Monitor = Monitor()
  /// They count records and removals.
  private let writtenCount: Atomic<Int> = Atomic(0)
  private let syncedCount: Atomic<Int> = Atomic(0)
  private let hasError: Atomic<Bool> = Atomic(false)
  private let isAbandoned: Atomic<Bool> = Atomic(false)
  private var tail: LogTail
  /// The error that has broken the file.
  private var error: HostError? { didSet { hasError.store(error != nil, ordering: .releasing) } }
  private var isSyncing: Bool = false

  /// - Parameter tail: the default is that of an empty file.
  init(_ file: any OpenFile, tail: LogTail = LogTail()) {
    self.file = file
    self.tail = tail
    name = Mutex(file.path)
  }

  /// The path that errors name. The owner sets it when it has renamed the file.
  package internal(set) var path: String {
    get { name.withLock { $0 } }
    set { name.withLock { $0 = newValue } }
  }

  package var unsyncedCount: Int {
    let synced: Int = syncedCount.load(ordering: .acquiring)
    return writtenCount.load(ordering: .acquiring) - synced
  }

  /// Whether the disk may lack records, or have some that were taken back.
  var isBroken: Bool { hasError.load(ordering: .acquiring) }

  // MARK: Called by the writer

  /// Makes the records of an earlier process durable. A sync of that process may have failed, so it takes more than
  /// another sync. If the disk has no room for that, the log opens broken, and can still be read.
  /// - Parameters:
  ///   - plain: the same file, which does not grow ahead of its contents.
  ///   - hasRest: whether there are bytes after the last record.
  func recover(through plain: any OpenFile, hasRest: Bool) throws(HostError) {
    try monitor.withLock { () throws(HostError) in
      if hasRest { try LogTail.cut(plain, at: tail.written.byteOffset) }
      do throws(HostError) { try tail.writeAgain(to: plain) } catch {
        guard error.cause == .diskFull || error.cause == .systemLimit else { throw error }
        writtenCount.wrappingAdd(1, ordering: .sequentiallyConsistent)
        noteFailure(error)
      }
      try plain.sync()
      if self.error == nil { tail.noteSync(upTo: tail.written) }
    }
  }

  /// Makes a broken file sound.
  func repair() throws(HostError) { if isBroken { try sync() } }

  /// - Parameter write: adds the records to the file, and returns their end.
  @inline(__always)
  func append(recordCount: Int, _ write: () throws(HostError) -> LogPosition) throws(HostError) {
    try monitor.withLock { () throws(HostError) in
      tail.written = try write()
      writtenCount.wrappingAdd(recordCount, ordering: .sequentiallyConsistent)
    }
  }

  /// Makes `end` the end of the records.
  /// - Parameter erase: removes the later bytes. If it fails, the file is broken, and its repair removes them.
  func takeBack(to end: LogPosition, _ erase: () throws(HostError) -> Void) {
    monitor.withLock {
      while isSyncing { monitor.wait() }
      tail.shorten(to: end)
      writtenCount.wrappingAdd(1, ordering: .sequentiallyConsistent)
      do throws(HostError) { try erase() } catch { noteFailure(error) }
    }
  }

  /// Removes the zeros after the last sector that has records.
  func trim() throws(HostError) {
    try monitor.withLock { () throws(HostError) in
      let end: Int = LogFragment.roundedUp(tail.written.byteOffset)
      if try file.size() > end { try file.truncate(to: end) }
    }
  }

  /// Prevents further repairs, which would cut off the records of the file's next writer. It takes no lock.
  func abandon() { isAbandoned.store(true, ordering: .sequentiallyConsistent) }

  /// As `abandon`, and waits for a repair that has begun.
  package func close() { monitor.withLock { abandon() } }

  // MARK: Syncing

  /// Returns when the records that were written before the call have reached the disk.
  package func sync() throws(HostError) {
    let wanted: Int = writtenCount.load(ordering: .sequentiallyConsistent)
    guard isBroken || syncedCount.load(ordering: .acquiring) < wanted else { return }
    do throws(HostError) {
      guard let covered = try beginSync(upTo: wanted) else { return }
      let result: Result<Void, HostError> = Result { () throws(HostError) in try file.sync() }
      endSync(covered, result)
      try result.get()
    } catch { throw error.naming(path, for: file.path) }
  }

  private typealias Covered = (count: Int, end: LogPosition)

  /// - Returns: the records that the caller has to sync; nil if another task has done that.
  private func beginSync(upTo wanted: Int) throws(HostError) -> Covered? {
    try monitor.withLock { () throws(HostError) -> Covered? in
      func isNeeded() -> Bool { error != nil || syncedCount.load(ordering: .acquiring) < wanted }
      while isSyncing, isNeeded() { monitor.wait() }
      guard isNeeded() else { return nil }
      if let error {
        if isAbandoned.load(ordering: .sequentiallyConsistent) { throw error }
        try tail.writeAgain(to: file)
        try LogTail.cut(file, at: tail.written.byteOffset)
      }
      isSyncing = true
      return (writtenCount.load(ordering: .acquiring), tail.written)
    }
  }

  private func endSync(_ covered: Covered, _ result: Result<Void, HostError>) {
    monitor.withLock {
      switch result {
      case .success:
        tail.noteSync(upTo: covered.end)
        error = nil
        syncedCount.store(covered.count, ordering: .releasing)
      case .failure(let failure): noteFailure(failure)
      }
      isSyncing = false
      monitor.wakeAll()
    }
  }

  private func noteFailure(_ failure: HostError) {
    error = failure
    tail.keepCopy(from: file)
  }
}
