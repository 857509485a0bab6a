import CLibrary

/// A file of the machine that is open.
final class LocalFile: OpenFile {
  let path: String
  let descriptor: Int32
  /// Pipes, terminals and the streams of this process have no offsets: bytes are read and written one after the other.
  private let isStream: Bool
  /// Whether its size is that of the zeros that a `LocalSharedFile` adds in advance.
  let growsAhead: Bool

  init(_ path: String, flags: Int32, isPrivate: Bool = false, growsAhead: Bool = false) throws(HostError) {
    self.path = path
    self.growsAhead = growsAhead
    let inherited = LocalFile.inheritedDescriptor(path)
    // A second open of `/dev/stdout` would empty the file that the shell has put there.
    descriptor =
      inherited.map { fcntl($0, F_DUPFD_CLOEXEC, 3) } ?? LocalFile.open(path, flags, mode: isPrivate ? 0o600 : 0o666)
    let code = errno
    isStream = inherited != nil || descriptor >= 0 && lseek(descriptor, 0, SEEK_CUR) < 0
    guard descriptor >= 0 else { throw HostError("open", path: path, code: code) }
    if isPrivate, try status().st_mode & S_IFMT == S_IFREG {
      // For a file that was there already. It stays usable when it has another owner.
      fchmod(descriptor, 0o600)
    }
  }

  /// Takes over the descriptor of a regular file or a directory.
  init(_ path: String, taking descriptor: Int32) {
    self.path = path
    self.descriptor = descriptor
    isStream = false
    growsAhead = false
  }

  /// Opens a file under a descriptor above 2: in a program whose standard output is closed, printed text would
  /// otherwise be written into the file.
  /// - Returns: -1, with `errno` set, after a failure.
  static func open(_ path: String, _ flags: Int32, mode: mode_t = 0o666) -> Int32 {
    var descriptor: Int32 = -1
    errno = ShortageWait.opening {
      descriptor = openOnce(path, flags, mode: mode)
      return descriptor < 0 ? errno : 0
    }
    return descriptor
  }

  static func openOnce(_ path: String, _ flags: Int32, mode: mode_t = 0o666) -> Int32 {
    let lowest = CLibrary.open(SystemName.bytes(path), flags | O_CLOEXEC, mode)
    guard DescriptorQuota.allows(lowest) else {
      close(lowest)
      errno = EMFILE
      return -1
    }
    guard 0...2 ~= lowest else { return lowest }
    defer { close(lowest) }
    return fcntl(lowest, F_DUPFD_CLOEXEC, 3)
  }

  /// The number behind `/dev/stdout`, `/dev/fd/3` and the like; nil for every other path.
  static func inheritedDescriptor(_ path: String) -> Int32? {
    switch path {
    case "/dev/stdin": return 0
    case "/dev/stdout": return 1
    case "/dev/stderr": return 2
    default:
      let directory = ["/dev/fd/", "/proc/self/fd/"].first { path.hasPrefix($0) }
      return directory.flatMap { Int32(path.dropFirst($0.count)) }
    }
  }

  deinit {
    if descriptor >= 0 { close(descriptor) }
  }

  func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(HostError) -> Int {
    if isStream { return try readNext(into: buffer) }
    var done = 0
    while done < buffer.count {
      let count = pread(descriptor, buffer.baseAddress! + done, buffer.count - done, off_t(offset + done))
      if count == 0 { break }
      if count > 0 {
        done += count
      } else if errno != EINTR {
        throw .last("read", path)
      }
    }
    return done
  }

  /// Short against the tenth of a second in which a thread has to hear that it is to stop.
  private static let stepMilliseconds: Int32 = 50

