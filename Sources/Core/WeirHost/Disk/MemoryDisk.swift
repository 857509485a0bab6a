import CLibrary
import Synchronization

/// A disk in memory that simulates power loss, a full disk and I/O errors.
///
/// It keeps two images: the visible one, and the durable one. `sync()` of a file copies its bytes to the durable image,
/// `syncDirectory` the names in a directory. `losePower` makes the durable image visible, together with a random part
/// of the unsynced changes: sectors of files, and changes of names.
package final class MemoryDisk: Disk {
  private let state = Mutex(MemoryDiskState())

  package init() {}

  // MARK: Faults

  /// Injects faults; changes are counted from 1 again.
  package func inject(_ faults: DiskFaults) {
    state.withLock { state in
      state.faults = faults
      state.changeCount = 0
      state.isStopped = false
    }
  }

  /// The number of changes since `inject`.
  package var changeCount: Int { state.withLock { $0.changeCount } }

  /// The bytes of all files together.
  package var usedBytes: Int { state.withLock { $0.usedBytes } }

  /// Drops unsynced changes and ends all faults. Files that were open lose their names.
  /// - Parameter seed: chooses the unsynced changes that reached the disk nevertheless; nil for none.
  package func losePower(seed: UInt64? = nil) {
    state.withLock { $0.losePower(seed.map { Survival(seed: $0) } ?? .none) }
  }

  /// Decides what a power loss leaves, while tasks of the machine still run. Their later changes go to the former
  /// state, which `endPowerLoss` discards.
  package func beginPowerLoss(seed: UInt64) {
    state.withLock { state in
      guard state.remains.isEmpty else { return }
      var left: MemoryDiskState = state
      left.losePower(Survival(seed: seed))
      state.remains = [left]
    }
  }

  /// Shows what `beginPowerLoss` has left, and injects faults. It does nothing if no power loss has begun.
  package func endPowerLoss(injecting faults: DiskFaults) {
    state.withLock { state in
      guard let left: MemoryDiskState = state.remains.first else { return }
      state = left
      state.faults = faults
      state.changeCount = 0
    }
  }

  /// Decides what becomes of the next change.
  /// - Throws: `EIO` when the machine has stopped.
  fileprivate func nextChange(_ operation: String, _ path: String) throws(HostError) -> ChangeOutcome {
    try run { state throws(HostError) in try state.nextChange(operation, path) }
  }

  /// How many of `bytes` more a file may have.
  fileprivate func room(for bytes: Int) -> Int {
    state.withLock { state in state.faults.capacityBytes.map { max(0, min(bytes, $0 - state.usedBytes)) } ?? bytes }
  }

  private func requireDescriptor(_ path: String) throws(HostError) {
    let code: Int32 = ShortageWait.opening { state.withLock { $0.faults.lacksDescriptors } ? EMFILE : 0 }
    if code != 0 { throw HostError("open", path: path, code: code) }
  }

  // MARK: Files

  package func open(_ path: String, _ mode: OpenMode) throws(HostError) -> any OpenFile {
    try requireDescriptor(path)
    let key = Self.normal(path)
    return try run { state throws(HostError) in
      switch state.visible[key] {
      case .directory: throw HostError("open", path: path, code: EISDIR)
      case .file(let file):
        if mode == .createNew { throw HostError("open", path: path, code: EEXIST) }
        if mode == .truncate { try state.change("open", path) { _ in file.truncate(to: 0) } }
        return MemoryFile(path: path, content: file, disk: self, isWritable: mode != .read)
      case nil:
        if mode == .read || mode == .existing { throw HostError("open", path: path, code: ENOENT) }
        try state.requireParent(of: key, "open", path)
        let file = MemoryContent()
        try state.change("open", path) { state in state.apply(.add(key, .file(file))) }
        return MemoryFile(path: path, content: file, disk: self, isWritable: true)
      }
    }
  }

  package func openShared(_ path: String) throws(HostError) -> any OpenFile { try open(path, .existing) }

  package func map(_ path: String) throws(HostError) -> MappedFile {
    try requireDescriptor(path)
    let content = try run { state throws(HostError) in
      try state.requirePower("read", path)
      if state.faults.failingReads.count > 0, path.hasSuffix(state.faults.failingReads.suffix) {
        state.faults.failingReads.count -= 1
        throw HostError("read", path: path, code: EIO)
      }
      switch state.visible[Self.normal(path)] {
      case .file(let file): return file
      case .directory: throw HostError("read", path: path, code: EISDIR)
      case nil: throw HostError("open", path: path, code: ENOENT)
      }
    }
    return content.withBytes { bytes in bytes.withUnsafeBytes { MappedFile(copying: $0) } }
  }

  package func status(of path: String) throws(HostError) -> FileStatus? {
    try run { state throws(HostError) in
      try state.requirePower("read the status of", path)
      return switch state.visible[Self.normal(path)] {
      case .file(let file): FileStatus(kind: .file, size: file.withBytes { $0.count }, modified: 0)
      case .directory: FileStatus(kind: .directory, size: 0, modified: 0)
      case nil: nil
      }
    }
  }

  package func list(_ directory: String) throws(HostError) -> [String] {
    try requireDescriptor(directory)
    let key = Self.normal(directory)
    return try run { state throws(HostError) in
      try state.requirePower("list", directory)
      guard case .directory = state.visible[key] else {
        throw HostError("list", path: directory, code: state.visible[key] == nil ? ENOENT : ENOTDIR)
      }
      return state.names(in: key).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }
  }

  /// Always nil: this disk has no links.
  package func linkTarget(of path: String) -> String? { nil }

  package func canonical(_ path: String) throws(HostError) -> String { Self.normal(path) }

  // MARK: Names

  package func setModified(_ time: Int64, of path: String) throws(HostError) {
    guard try status(of: path) != nil else { throw HostError("set the time of", path: path, code: ENOENT) }
  }

  package func rename(_ path: String, to target: String) throws(HostError) {
    let key = Self.normal(path)
    let targetKey = Self.normal(target)
    try run { state throws(HostError) in
      guard let node = state.visible[key] else { throw HostError("rename", path: path, code: ENOENT) }
      guard key != targetKey else { return }
      switch (node, state.visible[targetKey]) {
      case (.file, .directory): throw HostError("rename", path: path, code: EISDIR)
      case (.directory, _) where targetKey.hasPrefix(key + "/"): throw HostError("rename", path: path, code: EINVAL)
      case (.directory, .file): throw HostError("rename", path: path, code: ENOTDIR)
      case (.directory, .directory) where !state.names(in: targetKey).isEmpty:
        throw HostError("rename", path: path, code: ENOTEMPTY)
      default: break
      }
      try state.requireParent(of: targetKey, "rename", target)
      try state.change("rename", path) { state in state.apply(.move(key, targetKey, node)) }
    }
  }

  package func remove(_ path: String) throws(HostError) {
    let key = Self.normal(path)
    try run { state throws(HostError) in
      switch state.visible[key] {
      case .file: try state.change("remove", path) { state in state.apply(.remove(key)) }
      case .directory: throw HostError("remove", path: path, code: EISDIR)
      case nil: throw HostError("remove", path: path, code: ENOENT)
      }
    }
  }

  package func removeDirectory(_ path: String) throws(HostError) {
    let key = Self.normal(path)
    try run { state throws(HostError) in
      switch state.visible[key] {
      case .directory:
        guard state.names(in: key).isEmpty else { throw HostError("remove directory", path: path, code: ENOTEMPTY) }
        try state.change("remove directory", path) { state in state.apply(.remove(key)) }
      case .file: throw HostError("remove directory", path: path, code: ENOTDIR)
      case nil: throw HostError("remove directory", path: path, code: ENOENT)
      }
    }
  }

  package func makeDirectory(_ path: String) throws(HostError) {
    let key = Self.normal(path)
    try run { state throws(HostError) in
      guard state.visible[key] == nil else { throw HostError("make directory", path: path, code: EEXIST) }
      try state.requireParent(of: key, "make directory", path)
      try state.change("make directory", path) { state in state.apply(.add(key, .directory(DirectoryIdentity()))) }
    }
  }

  package func syncDirectory(_ path: String) throws(HostError) {
    try requireDescriptor(path)
    let key = Self.normal(path)
    try run { state throws(HostError) in
      guard case .directory = state.visible[key] else {
        throw HostError("sync", path: path, code: state.visible[key] == nil ? ENOENT : ENOTDIR)
      }
      // A sync in whose middle the machine stops leaves the names to chance.
      guard case .succeeds = try state.nextChange("sync", path) else { throw HostError("sync", path: path, code: EIO) }
      state.syncNames(in: key)
    }
  }

  package func syncPath(to directory: String) throws(HostError) {
    for path in state.withLock({ $0.unsyncedDirectories(on: Self.normal(directory)) }) { try syncDirectory(path) }
  }

  package func lock(_ path: String) throws(HostError) -> LockAttempt {
    try requireDescriptor(path)
    let key = Self.normal(path)
    return try run { state throws(HostError) in
      try state.requireParent(of: key, "lock", path)
      if state.locks[key]?.lock != nil { return .refused(holder: nil) }
      if state.visible[key] == nil { state.apply(.add(key, .file(MemoryContent()))) }
      let lock = MemoryLock()
      state.locks[key] = MemoryDiskState.LockHolder(lock: lock)
      return .taken(lock)
    }
  }

  /// `Mutex.withLock` passes errors on without their type.
  private func run<Value>(_ body: (inout MemoryDiskState) throws(HostError) -> sending Value) throws(HostError) -> Value
  {
    try state.withLock { state throws(HostError) in try body(&state) }
  }

  /// Without `.`, empty names and the slash at the end; relative paths start at the root.
  private static func normal(_ path: String) -> String {
    "/" + path.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
  }
}

