import WeirHost
import WeirTables

extension IntervalBook {
  // MARK: Windows

  func windowCount(of partition: Int) -> Int {
    isTumbling ? lines[partition].slices.count : lines[partition].windowStarts.count
  }

  func window(_ place: Int, of partition: Int) -> SeriesWindow {
    let start = isTumbling ? slices[lines[partition].slices[place]].pointee.start : lines[partition].windowStarts[place]
    let end = regularLength.map { start.clampedSum($0) } ?? rule.end(of: start)
    return SeriesWindow(start: start, end: end, isMissing: hasFloors && !hasRows(start, end, in: partition))
  }

  /// Whether a row counts in a window. Rows that came late lie only in those that were still open.
  private func hasRows(_ start: Int64, _ end: Int64, in partition: Int) -> Bool {
    slices(from: start, before: end, in: partition).contains { index in
      slices[index].pointee.hasFloors ? !liveRows(of: index, for: end).isEmpty : slices[index].pointee.rowCount > 0
    }
  }

  /// Whether a row in a range of times does not count in all windows over it.
  func hasFloors(_ times: Range<Int64>) -> Bool {
    hasFloors
      && lines.indices.contains { partition in
        slices(from: times.lowerBound, before: times.upperBound, in: partition)
          .contains { slices[$0].pointee.hasFloors }
      }
  }

  func place(of start: Int64, in partition: Int) -> Int {
    if isTumbling { return slicePlace(of: start, in: partition) }
    return lines[partition].windowStarts.partitionPoint(where: { $0 < start })
  }

  /// Nil for a window without rows.
  func row(at start: Int64, in partition: Int) -> WindowedQuery.Row? {
    let place: Int = place(of: start, in: partition)
    guard place < windowCount(of: partition), case let window = window(place, of: partition), window.start == start,
      !window.isMissing
    else { return nil }
    return WindowedQuery.Row(partition: partition, start: start, end: window.end, place: place)
  }

  // MARK: Values

  /// Whether a value of a window depends on the order of its rows, so that the states of its slices do not give it.
  func needsRows(at start: Int64, in partition: Int) -> Bool {
    guard let row = row(at: start, in: partition) else { return false }
    return program.aggregates.indices.contains { aggregate in
      var merger = SliceMerger(self, aggregate)
      return merger.mergedState(merger.slices(of: row), in: partition).dependsOnOrder
    }
  }

  func rowCounts(of rows: [WindowedQuery.Row]) -> [Int] {
    // The slices of the previous window, which the next one may share, and the number of their rows.
    var (partition, known, count) = (-1, 0..<0, 0)
    func rowCount(_ places: Range<Int>) -> Int {
      places.reduce(0) { $0 + slices[lines[partition].slices[$1]].pointee.rowCount }
    }
    return rows.map { row in
      if isTumbling, let place = row.place { return slices[lines[row.partition].slices[place]].pointee.rowCount }
      let own = SliceMerger.slices(of: row, in: self)
      if hasFloors, own.contains(where: { slices[$0].pointee.hasFloors }) {
        return own.reduce(0) { $0 + liveRows(of: $1, for: row.end).count + foldedCount(ofSlice: $1) }
      }
      if row.partition == partition, known.contains(own.startIndex), own.endIndex >= known.upperBound {
        count += rowCount(known.upperBound..<own.endIndex) - rowCount(known.lowerBound..<own.startIndex)
      } else {
        partition = row.partition
        count = rowCount(own.indices)
      }
      known = own.indices
      return count
    }
  }

