import WeirTables

/// The aggregates of a window's first rows, added in their order.
struct WindowPrefix {
  /// The stamps of the first and the last of these rows.
  let first: RowStamp
  var last: RowStamp
  var rowCount = 0
  var states: [AggregateAccumulator]
  /// By aggregate, for variances: the moments of the distances from the first value, which do not cancel.
  var centered: [Int: (origin: Double, state: AggregateAccumulator)] = [:]

  /// - Parameter number: see `AggregateAccumulator.add`.
  mutating func add(_ row: UnsafePointer<Word>, number: Int = -1, _ program: PartitionProgram) {
    last = RowStamp(row)
    rowCount += 1
    for index in states.indices {
      let (input, kind) = (program.aggregates[index].input, program.aggregates[index].kind)
      let (word, form) = (row[RowStamp.wordCount + input], program.inputs[input])
      states[index].add(word, of: row, number: number, kind, form, program.pool)
      guard case .moments = states[index], word != form.nullWord else { continue }
      let value = form.number(word, program.pool)
      var (origin, state) = centered[index] ?? (value, AggregateAccumulator(kind, of: form))
      state.add(Word(bitPattern: (value - origin).bitPattern), of: row, kind, .real, program.pool)
      centered[index] = (origin, state)
    }
  }

  /// Adds the rows of a later slice.
  mutating func merge(_ later: WindowPrefix, _ program: PartitionProgram) {
    last = later.last
    rowCount += later.rowCount
    for (index, aggregate) in program.aggregates.enumerated() {
      states[index].merge(later.states[index], aggregate.kind, program.inputs[aggregate.input], program.pool)
      guard let other = later.centered[index], case .moments(var sum, var squares, let count) = other.state else {
        continue
      }
      var (origin, state) = centered[index] ?? (other.origin, AggregateAccumulator(aggregate.kind, of: .real))
      // Each distance grows by that between the two origins.
      let shift: Double = other.origin - origin
      squares.addProduct(of: sum, shift)
      sum.addProduct(Double(count), shift)
      squares.addProduct(of: sum, shift)
      state.merge(.moments(sum, squares: squares, count: count), aggregate.kind, .real, program.pool)
      centered[index] = (origin, state)
    }
  }

  /// The state that `AggregateAccumulator.computed` gives for the same rows.
  func exactState(of aggregate: Int) -> AggregateAccumulator {
    states[aggregate].hasCancelled ? centered[aggregate]?.state ?? states[aggregate] : states[aggregate]
  }
}

/// A run of rows inside a window, or inside a slice of intervals, that has left memory.
///
/// The rows with the timestamps before and after the run stay, so the bounds of the window follow from the remaining
/// rows. A fold is valid until a row comes or goes at `endTick` or earlier.
struct WindowFold {
  /// The last row before the run.
  var previous: RowStamp
  /// The time of the first row after the run.
  let endTick: Int64
  /// The rows of the window up to the end of the run.
  let prefix: WindowPrefix
  /// The number of rows in the run, and their tables.
  var rowCount: Int
  var tables: Set<Word>
  /// The entries of the rows that the aggregates of `prefix` have picked.
  let pickedEntries: [Word]

  var ticks: Range<Int64> { previous.time + 1..<endTick }

  func pickedEntry(_ stamp: RowStamp, width: Int) -> [Word]? {
    let entry: [Word] = pickedEntries.entries(width: width) { RowStamp($0) == stamp }
    return entry.isEmpty ? nil : entry
  }
}

extension Sequence<WindowFold> {
  var rowCount: Int { reduce(0) { $0 + $1.rowCount } }

  func hasRow(of isWanted: (_ table: Word) -> Bool) -> Bool { contains { $0.tables.contains(where: isWanted) } }
}

// The folds of a partition ascend.
extension [WindowFold] {
  /// The first tick at which a row leaves all folds valid.
  var end: Int64 { isEmpty ? .min : self[count - 1].endTick + 1 }

  /// Whether the rows at a tick have left memory.
  func covers(_ tick: Int64) -> Bool {
    let index = partitionPoint(where: { $0.endTick <= tick })
    return index < count && self[index].previous.time < tick
  }

  /// The folds whose previous row lies in a range of ticks.
  func starting(in ticks: Range<Int64>) -> ArraySlice<WindowFold> {
    self[partitionPoint(where: { $0.previous.time < ticks.lowerBound })...].prefix {
      $0.previous.time < ticks.upperBound
    }
  }

  /// The ticks of the folds that end in a range; nil without one.
  func ticks(endingFrom first: Int64, before end: Int64) -> Range<Int64>? {
    let (low, high) = (partitionPoint(where: { $0.endTick < first }), partitionPoint(where: { $0.endTick < end }))
    return low < high ? self[low].ticks.lowerBound..<self[high - 1].endTick : nil
  }
}

/// The operations by which the rows of long windows leave a book and return. None of them counts as a change.
protocol WindowFolding: AnyObject {
  /// Ascending.
  func folds(in partition: Int) -> [WindowFold]
  /// Folds the rows of long windows in a range of ticks.
  /// - Parameter release: gets each entry that leaves memory.
  func fold(_ ticks: Range<Int64>, in partition: Int, release: (UnsafePointer<Word>) -> Void)
  /// The ticks of the folds that become invalid when rows come or go at some times; nil without one.
  func foldedTicks(invalidatedAt times: ClosedRange<Int64>, in partition: Int) -> Range<Int64>?
  /// Whether rows from before the horizon have joined a window with folds.
  func hasStaleFolds(in partition: Int) -> Bool
  /// Replaces the folds in a result of `foldedTicks` with their entries.
  /// - Precondition: the changes have been taken.
  func unfold(_ ticks: Range<Int64>, with entries: [Word], in partition: Int) throws
  /// Completes a partition whose rows have been restored.
  /// - Parameter finalStart: see `endWindows`.
  func restore(_ folds: [WindowFold], finalStart: Int64?, in partition: Int)
  /// Checks the folds in a debug build.
  func checkFolds(in partition: Int)
}

extension PartitionProgram {
  /// Whether each row lies in one window or slice, and all aggregates have a fixed size.
  var allowsFolds: Bool {
    if case .count(let size, let step) = rule, step < size { return false }
    return aggregates.allSatisfy { $0.kind != .whole }
  }
}

extension [Word] {
  /// The entries of one width for which a condition holds.
  func entries(width: Int, where isKept: (UnsafePointer<Word>) -> Bool) -> [Word] {
    var kept: [Word] = []
    forEachEntry(width: width) { if isKept($0) { kept += UnsafeBufferPointer(start: $0, count: width) } }
    return kept
  }

  /// Visits consecutive entries of one width.
  func forEachEntry(width: Int, _ body: (UnsafePointer<Word>) throws -> Void) rethrows {
    try withUnsafeBufferPointer { words in
      guard let start = words.baseAddress else { return }
      for first in Swift.stride(from: 0, to: words.count - words.count % width, by: width) { try body(start + first) }
    }
  }
}
