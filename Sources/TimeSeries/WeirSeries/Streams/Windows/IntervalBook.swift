import WeirTables

/// The windows of `interval`, and the rows in them.
///
/// A row belongs to one slice: a window, or where windows overlap, the part of them between two borders. A slice has
/// the state of each aggregate, so rows may come in any order. They are read again only when one goes that was the
/// answer. Most are never read, so large batches stay columns, and become entries of `rows` only when one is needed.
final class IntervalBook: WindowBook {
  let program: PartitionProgram
  let rule: IntervalRule
  /// Those of the slices: the same rule where windows do not overlap.
  let sliceRule: IntervalRule
  let isTumbling: Bool
  /// The ticks of each window; nil where they follow the calendar or the zone.
  let regularLength: Int64?
  let encoder: RowEncoder
  let finder: PartitionFinder
  var lines: [Line] = []
  /// For each partition the slice of its last row.
  let current: ChunkedMemory<Current>
  let slices: ChunkedMemory<Slice>
  let states: SliceStates
  /// The stamp of each row, its inputs, and `trailerWords`. Call `writeEntries` before using them.
  var rows: ChunkedMemory<Word>
  /// The batches that the slices count and `rows` lacks, with the slice of each row.
  private var batches: [(rows: WordColumns, slices: [Int32])] = []
  private var batchedRowCount = 0
  /// Entries of `rows` that nothing needs any more.
  var wasteCount = 0
  /// Slices that have changed since `takeChanges`.
  var touched: [Int32] = []
  /// Slices that the present batch has made far before the end of their partition, and that `lines` does not have yet.
  private var lateSlices: [WindowID: Int] = [:]
  /// The ticks of the slice that was looked up last, if all slices have one length.
  private var lastBounds = (start: Int64.max, end: Int64.min)
  /// Slices without rows, which others can have.
  var free: [Int] = []
  /// Whether every row of the source is here, so that one that is removed need not be looked for.
  var knowsAllRows = false
  /// False for a book that has only the states of its slices: see `IntervalSummaries`.
  var keepsRows = true
  /// Whether rows may be in another partition than their present tags say.
  var hasMovedRows = false
  /// Whether some rows do not count in all windows over their slice.
  var hasFloors = false
  /// By partition, for those that have some: the runs of rows that the slices count and `rows` lacks.
  var foldLists: [Int: [WindowFold]] = [:]

  /// One partition.
  struct Line {
    /// In the order of their start.
    var slices = ShortList()
    /// Where windows overlap, the starts of those with rows.
    var windowStarts: [Int64] = []
  }

  /// A slice, and which moments it has.
  struct Current: BitwiseCopyable {
    var slice = -1
    var start = Int64.max
    var end = Int64.min
  }

  struct Slice: BitwiseCopyable {
    let start: Int64
    var rowCount = 0
    /// The number of the newest row, from which links lead to the others; -1 for none.
    var newest = -1
    /// The first row by stamp.
    var first = -1
    var lastTime = Int64.min
    var partition: Int32
    var isTouched = false
    /// A row went that an aggregate needs: its states have to be computed from the rows.
    var isStale = false
    /// Rows came in another order than theirs.
    var isDisordered = false
    /// Some rows do not count in all windows over the slice.
    var hasFloors = false
  }

  /// Behind the inputs of a row: the link to the one before it in its slice, and its floor. Windows that ended before
  /// the floor do not count the row.
  static let trailerWords = 2
  let linkIndex: Int
  var floorIndex: Int { linkIndex + 1 }
  let width: Int

  init(_ program: PartitionProgram, _ rule: IntervalRule, _ encoder: RowEncoder, _ source: SeriesSource) {
    (self.program, self.rule, self.encoder) = (program, rule, encoder)
    isTumbling = rule.isTumbling
    regularLength = rule.isRegular ? rule.length.ticks : nil
    sliceRule = isTumbling ? rule : rule.slices
    finder = PartitionFinder(encoder, source)
    linkIndex = RowStamp.wordCount + program.inputs.count
    width = linkIndex + IntervalBook.trailerWords
    current = ChunkedMemory(width: 1, isSmall: program.hasManyBooks)
    slices = ChunkedMemory(width: 1, isSmall: program.hasManyBooks)
    rows = ChunkedMemory(width: width, isSmall: program.hasManyBooks)
    states = SliceStates(program)
  }

  var keys: PartitionNumbers.Keys { finder.numbers.keys }
  var partitionNumbers: PartitionNumbers { finder.numbers }

  /// Batches count as the entries that they may become.
  var byteCount: Int {
    let windowCount = isTumbling ? 0 : lines.reduce(0) { $0 + $1.windowStarts.count }
    let words = (rows.count + batchedRowCount) * width + windowCount
    return words * MemoryLayout<Word>.size + slices.count * (MemoryLayout<Slice>.stride + states.sliceBytes)
  }

