import WeirHost
import WeirTables

/// Everything that a stream knows about one partition, apart from the rows and windows in its `WindowBook`.
///
///     states[partition][.floor] = tick
///     states[partition].written.insert(start)
///
/// <doc:Series> has a diagram of the borders.
struct PartitionState {
  /// A tick that a partition may have. The raw values are stored.
  enum Border: Int, CaseIterable {
    /// The table has lost the rows before this tick. See `WindowStreamCore+Expiry`.
    case floor
    /// Earlier windows stay final, although a removal of rows has changed what they follow from.
    case finalStart
    /// For `fill`: earlier gaps may have the results of dropped tables.
    case droppedEnd
    /// Until the next input: a dropped table may have closed the windows from this start on.
    case shortenedStart
    /// For a trigger with empty intervals: the start of the first interval that has had an event.
    case firstEventStart
    /// For such a trigger: the first start that had had no event when rows last went without one.
    case silentEnd
    /// The time of the last row, if all rows had expired when they came.
    case loadedTick
    /// Up to this tick, the table may differ from the counted rows without a mark in the `RowLedger`.
    case unrecordedTick
  }

  /// The starts of the windows that are written.
  var written = SortedTimes()
  /// For a trigger: the starts of the windows whose opening was an event.
  var opened = SortedTimes()
  /// The evicted entries whose keys are marked in the `RowLedger`.
  var keptEntries: [Word] = []
  /// For a trigger; nil while it would be empty.
  var agenda: Agenda?
  /// The borders, followed by the horizon. Most partitions have neither, and then allocate nothing.
  private var ticks: [Int64] = []
  /// The one border that all partitions of a trigger get. It is not in `ticks`, so that it needs no allocation.
  private var firstEventStart: Int64 = 0
  /// A bit for each border that is set, and one for the horizon.
  fileprivate var presence = 0

  fileprivate static let horizonIndex = 8

  subscript(border: Border) -> Int64? {
    get {
      presence & 1 << border.rawValue == 0 ? nil : border == .firstEventStart ? firstEventStart : ticks[border.rawValue]
    }
    set {
      setPresent(newValue != nil, at: border.rawValue)
      guard let newValue else { return }
      if border == .firstEventStart { firstEventStart = newValue } else { ticks[border.rawValue] = newValue }
    }
  }

  /// Nil while the book has all windows. See `WindowStreamCore+Horizons`.
  var horizon: WindowHorizon? {
    get {
      let index = Self.horizonIndex
      guard presence & 1 << index != 0 else { return nil }
      return WindowHorizon(
        firstTick: ticks[index], firstStart: ticks[index + 1], safeTick: ticks[index + 2], lowestTick: ticks[index + 3])
    }
    set {
      setPresent(newValue != nil, at: Self.horizonIndex)
      guard let new = newValue else { return }
      ticks.replaceSubrange(Self.horizonIndex..., with: [new.firstTick, new.firstStart, new.safeTick, new.lowestTick])
    }
  }

  private mutating func setPresent(_ isPresent: Bool, at index: Int) {
    presence = isPresent ? presence | 1 << index : presence & ~(1 << index)
    if isPresent, ticks.isEmpty, index != Border.firstEventStart.rawValue {
      ticks = [Int64](repeating: 0, count: Self.horizonIndex + 4)
    }
  }

  /// The first tick whose rows can be read back.
  var lowestTick: Int64 { max(horizon?.lowestTick ?? .min, self[.floor] ?? .min) }

  /// The start of the last interval that was written, whether it has been evicted or not.
  var lastWrittenStart: Int64? { written.times.last ?? horizon?.firstStart.clampedDifference(1) }

  /// The intervals before the first remaining window that have had their events. `written` begins with that window, so
  /// a late row before them would otherwise replace their results with empty ones.
  var startsOfKeptResults: Range<Int64> {
    guard let end = self[.silentEnd], let first = self[.firstEventStart], horizon == nil else { return 0..<0 }
    return first..<max(first, min(end, written.times.first ?? .max))
  }