  /// The bytes that have arrived; at least one, except at the end.
  private func readNext(into buffer: UnsafeMutableRawBufferPointer) throws(HostError) -> Int {
    while true {
      if StopFlag.isRaised { throw HostError("read", path: path, code: EINTR) }
      var source = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
      guard poll(&source, 1, LocalFile.stepMilliseconds) > 0 else { continue }
      let count = CLibrary.read(descriptor, buffer.baseAddress, buffer.count)
      if count >= 0 { return count }
      if errno != EINTR, errno != EAGAIN { throw .last("read", path) }
    }
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(HostError) {
    Simulation.offerTurn()
    if isStream { return try writeNext(bytes) }
    _ = LocalFile.survivesLargeFiles
    try DiskSnapshot.changing(keep: { $0.keepBytes(offset..<offset + bytes.count, of: self) }) {
      () throws(HostError) in try writeAll(bytes, at: offset)
    }
  }

  private func writeAll(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(HostError) {
    try DiskReserve.willWrite(offset..<offset + bytes.count, of: self)
    var done = 0
    while done < bytes.count {
      let count = pwrite(descriptor, bytes.baseAddress! + done, bytes.count - done, off_t(offset + done))
      if count >= 0 {
        done += count
      } else if errno != EINTR {
        throw .last("write", path)
      }
    }
  }

  /// A file that would be larger than the process may make fails to be written, instead of ending the process.
  private static let survivesLargeFiles: Void = {
    let before = signal(SIGXFSZ, SIG_IGN)
    // Who uses this library may have a function for that.
    if let before { signal(SIGXFSZ, before) }
  }()

  private func writeNext(_ bytes: UnsafeRawBufferPointer) throws(HostError) {
    // Where the reader of this process's own output has gone, the process ends, as the shell expects.
    let signals = LocalFile.inheritedDescriptor(path) == nil ? PipeSignals() : nil
    defer { signals?.restore() }
    var done = 0
    while done < bytes.count {
      let count = CLibrary.write(descriptor, bytes.baseAddress! + done, bytes.count - done)
      if count >= 0 {
        done += count
      } else if errno == EAGAIN {
        // Another process has made the pipe or terminal non-blocking for all its users.
        var ready = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        poll(&ready, 1, -1)
      } else if errno != EINTR || StopFlag.isRaised {
        throw .last("write", path)
      }
    }
  }

  func size() throws(HostError) -> Int { isStream ? 0 : Int(try status().st_size) }

  func truncate(to size: Int) throws(HostError) {
    try DiskSnapshot.changing(keep: { $0.keepBytes(max(0, size)..<Int.max, of: self) }) { () throws(HostError) in
      guard ftruncate(descriptor, off_t(size)) == 0 else { throw .last("truncate", path) }
    }
  }

  func sync() throws(HostError) {
    Simulation.offerTurn()
    guard !TemporaryDirectories.contain(path), flushToDrive(descriptor) != 0 else { return }
    let failure = HostError.last("sync", path)
    // Some file systems, such as CIFS, cannot sync a directory. PostgreSQL runs on them in the same way.
    guard [EINVAL, EBADF, ENOTSUP].contains(failure.code), try status().st_mode & S_IFMT == S_IFDIR else {
      throw failure
    }
  }

  /// The whole file as memory: mapped when it is a regular one, else read to its end.
  func map() throws(HostError) -> MappedFile {
    let status = try status()
    let kind = status.st_mode & S_IFMT
    guard kind != S_IFDIR else { throw HostError("read", path: path, code: EISDIR) }
    // Files of /proc say that they are empty and are not.
    guard kind == S_IFREG, status.st_size > 0 else { return try readToEnd() }
    let count = Int(status.st_size)
    // Private and writable: a sole owner can write a column in place. Only the changed pages are then copied, not the
    // file.
    let flags = MAP_PRIVATE | MAP_NORESERVE
    guard let region = mmap(nil, count, PROT_READ | PROT_WRITE, flags, descriptor, 0), region != MAP_FAILED else {
      throw .last("map", path)
    }
    return MappedFile(mapping: region, count: count)
  }

  func status() throws(HostError) -> stat {
    var status = stat()
    guard fstat(descriptor, &status) == 0 else { throw .last("read the status of", path) }
    return status
  }

  private func readToEnd() throws(HostError) -> MappedFile {
    var all: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let count = CLibrary.read(descriptor, &chunk, chunk.count)
      if count == 0 { break }
      if count > 0 {
        all.append(contentsOf: chunk[..<count])
      } else if errno == EAGAIN {
        var ready = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        poll(&ready, 1, -1)
      } else if errno != EINTR {
        throw .last("read", path)
      }
    }
    return all.withUnsafeBytes { MappedFile(copying: $0) }
  }
}

/// Keeps the signal of a pipe without a reader from ending the process: the write fails with `EPIPE` instead.
private struct PipeSignals {
  private var pipe = sigset_t()
  private var before = sigset_t()

  init() {
    sigemptyset(&pipe)
    sigaddset(&pipe, SIGPIPE)
    pthread_sigmask(SIG_BLOCK, &pipe, &before)
  }

  func restore() {
    var (pipe, before) = (pipe, before)
    takePendingSignal(of: &pipe)
    pthread_sigmask(SIG_SETMASK, &before, nil)
  }
}