  func values(of aggregate: Int, in rows: [WindowedQuery.Row]) throws -> [Scalar] {
    let wanted = program.aggregates[aggregate]
    let form = program.inputs[wanted.input]
    var merger = SliceMerger(self, aggregate)
    return try rows.map { row in
      guard row.place != nil else { return .null }
      try Interruption.check()
      if case .whole(let function) = wanted.function {
        let values = self.values(
          of: wanted.input, in: merger.slices(of: row), for: row.end, isOneAtATime: function.readsOneRowAtATime)
        guard function.readsBorders else { return try function.result(values, form, program.pool) }
        let slices = lines[row.partition].slices
        let (first, last) = (slicePlace(of: row.start, in: row.partition), slicePlace(of: row.end, in: row.partition))
        return try function.result(
          values, form, program.pool,
          borders: (
            border(at: row.start, values.first, slices[..<first].reversed(), wanted.input) { $0.last },
            border(at: row.end - 1, values.last, slices[last...], wanted.input) { $0.first }
          ))
      }
      return merger.state(of: row).result(wanted.kind, form, program.pool)
    }
  }

  /// Whether a window has a value for each aggregate that reads the rows beside its own window.
  func hasBorderValues(_ window: SeriesWindow, in partition: Int) -> Bool {
    let own = slices(from: window.start, before: window.end, in: partition)
    return program.aggregates.allSatisfy { aggregate in
      guard case .whole(let function) = aggregate.function, function.readsBorders else { return true }
      return !values(of: aggregate.input, in: own, isOneAtATime: true).isEmpty
    }
  }

  /// The rows with a value, in their order.
  private func values(
    of input: Int, in slices: some Sequence<Int>, for end: Int64 = .max, isOneAtATime: Bool = false
  ) -> [(time: Int64, word: Word)] {
    var before: RowStamp?
    return orderedRows(of: slices, for: end).compactMap { number in
      if isOneAtATime {
        let stamp = RowStamp(rows[number])
        if stamp.repeats(before) { return nil }
        before = stamp
      }
      let word = rows[number][RowStamp.wordCount + input]
      return word == program.inputs[input].nullWord ? nil : (rows[number][0], word)
    }
  }

  /// The point at the border of a window on the line between the rows at both sides of it.
  /// - Parameters:
  ///   - row: the one within the window.
  ///   - slices: those beyond the border, the nearest first.
  ///   - nearest: chooses among the rows of such a slice.
  /// - Returns: nil where no row lies beyond.
  private func border(
    at time: Int64, _ row: (time: Int64, word: Word)?, _ slices: some Sequence<Int>, _ input: Int,
    nearest: ([(time: Int64, word: Word)]) -> (time: Int64, word: Word)?
  ) -> WholeFunction.Point? {
    guard let row else { return nil }
    func point(_ row: (time: Int64, word: Word)) -> WholeFunction.Point {
      WholeFunction.Point(time: row.time, value: program.inputs[input].number(row.word, program.pool))
    }
    for slice in slices {
      guard let other = nearest(values(of: input, in: CollectionOfOne(slice), isOneAtATime: true)) else { continue }
      return point(row).point(at: time, towards: point(other))
    }
    return nil
  }

  func words(of input: Int, pickedBy aggregate: Int?, in rows: [WindowedQuery.Row]) -> [Word] {
    writeEntries()
    let (null, selecting) = (program.inputs[input].nullWord, aggregate ?? program.selecting)
    var merger = selecting.map { SliceMerger(self, $0) }
    return rows.map { row in
      guard row.place != nil else { return null }
      let state = merger?.state(of: row)
      let number = state?.pickedNumber ?? first(of: row)
      if number == -1, let picked = state?.pickedRow {
        return foldedEntry(picked, in: row.partition)?[RowStamp.wordCount + input] ?? null
      }
      return number.map { self.rows[$0][RowStamp.wordCount + input] } ?? null
    }
  }

  func words(of inputs: [Int], in row: WindowedQuery.Row) -> [[Word]] {
    let numbers = orderedRows(of: SliceMerger.slices(of: row, in: self), for: row.end)
    return inputs.map { input in numbers.map { rows[$0][RowStamp.wordCount + input] } }
  }

