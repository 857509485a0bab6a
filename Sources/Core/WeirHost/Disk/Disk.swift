/// A file system: the machine's, or one in memory that simulates faults.
///
/// Written bytes are durable after `sync()` of their file; new, renamed and removed names after `syncDirectory` of
/// their directory.
package protocol Disk: AnyObject, Sendable {
  func open(_ path: String, _ mode: OpenMode) throws(HostError) -> any OpenFile

  /// Opens an existing file so that writes cost no system call. They outlive the process at once, and the machine after
  /// `sync()`. Zeros may follow the last written byte. One thread at a time writes.
  func openShared(_ path: String) throws(HostError) -> any OpenFile

  /// The bytes of a file as memory. A file that cannot be mapped, such as a pipe, is read to its end instead.
  func map(_ path: String) throws(HostError) -> MappedFile

  /// Nil when there is nothing under that path.
  func status(of path: String) throws(HostError) -> FileStatus?

  /// Sets the time of the last change, in nanoseconds since 1970 UTC. A disk in memory keeps no times.
  func setModified(_ time: Int64, of path: String) throws(HostError)

  /// The names in a directory, without `.` and `..`, in ascending order of their bytes.
  func list(_ directory: String) throws(HostError) -> [String]

  /// Renames atomically: an existing `target` is replaced, and readers see either the old or the new file.
  func rename(_ path: String, to target: String) throws(HostError)

  /// Removes a file.
  func remove(_ path: String) throws(HostError)

  /// Removes a directory that is empty.
  func removeDirectory(_ path: String) throws(HostError)

  /// Makes one directory; its parent has to exist.
  func makeDirectory(_ path: String) throws(HostError)

  func syncDirectory(_ path: String) throws(HostError)

  /// Syncs the names in a directory and the names on the path to it, whichever process made them. Writers call
  /// `makeDurableDirectories`.
  func syncPath(to directory: String) throws(HostError)

  /// Syncs files, and the names in directories. Together they cost little more than one of them alone where the disk
  /// takes several at once.
  func sync(_ paths: [String]) throws(HostError)

  /// Takes a file, which is made when missing, for this process alone; does not wait.
  func lock(_ path: String) throws(HostError) -> LockAttempt

  /// The path that a symbolic link holds; nil when `path` is no link.
  func linkTarget(of path: String) throws(HostError) -> String?

  /// The one absolute path of a file or directory that is there, whatever names lead to it.
  func canonical(_ path: String) throws(HostError) -> String
}

/// An exclusive lock on a file. The lock is released with this object.
package protocol FileLock: AnyObject, Sendable {}

package enum LockAttempt: Sendable {
  case taken(any FileLock)
  /// Another process holds the lock: its process id, when known.
  case refused(holder: Int?)
}

package enum OpenMode: Sendable {
  /// Read only; the file has to exist.
  case read
  /// Read and write; the file has to exist.
  case existing
  /// Read and write; creates a missing file.
  case readWrite
  /// As `readWrite`, and takes all permissions from other users.
  case ownerOnly
  /// Read and write; creates a missing file, truncates an existing one.
  case truncate
  /// Read and write; an existing file is an error (`EEXIST`).
  case createNew
}

package struct FileStatus: Sendable, Equatable {
  package enum Kind: Sendable { case file, directory, other }

  package var kind: Kind
  /// In bytes.
  package var size: Int
  /// Nanoseconds since 1970 UTC.
  package var modified: Int64

  package init(kind: Kind, size: Int, modified: Int64) {
    self.kind = kind
    self.size = size
    self.modified = modified
  }
}

/// An open file, closed when its last reference goes. Reads and writes take an offset, so several threads can share a
/// file.
///
/// Pipes and terminals ignore offsets: they read and write the next bytes, and their size is 0.
package protocol OpenFile: AnyObject, Sendable {
  var path: String { get }

  /// Fills `buffer` from `offset` on.
  ///
  /// - Returns: how many bytes were read; fewer than asked only at the end of the file, or when a pipe has no more yet.
  func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(HostError) -> Int

  /// Writes all of `bytes` at `offset`; a gap behind the old end reads as zeros.
  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(HostError)

  func size() throws(HostError) -> Int
  func truncate(to size: Int) throws(HostError)

  /// Returns when the bytes have reached the disk.
  func sync() throws(HostError)
}
