/// The state of each entry in a dead-letter table, by its offset. An entry begins as `open`.
///
///     var ledger = DeadLetterLedger(unknownBefore: table.endOffset)
///     ledger[offset] = .taken
package struct DeadLetterLedger: Sendable, Equatable {
  package enum State {
    /// No step has taken its row.
    case open
    /// It is older than the ledger, so it may have been sent before.
    case unknown
    /// Its step has taken the row, from a replay or from `resendOrcaFailedRows`.
    case taken
    /// Its row has failed again, and has a newer entry.
    case replaced

    package var isSettled: Bool { self == .taken || self == .replaced }
  }

  private static let storedStates: [State] = [.unknown, .taken, .replaced]

  /// The offsets in each of `storedStates`.
  private var sets: [RangeSet<Int>]

  package init(unknownBefore end: Int) { sets = [RangeSet(0..<end), RangeSet(), RangeSet()] }

  package subscript(offset: Int) -> State {
    get { sets.firstIndex { $0.contains(offset) }.map { Self.storedStates[$0] } ?? .open }
    set {
      if let index = Self.storedStates.firstIndex(of: self[offset]) {
        sets[index].remove(contentsOf: offset..<offset + 1)
      }
      if let index = Self.storedStates.firstIndex(of: newValue) { sets[index].insert(contentsOf: offset..<offset + 1) }
    }
  }

  /// The offset of the first open entry, which may be the next one of the table.
  package var firstOpen: Int {
    let first: Range<Int>? = sets[0].union(sets[1]).union(sets[2]).ranges.first
    return first?.lowerBound == 0 ? first?.upperBound ?? 0 : 0
  }

  /// Adds what another version of this ledger knows.
  package mutating func merge(_ other: DeadLetterLedger) {
    sets[2].formUnion(other.sets[2])
    sets[1] = sets[1].union(other.sets[1]).subtracting(sets[2])
    sets[0] = sets[0].intersection(other.sets[0])
    checkInvariants()
  }

  /// Forgets the entries that the table does not have.
  package mutating func keep(_ offsets: Range<Int>) {
    sets = sets.map { $0.intersection(RangeSet(offsets)) }
    sets[0].insert(contentsOf: 0..<offsets.lowerBound)
  }

  /// Each entry has one state.
  func checkInvariants() {
    #if WEIR_INTERNAL_CHECKS
      precondition(hasOneStateEach, "an entry of a dead-letter table has two states")
    #endif
  }

  private var hasOneStateEach: Bool {
    sets[0].intersection(sets[1].union(sets[2])).isEmpty && sets[1].intersection(sets[2]).isEmpty
  }

  // MARK: Stored form

  /// For each range of offsets: the index of its state, its first offset and its end.
  package var numbers: [Int] {
    var numbers: [Int] = []
    for (index, set) in sets.enumerated() {
      for range in set.ranges { numbers += [index, range.lowerBound, range.upperBound] }
    }
    return numbers
  }

  /// - Returns: nil for numbers that are no ledger.
  package init?(numbers: [Int]) {
    self.init(unknownBefore: 0)
    guard numbers.count % 3 == 0 else { return nil }
    for start in stride(from: 0, to: numbers.count, by: 3) {
      guard sets.indices.contains(numbers[start]), numbers[start + 1] < numbers[start + 2] else { return nil }
      sets[numbers[start]].insert(contentsOf: numbers[start + 1]..<numbers[start + 2])
    }
    guard hasOneStateEach else { return nil }
  }
}
