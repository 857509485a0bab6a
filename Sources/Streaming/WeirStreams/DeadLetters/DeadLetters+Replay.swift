import Synchronization
import WeirRuntime
import WeirTables

/// The entries of an earlier run whose rows a replay may bring again.
struct ExpectedEntries {
  struct Item {
    let entry: DeadLetters.Entry
    /// Whether it was written on the way to the present states.
    let isCurrent: Bool
    /// Whether the replay is sure to compute its row again, even if that gets other values, such as those of `now()`.
    let isCertain: Bool
    /// Whether its step has got the row again.
    var isSeen: Bool = false

    /// Whether its step skips the row, which would otherwise count beside `resendOrcaFailedRows`.
    var isHeld: Bool { entry.kind == .failed && isCurrent }
    /// Whether its step has to look for the row.
    var isSought: Bool { isHeld || entry.kind == .failed && !isCertain && !isSeen }
  }

  /// By the JSON of their rows, newest first.
  fileprivate var items: [String: [Item]] = [:]
  /// For each step, the number of the items that are sought.
  fileprivate var soughtCounts: [String: Int] = [:]

  var isEmpty: Bool { items.isEmpty }

  fileprivate mutating func add(_ item: Item) {
    items[item.entry.row, default: []].append(item)
    if item.isSought { soughtCounts[item.entry.presentStep, default: 0] += 1 }
  }

  /// Removes one of the items of a row.
  fileprivate mutating func take(_ row: String, choose: ([Item]) -> Int?) -> Item? {
    guard let index = items[row].flatMap(choose), let item = items[row]?.remove(at: index) else { return nil }
    if items[row]?.isEmpty == true { items[row] = nil }
    if item.isSought { soughtCounts[item.entry.presentStep]? -= 1 }
    return item
  }
}

extension DeadLetters.State {
  /// Whether a row that has failed has an expected entry. That entry then stands for this failure.
  mutating func recognises(_ row: String, failingIn step: String, for reason: String) -> Bool {
    let found: ExpectedEntries.Item? = expected.take(row) { items in
      // The steps of an unknown entry may have had other names.
      items.lastIndex { $0.entry.presentStep == step && ($0.isCurrent || $0.entry.reason == reason) }
        ?? items.lastIndex { $0.entry.state == .unknown && !$0.isCurrent && $0.entry.reason == reason }
        ?? items.lastIndex { $0.entry.presentStep == step }
    }
    guard let entry = found?.entry else { return false }
    ledger[entry.offset] = entry.presentStep == step ? .open : entry.state
    return true
  }

  /// Notes that a step gets a row.
  /// - Returns: whether the step has to skip it.
  fileprivate mutating func meets(_ row: String, in step: String) -> Bool {
    guard var item = expected.take(row, choose: { $0.lastIndex { $0.isSought && $0.entry.presentStep == step } }) else {
      return false
    }
    if item.isHeld { return true }
    // `recognises` opens the entry again if the step fails.
    ledger[item.entry.offset] = .taken
    item.isSeen = true
    expected.add(item)
    return false
  }

  /// An entry is expected once, and is settled only after its step has got the row. The counts are those of the items.
  fileprivate func checkInvariants() {
    #if WEIR_INTERNAL_CHECKS
      ledger.checkInvariants()
      var offsets: Set<Int> = []
      var counts: [String: Int] = expected.soughtCounts
      for item in expected.items.values.joined() {
        let offset: Int = item.entry.offset
        precondition(offsets.insert(offset).inserted, "the entry \(offset) is expected twice")
        precondition(ledger[offset].isSettled == item.isSeen, "the expected entry \(offset) has a wrong state")
        if item.isSought { counts[item.entry.presentStep, default: 0] -= 1 }
      }
      precondition(counts.values.allSatisfy { $0 == 0 }, "a step seeks another number of entries than it has")
      precondition(!expected.items.values.contains(where: \.isEmpty), "a row is expected without an entry")
    #endif
  }
}

// A replay adds no entry twice, and settles the entries whose rows it takes.
extension DeadLetters {
  /// The rows that the subscriptions of a graph get again after its start.
  package struct Replay {
    /// The offset of the first entry since the checkpoint, and then the `expectedOffsets` of the checkpoint.
    /// Empty without one.
    package var mark: [Int] = []
    /// The offset of the first entry since the graph has started empty, or was changed.
    package var firstCurrent: Int = 0
    /// Whether the graph starts empty, and reads all rows that its tables have ever had.
    package var isComplete: Bool = false
    /// Whether retention may have removed rows that the checkpoint lacks.
    package var mayHaveGap: Bool = false
    /// The tables that subscriptions write without an engine. The checkpoint does not tell which rows they get again.
    package var straightOutputs: Set<String> = []
    /// For some of these, the number of rows that they get again.
    package var limits: [String: Int] = [:]

    package init() {}
  }

  /// Reads the entries that a replay may add again.
  package func expect(_ replay: Replay, in session: SessionContext) throws {
    let listed: Set<Int> = Set(replay.mark.dropFirst().map { max($0, ~$0) })
    let certain: Set<Int> = Set(replay.mark.dropFirst().filter { $0 < 0 }.map { ~$0 })
    let first: Int = replay.mark.first ?? 0
    var found: [Entry] = []
    try read(from: listed.min() ?? first, in: session) { part in
      found += part.filter { !$0.state.isSettled && ($0.offset >= first || listed.contains($0.offset)) }
    }
    var left: [String: Int] = replay.limits
    var expected: ExpectedEntries = ExpectedEntries()
    for entry in found.reversed() where left[entry.step] != 0 {
      left[entry.step]? -= 1
      let isCurrent: Bool = entry.offset >= replay.firstCurrent
      let isAfterCheckpoint: Bool =
        isCurrent || !replay.mark.isEmpty && entry.offset >= first || certain.contains(entry.offset)
      let isCertain: Bool =
        isAfterCheckpoint && !replay.mayHaveGap && !replay.straightOutputs.contains(entry.step)
        || replay.isComplete && entry.state == .open
      expected.add(ExpectedEntries.Item(entry: entry, isCurrent: isCurrent, isCertain: isCertain))
    }
    state.withLock { [expected] own in
      own.expected = expected
      own.checkInvariants()
    }
  }

  package var expectsEntries: Bool { state.withLock { !$0.expected.isEmpty } }

  /// The offset of a certain entry is inverted bit by bit.
  package var expectedOffsets: [Int] {
    state.withLock { own in
      own.checkInvariants()
      return own.expected.items.values.flatMap { $0.map { $0.isCertain ? ~$0.entry.offset : $0.entry.offset } }
    }
  }

  /// Settles the entries whose rows have passed, or have got new entries with other values.
  package func endReplay() {
    state.withLock { own in
      let passed: [Int] = own.expected.items.values.flatMap { $0.filter(\.isCertain).map(\.entry.offset) }
      for offset in passed.sorted() { own.ledger[offset] = .taken }
      own.expected = ExpectedEntries()
      own.checkInvariants()
    }
  }

  func seeksRows(of step: String) -> Bool { state.withLock { $0.expected.soughtCounts[step] ?? 0 > 0 } }

  /// Returns the rows without those that have failed in this step before the crash, and strikes their entries off.
  func withoutHeldRows(_ rows: TableSnapshot, of step: String) throws -> TableSnapshot {
    var others: TableSnapshot = rows
    try others.keep(
      (0..<rows.rowCount).filter { row in
        let text: String = RowJSON.object(row, of: rows)
        return !state.withLock { $0.meets(text, in: step) }
      })
    return others
  }
}
