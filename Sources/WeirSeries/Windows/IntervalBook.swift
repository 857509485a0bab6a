import WeirTables

/// The windows of `interval`, and the rows in them.
///
/// A row belongs to one slice: a window, or where windows overlap, the part of them between two borders. A slice has
/// the state of each aggregate, so rows may come in any order. They are read again only when one goes that was the
/// answer.
final class IntervalBook: WindowBook {
  let program: PartitionProgram
  let rule: IntervalRule
  /// Those of the slices: the same rule where windows do not overlap.
  let sliceRule: IntervalRule
  private let isTumbling: Bool
  let encoder: RowEncoder
  let finder: PartitionFinder
  var lines: [Line] = []
  /// For each partition the slice of its last row.
  let current: ChunkedMemory<Current>
  let slices: ChunkedMemory<Slice>
  /// For each slice the states of all aggregates.
  let states: ChunkedMemory<AggregateAccumulator>
  /// The stamp of each row, its inputs, and `trailerWords`.
  var rows: ChunkedMemory<Word>
  /// Entries of `rows` that nothing needs any more.
  var wasteCount = 0
  /// Slices that have changed since `takeChanges`.
  var touched: [Int] = []
  /// Slices that the present batch has made far before the end of their partition, and that `lines` does not have yet.
  private var lateSlices: [WindowID: Int] = [:]
  /// Slices without rows, which others can have.
  var free: [Int] = []
  /// Whether every row of the source is here, so that one that is removed need not be looked for.
  var knowsAllRows = false
  /// Whether rows may be in another partition than their present tags say.
  var hasMovedRows = false
  /// Whether some rows do not count in all windows over their slice.
  var hasFloors = false

  /// One partition.
  struct Line {
    /// In the order of their start.
    var slices: [Int] = []
    var sliceStarts: [Int64] = []
    /// Where windows overlap, the starts of those with rows.
    var windowStarts: [Int64] = []
  }

  /// A slice, and which moments it has.
  struct Current: BitwiseCopyable {
    var slice = -1
    var start = Int64.max
    var end = Int64.min
  }

  /// What hot loops know of an aggregate.
  struct Step: BitwiseCopyable {
    /// The index of its input among the words of a row.
    let word: Int
    let kind: AggregateKind
    let form: ValueForm
  }

  let steps: [Step]

  struct Slice: BitwiseCopyable {
    let partition: Int
    let start: Int64
    let end: Int64
    var rowCount = 0
    /// The number of the newest row, from which links lead to the others; -1 for none.
    var newest = -1
    /// The first row by stamp.
    var first = -1
    var firstTime = Int64.max
    var lastTime = Int64.min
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
    sliceRule = isTumbling ? rule : rule.slices
    finder = PartitionFinder(encoder, source)
    linkIndex = RowStamp.wordCount + program.inputs.count
    width = linkIndex + IntervalBook.trailerWords
    current = ChunkedMemory(width: 1, isSmall: program.hasManyBooks)
    slices = ChunkedMemory(width: 1, isSmall: program.hasManyBooks)
    rows = ChunkedMemory(width: width, isSmall: program.hasManyBooks)
    states = ChunkedMemory(width: program.aggregates.count, isSmall: program.hasManyBooks)
    steps = program.aggregates.map {
      Step(word: RowStamp.wordCount + $0.input, kind: $0.kind, form: program.inputs[$0.input])
    }
  }

  var keys: [[Word]] { finder.numbers.keys }
  var partitionNumbers: PartitionNumbers { finder.numbers }

  var byteCount: Int {
    let sliceBytes = MemoryLayout<Slice>.stride + steps.count * MemoryLayout<AggregateAccumulator>.stride
    let words = rows.count * width + lines.reduce(0) { $0 + $1.windowStarts.count }
    return words * MemoryLayout<Word>.size + slices.count * sliceBytes
  }

  func hasRow(in partition: Int, of isWanted: (_ table: Word) -> Bool) -> Bool {
    partition < lines.count && lines[partition].slices.contains { entries(of: $0).contains { isWanted(rows[$0][1]) } }
  }

  func hasRow(in partition: Int, through tick: Int64) -> Bool {
    guard partition < lines.count else { return false }
    let slices = lines[partition].slices[..<lines[partition].place(of: tick + 1)]
    return slices.contains { entries(of: $0).contains { rows[$0][0] <= tick } }
  }

  // MARK: Rows

