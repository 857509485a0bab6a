import Testing
import WeirHost
import WeirLog
import WeirRaft

/// The disk of a server: whatever was acknowledged is there when it starts again.
@Suite struct RaftStorageTests {
  private static let members = RaftMembership(voters: [1, 2, 3])
  private static let segmentBytes = 2048

  private static func entry(_ term: Term, _ text: String) -> LogEntry {
    LogEntry(term: term, time: 5, .command(session: 0, sequence: 0, Array(text.utf8)))
  }

  private static func write(_ term: Term, from index: LogIndex, _ texts: [String]) -> RaftWrite {
    RaftWrite(
      hardState: HardState(term: term, votedFor: 1, commitIndex: index - 1), snapshot: nil, resetsLog: false,
      baseIndex: 0,
      firstIndex: index, entries: texts.map { entry(term, $0) })
  }

  /// Entries, a new leader that replaces some of them, a snapshot of this server, more entries, and a snapshot from a
  /// leader with another log.
  private static let writes: [RaftWrite] = {
    var writes = [write(1, from: 1, ["a", "b", "c"]), write(1, from: 4, []), write(2, from: 3, ["d", "e"])]
    writes += (5..<25).map { write(2, from: $0, [String(repeating: "x", count: 100 + $0)]) }
    var compacted = write(2, from: 25, ["f"])
    compacted.snapshot = Snapshot(lastIndex: 20, lastTerm: 2, membership: members, state: Array("twenty".utf8))
    compacted.baseIndex = 18
    var installed = write(4, from: 101, ["g"])
    installed.snapshot = Snapshot(
      lastIndex: 100, lastTerm: 3, membership: RaftMembership(voters: [1, 2]), state: Array("hundred".utf8))
    (installed.resetsLog, installed.baseIndex) = (true, 100)
    return writes + [compacted, write(3, from: 26, ["h", "i"]), installed, write(4, from: 102, ["j"])]
  }()

  private static func open(_ disk: MemoryDisk) throws -> (storage: RaftStorage, state: PersistentState) {
    try RaftStorage.open("/raft", on: disk, clock: SystemClock(), membership: members, segmentBytes: segmentBytes)
  }

  @Test func readsWhatItWrote() throws {
    let disk = MemoryDisk()
    var expected = PersistentState(membership: Self.members)
    for write in Self.writes {
      try Self.open(disk).storage.write(write)
      expected.apply(write)
      try requireEqual(Self.open(disk).state, expected)
    }
    #expect(try disk.list("/raft/log").filter { $0.hasPrefix("data") }.count <= 2, "old files are dropped")
  }

  @Test(arguments: [[], ["a"]] as [[String]]) func reportsTheLossOfANeededSnapshot(texts: [String]) throws {
    let disk = MemoryDisk()
    var installed = Self.write(4, from: 101, texts)
    installed.snapshot = Snapshot(lastIndex: 100, lastTerm: 3, membership: Self.members, state: [1])
    (installed.resetsLog, installed.baseIndex) = (true, 100)
    try Self.open(disk).storage.write(installed)
    try RaftStorage.verify(in: "/raft", on: disk)
    try disk.remove("/raft/snapshot")
    #expect(throws: KernelError.self) { try RaftStorage.verify(in: "/raft", on: disk) }
  }

  /// The power fails in the middle of each change of the disk in turn, with several outcomes for what was not synced.
  @Test func keepsWhatWasAcknowledged() throws {
    let disk = MemoryDisk()
    disk.inject(DiskFaults())
    let storage = try Self.open(disk).storage
    for write in Self.writes { try storage.write(write) }
    for change in 1...disk.changeCount {
      for seed in 0..<4 as Range<UInt64> { try failPower(at: change, seed) }
    }
  }

  private func failPower(at change: Int, _ seed: UInt64) throws {
    let disk = MemoryDisk()
    disk.inject(DiskFaults(lastChange: change))
    var acknowledged = PersistentState(membership: Self.members)
    var unfinished: RaftWrite?
    do {
      let storage = try Self.open(disk).storage
      for write in Self.writes {
        unfinished = write
        try storage.write(write)
        acknowledged.apply(write)
        unfinished = nil
      }
    } catch is KernelError {}
    disk.losePower(seed: seed)
    let state = try Self.open(disk).state
    guard let unfinished else { return try requireEqual(state, acknowledged) }
    #expect(possible(acknowledged, unfinished).contains { isEqual($0, state) }, "change \(change), seed \(seed)")
  }

  /// What a write that did not end may leave: its snapshot or not, then its first entries, the hard state last.
  private func possible(_ before: PersistentState, _ write: RaftWrite) -> [PersistentState] {
    var states = [before]
    for count in 0...write.entries.count {
      var part = write
      part.entries = Array(write.entries.prefix(count))
      part.hardState = before.hardState
      if count == 0 { part.firstIndex = .max }
      var state = before
      state.apply(part)
      state.repair()
      states.append(state)
    }
    var whole = before
    whole.apply(write)
    return states + [whole]
  }

  /// A sync that fails ends the use of the storage: the next start finds what is there.
  @Test func givesUpAfterAFailedSync() throws {
    let disk = MemoryDisk()
    let storage = try Self.open(disk).storage
    try storage.write(Self.writes[0])
    disk.inject(DiskFaults(failingChange: 2, failingCount: 1))
    #expect(throws: KernelError.self) { try storage.write(Self.writes[1]) }
    #expect(throws: KernelError.self) { try storage.write(Self.writes[1]) }
    #expect(try Self.open(disk).state.log.lastIndex == 3)
  }

  /// A damaged entry in the middle is refused, not taken for the end of the log. Who gives the log up keeps his vote,
  /// and knows how much he has lost.
  @Test func tellsDamageFromATornEnd() throws {
    let disk = MemoryDisk()
    let storage = try Self.open(disk).storage
    for write in Self.writes.prefix(10) { try storage.write(write) }
    let file = try disk.open("/raft/log/data0.log", .existing)
    try file.write([0xFF, 0xFF], at: 80)
    try file.sync()
    #expect(throws: KernelError.self) { try Self.open(disk) }
    try RaftStorage.acceptLoss("/raft", on: disk)
    let state = try Self.open(disk).state
    #expect(state.log.lastIndex == 0)
    #expect(state.hardState.term == 2 && state.hardState.votedFor == 1)
    #expect(state.votesFrom == 11)
  }

  /// Behind a damaged last write there may have been a vote.
  @Test func neverVotesWhereTheEndIsUnknown() throws {
    let disk = MemoryDisk()
    try Self.open(disk).storage.write(Self.writes[0])
    let file = try disk.open("/raft/log/data0.log", .existing)
    try file.write([UInt8](repeating: 0xFF, count: 300), at: 30)
    try file.sync()
    try RaftStorage.acceptLoss("/raft", on: disk)
    #expect(try Self.open(disk).state.votesFrom == .max)
  }

  // MARK: Comparing

  private func requireEqual(_ state: PersistentState, _ expected: PersistentState) throws {
    #expect(isEqual(state, expected), "\(state) is not \(expected)")
  }

  /// Entries in front of the snapshot may be there or not.
  private func isEqual(_ left: PersistentState, _ right: PersistentState) -> Bool {
    let first = max(left.log.baseIndex, right.log.baseIndex) + 1
    return left.snapshot == right.snapshot && left.hardState == right.hardState
      && left.log.lastIndex == right.log.lastIndex && left.log.membership == right.log.membership
      && (first..<max(first, left.log.lastIndex + 1)).allSatisfy { left.log[$0] == right.log[$0] }
  }
}