/// A file of a `MemoryDisk` that is open.
private final class MemoryFile: OpenFile {
  let path: String
  private let content: MemoryContent
  private let disk: MemoryDisk
  private let isWritable: Bool

  init(path: String, content: MemoryContent, disk: MemoryDisk, isWritable: Bool) {
    self.path = path
    self.content = content
    self.disk = disk
    self.isWritable = isWritable
  }

  func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(HostError) -> Int {
    let bytes = content.withBytes { $0 }
    let count = max(0, min(buffer.count, bytes.count - offset))
    bytes.withUnsafeBytes { source in
      if count > 0 { buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: source[offset..<offset + count])) }
    }
    return count
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(HostError) {
    guard isWritable else { throw HostError("write", path: path, code: EBADF) }
    let outcome = try disk.nextChange("write", path)
    let growth = max(0, offset + bytes.count - content.withBytes { $0.count })
    let missing = growth - disk.room(for: growth)
    let written = if case .fails = outcome { bytes.count / 2 } else { bytes.count - min(missing, bytes.count) }
    if written > 0 { content.write(UnsafeRawBufferPointer(rebasing: bytes[..<written]), at: offset) }
    guard case .succeeds = outcome else { throw HostError("write", path: path, code: EIO) }
    if written < bytes.count { throw HostError("write", path: path, code: ENOSPC) }
  }

  func size() throws(HostError) -> Int { content.withBytes { $0.count } }

  func truncate(to size: Int) throws(HostError) {
    guard isWritable else { throw HostError("truncate", path: path, code: EINVAL) }
    let outcome = try disk.nextChange("truncate", path)
    if case .fails = outcome {} else { content.truncate(to: size) }
    guard case .succeeds = outcome else { throw HostError("truncate", path: path, code: EIO) }
  }

  func sync() throws(HostError) {
    switch try disk.nextChange("sync", path) {
    case .succeeds: content.sync()
    case .fails:
      content.loseUnsynced()
      throw HostError("sync", path: path, code: EIO)
    case .stops: throw HostError("sync", path: path, code: EIO)
    }
  }
}
