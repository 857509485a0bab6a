import CLibrary
import Synchronization

/// The file system of the machine. `~/` at the start of a path stands for the user's home directory.
package final class LocalDisk: Disk {
  /// The canonical paths of the directories whose names `syncPath` has synced.
  let durableDirectories = Mutex<Set<String>>([])

  package init() {}

  package func open(_ path: String, _ mode: OpenMode) throws(HostError) -> any OpenFile {
    Simulation.offerTurn()
    let path = LocalDisk.expanded(path)
    let flags = mode.makesFiles && isPipe(path) ? O_WRONLY : mode.flags
    guard flags & O_CREAT != 0 else { return try LocalFile(path, flags: flags) }
    func keep(_ snapshot: DiskSnapshot) {
      snapshot.keepEntry(path, pins: false)
      if mode == .truncate { snapshot.keepContents(of: path) }
    }
    return try DiskSnapshot.changing(keep: keep) { () throws(HostError) in
      try LocalFile(path, flags: flags, isPrivate: mode == .ownerOnly)
    }
  }

  package func openShared(_ path: String) throws(HostError) -> any OpenFile {
    try LocalSharedFile(LocalDisk.expanded(path))
  }

  /// A pipe that is open for reading too would keep what it is given until it is closed, and then lose it.
  private func isPipe(_ path: String) -> Bool {
    var found = stat()
    return stat(SystemName.bytes(path), &found) == 0 && found.st_mode & S_IFMT == S_IFIFO
  }

  static func expanded(_ path: String) -> String {
    guard path.utf8.first == UInt8(ascii: "~"), path == "~" || path.hasPrefix("~/"), let home = getenv("HOME") else {
      return path
    }
    return SystemName.text(home) + path.dropFirst()
  }

  /// The bytes that system calls take for a path.
  static func native(_ path: String) -> [CChar] { SystemName.bytes(expanded(path)) }

  package func map(_ path: String) throws(HostError) -> MappedFile {
    Simulation.offerTurn()
    let file = try LocalFile(LocalDisk.expanded(path), flags: O_RDONLY)
    return try file.map()
  }

  package func status(of path: String) throws(HostError) -> FileStatus? {
    Simulation.offerTurn()
    // `/dev/stdout` may be a regular file, but it must not be replaced.
    if let descriptor = LocalFile.inheritedDescriptor(path) {
      return fcntl(descriptor, F_GETFD) < 0 ? nil : FileStatus(kind: .other, size: 0, modified: 0)
    }
    let path = LocalDisk.expanded(path)
    var found = stat()
    if stat(SystemName.bytes(path), &found) == 0 { return FileStatus(found) }
    // A file where a directory was expected is a path under which there is nothing.
    if errno == ENOENT || errno == ENOTDIR { return nil }
    throw .last("read the status of", path)
  }

  package func list(_ directory: String) throws(HostError) -> [String] {
    Simulation.offerTurn()
    var opened = opendir(LocalDisk.native(directory))
    let code: Int32 = ShortageWait.opening {
      opened = opened ?? opendir(LocalDisk.native(directory))
      return opened == nil ? errno : 0
    }
    guard let stream = opened else { throw HostError("list", path: directory, code: code) }
    defer { closedir(stream) }
    return LocalDisk.names { readdir(stream) }
  }

  /// The names of the entries of a directory, as `list` gives them.
  static func names(_ nextEntry: () -> UnsafeMutablePointer<dirent>?) -> [String] {
    var names: [String] = []
    while let entry = nextEntry() {
      let name = withUnsafePointer(to: &entry.pointee.d_name) { tuple in
        SystemName.text(UnsafeRawPointer(tuple).assumingMemoryBound(to: CChar.self))
      }
      if name != "." && name != ".." { names.append(name) }
    }
    return names.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
  }

  package func setModified(_ time: Int64, of path: String) throws(HostError) {
    let moment = timespec(tv_sec: Int(time / 1_000_000_000), tv_nsec: Int(time % 1_000_000_000))
    guard utimensat(AT_FDCWD, LocalDisk.native(path), [moment, moment], 0) == 0 else {
      throw .last("set the time of", path)
    }
  }

  package func rename(_ path: String, to target: String) throws(HostError) {
    try changeEntries("rename", [path, target]) { CLibrary.rename(LocalDisk.native(path), LocalDisk.native(target)) }
  }

  package func remove(_ path: String) throws(HostError) {
    try changeEntries("remove", [path]) { unlink(LocalDisk.native(path)) }
    DiskReserve.didRemoveFile()
  }

  package func removeDirectory(_ path: String) throws(HostError) {
    try changeEntries("remove directory", [path]) { rmdir(LocalDisk.native(path)) }
    TemporaryDirectories.remove(path)
  }

  package func makeDirectory(_ path: String) throws(HostError) {
    let mode: mode_t = PrivateFolders.covers(path) ? 0o700 : 0o777
    try changeEntries("make directory", [path]) { mkdir(LocalDisk.native(path), mode) }
    // A directory of this name may have been synced and removed.
    guard durableDirectories.withLock({ !$0.isEmpty }) else { return }
    let made = try canonical(path)
    durableDirectories.withLock { _ = $0.remove(made) }
  }

  /// - Parameter call: a system call that returns 0 for success.
  private func changeEntries(_ operation: String, _ paths: [String], _ call: () -> Int32) throws(HostError) {
    Simulation.offerTurn()
    func keep(_ snapshot: DiskSnapshot) {
      for path in paths { snapshot.keepEntry(LocalDisk.expanded(path), pins: true) }
    }
    try DiskSnapshot.changing(keep: keep) { () throws(HostError) in
      guard call() == 0 else { throw .last(operation, paths[0]) }
    }
  }

  package func syncDirectory(_ path: String) throws(HostError) {
    try LocalFile(LocalDisk.expanded(path), flags: O_RDONLY | O_DIRECTORY).sync()
  }

  package func lock(_ path: String) throws(HostError) -> LockAttempt {
    try LocalFileLock.take(LocalDisk.expanded(path))
  }

  package func linkTarget(of path: String) throws(HostError) -> String? {
    // These lead to whatever the process was started with.
    if LocalFile.inheritedDescriptor(path) != nil { return nil }
    var target = [CChar](repeating: 0, count: Int(PATH_MAX))
    let count = readlink(LocalDisk.native(path), &target, target.count - 1)
    if count >= 0 { return SystemName.text(target) }
    // The path is not a link, or does not exist.
    if errno == EINVAL || errno == ENOENT || errno == ENOTDIR { return nil }
    throw .last("read the link", path)
  }

  package func canonical(_ path: String) throws(HostError) -> String {
    guard let found = realpath(LocalDisk.native(path), nil) else { throw .last("find", path) }
    defer { free(found) }
    return SystemName.text(found)
  }
}

extension OpenMode {
  /// Whether it makes a file that is missing.
  fileprivate var makesFiles: Bool { self == .readWrite || self == .truncate }

  fileprivate var flags: Int32 {
    switch self {
    case .read: O_RDONLY
    case .existing: O_RDWR
    case .readWrite, .ownerOnly: O_RDWR | O_CREAT
    case .truncate: O_RDWR | O_CREAT | O_TRUNC
    case .createNew: O_RDWR | O_CREAT | O_EXCL
    }
  }
}

extension FileStatus {
  init(_ status: stat) {
    let kind: Kind =
      switch status.st_mode & S_IFMT {
      case S_IFREG: .file
      case S_IFDIR: .directory
      default: .other
      }
    let time = status.modificationTime
    let modified = Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    self.init(kind: kind, size: Int(status.st_size), modified: modified)
  }
}
