import Synchronization
import WeirHost

/// The group commit of one log file. It counts the records that are written and those that are synced.
///
///     let file: FileSync = lock.withLock { log.fileSync }
///     try file.sync()
///
/// Any task may sync without the lock of the log, while the writer goes on. Tasks that come during a sync share the
/// next one.
package final class FileSync: @unchecked Sendable {
  // Unchecked: the monitor guards `isSyncing` and `error`.
  private let file: any OpenFile
  private let monitor: Monitor = Monitor()
  private let writtenCount: Atomic<Int> = Atomic(0)
  private let syncedCount: Atomic<Int> = Atomic(0)
  private let hasError: Atomic<Bool> = Atomic(false)
  private var error: HostError?
  private var isSyncing: Bool = false

  init(_ file: any OpenFile) { self.file = file }

  /// The path under which the file was opened.
  package var path: String { file.path }

  package var unsyncedCount: Int {
    let synced: Int = syncedCount.load(ordering: .acquiring)
    return writtenCount.load(ordering: .acquiring) - synced
  }

  /// The error of a sync that may have lost records. No later sync brings them back, so all of them fail.
  var failure: HostError? { hasError.load(ordering: .acquiring) ? monitor.withLock { error } : nil }

  /// Called after the records are in the file.
  func noteRecords(_ count: Int) { writtenCount.wrappingAdd(count, ordering: .sequentiallyConsistent) }

  /// Returns when the records that were written before the call have reached the disk.
  /// - Parameter isForced: true after a change of the file that is not counted.
  package func sync(isForced: Bool = false) throws(HostError) {
    let wanted: Int = writtenCount.load(ordering: .sequentiallyConsistent)
    func isNeeded() -> Bool { isForced || syncedCount.load(ordering: .acquiring) < wanted }
    guard isNeeded() else { return }
    let leads: Bool = try monitor.withLock { () throws(HostError) in
      while isSyncing, isNeeded() { monitor.wait() }
      guard isNeeded() else { return false }
      if let error { throw error }
      isSyncing = true
      return true
    }
    guard leads else { return }
    let covered: Int = writtenCount.load(ordering: .acquiring)
    let result: Result<Void, HostError> = Result { () throws(HostError) in try file.sync() }
    monitor.withLock {
      switch result {
      case .success: syncedCount.store(covered, ordering: .releasing)
      case .failure(let failure):
        if unsyncedCount > 0 { error = failure }
        hasError.store(error != nil, ordering: .releasing)
      }
      isSyncing = false
      monitor.wakeAll()
    }
    try result.get()
  }
}
