import Glibc
import Synchronization
import Weir
import WeirHost
import WeirRuntime
import WeirTables
import WeirWide

/// One life of a process on a simulated host, with the home `/home`. It ends in order with this object.
final class StoredLife {
  private let session: SessionContext
  private let output = Lines()

  /// - Parameters:
  ///   - journalBytes: the value of `timeSeriesJournalSize`.
  ///   - start: the clock at the start, in nanoseconds since 1970.
  init(
    _ disk: any Disk, journalBytes: Int = 1 << 30, start: Int64 = Simulation.usualStart, isReadOnly: Bool = false
  ) throws {
    let configuration = try Configuration("timeSeriesJournalSize=\(journalBytes)", path: "")
    var settings = SiteSettings(home: "/home", isReadOnly: isReadOnly, configuration: configuration)
    settings.notify = { [output] notice in output.notices.withLock { $0.append(notice) } }
    let site = Site(on: .simulated(seed: 1, startingAt: start, disk: disk), settings: settings)
    session = SessionContext(at: site, catalog: LanguageCatalog.functions, output: output)
    // Few writes reach new log files and snapshots.
    WideSite.of(session).logFileBytes = 150
  }

  deinit { _ = session.asTask { session.site.services.finish(isWanted: true) } }

  var simulation: Simulation? { session.host.threads as? Simulation }

  var notices: [String] { output.notices.withLock { $0 } }

  /// Runs a script, and gives the lines that it prints.
  @discardableResult
  func run(_ script: String) throws -> [String] {
    output.printed.withLock { $0 = [] }
    try session.run(script, name: "script")
    return output.printed.withLock { $0 }
  }

  /// The message of the error in which a script ends; nil without one.
  func failure(of script: String) -> String? {
    do { try run(script) } catch { return Self.message(error) }
    return nil
  }

  /// Runs `body`, in which the check of the stop flag with this number finds it raised.
  /// - Returns: whether there were so many checks.
  func stopping(atCheck number: Int, _ body: () -> Void) -> Bool {
    let cancellation = session.cancellation
    let fault = StopFault(atCheck: number) { cancellation.request() }
    fault.whileActive(body)
    cancellation.reset()
    return fault.hasStruck
  }

  static func message(_ error: any Error) -> String { ScriptError.list(error)[0].text }

  private final class Lines: OutputSink, Sendable {
    let printed = Mutex<[String]>([])
    let notices = Mutex<[String]>([])

    func show(_ value: borrowing Cell, in session: SessionContext) {}
    func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
      printed.withLock { $0.append(text) }
    }
  }
}

extension MemoryDisk {
  /// A disk with these files, all of them durable.
  static func holding(_ files: [String: [UInt8]]) throws -> MemoryDisk {
    let disk = MemoryDisk()
    for (path, bytes) in files {
      try disk.makeDurableDirectories(FilePath.parent(of: path))
      try disk.replace(path, with: bytes)
    }
    return disk
  }

  /// The contents of all files below a directory, by path.
  func files(under directory: String = "/") throws -> [String: [UInt8]] {
    var found: [String: [UInt8]] = [:]
    for path in try list(directory).map({ FilePath.join(directory, $0) }) {
      let isDirectory = try status(of: path)?.kind == .directory
      found.merge(try isDirectory ? files(under: path) : [path: contents(of: path)]) { first, _ in first }
    }
    return found
  }
}

/// A disk on which one call fails that opens, lists or reads. `DiskFaults` has the calls that change something.
final class UnreadableDisk: Disk {
  private let base: MemoryDisk
  /// The calls up to the one that fails; negative when none is to fail.
  private let remaining = Atomic(-1)
  private let lacksDescriptor = Atomic(false)
  private let holdsLocks: Bool
  /// Called before each write, sync and rename.
  private let willChange: @Sendable () -> Void

  /// - Parameter holdsLocks: false for a process that is to be killed, which ends its locks.
  init(_ base: MemoryDisk, holdsLocks: Bool = true, willChange: @escaping @Sendable () -> Void = {}) {
    self.willChange = willChange
    self.base = base
    self.holdsLocks = holdsLocks
  }

  /// - Parameters:
  ///   - number: calls are counted from 1.
  ///   - forDescriptor: whether only the calls count that need a descriptor, and that one gets none.
  func fail(call number: Int, forDescriptor: Bool = false) {
    lacksDescriptor.store(forDescriptor, ordering: .relaxed)
    remaining.store(number, ordering: .relaxed)
  }

  /// - Returns: whether the call has failed.
  func endFault() -> Bool { remaining.exchange(-1, ordering: .relaxed) <= 0 }

  private func count(_ operation: String, _ path: String, opens: Bool = false) throws(HostError) {
    let code = lacksDescriptor.load(ordering: .relaxed) ? EMFILE : EIO
    guard opens || code == EIO else { return }
    if remaining.subtract(1, ordering: .relaxed).newValue == 0 { throw HostError(operation, path: path, code: code) }
  }

  func open(_ path: String, _ mode: OpenMode) throws(HostError) -> any OpenFile {
    try count("open", path, opens: true)
    return File(try base.open(path, mode), self)
  }

  func map(_ path: String) throws(HostError) -> MappedFile {
    try count("read", path, opens: true)
    return try base.map(path)
  }

  func status(of path: String) throws(HostError) -> FileStatus? {
    try count("read the status of", path)
    return try base.status(of: path)
  }

  func list(_ directory: String) throws(HostError) -> [String] {
    try count("list", directory, opens: true)
    return try base.list(directory)
  }

  func lock(_ path: String) throws(HostError) -> LockAttempt {
    try count("lock", path, opens: true)
    let attempt = try base.lock(path)
    return holdsLocks ? attempt : .taken(NoLock())
  }

  private final class NoLock: FileLock {}

  func openShared(_ path: String) throws(HostError) -> any OpenFile { try open(path, .existing) }
  func setModified(_ time: Int64, of path: String) throws(HostError) { try base.setModified(time, of: path) }
  func rename(_ path: String, to target: String) throws(HostError) {
    willChange()
    try base.rename(path, to: target)
  }
  func remove(_ path: String) throws(HostError) { try base.remove(path) }
  func removeDirectory(_ path: String) throws(HostError) { try base.removeDirectory(path) }
  func makeDirectory(_ path: String) throws(HostError) { try base.makeDirectory(path) }
  func syncDirectory(_ path: String) throws(HostError) { try base.syncDirectory(path) }
  func syncPath(to directory: String) throws(HostError) { try base.syncPath(to: directory) }
  func linkTarget(of path: String) -> String? { nil }
  func canonical(_ path: String) throws(HostError) -> String { try base.canonical(path) }

  private final class File: OpenFile {
    private let base: any OpenFile
    private let disk: UnreadableDisk

    init(_ base: any OpenFile, _ disk: UnreadableDisk) {
      self.base = base
      self.disk = disk
    }

    var path: String { base.path }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(HostError) -> Int {
      try disk.count("read", path)
      return try base.read(into: buffer, at: offset)
    }

    func size() throws(HostError) -> Int {
      try disk.count("read the status of", path)
      return try base.size()
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(HostError) {
      disk.willChange()
      try base.write(bytes, at: offset)
    }
    func truncate(to size: Int) throws(HostError) { try base.truncate(to: size) }
    func sync() throws(HostError) {
      disk.willChange()
      try base.sync()
    }
  }
}
