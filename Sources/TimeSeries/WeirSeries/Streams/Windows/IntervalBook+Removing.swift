import WeirTables

// A row that goes is added once more, marked as removed: aggregates take it out again, and a later reading of the slice
// finds both.
extension IntervalBook {
  func remove(_ old: SeriesSource.Rows, _ intake: Intake) throws {
    guard old.count > 0 else { return }
    let columns = try WordColumns(old, encoder, intake, firstCopy: nil)
    let given = intake.partition.map { [Int](repeating: $0, count: old.count) }
    let partitions = try given ?? finder.knownPartitions(of: old, now: intake.now)
    addLines()
    writeEntries()
    var done = 0
    while done < old.count {
      let numbers = rows.extend(old.count - done)
      columns.write(done..<done + numbers.count, to: rows[numbers.lowerBound], width: width)
      for number in numbers {
        try Interruption.check()
        let isSpared = intake.ignoresExpired && isExpired(rows[number][0], columns.floor)
        let partition = partitions[done]
        done += 1
        if isSpared { continue }
        if intake.spreadTables.contains(rows[number][1]) {
          for other in lines.indices { _ = remove(number, from: other, intake) }
          continue
        }
        if (partition >= 0 && remove(number, from: partition, intake)) || !hasMovedRows { continue }
        _ = lines.indices.first { $0 != partition && remove(number, from: $0, intake) }
      }
    }
    addWaste(old.count)
  }

  func addWaste(_ count: Int) {
    wasteCount += count
    if wasteCount > IntervalBook.wasteMin, wasteCount > rows.count / 2 { removeWaste() }
  }

  private static let wasteMin = 1 << 16

  /// - Returns: whether the partition had the row.
  private func remove(_ number: Int, from partition: Int, _ intake: Intake) -> Bool {
    let row = rows[number]
    guard intake.progress?.isDue(row[0], in: partition) != false else { return false }
    let start = sliceRule.start(before: row[0])
    let place = slicePlace(of: start, in: partition)
    guard sliceStart(place, in: partition) == start else { return false }
    let index = lines[partition].slices[place]
    if knowsAllRows {
      takeOut(number, of: index, at: place)
      return true
    }
    var isKnown = false
    // The row may have other values here, have come several times, or never.
    let (first, last) = (RowStamp(time: row[0], table: row[1], second: row[2]), row[floorIndex])
    if slices[index].pointee.hasFloors, last == .min {
      // A late update has taken the row out of the open windows only. It returns to them, and then leaves all windows.
      let newest = entries(of: index).last { known in (0..<3).allSatisfy { rows[known][$0] == row[$0] } }
      if let newest, rows[newest][linkIndex] & 1 == 1, rows[newest][floorIndex] > row[0] {
        let copy = rows.extend(1).lowerBound
        rows[copy].update(from: rows[newest], count: width)
        add(copy, to: partition)
      }
    }
    for known in liveRows(of: index) {
      let stamp = RowStamp(rows[known])
      guard stamp.time == first.time, stamp.table == first.table, stamp.second == first.second else { continue }
      let copy = rows.extend(1).lowerBound
      rows[copy].update(from: rows[known], count: linkIndex)
      rows[copy][floorIndex] = last
      takeOut(copy, of: index, at: place)
      isKnown = true
      if slices[index].pointee.rowCount == 0 { break }
    }
    return isKnown
  }

  /// - Parameters:
  ///   - number: of an entry with the words of the row that goes.
  ///   - place: the index of the slice in its partition.
  private func takeOut(_ number: Int, of index: Int, at place: Int) {
    let (row, slice) = (rows[number], slices[index])
    row[linkIndex] = Word(slice.pointee.newest + 1) << 1 | 1
    slice.pointee.newest = number
    slice.pointee.rowCount -= 1
    slice.pointee.isDisordered = true
    if row[floorIndex] > row[0], !rule.isTumbling { (slice.pointee.hasFloors, hasFloors) = (true, true) }
    wasteCount += 1
    touch(index, slice)
    guard slice.pointee.rowCount > 0 || slice.pointee.hasFloors else { return drop(index, at: place) }
    if slice.pointee.isStale { return }
    slice.pointee.isStale = RowStamp(rows[slice.pointee.first]) == RowStamp(row) || !states.remove(row, from: index)
  }

  /// Removes a slice without rows, and the windows that have no other.
  private func drop(_ index: Int, at place: Int) {
    let partition = Int(slices[index].pointee.partition)
    let start = slices[index].pointee.start
    lines[partition].slices.edit { $0.remove(at: place) }
    if current[partition].pointee.slice == index { current[partition].pointee = Current() }
    guard !rule.isTumbling else { return }
    for window in rule.starts(over: start) {
      let hasRows = !slices(from: window, before: rule.end(of: window), in: partition).isEmpty
      if !hasRows { lines[partition].removeWindow(window) }
    }
  }

  // MARK: Partitions

  func removePartition(_ partition: Int) {
    addLines()
    removeSlices(of: partition)
    let last = lines.count - 1
    lines.swapAt(partition, last)
    current[partition].pointee = current[last].pointee
    for index in lines[partition].slices { slices[index].pointee.partition = Int32(partition) }
    foldLists[partition] = foldLists.removeValue(forKey: last)
    lines.removeLast()
    current.removeLast()
    finder.restore(PartitionNumbers(count: last))
  }

