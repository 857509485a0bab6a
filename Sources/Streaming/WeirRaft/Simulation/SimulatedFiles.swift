import WeirHost

/// The storage of a simulated server on a disk in memory, which loses its power and gets damaged.
final class SimulatedFiles {
  private static let directory = "/raft"
  private static let segmentBytes = 8192
  /// About as many changes of the disk as a write takes.
  private static let changesMax: UInt64 = 8

  /// For the times of files, which have no effect.
  private static let clock = Host.simulated(seed: 0).clock

  private let disk = MemoryDisk()
  private let membership: RaftMembership
  private var storage: RaftStorage

  init(membership: RaftMembership) throws {
    self.membership = membership
    storage = try Self.open(disk, membership).storage
  }

  private static func open(
    _ disk: MemoryDisk, _ membership: RaftMembership
  ) throws -> (storage: RaftStorage, state: PersistentState) {
    try RaftStorage.open(directory, on: disk, clock: clock, membership: membership, segmentBytes: segmentBytes)
  }

  private func open() throws -> PersistentState {
    let (storage, state) = try Self.open(disk, membership)
    self.storage = storage
    return state
  }

  func write(_ write: RaftWrite) throws { try storage.write(write) }

  /// The power fails in the middle of a write, or between two.
  /// - Parameter state: after the last finished write.
  /// - Throws: also when synced data is missing.
  func losePower(
    during write: RaftWrite?, behind state: PersistentState, _ random: inout SeededRandom
  ) throws -> PersistentState {
    if let write {
      disk.inject(DiskFaults(lastChange: 1 + Int(random.next(below: Self.changesMax))))
      do { try storage.write(write) } catch is KernelError {
        // The machine has stopped.
      }
    }
    disk.losePower(seed: random.next())
    let left = try open()
    if write == nil, (left.hardState, left.log.lastIndex) != (state.hardState, state.log.lastIndex) {
      throw KernelError(.io, "the disk has lost something that was synced")
    }
    return left
  }

  /// Changes a byte of the log while the server is down.
  func damage(_ random: inout SeededRandom) throws -> PersistentState {
    let directory = try disk.list(Self.directory).last { $0.hasPrefix("log") } ?? ""
    let paths = try disk.list(FilePath.join(Self.directory, directory)).filter { $0.hasPrefix("data") }
    let path = FilePath.join(
      FilePath.join(Self.directory, directory), paths[Int(random.next(below: UInt64(paths.count)))])
    let bytes = try disk.contents(of: path)
    let place = Int(random.next(below: UInt64(bytes.count)))
    let file = try disk.open(path, .existing)
    try file.write([bytes[place] ^ 0x55], at: place)
    try file.sync()
    do { return try open() } catch is KernelError {
      try RaftStorage.acceptLoss(Self.directory, on: disk)
      return try open()
    }
  }
}