  func add(_ new: SeriesSource.Rows, _ intake: Intake) throws -> [Int64] {
    var (new, late) = (new, [Int64]())
    if intake.ignoresExpired, let limit = intake.limit { late = try removeExpired(from: &new, limit) }
    guard new.count > 0 else { return late }
    let batch = RowBatch(new.columns, count: new.count, now: intake.now)
    let inputs = try encoder.inputs.map { try $0.values(batch) }
    let partitions = try finder.partitions(of: new, now: intake.now)
    addLines()
    let floor = intake.ignoresExpired ? intake.limit ?? .min : .min
    var done = 0
    defer { mergeLateSlices() }
    while done < new.count {
      try Interruption.check()
      let numbers = rows.extend(new.count - done)
      write(new, inputs, done..<done + numbers.count, to: rows[numbers.lowerBound], floor, intake.firstCopy)
      partitions.withUnsafeBufferPointer { partitions in
        steps.withUnsafeBufferPointer { steps in
          for number in numbers { add(number, to: partitions[done + number - numbers.lowerBound], steps) }
        }
      }
      done += numbers.count
    }
    return late
  }

  func add(encoded words: [Word]) {
    guard !words.isEmpty else { return }
    finder.addWhole()
    addLines()
    words.withUnsafeBufferPointer { words in
      guard let start = words.baseAddress else { return }
      for first in stride(from: 0, to: words.count, by: linkIndex) {
        let number = rows.extend(1).lowerBound
        rows[number].update(from: start + first, count: linkIndex)
        rows[number][floorIndex] = .min
        steps.withUnsafeBufferPointer { add(number, to: 0, $0) }
      }
    }
    mergeLateSlices()
  }

  func prepend(_ batches: [SeriesSource.Rows], now: Int64) throws {
    for batch in batches { _ = try add(batch, Intake(now: now)) }
    ignoreChanges()
  }

