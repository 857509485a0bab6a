import CLibrary
import Synchronization

/// A file that keeps some room in a data directory, for the statements that must write before they can free space.
///
///     try home.reserve.freeingSpace { try table.dropPartitions(paths) }
///
/// When a change of such a statement meets a full disk, `LocalDisk` shrinks the file and repeats the change. Until the
/// statement ends, other tasks cannot write into that room. Afterwards the file grows again, before any other file.
package final class DiskReserve: Sendable {
  /// Backups, checks and rescues of all releases skip a name with this ending.
  private static let fileName: String = "reserve.lock"
  private static let sizes: ClosedRange<Int> = (256 << 10)...(64 << 20)
  /// A smaller directory gets no reserve, unless a server has it.
  private static let directoryBytesMin: Int = 512 << 10

  private struct State {
    /// Whether this process has the lock of the directory.
    var isOpen: Bool = false
    var isRequired: Bool = false
    var size: Int = 0
    /// 0 while the directory gets no reserve.
    var wantedSize: Int = 0
    /// The number of running statements that have shrunk the file.
    var loanCount: Int = 0
    /// The directory is measured again after so many written bytes.
    var bytesUntilCheck: Int = 0
    /// The sizes of large manifests, by path.
    var manifests: [String: Int] = [:]
    /// The most that one table has held.
    var heldBytes: Int = 0
    /// The used bytes of the files that grow ahead of their contents, by inode.
    var usedBytes: [UInt64: Int] = [:]

    var isWatched: Bool { isOpen && (wantedSize == 0 || size < wantedSize || loanCount > 0) }

    var fullSize: Int {
      // A commit writes a manifest into that of its database, and each of them has a spare copy.
      let needed: Int = 4 * manifests.values.reduce(0, +) + 2 * heldBytes
      return min(DiskReserve.sizes.lowerBound + needed, DiskReserve.sizes.upperBound)
    }
  }

  /// The permission of one statement to shrink the file.
  private final class Loan: Sendable {
    let reserve: DiskReserve
    let leavesHalf: Bool
    let isTaken: Atomic<Bool> = Atomic(false)

    init(_ reserve: DiskReserve, leavesHalf: Bool) {
      self.reserve = reserve
      self.leavesHalf = leavesHalf
    }
  }

  private struct Reference {
    weak var reserve: DiskReserve?
  }

  private static let loan: TaskLocal<Loan> = TaskLocal(isInherited: true)
  /// The reserves that are missing, short or lent. Writes look only at the flag while there are none.
  private static let watched: Mutex<[Reference]> = Mutex([])
  private static let isWatching: Atomic<Bool> = Atomic(false)

  private let directory: String
  private let state: Mutex<State> = Mutex(State())
  private var path: String { FilePath.join(directory, Self.fileName) }

  package init(in directory: String) { self.directory = LocalDisk.expanded(directory) }

  deinit { Self.watch(nil, true) }

  // MARK: The size

  /// Called when this process has locked a directory of the machine. It writes nothing.
  package func open() {
    change { state in
      state.isOpen = true
      guard let status = Self.status(of: path) else { return }
      state.size = Int(status.st_size)
      state.wantedSize = max(state.size, state.fullSize)
    }
  }

  /// Gives the directory a reserve whatever its size, and completes a short one as far as the disk allows.
  package func require() {
    change { state in
      state.isRequired = true
      if state.isOpen, state.wantedSize == 0, state.bytesUntilCheck <= 0 { state.wantedSize = state.fullSize }
      refill(&state)
    }
  }

  /// Makes the reserve large enough for replacing a manifest.
  package func cover(manifest: String) {
    guard state.withLock({ $0.isOpen }), let size = Self.status(of: manifest)?.st_size, size > 4096 else { return }
    cover { $0.manifests[manifest] = Int(size) }
  }

  /// Makes the reserve large enough for storing the files that the log of a table holds.
  package func cover(heldBytes: Int) {
    guard state.withLock({ $0.isOpen && heldBytes > $0.heldBytes }) else { return }
    cover { $0.heldBytes = heldBytes }
  }

  private func cover(_ need: (inout State) -> Void) {
    change { state in
      need(&state)
      if state.wantedSize > 0 { state.wantedSize = max(state.wantedSize, state.fullSize) }
      refill(&state)
    }
  }

  private func change(_ body: (inout State) -> Void) {
    state.withLock { state in
      let wasWatched: Bool = state.isWatched
      body(&state)
      if state.isWatched != wasWatched { Self.watch(self, state.isWatched) }
    }
  }

  /// Also removes the reserves that have been freed.
  private static func watch(_ reserve: DiskReserve?, _ isWatched: Bool) {
    // The references are released after the lock, because `deinit` takes it.
    _ = watched.withLock { watched -> [DiskReserve] in
      let former: [DiskReserve] = watched.compactMap(\.reserve)
      watched = former.filter { $0 !== reserve }.map { Reference(reserve: $0) }
      if let reserve, isWatched { watched.append(Reference(reserve: reserve)) }
      isWatching.store(!watched.isEmpty, ordering: .sequentiallyConsistent)
      return former
    }
  }

  private func refill(_ state: inout State) {
    guard state.loanCount == 0, state.size < state.wantedSize else { return }
    do throws(HostError) {
      let file: LocalFile = try LocalFile(path, flags: O_RDWR | O_CREAT)
      state.size = try file.size()
      // A file system that compresses would store no zeros.
      var random: SeededRandom = SeededRandom(seed: UInt64(state.size))
      var words: [UInt64] = [UInt64](repeating: 0, count: 2048)
      while state.size < state.wantedSize {
        for index in words.indices { words[index] = random.next() }
        let count: Int = pwrite(
          file.descriptor, words, min(8 * words.count, state.wantedSize - state.size), off_t(state.size))
        guard count >= 0 || errno == EINTR else { throw .last("write", path) }
        state.size += max(0, count)
      }
    } catch {
      // The next write tries again after a full disk, and the next check after another error.
      guard error.cause != .diskFull else { return }
      state.wantedSize = 0
      state.bytesUntilCheck = Self.directoryBytesMin
    }
  }

  /// Decides whether the directory has grown enough for a reserve.
  private func noteGrowth(_ count: Int, of file: String, _ state: inout State) {
    guard state.wantedSize == 0, file.utf8.starts(with: directory.utf8) || directory == "." else { return }
    state.bytesUntilCheck -= count
    guard state.bytesUntilCheck < 0 else { return }
    var room: Int = state.isRequired ? 0 : Self.directoryBytesMin - count
    Simulation.keepingTurn { Self.subtractFiles(in: directory, from: &room, state.usedBytes) }
    state.bytesUntilCheck = max(room, 16 << 10)
    if room <= 0 { state.wantedSize = max(state.size, state.fullSize) }
  }

  /// Stops when no room is left, so it visits 512 files at most.
  private static func subtractFiles(in directory: String, from room: inout Int, _ usedBytes: [UInt64: Int]) {
    // A directory that cannot be read counts as empty.
    for name in (try? LocalDisk().list(directory)) ?? [] where room > 0 {
      let path: String = FilePath.join(directory, name)
      guard let status = status(of: path) else { continue }
      room -= max(1024, usedBytes[UInt64(status.st_ino)] ?? Int(status.st_size))
      if status.st_mode & S_IFMT == S_IFDIR { subtractFiles(in: path, from: &room, usedBytes) }
    }
  }

  private static func status(of path: String) -> stat? {
    var status: stat = stat()
    return lstat(SystemName.bytes(path), &status) == 0 ? status : nil
  }

  // MARK: Statements

  /// Runs a statement that frees space, and lets it write into the reserve if the disk is full.
  /// - Parameter leavesHalf: for a statement that may free nothing, so that a drop still works after it.
  @inline(never)
  package func freeingSpace(leavesHalf: Bool = false, _ body: () throws -> Void) rethrows {
    guard Self.loan.value == nil else { return try body() }
    let loan: Loan = Loan(self, leavesHalf: leavesHalf)
    defer {
      change { state in
        if loan.isTaken.load(ordering: .relaxed) { state.loanCount -= 1 }
        refill(&state)
      }
    }
    try Self.loan.withValue(loan, body)
  }

  /// - Returns: false if there is no reserve.
  private func lend(_ loan: Loan) -> Bool {
    guard state.withLock({ $0.wantedSize > 0 }) else { return false }
    change { if !loan.isTaken.exchange(true, ordering: .relaxed) { $0.loanCount += 1 } }
    // These writes have not seen the loan, and would take the room.
    DiskSnapshot.awaitRunningChanges()
    change { state in
      let size: Int = min(state.size, loan.leavesHalf ? state.wantedSize / 2 : 0)
      if truncate(SystemName.bytes(path), off_t(size)) == 0 { state.size = size }
    }
    return true
  }

  // MARK: Called by the disk

  /// - Returns: false unless the task is `freeingSpace`, and its directory has a reserve.
  static func lendToTask() -> Bool { loan.value.map { $0.reserve.lend($0) } ?? false }

  /// Runs a write that the statement can do without.
  static func withoutLoan(_ body: () throws(HostError) -> Void) throws(HostError) {
    let own: Loan? = loan.value
    loan.value = nil
    defer { loan.value = own }
    try body()
  }

  private static var watchedByTask: [DiskReserve] {
    guard isWatching.load(ordering: .sequentiallyConsistent), loan.value == nil else { return [] }
    return watched.withLock { $0.compactMap(\.reserve) }
  }

  /// Makes or completes the reserves before a write.
  /// - Throws: `ENOSPC` if the write would take room that a reserve has lent.
  static func willWrite(_ range: Range<Int>, of file: LocalFile) throws(HostError) {
    for reserve in watchedByTask {
      var lentBytes: Int = 0
      reserve.change { state in
        if !file.growsAhead { reserve.noteGrowth(range.count, of: file.path, &state) }
        reserve.refill(&state)
        if state.loanCount > 0 { lentBytes = state.wantedSize - state.size }
      }
      guard lentBytes > 0 else { continue }
      let status: stat = try file.status()
      let growth: Int = range.upperBound - max(Int(status.st_size), Int(status.st_blocks) * 512)
      guard growth > 0, let free = LocalDisk().freeBytes(at: file.path), free < lentBytes + growth else { continue }
      throw HostError("write", path: file.path, code: ENOSPC)
    }
  }

  /// Notes that a file which grows ahead of its contents has these up to `end`.
  static func willFill(_ file: LocalFile, upTo end: Int) throws(HostError) {
    for reserve in watchedByTask {
      let inode: UInt64 = UInt64(try file.status().st_ino)
      reserve.change { state in
        guard state.wantedSize == 0 else { return }
        let former: Int = min(end, state.usedBytes[inode] ?? 0)
        state.usedBytes[inode] = former
        reserve.noteGrowth(end - former, of: file.path, &state)
        state.usedBytes[inode] = end
        reserve.refill(&state)
      }
    }
  }

  static func didRemoveFile() { for reserve in watchedByTask { reserve.change(reserve.refill) } }
}
