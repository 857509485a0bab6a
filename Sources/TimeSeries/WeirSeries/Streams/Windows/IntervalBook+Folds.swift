import WeirTables

// Each slice is folded like a window. Its state is the prefix of its last fold with the later rows, and a row
// invalidates only folds of its own slice.
extension IntervalBook {
  func folds(in partition: Int) -> [WindowFold] { foldLists[partition] ?? [] }

  func folds(ofSlice index: Int) -> ArraySlice<WindowFold> {
    let slice = slices[index].pointee
    return foldLists[Int(slice.partition)]?.starting(in: slice.start..<sliceRule.end(of: slice.start)) ?? []
  }

  func foldedCount(ofSlice index: Int) -> Int { foldLists.isEmpty ? 0 : folds(ofSlice: index).rowCount }

  /// Nil if the slice has left the book.
  private func slice(of fold: WindowFold, in partition: Int) -> Int? {
    let start = sliceRule.start(before: fold.previous.time)
    return slices(from: start, before: start + 1, in: partition).first
  }

  func fold(_ ticks: Range<Int64>, in partition: Int, release: (UnsafePointer<Word>) -> Void) {
    guard partition < lines.count else { return }
    // The table does not tell in which windows a row with a floor counts.
    for index in lines[partition].slices where !slices[index].pointee.hasFloors {
      guard WindowFolder.pays(forRows: slices[index].pointee.rowCount - foldedCount(ofSlice: index)) else { continue }
      let (numbers, old) = (orderedRows(of: CollectionOfOne(index)), folds(ofSlice: index))
      var ordered = TimeOrderedRows(inputCount: program.inputs.count, program.pool)
      for number in numbers { ordered.insert(rows[number]) }
      guard let first = ordered.first, let last = ordered.last else { continue }
      var window = Window(first: first)
      window.end = last.time
      window.last = last
      window.rowCount = slices[index].pointee.rowCount
      let new = WindowFolder(rows: ordered, program: program, ticks: ticks).folds(of: window, after: old)
      guard new.rowCount > old.rowCount else { continue }
      foldLists[partition, default: []].replaceSubrange(old.indices, with: new)
      var kept: [Int] = []
      for number in numbers {
        if new.covers(rows[number][0]) { release(rows[number]) } else { kept.append(number) }
      }
      renew(index, from: kept)
      addWaste(numbers.count - kept.count)
    }
  }

  func foldedTicks(invalidatedAt times: ClosedRange<Int64>, in partition: Int) -> Range<Int64>? {
    guard let folds = foldLists[partition] else { return nil }
    let end = sliceRule.end(of: sliceRule.start(before: min(times.upperBound, folds.end)))
    return folds.ticks(endingFrom: times.lowerBound, before: end)
  }

  /// Rows that are read back may complete the first slice.
  func hasStaleFolds(in partition: Int) -> Bool {
    guard let fold = foldLists[partition]?.first, let index = slice(of: fold, in: partition) else { return false }
    return liveRows(of: index).contains { rows[$0][0] < fold.prefix.first.time }
  }

  func unfold(_ ticks: Range<Int64>, with entries: [Word], in partition: Int) throws {
    var kept: [WindowFold] = []
    for fold in folds(in: partition) {
      if fold.ticks.overlaps(ticks), let index = slice(of: fold, in: partition) {
        slices[index].pointee.rowCount -= fold.rowCount
        slices[index].pointee.isStale = true
      } else {
        kept.append(fold)
      }
    }
    foldLists[partition] = kept.isEmpty ? nil : kept
    try prepend(entries, to: partition)
  }

  func restore(_ folds: [WindowFold], finalStart: Int64?, in partition: Int) { adopt(folds, in: partition) }

  /// Counts some folds in the slices of a partition without folds, as far as it has these slices.
  func adopt(_ folds: [WindowFold], in partition: Int) {
    for fold in folds {
      guard let index = slice(of: fold, in: partition) else { continue }
      slices[index].pointee.rowCount += fold.rowCount
      slices[index].pointee.isStale = true
      foldLists[partition, default: []].append(fold)
    }
  }

  func checkFolds(in partition: Int) {
    #if WEIR_INTERNAL_CHECKS
      for fold in folds(in: partition) {
        guard let index = slice(of: fold, in: partition) else { preconditionFailure("a fold lies in no slice") }
        let times: [Int64] = liveRows(of: index).map { rows[$0][0] }
        precondition(times.contains(fold.previous.time) && times.contains(fold.endTick), "a fold has lost a border")
        precondition(!times.contains(where: fold.ticks.contains), "a row has come within a fold")
      }
    #endif
  }

  // MARK: Values

  /// The entry of a row that the aggregates of a fold have picked.
  func foldedEntry(_ stamp: RowStamp, in partition: Int) -> [Word]? {
    let start = sliceRule.start(before: stamp.time)
    return folds(in: partition).starting(in: start..<sliceRule.end(of: start)).last?.pickedEntry(
      stamp, width: linkIndex)
  }

  /// The aggregates of the rows of some slices in their order; nil if none of them has folds.
  /// - Parameter end: of the window for which the rows count.
  func foldedAggregates(of indices: ShortList.SubSequence, for end: Int64) -> WindowPrefix? {
    guard !foldLists.isEmpty, indices.contains(where: { !folds(ofSlice: $0).isEmpty }) else { return nil }
    var whole = WindowPrefix(first: RowStamp(time: .min), last: RowStamp(time: .min), states: program.makeStates())
    for index in indices {
      let fold = folds(ofSlice: index).last
      if let fold { whole.merge(fold.prefix, program) }
      for number in orderedRows(of: CollectionOfOne(index), for: end) where rows[number][0] >= fold?.endTick ?? .min {
        whole.add(rows[number], number: number, program)
      }
    }
    return whole
  }
}
