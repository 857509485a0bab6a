import Synchronization
import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// The `GroupFiles` of a Raft group, as the disk of its leader during one term.
///
/// A change shows at once, and a sync commits all changes so far to the log, in their order. For a graph, a change of
/// the leader is therefore a power failure: the next leader finds what was synced, and makes an ordinary start.
///
/// The disk is *fenced* when the term ends. From then on its changes and syncs fail as interrupted.
package final class GroupDisk: Disk, @unchecked Sendable {
  // Unchecked: the reference to the site is written once, and the mutex guards the state.
  private struct State {
    var files: GroupFiles
    /// The changes that are not in the log yet.
    var pending: [GroupFiles.Change] = []
    var owners: [WeakOwner] = []
  }

  private struct WeakOwner {
    weak var owner: PipelineOwner?
  }

  /// Larger writes are divided, so that other entries of the log can come between.
  private static let entryBytesMax: Int = 1 << 20

  package let group: any GraphGroup
  /// That of the leader; nil for the files of a replica, which can only be read.
  package private(set) weak var site: Site?
  private let state: Mutex<State>
  private let hasFence: Atomic<Bool>

  package init(_ files: GroupFiles, of group: any GraphGroup, ledBy site: Site?) {
    self.group = group
    self.site = site
    state = Mutex(State(files: files))
    hasFence = Atomic(site == nil)
  }

  /// Stands for the home in the paths of its files.
  package var home: String { "/raftGroup\(group.id)" }

  /// The directory of the journal of a subscription that belongs to the group.
  package func journal(ofSubscription name: String) -> String {
    "\(home)/subscriptions/\(TopicKey.flattened(name))\(JournalFiles.ending)"
  }

  // MARK: The fence

  package var isFenced: Bool { hasFence.load(ordering: .sequentiallyConsistent) }

  /// Ends the term, and stops the functions of its graphs. It waits for nothing.
  package func fence() {
    hasFence.store(true, ordering: .sequentiallyConsistent)
    for known in state.withLock({ exchange(&$0.owners, with: []) }) { known.owner?.stopAtFence() }
  }

  func add(_ owner: PipelineOwner) {
    state.withLock { $0.owners = $0.owners.filter { $0.owner != nil } + [WeakOwner(owner: owner)] }
    if isFenced { fence() }
  }

  package static let fenceError: KernelError = KernelError(.interrupted, "the leader of the raft group has changed")

  // MARK: The log

  /// Offers the next changes to the log, as one entry.
  /// - Parameter append: returns whether the log has taken them.
  /// - Returns: false, without a call, if there are none.
  /// - Precondition: one task at a time calls it.
  package func offerChanges(to append: ([UInt8]) -> Bool) -> Bool {
    let changes: [GroupFiles.Change] = state.withLock { own in
      var byteCount: Int = 0
      return Array(
        own.pending.prefix { change in
          defer { byteCount += change.bytes.count }
          return byteCount < Self.entryBytesMax
        })
    }
    guard !changes.isEmpty else { return false }
    var encoder: ByteEncoder = ByteEncoder()
    GroupFiles.encode(changes, into: &encoder)
    if append(encoder.bytes) { state.withLock { $0.pending.removeFirst(changes.count) } }
    return true
  }

  fileprivate func change(
    _ kind: GroupFiles.Change.Kind, _ path: String, _ number: Int = 0, _ bytes: [UInt8] = []
  ) throws(HostError) {
    guard !isFenced else { throw HostError("write", url: path, Self.fenceError) }
    let change: GroupFiles.Change = GroupFiles.Change(kind: kind, path: path, number: number, bytes: bytes)
    state.withLock { own in
      own.files.apply(change)
      own.pending.append(change)
    }
  }

  fileprivate func write(_ bytes: UnsafeRawBufferPointer, to path: String, at offset: Int) throws(HostError) {
    for start in stride(from: 0, to: bytes.count, by: Self.entryBytesMax) {
      try change(.write, path, offset + start, Array(bytes[start...].prefix(Self.entryBytesMax)))
    }
  }

  fileprivate func bytes(of path: String) throws(HostError) -> [UInt8] {
    guard let bytes = state.withLock({ $0.files.contents[path] }) else { throw .missing("read", path) }
    return bytes
  }

  // MARK: Disk

  package func syncDirectory(_ path: String) throws(HostError) {
    do { try group.commit(self) } catch { throw HostError("sync", url: path, error) }
  }

  package func syncPath(to directory: String) throws(HostError) { try syncDirectory(directory) }
  package func sync(_ paths: [String]) throws(HostError) { try syncDirectory(home) }

  package func open(_ path: String, _ mode: OpenMode) throws(HostError) -> any OpenFile {
    let isThere: Bool = status(of: path) != nil
    guard isThere || mode != .read && mode != .existing else { throw .missing("open", path) }
    if !isThere || mode == .truncate { try change(.resize, path) }
    return GroupFile(path, on: self)
  }

  package func openShared(_ path: String) throws(HostError) -> any OpenFile { try open(path, .existing) }

  package func map(_ path: String) throws(HostError) -> MappedFile {
    try bytes(of: path).withUnsafeBytes { MappedFile(copying: $0) }
  }

  package func status(of path: String) -> FileStatus? {
    state.withLock { own in
      if let size = own.files.contents[path]?.count { return FileStatus(kind: .file, size: size, modified: 0) }
      return own.files.isDirectory(path) ? FileStatus(kind: .directory, size: 0, modified: 0) : nil
    }
  }

  package func list(_ directory: String) -> [String] {
    state.withLock { $0.files.paths }.filter { FilePath.parent(of: $0) == directory }.map(FilePath.name)
  }

  package func rename(_ path: String, to target: String) throws(HostError) {
    try change(.rename, path, 0, Array(target.utf8))
  }

  package func remove(_ path: String) throws(HostError) { try change(.remove, path) }
  package func removeDirectory(_ path: String) throws(HostError) { try change(.remove, path) }
  package func makeDirectory(_ path: String) throws(HostError) { try change(.makeDirectory, path) }
  package func setModified(_ time: Int64, of path: String) {}
  /// Only the leader writes, so no file needs a lock.
  package func lock(_ path: String) -> LockAttempt { .refused(holder: nil) }
  package func linkTarget(of path: String) -> String? { nil }
  package func canonical(_ path: String) -> String { FilePath.normalized(path) }
}

/// An open file of a `GroupDisk`. It does not follow a rename.
private final class GroupFile: OpenFile {
  let path: String
  private let disk: GroupDisk

  init(_ path: String, on disk: GroupDisk) {
    self.path = path
    self.disk = disk
  }

  func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(HostError) -> Int {
    let part: ArraySlice<UInt8> = try disk.bytes(of: path).dropFirst(offset).prefix(buffer.count)
    part.withUnsafeBytes { buffer.copyMemory(from: $0) }
    return part.count
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(HostError) {
    try disk.write(bytes, to: path, at: offset)
  }

  func size() throws(HostError) -> Int { try disk.bytes(of: path).count }
  func truncate(to size: Int) throws(HostError) { try disk.change(.resize, path, size) }
  func sync() throws(HostError) { try disk.syncDirectory(path) }
}

extension Host {
  /// This host with the disk of a Raft group; itself for nil.
  func using(_ group: GroupDisk?) -> Host {
    group.map { Host(clock: clock, disk: $0, entropy: entropy, threads: threads) } ?? self
  }
}