  var byteCount: Int { written.byteCount + keptEntries.count * MemoryLayout<Word>.size }

  #if WEIR_INTERNAL_CHECKS
    fileprivate func checkInvariants(as partition: Int, of book: any WindowBook) {
      for starts in [written.times, opened.times] {
        precondition(zip(starts, starts.dropFirst()).allSatisfy { $0 < $1 }, "the starts of windows do not ascend")
      }
      precondition(keptEntries.count.isMultiple(of: book.entryWidth), "a kept entry is incomplete")
      book.checkFolds(in: partition)
      if let horizon {
        precondition(horizon.firstTick <= horizon.firstStart, "a writable window lacks rows")
        precondition(horizon.firstStart <= horizon.safeTick, "a row can reach a window that is not writable")
        keptEntries.forEachEntry(width: book.entryWidth) { entry in
          let isEvicted = entry[0] < horizon.firstTick || book.isFolded(entry[0], in: partition)
          precondition(isEvicted, "a kept entry belongs in the book")
        }
      }
      precondition(self[.silentEnd] == nil || self[.firstEventStart] != nil, "results are kept without an event")
      guard let agenda else { return }
      let windows = agenda.changes.sorted() + agenda.clockRule.waiting + agenda.clockRule.due
      precondition(windows.allSatisfy { $0.partition == partition }, "the agenda has a window of another partition")
    }
  #endif
}

/// The states of all partitions of a stream, under the numbers that they have in its book.
///
/// A number without a state, such as -1 for an unknown partition, reads as an empty state.
struct PartitionStates {
  private(set) var all: [PartitionState] = []
  /// For each bit of `PartitionState.presence`, the number of states that have it.
  private var counts = [Int](repeating: 0, count: PartitionState.horizonIndex + 1)

  var indices: Range<Int> { all.indices }

  subscript(partition: Int) -> PartitionState {
    @inline(__always) _read {
      if partition >= 0, partition < all.count { yield all[partition] } else { yield PartitionState() }
    }
    @inline(__always) _modify {
      if partition >= all.count { extend(to: partition + 1) }
      let old = all[partition].presence
      defer { if all[partition].presence != old { recount(from: old, to: all[partition].presence) } }
      yield &all[partition]
    }
  }

  /// Whether any partition has a border.
  func contains(_ border: PartitionState.Border) -> Bool { counts[border.rawValue] > 0 }

  var hasHorizons: Bool { counts[PartitionState.horizonIndex] > 0 }

  @inline(never)
  private mutating func recount(from old: Int, to new: Int) {
    for bit in counts.indices { counts[bit] += (new >> bit & 1) - (old >> bit & 1) }
  }

  /// Adds empty states, until there are at least so many.
  @inline(never)
  mutating func extend(to count: Int) {
    if count > 2 * all.count { all.reserveCapacity(count) }
    while all.count < count { all.append(PartitionState()) }
  }

  /// Removes a state. The last partition gets its number, as in `WindowBook.removePartition`.
  mutating func remove(_ partition: Int) {
    all.swapAt(partition, all.count - 1)
    recount(from: all.removeLast().presence, to: 0)
    self[partition].agenda?.moveWindows(to: partition)
  }

  func checkInvariants(of partitions: Range<Int>, in book: any WindowBook, _ output: any WindowOutput) {
    #if WEIR_INTERNAL_CHECKS
      precondition(all.count <= book.keys.count, "a state belongs to no partition")
      for partition in partitions {
        self[partition].checkInvariants(as: partition, of: book)
        precondition(output.admits(self[partition]), "a part of the state belongs to the other syntax")
      }
      for bit in counts.indices where partitions == indices {
        precondition(counts[bit] == all.count { $0.presence >> bit & 1 == 1 }, "the borders are miscounted")
      }
    #endif
  }
}