  func hasRow(in partition: Int, of isWanted: (_ table: Word) -> Bool) -> Bool {
    guard partition < lines.count else { return false }
    return lines[partition].slices.contains { entries(of: $0).contains { isWanted(rows[$0][1]) } }
      || folds(in: partition).hasRow(of: isWanted)
  }

  func firstTick(in partition: Int) -> Int64? { partition < lines.count ? sliceStart(0, in: partition) : nil }

  var entryWidth: Int { width }

  func append(encoded row: UnsafePointer<Word>, to entries: inout [Word]) {
    entries += UnsafeBufferPointer(start: row, count: linkIndex)
    entries.append(0)
    entries.append(.min)
  }

  func forEachEntry(in partition: Int, before tick: Int64, _ body: (UnsafePointer<Word>) -> Void) {
    for slice in lines[partition].slices[..<slicePlace(of: tick, in: partition)] {
      for number in entries(of: slice) { body(rows[number]) }
    }
  }

  func rowKeys(in partition: Int, _ ticks: ClosedRange<Int64>) -> [RowLedger.Key] {
    var keys: [RowLedger.Key] = []
    let first = sliceRule.start(before: max(0, ticks.lowerBound))
    for slice in slices(from: first, before: max(first, ticks.upperBound + 1), in: partition) {
      for number in liveRows(of: slice) where ticks.contains(rows[number][0]) {
        keys.append(RowLedger.Key(time: rows[number][0], table: rows[number][1], second: rows[number][2]))
      }
    }
    return keys
  }

  // MARK: Rows

  func add(_ new: SeriesSource.Rows, _ intake: Intake) throws -> [Int64] {
    var (new, late) = (new, [Int64]())
    if intake.ignoresExpired, let limit = intake.limit { late = try removeExpired(from: &new, limit) }
    guard new.count > 0 else { return late }
    let columns = try WordColumns(new, encoder, intake, firstCopy: intake.firstCopy)
    let given = intake.partition.map { [Int32](repeating: Int32($0), count: new.count) }
    try add(columns, to: try given ?? finder.narrowPartitions(of: new, now: intake.now))
    return late
  }

  func add(_ new: SeriesSource.Rows, to partitions: [Int32], now: Int64) throws {
    try add(try WordColumns(new, encoder, Intake(now: now), firstCopy: nil), to: partitions)
  }

  private func add(_ columns: WordColumns, to partitions: consuming [Int32]) throws {
    // The slice of each row replaces its partition.
    var indices = consume partitions
    addLines()
    defer { mergeLateSlices() }
    let (times, floor) = (columns.times.pointer(Int64.self), columns.floor)
    try indices.withUnsafeMutableBufferPointer { indices in
      try Interruption.inChunks(indices.count) { [indices] start, end in
        for row in start..<end {
          indices[row] = Int32(truncatingIfNeeded: count(times[row], floor: floor, in: Int(indices[row])))
        }
      }
    }
    states.add(columns, number: rows.count + batchedRowCount, to: indices)
    guard keepsRows else { return }
    batches.append((columns, indices))
    batchedRowCount += indices.count
    if indices.count < Self.batchRowsMin { writeEntries() }
  }

  /// Fewer rows take less memory as entries.
  static let batchRowsMin = 64

  /// Turns the batches into entries of `rows`.
  /// - Parameter firstTicks: by partition. Earlier slices get no entries, and the book can then only be copied.
  func writeEntries(from firstTicks: [Int64]? = nil) {
    guard !batches.isEmpty else { return }
    batches.reverse()
    while let (columns, indices) = batches.popLast() {
      func isKept(_ row: Int) -> Bool {
        let slice = slices[Int(indices[row])].pointee
        return slice.start >= firstTicks?[Int(slice.partition)] ?? .min
      }
      var row = 0
      while let first = (row..<indices.count).first(where: isKept) {
        let end = firstTicks == nil ? nil : (first..<indices.count).first { !isKept($0) }
        row = first
        while row < end ?? indices.count {
          let numbers = rows.extend((end ?? indices.count) - row)
          columns.write(row..<row + numbers.count, to: rows[numbers.lowerBound], width: width)
          for (number, index) in zip(numbers, indices[row...]) { link(number, to: slices[Int(index)]) }
          row += numbers.count
        }
      }
    }
    batchedRowCount = 0
  }

  func prepend(_ entries: [Word], to partition: Int) throws {
    defer {
      mergeLateSlices()
      ignoreChanges()
    }
    try entries.forEachEntry(width: width) { entry in
      try Interruption.check()
      // The entry of a removed row looks its slice up in the partition.
      if entry[linkIndex] & 1 == 1 { mergeLateSlices() }
      restoreEntry(entry, in: partition)
    }
  }

