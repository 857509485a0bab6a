import Synchronization
import WeirHost
import WeirTables

/// The locks of the directories of backups. A backup has its directory alone, and the readers of one process share it.
///
/// Sessions queue in the `LockManager`. A lock on a file in the directory keeps other processes out.
package final class BackupLock: Sendable {
  private let locks: LockManager
  /// The file locks that the sessions of this process hold, by directory.
  private let files = Mutex<[String: WeakFileLock]>([:])

  private struct WeakFileLock { weak var lock: (any FileLock)? }

  private static let fileName = "backup.lock"
  private static let retryMilliseconds = 20

  init(_ locks: LockManager) { self.locks = locks }

  /// Runs `body` with the lock of a directory, and waits for it without a limit.
  /// - Parameter isWriting: whether `body` makes a backup. The directory then has to exist.
  package func hold(_ directory: String, on disk: any Disk, isWriting: Bool, _ body: () throws -> Void) throws {
    guard try isWriting || onDisk({ try disk.status(of: directory)?.kind == .directory }) else { return try body() }
    let path = try onDisk { try disk.canonical(directory) }
    let claims = isWriting ? LockClaims(exclusive: [.directory(path)]) : LockClaims(shared: [.directory(path)])
    try locks.hold(claims, .unlimited, in: directory) {
      try withExtendedLifetime(try fileLock(in: path, on: disk, isWriting: isWriting), body)
    }
  }

  /// - Returns: nil for a reader of a directory that it cannot lock, such as one on a read-only medium.
  private func fileLock(in directory: String, on disk: any Disk, isWriting: Bool) throws -> (any FileLock)? {
    let path = FilePath.join(directory, BackupLock.fileName)
    guard try isWriting || onDisk({ try disk.exists(path) }) else { return nil }
    let pause = Monitor()
    while true {
      if let known = files.withLock({ $0[directory]?.lock }) { return known }
      let attempt: LockAttempt
      do { attempt = try onDisk { try disk.lock(path) } } catch  where !isWriting { return nil }
      if case .taken(let lock) = attempt {
        files.withLock { files in
          files = files.filter { $0.value.lock != nil }
          files[directory] = WeakFileLock(lock: lock)
        }
        return lock
      }
      try Interruption.check()
      pause.withLock { pause.wait(milliseconds: BackupLock.retryMilliseconds) }
    }
  }
}
