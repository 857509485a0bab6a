import CLibrary
import Synchronization

/// A view of the machine's files as they were at one instant, while this process goes on changing them.
///
///     try DiskSnapshot.taking { snapshot in try snapshot.walk(home) { path, file in try copy(path, file) } }
///
/// It works by copy-on-write. Before `LocalDisk` changes something, the snapshot keeps the old state: the names of a
/// directory, a descriptor of a file that loses its name, the pages that are overwritten. The view is what a kill at
/// that instant would have left. Changes by other processes, and by the thread that reads the view, are not hidden.
package final class DiskSnapshot: @unchecked Sendable {
  // Unchecked: the thread is constant, and the mutex guards the rest.
  /// The device and inode of a file or directory.
  fileprivate struct Identity: Hashable {
    let device: UInt64
    let inode: UInt64

    init(_ status: stat) {
      device = UInt64(truncatingIfNeeded: status.st_dev)
      inode = UInt64(truncatingIfNeeded: status.st_ino)
    }
  }

  private struct Directory {
    let names: Set<String>
    /// The entries that were renamed or removed since.
    var pinned: [String: LocalFile] = [:]
  }

  private struct Content {
    let size: Int
    let modified: Int64
    /// The old bytes of changed pages, by page number; empty for a page of zeros.
    var pages: [Int: [UInt8]] = [:]
  }

  private struct State {
    var directories: [Identity: Directory] = [:]
    var contents: [Identity: Content] = [:]
    var keptBytes = 0
    var pinCount = 0
    /// The reason why an old state was lost. Writers go on; the reader gets the error.
    var failure: HostError?
  }

  private let reader = pthread_self()
  private let state = Mutex(State())
  /// Half of the descriptors stay for the writers.
  private let pinsMax = Int(clamping: Resource.openFiles.limit?.rlim_cur ?? 1024) / 2

  private static let pageBytes = 4096
  private static let keptBytesMax = 256 << 20
  /// Ends a cycle of symbolic links.
  private static let depthMax = 64

  // MARK: Taking

  private static let current = Mutex<DiskSnapshot?>(nil)
  private static let isActive = Atomic(false)
  /// The running changes that began without a snapshot, and with one.
  private static let unobservedCount = Atomic(0)
  private static let observedCount = Atomic(0)

  /// Runs `body` with a snapshot of the present. A process has one at a time, so this waits for the end of another.
  /// - Throws: `.interrupted`, and what `body` throws.
  package static func taking<Value>(_ body: (DiskSnapshot) throws -> Value) throws -> Value {
    let snapshot = DiskSnapshot()
    while !snapshot.begin() {
      try Interruption.check()
      SystemClock.pause(nanoseconds: 1_000_000)
    }
    defer {
      current.withLock { current in
        current = nil
        isActive.store(false, ordering: .sequentiallyConsistent)
      }
    }
    awaitUnobservedChanges()
    return try body(snapshot)
  }

  private func begin() -> Bool {
    Self.current.withLock { current in
      guard current == nil, Self.observedCount.load(ordering: .sequentiallyConsistent) == 0 else { return false }
      current = self
      Self.isActive.store(true, ordering: .sequentiallyConsistent)
      return true
    }
  }

  /// Changes that were running when the snapshot began belong to it. Each is one system call.
  private static func awaitUnobservedChanges() {
    while isActive.load(ordering: .sequentiallyConsistent), unobservedCount.load(ordering: .sequentiallyConsistent) > 0
    {
      SystemClock.pause(nanoseconds: 50_000)
    }
  }

  /// Waits for an instant at which no change of the disk runs, but for a tenth of a second at most.
  static func awaitRunningChanges() {
    for _ in 0..<2000 {
      let count: Int = unobservedCount.load(ordering: .sequentiallyConsistent)
      guard count + observedCount.load(ordering: .sequentiallyConsistent) > 0 else { return }
      SystemClock.pause(nanoseconds: 50_000)
    }
  }

  // MARK: Changes

  /// Whether a snapshot is open. A write to mapped memory asks only this: a part of it is what a kill leaves, too.
  static var isOpen: Bool { isActive.load(ordering: .acquiring) }

  /// Runs one change of the disk. It runs twice if it meets a full disk, and the task may use a `DiskReserve`.
  /// - Parameter keep: saves the old state; called only while a snapshot is open.
  static func changing<Value>(
    keep: (DiskSnapshot) -> Void, _ change: () throws(HostError) -> Value
  ) throws(HostError) -> Value {
    do { return try counting(keep: keep, change) } catch {
      guard error.cause == .diskFull, DiskReserve.lendToTask() else { throw error }
      return try counting(keep: keep, change)
    }
  }

  private static func counting<Value>(
    keep: (DiskSnapshot) -> Void, _ change: () throws(HostError) -> Value
  ) throws(HostError) -> Value {
    while true {
      if !isOpen {
        unobservedCount.add(1, ordering: .sequentiallyConsistent)
        defer { unobservedCount.subtract(1, ordering: .sequentiallyConsistent) }
        if !isActive.load(ordering: .sequentiallyConsistent) { return try change() }
      }
      let observer = current.withLock { current in
        if current != nil { observedCount.add(1, ordering: .sequentiallyConsistent) }
        return current
      }
      guard let observer else { continue }
      defer { observedCount.subtract(1, ordering: .sequentiallyConsistent) }
      if pthread_equal(observer.reader, pthread_self()) == 0 {
        awaitUnobservedChanges()
        keep(observer)
      }
      return try change()
    }
  }

  private func keeping(_ body: (inout State) throws(HostError) -> Void) {
    state.withLock { state in
      guard state.failure == nil else { return }
      do throws(HostError) { try body(&state) } catch { state = State(failure: error) }
    }
  }

  /// Called before an entry is made, replaced or removed.
  /// - Parameter pins: whether the entry may lose its name.
  func keepEntry(_ path: String, pins: Bool) {
    // Without a readable parent, the change fails or lies outside of every tree that can be walked.
    guard let parent = openToKeep(FilePath.parent(of: path), flags: O_RDONLY | O_DIRECTORY) else { return }
    let name = path.split(separator: "/").last.map(String.init) ?? ""
    keeping { (state) throws(HostError) in
      let identity = try Self.record(directory: parent, in: &state)
      guard pins, state.directories[identity]?.names.contains(name) == true,
        state.directories[identity]?.pinned[name] == nil, let file = try parent.openEntry(name, orNilFor: EACCES)
      else { return }
      state.pinCount += 1
      guard state.pinCount <= pinsMax else { throw HostError("keep the removed file", path: path, code: EMFILE) }
      state.directories[identity]?.pinned[name] = file
    }
  }

  /// Called before a file is emptied.
  func keepContents(of path: String) {
    if let file = openToKeep(path, flags: O_RDONLY) { keepBytes(0..<Int.max, of: file) }
  }

  /// - Returns: nil for a path that the reader cannot open either. Any other error ends the snapshot.
  private func openToKeep(_ path: String, flags: Int32) -> LocalFile? {
    do { return try LocalFile(path, flags: flags) } catch {
      let lasting = [ENOENT, ENOTDIR, EISDIR, EACCES, ELOOP, ENAMETOOLONG, ENXIO]
      if !lasting.contains(error.code) { keeping { (_) throws(HostError) in throw error } }
      return nil
    }
  }

  /// Called before bytes of a file are overwritten, appended or cut off.
  func keepBytes(_ range: Range<Int>, of file: LocalFile) {
    keeping { (state) throws(HostError) in
      let status = try file.status()
      guard status.st_mode & S_IFMT == S_IFREG else { return }
      let identity = Identity(status)
      let end = min(range.upperBound, Self.record(file: status, in: &state).size)
      guard range.lowerBound < end else { return }
      for page in range.lowerBound / Self.pageBytes...(end - 1) / Self.pageBytes
      where state.contents[identity]?.pages[page] == nil {
        let bytes = try Self.read(page: page, of: file)
        state.contents[identity]?.pages[page] = bytes
        state.keptBytes += bytes.count + 64
        guard state.keptBytes <= Self.keptBytesMax else {
          throw HostError("keep the old contents of", path: file.path, code: ENOMEM)
        }
      }
    }
  }

  /// - Returns: no bytes for a page of zeros.
  private static func read(page: Int, of file: LocalFile) throws(HostError) -> [UInt8] {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: pageBytes, alignment: 16)
    defer { buffer.deallocate() }
    buffer.initializeMemory(as: UInt8.self, repeating: 0)
    _ = try file.read(into: buffer, at: page * pageBytes)
    let bytes = Array(buffer)
    return memcmp(bytes, zeros, pageBytes) == 0 ? [] : bytes
  }

  private static let zeros = [UInt8](repeating: 0, count: pageBytes)

  private static func record(directory: LocalFile, in state: inout State) throws(HostError) -> Identity {
    let identity = Identity(try directory.status())
    if state.directories[identity] == nil { state.directories[identity] = Directory(names: Set(try directory.names())) }
    return identity
  }

  private static func record(file status: stat, in state: inout State) -> (size: Int, modified: Int64) {
    let (identity, now) = (Identity(status), FileStatus(status))
    if let known = state.contents[identity] { return (known.size, known.modified) }
    state.contents[identity] = Content(size: now.size, modified: now.modified)
    return (now.size, now.modified)
  }

  // MARK: Reading

  private func reading<Value: Sendable>(_ body: (inout State) throws -> Value) throws -> Value {
    let result = state.withLock { state -> Result<Value, any Error> in
      if let failure = state.failure { return .failure(failure) }
      return Result { try body(&state) }
    }
    return try result.get()
  }

  private func walk(
    _ directory: LocalFile, as prefix: String, depth: Int, _ visit: (String, TreeFile?) throws -> Bool
  ) throws {
    guard depth < Self.depthMax else { throw HostError("follow the links of", path: directory.path, code: ELOOP) }
    let identity = try reading { try Self.record(directory: directory, in: &$0) }
    for name in try reading({ $0.directories[identity]?.names ?? [] }).sorted() {
      // An entry that is not pinned still has its name, and cannot lose it while the mutex is held.
      let entry = try reading { try $0.directories[identity]?.pinned[name] ?? directory.openEntry(name) }
      guard let entry else { continue }
      let status = try entry.status()
      let path = FilePath.join(prefix, name)
      if status.st_mode & S_IFMT == S_IFDIR {
        if try visit(path, nil) { try walk(entry, as: path, depth: depth + 1, visit) }
      } else {
        let (size, modified) = try reading { Self.record(file: status, in: &$0) }
        let file = TreeFile(size: size, modified: modified) { try self.read(entry, Identity(status), into: $0, at: $1) }
        _ = try visit(path, file)
      }
    }
  }

  /// Reads the present bytes, and then puts the old pages over them: a page is kept before it changes.
  private func read(
    _ file: LocalFile, _ identity: Identity, into buffer: UnsafeMutableRawBufferPointer, at offset: Int
  ) throws {
    guard !buffer.isEmpty else { return }
    let count = try file.read(into: buffer, at: offset)
    UnsafeMutableRawBufferPointer(rebasing: buffer[count...]).initializeMemory(as: UInt8.self, repeating: 0)
    let end = offset + buffer.count
    try reading { state in
      for page in offset / Self.pageBytes...(end - 1) / Self.pageBytes {
        guard let kept = state.contents[identity]?.pages[page] else { continue }
        let start = page * Self.pageBytes
        let (first, last) = (max(start, offset), min(start + Self.pageBytes, end))
        (kept.isEmpty ? Self.zeros : kept).withUnsafeBytes { old in
          UnsafeMutableRawBufferPointer(rebasing: buffer[(first - offset)..<(last - offset)])
            .copyMemory(from: UnsafeRawBufferPointer(rebasing: old[(first - start)..<(last - start)]))
        }
      }
    }
  }
}