  func setPartitionNumbers(_ numbers: PartitionNumbers) {
    finder.restore(numbers)
    addLines()
  }

  /// Gives new partitions their lines.
  func addLines() {
    let count = keys.count - lines.count
    guard count > 0 else { return }
    if count > lines.count { lines.reserveCapacity(keys.count) }
    for _ in 0..<count {
      lines.append(Line())
      current[current.extend(1).lowerBound].initialize(to: Current())
    }
  }

  /// Takes out the rows whose last window is closed.
  /// - Returns: their times.
  private func removeExpired(from rows: inout SeriesSource.Rows, _ limit: Int64) throws -> [Int64] {
    let column = rows.columns[encoder.timeColumn]
    let times = column.pointer(Int64.self)
    var (kept, late): ([Int], [Int64]) = ([], [])
    for row in 0..<rows.count {
      if isExpired(times[row], limit) { late.append(times[row]) } else { kept.append(row) }
    }
    if !late.isEmpty { try rows.keep(kept) }
    return late
  }

  func isExpired(_ time: Int64, _ limit: Int64) -> Bool {
    time < limit && rule.end(of: rule.start(before: time)) - 1 < limit
  }

  /// Counts an entry that was written.
  func add(_ number: Int, to partition: Int) {
    let row = rows[number]
    let index = count(row[0], floor: row[floorIndex], in: partition)
    link(number, to: slices[index])
    states.add(row, number: number, to: index)
  }

  /// Counts a row in its slice.
  /// - Returns: the index of the slice.
  @inline(__always)
  private func count(_ time: Int64, floor: Word, in partition: Int) -> Int {
    let last = current[partition].pointee
    let index = time >= last.start && time < last.end ? last.slice : slice(at: time, in: partition)
    let slice = slices[index]
    slice.pointee.rowCount &+= 1
    if time > slice.pointee.lastTime { slice.pointee.lastTime = time } else { slice.pointee.isDisordered = true }
    if floor > time, !isTumbling { (slice.pointee.hasFloors, hasFloors) = (true, true) }
    if !slice.pointee.isTouched { touch(index, slice) }
    return index
  }

  /// Makes an entry the newest of its slice.
  private func link(_ number: Int, to slice: UnsafeMutablePointer<Slice>) {
    let (row, first) = (rows[number], slice.pointee.first)
    row[linkIndex] = Word(slice.pointee.newest + 1) << 1
    slice.pointee.newest = number
    if first < 0 || slice.pointee.isDisordered && encoder.pool.precedes(RowStamp(row), RowStamp(rows[first])) {
      slice.pointee.first = number
    }
  }

  func touch(_ index: Int, _ slice: UnsafeMutablePointer<Slice>) {
    guard !slice.pointee.isTouched else { return }
    slice.pointee.isTouched = true
    touched.append(Int32(truncatingIfNeeded: index))
  }

  // MARK: Slices

  /// The index of the first slice of a partition that starts at a moment or later.
  func slicePlace(of start: Int64, in partition: Int) -> Int {
    let line = lines[partition].slices
    guard let last = line.last.map({ slices[$0].pointee.start }) else { return 0 }
    if last <= start { return last == start ? line.count - 1 : line.count }
    return line.partitionPoint(where: { slices[$0].pointee.start < start })
  }

  /// The start of a partition's slice; nil after the last one.
  func sliceStart(_ place: Int, in partition: Int) -> Int64? {
    place < lines[partition].slices.count ? slices[lines[partition].slices[place]].pointee.start : nil
  }

  /// The slices of a partition that start from one moment on and before another.
  func slices(from start: Int64, before end: Int64, in partition: Int) -> ShortList.SubSequence {
    lines[partition].slices[slicePlace(of: start, in: partition)..<slicePlace(of: end, in: partition)]
  }

  /// The slice that a moment lies in, which is made when there is none.
  @inline(never)
  private func slice(at time: Int64, in partition: Int) -> Int {
    let (start, end) = bounds(ofSliceAt: time)
    let place = slicePlace(of: start, in: partition)
    let index =
      sliceStart(place, in: partition) == start
      ? lines[partition].slices[place]
      : lateSlices[WindowID(partition: partition, start: start)] ?? makeSlice(start, in: partition, at: place)
    current[partition].pointee = Current(slice: index, start: start, end: end)
    return index
  }

  /// Many partitions begin the same slice one after the other, and finding it takes a division.
  private func bounds(ofSliceAt time: Int64) -> (start: Int64, end: Int64) {
    if time >= lastBounds.start, time < lastBounds.end { return lastBounds }
    let start = sliceRule.start(before: time)
    let bounds = (start: start, end: sliceRule.end(of: start))
    if sliceRule.isRegular { lastBounds = bounds }
    return bounds
  }