  /// The first row of a window.
  private func first(of row: WindowedQuery.Row) -> Int? {
    let slices = SliceMerger.slices(of: row, in: self)
    if hasFloors, slices.contains(where: { self.slices[$0].pointee.hasFloors }) {
      return orderedRows(of: slices, for: row.end).first
    }
    guard let index = slices.first else { return nil }
    if self.slices[index].pointee.isStale { renew(index) }
    return self.slices[index].pointee.first
  }
}

/// Puts the states of slices together for one window after the other.
///
/// Slices that consecutive windows share are merged once: `front` has the states from each slice up to `middle`, `back`
/// that of the slices behind it.
private struct SliceMerger {
  private let book: IntervalBook
  private let aggregate: Int
  private let wanted: PartitionProgram.Aggregate
  private var partition = -1
  /// Indices in the partition's list of slices.
  private var (middle, end) = (0, 0)
  /// In descending order of their first slice, which is `middle - 1` for the first.
  private var front: [AggregateAccumulator] = []
  private var back: AggregateAccumulator?

  init(_ book: IntervalBook, _ aggregate: Int) {
    (self.book, self.aggregate, wanted) = (book, aggregate, book.program.aggregates[aggregate])
  }

  static func slices(of row: WindowedQuery.Row, in book: IntervalBook) -> ShortList.SubSequence {
    if book.isTumbling, let place = row.place { return book.lines[row.partition].slices[place..<place + 1] }
    return book.slices(from: row.start, before: row.end, in: row.partition)
  }

  func slices(of row: WindowedQuery.Row) -> ShortList.SubSequence { SliceMerger.slices(of: row, in: book) }

  /// What is known of the rows in a window.
  mutating func state(of row: WindowedQuery.Row) -> AggregateAccumulator {
    let slices = slices(of: row)
    if book.hasFloors, slices.contains(where: { book.slices[$0].pointee.hasFloors }) {
      return computed(slices, for: row.end)
    }
    let state = mergedState(slices, in: row.partition)
    let isOrdered = slices.count == 1 && !book.slices[slices[slices.startIndex]].pointee.isDisordered
    return state.hasCancelled || (!isOrdered && state.dependsOnOrder) ? computed(slices, for: .max) : state
  }

  mutating func mergedState(_ slices: ShortList.SubSequence, in partition: Int) -> AggregateAccumulator {
    book.isTumbling ? state(ofSlice: slices[slices.startIndex]) : merged(slices, in: partition)
  }

  private func state(ofSlice index: Int) -> AggregateAccumulator {
    if book.slices[index].pointee.isStale { book.renew(index) }
    return book.states.state(of: aggregate, in: index, rowCount: book.slices[index].pointee.rowCount)
  }

  private mutating func merged(_ slices: ShortList.SubSequence, in partition: Int) -> AggregateAccumulator {
    if partition != self.partition || slices.endIndex < end || slices.startIndex < middle - front.count {
      (self.partition, middle, end, front, back) = (partition, 0, 0, [], nil)
    }
    if slices.startIndex >= middle {
      front = []
      for index in slices.reversed() { front.append(merge(state(ofSlice: index), front.last)) }
      (middle, end, back) = (slices.endIndex, slices.endIndex, nil)
    }
    while end < slices.endIndex {
      back = merge(state(ofSlice: slices[end]), back)
      end += 1
    }
    return merge(front[middle - slices.startIndex - 1], back)
  }

  private func merge(_ state: AggregateAccumulator, _ other: AggregateAccumulator?) -> AggregateAccumulator {
    guard let other else { return state }
    var merged = state
    merged.merge(other, wanted.kind, book.program.inputs[wanted.input], book.program.pool)
    return merged
  }

  /// Adds all rows in their order.
  private func computed(_ slices: ShortList.SubSequence, for end: Int64) -> AggregateAccumulator {
    if let folded = book.foldedAggregates(of: slices, for: end) { return folded.exactState(of: aggregate) }
    let numbers = book.orderedRows(of: slices, for: end)
    return .computed(wanted, book.program) { add in
      for number in numbers { add(book.rows[number], number) }
    }
  }
}