  /// Gives new partitions their lines.
  func addLines() {
    while lines.count < keys.count {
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

  func write(
    _ new: SeriesSource.Rows, _ inputs: [Vector], _ range: Range<Int>, to target: UnsafeMutablePointer<Word>,
    _ floor: Word, _ firstCopy: Word?
  ) {
    func part(_ column: Vector) -> Vector {
      range.count == new.count ? column : column.slice(range.lowerBound, range.count)
    }
    ValueForm.time.write(part(new.columns[encoder.timeColumn]), to: target, stride: width, encoder.pool)
    for (index, row) in range.enumerated() {
      let words = target + index * width
      words[1] = new.tables[row]
      words[2] = 0
      words[3] = firstCopy.map { $0 + Word(row) } ?? 0
      words[floorIndex] = floor
    }
    if let second = encoder.secondColumn {
      let column = part(new.columns[second])
      (column.storage == .string ? ValueForm.text : .integer).write(
        column, to: target + 2, stride: width, encoder.pool)
    }
    for (index, column) in inputs.enumerated() {
      program.inputs[index].write(
        part(column), to: target + RowStamp.wordCount + index, stride: width, encoder.pool)
    }
  }

  /// Counts a row that was written.
  func add(_ number: Int, to partition: Int, _ steps: UnsafeBufferPointer<Step>) {
    let row = rows[number]
    let last = current[partition].pointee
    let index = row[0] >= last.start && row[0] < last.end ? last.slice : slice(at: row[0], in: partition)
    let slice = slices[index]
    row[linkIndex] = Word(slice.pointee.newest + 1) << 1
    slice.pointee.newest = number
    slice.pointee.rowCount += 1
    if row[0] > slice.pointee.lastTime { slice.pointee.lastTime = row[0] } else { slice.pointee.isDisordered = true }
    if row[0] <= slice.pointee.firstTime { noteFirst(number, slice) }
    if row[linkIndex + 1] > row[0], !isTumbling { (slice.pointee.hasFloors, hasFloors) = (true, true) }
    if !slice.pointee.isTouched { touch(index, slice) }
    add(row, number, to: states[index], steps)
  }

  func noteFirst(_ number: Int, _ slice: UnsafeMutablePointer<Slice>) {
    let first = slice.pointee.first
    guard first < 0 || encoder.pool.precedes(RowStamp(rows[number]), RowStamp(rows[first])) else { return }
    (slice.pointee.first, slice.pointee.firstTime) = (number, rows[number][0])
  }

  func touch(_ index: Int, _ slice: UnsafeMutablePointer<Slice>) {
    guard !slice.pointee.isTouched else { return }
    slice.pointee.isTouched = true
    touched.append(index)
  }

  @inline(__always)
  func add(
    _ row: UnsafePointer<Word>, _ number: Int, to states: UnsafeMutablePointer<AggregateAccumulator>,
    _ steps: UnsafeBufferPointer<Step>
  ) {
    var index = 0
    while index < steps.count {
      let step = steps[index]
      states[index].add(row[step.word], of: row, number: number, step.kind, step.form, encoder.pool)
      index &+= 1
    }
  }

  // MARK: Slices

  /// The slice that a moment lies in, which is made when there is none.
  private func slice(at time: Int64, in partition: Int) -> Int {
    let start = sliceRule.start(before: time)
    let place = lines[partition].place(of: start)
    let isThere = place < lines[partition].slices.count && lines[partition].sliceStarts[place] == start
    let index =
      isThere
      ? lines[partition].slices[place]
      : lateSlices[WindowID(partition: partition, start: start)] ?? makeSlice(start, in: partition, at: place)
    current[partition].pointee = Current(slice: index, start: start, end: slices[index].pointee.end)
    return index
  }

  private func makeSlice(_ start: Int64, in partition: Int, at place: Int) -> Int {
    let index =
      free.popLast()
      ?? {
        _ = states.extend(1)
        return slices.extend(1).lowerBound
      }()
    slices[index].initialize(to: Slice(partition: partition, start: start, end: sliceRule.end(of: start)))
    clearStates(of: index)
    if lines[partition].slices.count - place > IntervalBook.movedSlicesMax {
      lateSlices[WindowID(partition: partition, start: start)] = index
    } else {
      lines[partition].slices.insert(index, at: place)
      lines[partition].sliceStarts.insert(start, at: place)
    }
    guard !rule.isTumbling else { return index }
    // The windows that also cover the previous slice are known.
    let known = place > 0 ? lines[partition].sliceStarts[place - 1] : .min
    for window in rule.starts(over: start, after: known).reversed() { lines[partition].addWindow(window) }
    return index
  }

  /// A new slice moves at most so many others. Rows in descending order would otherwise take quadratic time.
  private static let movedSlicesMax = 1024

  /// Puts `lateSlices` into their partitions, moving each other slice once.
  private func mergeLateSlices() {
    guard !lateSlices.isEmpty else { return }
    for (partition, late) in Dictionary(grouping: lateSlices, by: \.key.partition) {
      lines[partition].merge(late.map { ($0.key.start, $0.value) }.sorted { $0.0 < $1.0 })
    }
    lateSlices = [:]
  }

  func clearStates(of index: Int) {
    for (place, aggregate) in program.aggregates.enumerated() {
      (states[index] + place).initialize(
        to: AggregateAccumulator(aggregate.kind, of: program.inputs[aggregate.input]))
    }
  }

  func settle() {}
  func noteMovedRows() { hasMovedRows = true }

  func takeChanges() -> [Int: Set<Int64>] {
    var changes: [Int: Set<Int64>] = [:]
    if rule.isTumbling {
      for index in touched { changes[slices[index].pointee.partition, default: []].insert(slices[index].pointee.start) }
    } else {
      // In this order each window is listed once, however many of its slices have changed.
      var previous = (partition: -1, start: Int64.min)
      for slice in touched.map({ (slices[$0].pointee.partition, slices[$0].pointee.start) }).sorted(by: <) {
        let known = slice.0 == previous.partition ? previous.start : .min
        changes[slice.0, default: []].formUnion(rule.starts(over: slice.1, after: known))
        previous = slice
      }
    }
    ignoreChanges()
    return changes
  }

  /// Forgets which slices have changed.
  func ignoreChanges() {
    for index in touched {
      let slice = slices[index]
      slice.pointee.isTouched = false
      // One with floors may have rows that closed windows still count: it stays in its partition.
      if slice.pointee.rowCount == 0, !slice.pointee.hasFloors { free.append(index) }
    }
    touched.removeAll(keepingCapacity: true)
  }
}

extension IntervalBook.Line {
  /// The index of the first slice that starts at a moment or later.
  func place(of start: Int64) -> Int {
    if let last = sliceStarts.last, last < start { return sliceStarts.count }
    return sliceStarts.partitionPoint(where: { $0 < start })
  }

  /// - Parameter new: ascending by start.
  fileprivate mutating func merge(_ new: [(start: Int64, slice: Int)]) {
    let places = new.map { place(of: $0.start) }
    func merge<Element: BitwiseCopyable>(_ values: [Element], into all: inout [Element]) {
      var end = all.count
      all += values
      all.withUnsafeMutableBufferPointer { all in
        guard let base = all.baseAddress else { return }
        for (index, place) in places.enumerated().reversed() {
          (base + place + index + 1).update(from: base + place, count: end - place)
          (base[place + index], end) = (values[index], place)
        }
      }
    }
    merge(new.map(\.start), into: &sliceStarts)
    merge(new.map(\.slice), into: &slices)
  }

  mutating func addWindow(_ start: Int64) {
    let place = windowStarts.partitionPoint(where: { $0 < start })
    if place == windowStarts.count || windowStarts[place] != start { windowStarts.insert(start, at: place) }
  }
}
