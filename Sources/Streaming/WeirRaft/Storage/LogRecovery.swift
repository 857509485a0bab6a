import WeirHost
import WeirLog

/// Makes the state of a server from its records, the oldest first.
struct LogRecovery {
  private let snapshot: Snapshot?
  private var hardState: HardState
  private var firstIndex: LogIndex = 1
  private var entries: [LogEntry] = []

  /// - Parameter hardState: where the log does not say more.
  init(snapshot: Snapshot?, hardState: HardState) {
    self.snapshot = snapshot
    self.hardState = hardState
    if let snapshot { firstIndex = snapshot.lastIndex + 1 }
  }

  mutating func take(_ record: RaftRecord) {
    switch record {
    case .hardState(let state): hardState = state
    case .reset(let index): begin(at: index)
    case .entry(let entry, let index):
      // The entries before the first file that is left are in the snapshot.
      if index < firstIndex || index > firstIndex + entries.count { begin(at: index) }
      entries.removeLast(firstIndex + entries.count - index)
      entries.append(entry)
    }
  }

  /// Whether the log continues a snapshot that is not there. A log that still has its first entry needs none.
  var lacksSnapshot: Bool { snapshot == nil && firstIndex > 1 }

  private mutating func begin(at index: LogIndex) { (firstIndex, entries) = (index, []) }

  private func term(at index: LogIndex) -> Term? {
    entries.indices.contains(index - firstIndex) ? entries[index - firstIndex].term : nil
  }

  /// - Throws: `.io` where entries are missing between the snapshot and the log.
  func state(membership: RaftMembership, at place: FilePlace) throws -> PersistentState {
    var state = PersistentState(membership: membership)
    (state.hardState, state.snapshot) = (hardState, snapshot)
    let needed = (snapshot?.lastIndex ?? 0) + 1
    guard entries.isEmpty || firstIndex <= needed else {
      throw place.damaged("the entries from \(needed) to \(firstIndex - 1) are missing")
    }
    if let snapshot, firstIndex == needed || term(at: snapshot.lastIndex) == snapshot.lastTerm {
      state.log = RaftLog(behind: snapshot.lastIndex, term: snapshot.lastTerm, membership: snapshot.membership)
    }
    if state.log.baseIndex == needed - 1, !entries.isEmpty {
      for entry in entries.dropFirst(needed - firstIndex) { state.log.append(entry) }
    }
    state.repair()
    return state
  }
}