  private func makeSlice(_ start: Int64, in partition: Int, at place: Int) -> Int {
    if free.isEmpty { states.addSlice() }
    let index = free.isEmpty ? slices.extend(1).lowerBound : free.removeLast()
    precondition(index <= Int32.max, "so many slices do not fit into memory")
    slices[index].initialize(to: Slice(start: start, partition: Int32(partition)))
    states.clear(index)
    if lines[partition].slices.count - place > IntervalBook.movedSlicesMax {
      lateSlices[WindowID(partition: partition, start: start)] = index
    } else if place < lines[partition].slices.count {
      lines[partition].slices.edit { $0.insert(index, at: place) }
    } else {
      lines[partition].slices.append(index)
    }
    guard !isTumbling else { return index }
    // The windows that also cover the previous slice are known.
    let known = place > 0 ? sliceStart(place - 1, in: partition) ?? .min : .min
    for window in rule.starts(over: start, after: known).reversed() { lines[partition].addWindow(window) }
    return index
  }

  /// A new slice moves at most so many others. Rows in descending order would otherwise take quadratic time.
  private static let movedSlicesMax = 1024

  /// Puts `lateSlices` into their partitions, moving each other slice once.
  private func mergeLateSlices() {
    guard !lateSlices.isEmpty else { return }
    for (partition, late) in Dictionary(grouping: lateSlices, by: \.key.partition) {
      let new = late.sortedInline { $0.key.start < $1.key.start }
      lines[partition].merge(new.map { (slicePlace(of: $0.key.start, in: partition), $0.value) })
    }
    lateSlices = [:]
  }

  func settle() {}
  func assumeAllRows(_ hasAll: Bool) { knowsAllRows = hasAll }
  func noteMovedRows() { hasMovedRows = true }

  func takeChanges() -> [WindowID] {
    guard !touched.isEmpty else { return [] }
    var changes = touched.map {
      WindowID(partition: Int(slices[Int($0)].pointee.partition), start: slices[Int($0)].pointee.start)
    }
    if !isTumbling {
      // In this order each window is listed once, however many of its slices have changed.
      let changed = changes.sortedInline { ($0.partition, $0.start) < ($1.partition, $1.start) }
      changes = []
      for (index, slice) in changed.enumerated() {
        let known = index > 0 && changed[index - 1].partition == slice.partition ? changed[index - 1].start : .min
        for start in rule.starts(over: slice.start, after: known).reversed() {
          changes.append(WindowID(partition: slice.partition, start: start))
        }
      }
    }
    ignoreChanges()
    return changes
  }

  func ignoreChanges(after start: (_ partition: Int) -> Int64) {
    // Most slices of a batch have one start, and so one first window.
    var (sliceStart, first) = (Int64.min, Int64.min)
    touched.removeAll { index in
      let slice = slices[Int(index)]
      if slice.pointee.start != sliceStart {
        sliceStart = slice.pointee.start
        first = isTumbling ? sliceStart : rule.firstStart(reaching: sliceStart)
      }
      guard slice.pointee.rowCount > 0, first > start(Int(slice.pointee.partition)) else { return false }
      slice.pointee.isTouched = false
      return true
    }
  }

  /// Forgets which slices have changed.
  func ignoreChanges() {
    for index in touched {
      let slice = slices[Int(index)]
      slice.pointee.isTouched = false
      // One with floors may have rows that closed windows still count: it stays in its partition.
      if slice.pointee.rowCount == 0, !slice.pointee.hasFloors { free.append(Int(index)) }
    }
    touched.removeAll(keepingCapacity: true)
  }
}

extension IntervalBook.Line {
  /// - Parameter new: ascending, each with the index of the present slice that follows it.
  fileprivate mutating func merge(_ new: [(place: Int, slice: Int)]) {
    var end = slices.count
    slices.edit { slices in
      slices += new.map(\.slice)
      slices.withUnsafeMutableBufferPointer { all in
        guard let base = all.baseAddress else { return }
        for (index, (place, slice)) in new.enumerated().reversed() {
          (base + place + index + 1).update(from: base + place, count: end - place)
          (base[place + index], end) = (slice, place)
        }
      }
    }
  }

  mutating func addWindow(_ start: Int64) {
    if windowStarts.isEmpty { windowStarts.reserveCapacity(7) }
    guard start <= windowStarts.last ?? .min else { return windowStarts.append(start) }
    let place = windowStarts.partitionPoint(where: { $0 < start })
    if place == windowStarts.count || windowStarts[place] != start { windowStarts.insert(start, at: place) }
  }
}
