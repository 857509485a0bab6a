import CLibrary
import Synchronization

/// Writes a file that belongs to the user: it keeps its mode, owner and hard links, and no other file is touched.
///
/// Symbolic links are followed. A pipe or device is written directly.
package struct UserFile {
  package typealias Sink = (UnsafeRawBufferPointer) throws -> Void

  private let path: String
  private let disk: any Disk
  private let status: FileStatus?

  private static let temporaryCount = Atomic(0)
  /// Orders the writers of this process, which `lockf` does not tell apart.
  private static let writers = Mutex(())

  package init(_ path: String, on disk: any Disk) throws(HostError) {
    self.path = try disk.followingLinks(path)
    self.disk = disk
    status = try disk is any URLDisk ? nil : disk.status(of: self.path)
  }

  /// Replaces the contents with the bytes that `produce` passes to its sink. Of concurrent writers one wins whole.
  ///
  /// The bytes go to a temporary file, which is synced and renamed. Where renaming is impossible or would lose the
  /// owner or a hard link, the file is overwritten in place once all bytes are ready.
  package func replace(_ produce: (Sink) throws -> Void) throws {
    if let remote = disk as? any URLDisk { return try remote.upload(path, produce) }
    guard status == nil || status?.kind == .file else { return try write(to: disk.open(path, .truncate), produce) }
    let old = status == nil ? nil : try disk.open(path, .existing)
    let temporary: (file: any OpenFile, path: String)
    do { temporary = try makeTemporary() } catch {
      guard let old, [EACCES, EPERM, EROFS].contains(error.code) else { throw error }
      var bytes: [UInt8] = []
      try produce { bytes += $0 }
      return try bytes.withUnsafeBytes { try overwrite(old, with: $0) }
    }
    do {
      let mayRename = UserFile.copyAttributes(from: old, to: temporary.file)
      try write(to: temporary.file, produce)
      if mayRename, try rename(temporary.file, at: temporary.path) { return }
      let staged = try disk.map(temporary.path)
      try withExtendedLifetime(staged) { try overwrite(old ?? disk.open(path, .readWrite), with: staged.bytes) }
    } catch {
      try disk.remove(temporary.path)
      throw (error as? HostError)?.naming(path, for: temporary.file.path) ?? error
    }
    try disk.remove(temporary.path)
  }

  /// Appends each chunk that `produce` passes to its sink whole, also beside other writers. After a failure the chunks
  /// are taken back, unless another writer has appended meanwhile.
  /// - Parameters:
  ///   - head: written first when the file is empty.
  ///   - joint: looks at a regular file that is not empty, while no other writer does, and gives the bytes to write
  ///     first.
  package func append(
    head: [UInt8], joint: (any OpenFile) throws -> [UInt8] = { _ in [] }, _ produce: (Sink) throws -> Void
  ) throws {
    let file = try disk.open(path, .readWrite)
    guard status == nil || status?.kind == .file else {
      try file.write(head, at: 0)
      return try write(to: file, produce)
    }
    // The bytes of this call; nil once those of another writer lie between them.
    var own: Range<Int>?
    do {
      try locking(file) {
        let end = try file.size()
        own = end..<end
        let bytes = end > 0 ? try joint(file) : []
        guard !bytes.isEmpty else { return }
        do { try file.write(bytes, at: end) } catch {
          try file.truncate(to: end)
          throw error
        }
        own = end..<end + bytes.count
      }
      let add: Sink = { bytes in
        try locking(file) {
          let end = try file.size()
          if own?.upperBound != end { own = nil }
          do {
            if end == 0 { try file.write(head, at: 0) }
            let start = end == 0 ? head.count : end
            try file.write(bytes, at: start)
            own = own.map { $0.lowerBound..<start + bytes.count }
          } catch {
            try file.truncate(to: end)
            throw error
          }
        }
      }
      try add(UnsafeRawBufferPointer(start: nil, count: 0))
      try produce(add)
    } catch {
      try locking(file) {
        guard let own, try file.size() == own.upperBound else { return }
        if status == nil, own.lowerBound == 0 { try disk.remove(path) } else { try file.truncate(to: own.lowerBound) }
      }
      throw error
    }
  }

  private func write(to file: any OpenFile, _ produce: (Sink) throws -> Void) throws {
    var offset = 0
    try produce { bytes in
      try file.write(bytes, at: offset)
      offset += bytes.count
    }
  }

  /// Creates a file beside `path` under a name that no other file has.
  private func makeTemporary() throws(HostError) -> (file: any OpenFile, path: String) {
    while true {
      let number = UserFile.temporaryCount.add(1, ordering: .relaxed).newValue
      let name = FilePath.join(FilePath.parent(of: path), ".weir-\(getpid())-\(number).tmp")
      do { return (try disk.open(name, .createNew), name) } catch {
        guard error.code == EEXIST else { throw HostError("open", path: path, code: error.code) }
      }
    }
  }

  /// - Returns: false when `path` cannot be replaced, as a mount point cannot.
  private func rename(_ file: any OpenFile, at temporary: String) throws(HostError) -> Bool {
    try file.sync()
    do { try disk.rename(temporary, to: path) } catch {
      if [EBUSY, EXDEV, EPERM, EACCES].contains(error.code) { return false }
      throw error.naming(path, for: temporary)
    }
    return true
  }

  /// Gives `new` the owner and mode of `old`.
  /// - Returns: whether `new` can take the place of `old` without a loss.
  private static func copyAttributes(from old: (any OpenFile)?, to new: any OpenFile) -> Bool {
    guard let old = old as? LocalFile, let new = new as? LocalFile else { return true }
    var found = stat()
    guard fstat(old.descriptor, &found) == 0 else { return false }
    let hasOwner = fchown(new.descriptor, found.st_uid, found.st_gid) == 0
    let hasMode = fchmod(new.descriptor, hasOwner ? found.st_mode & 0o7777 : 0o600) == 0
    return hasOwner && hasMode && found.st_nlink <= 1
  }

  private func overwrite(_ file: any OpenFile, with bytes: UnsafeRawBufferPointer) throws {
    try locking(file) {
      // The file grows first, so that a full disk leaves the old contents.
      let size = try file.size()
      do { try file.write(UnsafeRawBufferPointer(rebasing: bytes.dropFirst(size)), at: size) } catch {
        try file.truncate(to: size)
        throw error
      }
      try file.write(UnsafeRawBufferPointer(rebasing: bytes.prefix(size)), at: 0)
      try file.truncate(to: bytes.count)
    }
    try file.sync()
  }

  /// Runs `body` while no other `UserFile` writes. A simulated disk has one task at a time and needs no lock.
  private func locking(_ file: any OpenFile, _ body: () throws -> Void) throws {
    guard let descriptor = (file as? LocalFile)?.descriptor else { return try body() }
    try UserFile.writers.withLock { _ in
      // A file system without locks is written all the same.
      let isLocked = lockf(descriptor, F_LOCK, 0) == 0
      defer { if isLocked { _ = lockf(descriptor, F_ULOCK, 0) } }
      try body()
    }
  }
}