  /// Keeps the rows of some tables in a partition, from the start of a slice on. That counts as no change.
  /// - Precondition: the changes have been taken.
  func keepRows(in partition: Int, from firstTick: Int64, of isKept: (_ table: Word) -> Bool) {
    var kept: [Word] = []
    for slice in lines[partition].slices[slicePlace(of: firstTick, in: partition)...] {
      for number in entries(of: slice) where isKept(rows[number][1]) {
        kept += UnsafeBufferPointer(start: rows[number], count: width)
      }
    }
    let folds = folds(in: partition)
    removeSlices(of: partition)
    kept.forEachEntry(width: width) { restoreEntry($0, in: partition) }
    adopt(folds, in: partition)
    ignoreChanges()
  }

  private func removeSlices(of partition: Int) {
    precondition(touched.isEmpty, "a slice that has changed must not be used again")
    writeEntries()
    let removed = lines[partition].slices
    lines[partition] = Line()
    current[partition].pointee = Current()
    free += removed
    let foldedCount = foldLists.removeValue(forKey: partition)?.rowCount ?? 0
    addWaste(removed.reduce(-foldedCount) { $0 + slices[$1].pointee.rowCount })
  }

  // MARK: Reading rows again

  /// Whether a partition has a row of a table at a moment.
  func hasRow(at time: Int64, of table: Word, in partition: Int) -> Bool {
    guard partition < lines.count else { return false }
    let place = slicePlace(of: sliceRule.start(before: time), in: partition)
    guard place < lines[partition].slices.count else { return false }
    return liveRows(of: lines[partition].slices[place]).contains { rows[$0][0] == time && rows[$0][1] == table }
  }

  /// The numbers of the rows in a slice, the newest first.
  /// - Parameter end: of the window for which they count.
  func liveRows(of index: Int, for end: Int64 = .max) -> [Int] {
    writeEntries()
    var live: [Int] = []
    live.reserveCapacity(slices[index].pointee.rowCount - foldedCount(ofSlice: index))
    var removed: [RowStamp: Int] = [:]
    var number = slices[index].pointee.newest
    while number >= 0 {
      let row = rows[number]
      if end - 1 >= row[floorIndex] {
        if row[linkIndex] & 1 == 1 {
          removed[RowStamp(row), default: 0] += 1
        } else if !removed.isEmpty, let count = removed[RowStamp(row)] {
          removed[RowStamp(row)] = count > 1 ? count - 1 : nil
        } else {
          live.append(number)
        }
      }
      number = Int(row[linkIndex] >> 1) - 1
    }
    return live
  }

  /// The rows of several slices in the order of their stamps.
  func orderedRows(of indices: some Sequence<Int>, for end: Int64 = .max) -> [Int] {
    var numbers: [Int] = []
    for index in indices { numbers += liveRows(of: index, for: end).reversed() }
    func precedes(_ left: Int, _ right: Int) -> Bool {
      program.pool.precedes(RowStamp(rows[left]), RowStamp(rows[right]))
    }
    return zip(numbers, numbers.dropFirst()).allSatisfy(precedes) ? numbers : numbers.sortedInline(by: precedes)
  }

  /// Computes the states of a slice from its rows.
  func renew(_ index: Int) { renew(index, from: orderedRows(of: CollectionOfOne(index))) }

  /// - Parameter numbers: the rows that the slice has beside its folds, in their order.
  func renew(_ index: Int, from numbers: [Int]) {
    let slice = slices[index]
    var first = Int64.min
    states.clear(index)
    if !foldLists.isEmpty, let fold = folds(ofSlice: index).last {
      states.set(fold.prefix.states, in: index)
      first = fold.endTick
    }
    for number in numbers where rows[number][0] >= first { states.add(rows[number], number: number, to: index) }
    slice.pointee.isStale = false
    slice.pointee.first = numbers.first ?? -1
    guard !slice.pointee.hasFloors else { return }
    slice.pointee.isDisordered = false
    slice.pointee.newest = -1
    for number in numbers {
      rows[number][linkIndex] = Word(slice.pointee.newest + 1) << 1
      slice.pointee.newest = number
    }
  }

  /// The entries that a slice needs, the oldest first.
  func entries(of index: Int) -> [Int] {
    guard slices[index].pointee.hasFloors else { return liveRows(of: index).reversed() }
    writeEntries()
    var chain: [Int] = []
    var number = slices[index].pointee.newest
    while number >= 0 {
      chain.append(number)
      number = Int(rows[number][linkIndex] >> 1) - 1
    }
    return chain.reversed()
  }

  /// Takes in an entry that was saved, with its mark of a row that was removed.
  func restoreEntry(_ words: UnsafePointer<Word>, in partition: Int) {
    writeEntries()
    let number = rows.extend(1).lowerBound
    rows[number].update(from: words, count: width)
    guard words[linkIndex] & 1 == 1 else { return add(number, to: partition) }
    let place = slicePlace(of: sliceRule.start(before: words[0]), in: partition)
    takeOut(number, of: lines[partition].slices[place], at: place)
  }

  /// Copies the rows that count, and forgets the others.
  private func removeWaste() {
    let old = rows
    let fresh = ChunkedMemory<Word>(width: width, isSmall: program.hasManyBooks)
    for line in lines {
      for index in line.slices {
        var newest = -1
        for number in entries(of: index) {
          let copy = fresh.extend(1).lowerBound
          fresh[copy].update(from: old[number], count: width)
          fresh[copy][linkIndex] = Word(newest + 1) << 1 | (old[number][linkIndex] & 1)
          newest = copy
        }
        slices[index].pointee.newest = newest
      }
    }
    rows = fresh
    wasteCount = 0
    // The states know rows by their old numbers.
    for line in lines { for index in line.slices { renew(index) } }
  }
}

extension IntervalBook.Line {
  mutating func removeWindow(_ start: Int64) {
    let place = windowStarts.partitionPoint(where: { $0 < start })
    if place < windowStarts.count, windowStarts[place] == start { windowStarts.remove(at: place) }
  }
}
