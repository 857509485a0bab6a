import CLibrary

/// A lock of the operating system on an open file: it ends with the process, however that ends.
final class LocalFileLock: FileLock {
  private let descriptor: Int32
  private let owner: pid_t = getpid()

  private init(_ descriptor: Int32) { self.descriptor = descriptor }

  deinit {
    // A forked child shares the lock through its copy of the descriptor. It must neither keep the lock nor end it.
    if getpid() == owner { flock(descriptor, LOCK_UN) }
    close(descriptor)
  }

  /// Locks the file and writes the process id into it, for the error message of other processes.
  static func take(_ path: String) throws(HostError) -> LockAttempt {
    let descriptor = LocalFile.open(path, O_RDWR | O_CREAT)
    guard descriptor >= 0 else { throw .last("lock", path) }
    let lock = LocalFileLock(descriptor)
    guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
      guard errno == EWOULDBLOCK else { throw .last("lock", path) }
      return .refused(holder: lock.writtenNumber())
    }
    let number = Array("\(getpid())\n".utf8)
    guard ftruncate(descriptor, 0) == 0 else { throw .last("write", path) }
    // The number only serves messages. A full disk must not keep a process from opening, or dropping, its tables.
    if pwrite(descriptor, number, number.count, 0) != number.count { _ = ftruncate(descriptor, 0) }
    return .taken(lock)
  }

  /// Takes a shared lock, and leaves the file unchanged.
  static func share(_ path: String) throws(HostError) -> LockAttempt {
    let descriptor = LocalFile.open(path, O_RDONLY)
    guard descriptor >= 0 else { throw .last("lock", path) }
    let lock = LocalFileLock(descriptor)
    guard flock(descriptor, LOCK_SH | LOCK_NB) != 0 else { return .taken(lock) }
    guard errno == EWOULDBLOCK else { throw .last("lock", path) }
    return .refused(holder: lock.writtenNumber())
  }

  /// Nil where the holder has not written it yet.
  private func writtenNumber() -> Int? {
    var bytes = [UInt8](repeating: 0, count: 32)
    let count = pread(descriptor, &bytes, bytes.count, 0)
    return count > 0 ? Int(String(decoding: bytes.prefix(count).prefix { $0 != 10 }, as: UTF8.self)) : nil
  }
}

extension Disk {
  /// Keeps others from locking an existing file, without writing to it.
  package func lockUnchanged(_ path: String) throws(HostError) -> LockAttempt {
    self is LocalDisk ? try LocalFileLock.share(path) : try lock(path)
  }
}
