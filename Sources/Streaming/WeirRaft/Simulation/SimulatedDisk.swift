import WeirHost

/// The durable state of a server, and its unfinished write.
package struct SimulatedDisk {
  package private(set) var durable: PersistentState
  private var current: RaftWrite?
  package var isSlow = false
  /// Whether a write takes no time unless a fault delays it.
  package var isInstant = false
  /// How long each write takes, in nanoseconds; nil for a usual disk.
  package var syncDelay: Int64?
  /// Writes that fail by chance; nil for none.
  package var errors: DiskErrors?
  /// Bytes that can still be written; nil for a disk that is never full.
  package var freeBytes: Int?
  /// Before the first entry of the log.
  private let firstMembership: RaftMembership
  /// The same in files. Nil in most runs, which are many times faster without.
  private let files: SimulatedFiles?

  /// - Throws: `.io`
  package init(_ state: PersistentState, hasFiles: Bool) throws {
    durable = state
    firstMembership = state.log.membership
    files = try hasFiles ? SimulatedFiles(membership: state.log.membership) : nil
  }

  package var isWritingSnapshot: Bool { current?.snapshot != nil }

  /// Takes over what a real disk has.
  package mutating func load(_ state: PersistentState) { (durable, current) = (state, nil) }

  mutating func begin(_ write: RaftWrite) { current = write }

  /// Whether the unfinished write succeeds. After a failure its effect is unknown, and the server has to restart.
  mutating func takesWrite() -> Bool {
    guard let current else { return true }
    if let free = freeBytes {
      freeBytes = max(0, free - current.byteCount)
      if free < current.byteCount { return false }
    }
    return errors?.failsWrite() != true && errors?.failsSync() != true
  }

  mutating func finish() throws {
    guard let write = current.take() else { return }
    durable.apply(write)
    try files?.write(write)
  }

  /// Records reach the disk in their order: of the write that was under way the first ones are there, up to any one.
  mutating func losePower(_ random: inout SeededRandom) throws {
    let write = current.take()
    if let files {
      durable = try files.losePower(during: write, behind: durable, &random)
    } else if var write {
      let steps = write.entries.count + 2
      let survived = Int(random.next(below: UInt64(steps) + 1))
      if survived == 0 { return }
      if survived < steps { write.keepBeginning(entries: survived - 1, hardState: durable.hardState) }
      durable.apply(write)
      durable.repair()
    }
  }

  /// The log is damaged, and given up.
  mutating func damage(_ random: inout SeededRandom) throws {
    if let files {
      durable = try files.damage(&random)
      return
    }
    durable.votesFrom = max(durable.votesFrom, durable.log.lastIndex)
    durable.log = RaftLog(membership: firstMembership)
    durable.repair()
  }
}

extension RaftWrite {
  /// About as many as it takes on the disk.
  fileprivate var byteCount: Int { entries.reduce(32 + (snapshot?.state.count ?? 0)) { $0 + $1.byteCount } }

  /// Keeps a prefix of the records. The hard state is the last one.
  fileprivate mutating func keepBeginning(entries count: Int, hardState: HardState) {
    self.hardState = hardState
    entries.removeLast(max(0, entries.count - count))
    // Nothing is replaced as long as no new entry is there.
    if entries.isEmpty { firstIndex = .max }
  }
}
