import WeirHost
import WeirTables

extension TableFiles {
  /// Locks a table for this process, until the result is released.
  /// - Precondition: the folder exists.
  /// - Throws: `.io` with the process id when another process has the table.
  static func lock(_ place: TablePlace, on disk: any Disk) throws -> any FileLock {
    for _ in 0..<TableFiles.attempts {
      switch try onDisk({ try disk.lock(place.lock) }) {
      case .taken(let lock): return lock
      case .refused(let holder):
        // Another thread of this process is releasing the table, and may not have unlocked the file yet.
        guard holder == SystemProcess.id else {
          throw TableFiles.taken(place, by: holder.map { "the process \($0)" } ?? "another process")
        }
        disk.waitForOthers(milliseconds: 1)
      }
    }
    throw TableFiles.taken(place, by: "another session of this process")
  }

  private static let attempts = 100

  private static func taken(_ place: TablePlace, by holder: String) -> KernelError {
    KernelError(.io, "The MVCC table \(place.name) in \(place.directory) is in use by \(holder).")
  }
}