extension DiskSnapshot: FileTree {
  package func walk(_ root: String, _ visit: (String, TreeFile?) throws -> Bool) throws {
    try walk(try LocalFile(LocalDisk.expanded(root), flags: O_RDONLY | O_DIRECTORY), as: "", depth: 0, visit)
  }
}

extension LocalFile {
  /// Opens an entry of this directory for reading, wherever the directory has moved.
  /// - Parameter ignored: another error that gives nil.
  /// - Returns: nil for an entry that is missing, or is neither a file nor a directory.
  fileprivate func openEntry(_ name: String, orNilFor ignored: Int32 = ENOENT) throws(HostError) -> LocalFile? {
    let entryPath = FilePath.join(path, name)
    var found = stat()
    var opened: Int32 = -1
    if fstatat(descriptor, SystemName.bytes(name), &found, 0) == 0 {
      guard found.st_mode & S_IFMT == S_IFREG || found.st_mode & S_IFMT == S_IFDIR else { return nil }
      opened = openat(descriptor, SystemName.bytes(name), O_RDONLY | O_CLOEXEC)
    }
    if opened >= 0 { return LocalFile(entryPath, taking: opened) }
    guard errno == ENOENT || errno == ignored else { throw .last("open", entryPath) }
    return nil
  }

  /// The names in this directory.
  fileprivate func names() throws(HostError) -> [String] {
    let own = openat(descriptor, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    if own < 0, errno == ENOENT { return [] }
    guard own >= 0, let stream = fdopendir(own) else { throw .last("list", path) }
    defer { closedir(stream) }
    return LocalDisk.names { readdir(stream) }
  }
}
