import WeirTables

/// The windows that follow from the rows before them: sessions, states, events and counts.
final class SequenceBook: WindowBook {
  let program: PartitionProgram
  private let encoder: RowEncoder
  var numbers = PartitionNumbers()
  var lines: [PartitionLine] = []
  private var touched = TouchedPartitions()
  /// Whether rows may be in another partition than their present tags say.
  var hasMovedRows = false

  /// Whether `tbname` is the only key. A table then keeps its partition, which `partitionsOfTables` has; -1 for none.
  private let isPartedByTable: Bool
  private var partitionsOfTables: [Int32] = []

  init(_ program: PartitionProgram, _ encoder: RowEncoder, _ source: SeriesSource) {
    self.program = program
    self.encoder = encoder
    isPartedByTable = encoder.keys.count == 1 && encoder.keys[0].column == source.columns.count - 1
  }

  /// The partitions of some tables, if all are known without computing a key.
  func cachedPartitions(of tables: [Word]) -> [Int32]? {
    let known: [Int32] = partitionsOfTables
    guard !known.isEmpty, Shortcut.blocks.isOn else { return nil }
    let found: [Int32] = tables.map { $0 < known.count ? known[Int($0)] : -1 }
    return found.contains(-1) ? nil : found
  }

  var keys: PartitionNumbers.Keys { numbers.keys }
  var partitionNumbers: PartitionNumbers { numbers }

  var byteCount: Int {
    let windowBytes = MemoryLayout<Window>.stride + program.aggregates.count * MemoryLayout<AggregateAccumulator>.stride
    return lines.reduce(0) { $0 + $1.rows.byteCount + ($1.windows.count + $1.folds.count) * windowBytes }
  }

  func setPartitionNumbers(_ numbers: PartitionNumbers) {
    self.numbers = numbers
    partitionsOfTables = []
    addLines()
  }

  private func addLines() {
    if lines.isEmpty { lines.reserveCapacity(numbers.keys.count) }
    while lines.count < numbers.keys.count { lines.append(PartitionLine(program)) }
  }

  func removePartition(_ partition: Int) {
    precondition(touched.numbers.isEmpty, "the changes would belong to another partition")
    lines.swapAt(partition, lines.count - 1)
    lines.removeLast()
    setPartitionNumbers(PartitionNumbers(count: lines.count))
  }

  func hasRow(in partition: Int, of isWanted: (_ table: Word) -> Bool) -> Bool {
    lines[partition].rows.hasRow(of: isWanted) || lines[partition].folds.hasRow(of: isWanted)
  }

  func firstTick(in partition: Int) -> Int64? { lines[partition].rows.first?.time }

  var entryWidth: Int { RowStamp.wordCount + program.inputs.count }

  func append(encoded row: UnsafePointer<Word>, to entries: inout [Word]) {
    entries += UnsafeBufferPointer(start: row, count: entryWidth)
  }

  func forEachEntry(in partition: Int, before tick: Int64, _ body: (UnsafePointer<Word>) -> Void) {
    let rows = lines[partition].rows
    rows.forEach(from: rows.start) { row in
      if row[0] < tick { body(row) }
      return row[0] < tick
    }
  }

  func rowKeys(in partition: Int, _ ticks: ClosedRange<Int64>) -> [RowLedger.Key] {
    var keys: [RowLedger.Key] = []
    let rows = lines[partition].rows
    rows.forEach(from: rows.position(of: RowStamp(time: ticks.lowerBound))) { row in
      if row[0] <= ticks.upperBound { keys.append(RowLedger.Key(time: row[0], table: row[1], second: row[2])) }
      return row[0] <= ticks.upperBound
    }
    return keys
  }

  func windowCount(of partition: Int) -> Int { lines[partition].windows.count }

  func window(_ place: Int, of partition: Int) -> SeriesWindow { lines[partition].windows[place].span }

  func place(of start: Int64, in partition: Int) -> Int { lines[partition].index(of: start) }

  // MARK: Rows

  func add(_ rows: SeriesSource.Rows, _ intake: Intake) throws -> [Int64] {
    guard rows.count > 0 else { return [] }
    let columns = try WordColumns(rows, encoder, intake, firstCopy: intake.firstCopy)
    if let partition = intake.partition {
      return try add(columns, to: [Int32](repeating: Int32(partition), count: rows.count), intake)
    }
    if let known = cachedPartitions(of: rows.tables) { return try add(columns, to: known, intake) }
    // Keys that are tags are computed once for each table, if the tables have several rows.
    let tableCount = Int(rows.tables.max() ?? 0) + 1
    let found: [Int32] =
      encoder.keysAreTags && !encoder.keys.isEmpty && Shortcut.blocks.pays(rows.count, from: 2 * tableCount)
      ? try partitions(of: rows, tableCount: tableCount, now: intake.now)
      : try partitions(of: rows.batch(now: intake.now))
    // A stream on one child of many needs no element for each of the others.
    if isPartedByTable, tableCount <= 16 * keys.count {
      partitionsOfTables += repeatElement(-1, count: max(0, tableCount - partitionsOfTables.count))
      for (table, partition) in zip(rows.tables, found) { partitionsOfTables[Int(table)] = partition }
    }
    return try add(columns, to: found, intake)
  }

  /// Partitions get their numbers by the order in which rows come, whatever their times are.
  private func partitions(of batch: RowBatch) throws -> [Int32] {
    var partitions: [Int32] = []
    partitions.reserveCapacity(batch.count)
    try encoder.forEachKey(batch) { _, key in partitions.append(Int32(numbers.number(of: key))) }
    if lines.count < keys.count { addLines() }
    return partitions
  }

  /// Gives each row the partition of the first row of its table.
  private func partitions(of rows: SeriesSource.Rows, tableCount: Int, now: Int64) throws -> [Int32] {
    var (indices, firstRows) = ([Int](repeating: -1, count: tableCount), [Int]())
    for (row, table) in rows.tables.enumerated() where indices[Int(table)] < 0 {
      indices[Int(table)] = firstRows.count
      firstRows.append(row)
    }
    var first = rows
    try first.keep(firstRows)
    let found = try partitions(of: first.batch(now: now))
    return rows.tables.map { found[indices[Int($0)]] }
  }

  func add(_ rows: SeriesSource.Rows, to partitions: [Int32], now: Int64) throws {
    _ = try add(try WordColumns(rows, encoder, Intake(now: now), firstCopy: nil), to: partitions, Intake())
  }

  private func add(_ columns: WordColumns, to partitions: [Int32], _ intake: Intake) throws -> [Int64] {
    var (order, late) = (columns.order(in: partitions, of: lines.count), [Int64]())
    if intake.ignoresExpired, let limit = intake.limit {
      let times = columns.times.pointer(Int64.self)
      // The windows before a statement decide which of its rows are ignored, so that one row makes no other one late.
      order.removeAll { row in
        guard isExpired(times[Int(row)], Int(partitions[Int(row)]), limit) else { return false }
        late.append(times[Int(row)])
        return true
      }
    }
    let entries: UnsafeMutablePointer<Word> = .allocate(capacity: min(order.count, Self.blockRows) * entryWidth)
    defer { entries.deallocate() }
    try order.withUnsafeBufferPointer { order in
      for first in stride(from: 0, to: order.count, by: Self.blockRows) {
        try Interruption.check(atRow: first)
        let block = UnsafeBufferPointer(rebasing: order[first..<min(first + Self.blockRows, order.count)])
        if lines.count > Self.cachedLinesMax {
          // The cache misses of the partitions overlap.
          Self.forEachRun(of: block, partitions) { partition, _ in lines[partition].prefetchEnd() }
        }
        columns.gather(block, to: entries)
        let (program, width) = (program, entryWidth)
        Self.forEachRun(of: block, partitions) { partition, run in
          touched.change(partition) {
            lines[partition].add(entries + run.lowerBound * width, count: run.count, program, &$0)
          }
        }
      }
    }
    return late.sorted()
  }

  /// So many rows are turned into entries at a time.
  private static let blockRows: Int = 256
  /// The ends of so many partitions stay in the processor's cache.
  private static let cachedLinesMax = 1000

  /// Visits the ranges of `rows` that belong to one partition.
  @inline(__always)
  private static func forEachRun(
    of rows: UnsafeBufferPointer<Int32>, _ partitions: [Int32], _ body: (_ partition: Int, Range<Int>) -> Void
  ) {
    var end: Int = 0
    while end < rows.count {
      let (first, partition) = (end, partitions[Int(rows[end])])
      repeat { end += 1 } while end < rows.count && partitions[Int(rows[end])] == partition
      body(Int(partition), first..<end)
    }
  }

  func prepend(_ entries: [Word], to partition: Int) throws {
    var rows = try ordered(entries)
    let later = lines[partition]
    later.rows.forEach(from: later.rows.start) { row in
      rows.insertDistinct(row)
      return true
    }
    lines[partition] = PartitionLine(rows, program, breakTick: later.breakTick, folds: later.folds) { _ in true }
  }

  /// See `PartitionLine.shift`.
  func shift(_ partition: Int, by weight: Int, prepending entries: [Word], from tick: Int64) throws {
    lines[partition].shift(by: weight, prepending: try ordered(entries), from: tick)
    touched.change(partition) { $0.isPending = true }
  }

  /// The rows of some entries.
  func ordered(_ entries: [Word]) throws -> TimeOrderedRows {
    var rows = TimeOrderedRows(inputCount: program.inputs.count, program.pool)
    try RowEncoder.Rows(words: entries, width: entryWidth, keys: [], keyCount: 0).forEach { row, _ in
      try Interruption.check(atRow: rows.count)
      rows.insertDistinct(row)
    }
    return rows
  }

  func remove(_ rows: SeriesSource.Rows, _ intake: Intake) throws {
    let encoded = try encoder.encode(
      RowBatch(rows.columns, count: rows.count, now: intake.now), tables: rows.tables)
    try encoded.forEach { row, key in
      try Interruption.check()
      if intake.spreadTables.contains(row[1]) {
        for partition in lines.indices { _ = remove(row, from: partition, intake) }
        return
      }
      let known = intake.partition ?? numbers.knownNumber(of: key)
      if let known, remove(row, from: known, intake) || !hasMovedRows { return }
      guard hasMovedRows else { return }
      // An update that is too late for the present partition of its table leaves the old row where it was counted.
      if intake.ignoresExpired, let limit = intake.limit, row[0] < limit {
        guard let known, known < lines.count, !isExpired(row[0], known, limit) else { return }
      }
      for partition in lines.indices where partition != known {
        if remove(row, from: partition, intake) { return }
      }
    }
  }

  func noteMovedRows() { hasMovedRows = true }

  /// A row is always found by its stamp.
  var knowsAllRows: Bool { false }
  func assumeAllRows(_ hasAll: Bool) {}

  /// - Returns: whether the partition had the row.
  private func remove(_ row: UnsafePointer<Word>, from partition: Int, _ intake: Intake) -> Bool {
    guard partition < lines.count, intake.progress?.isDue(row[0], in: partition) != false else { return false }
    if intake.ignoresExpired, let limit = intake.limit, isExpired(row[0], partition, limit) { return false }
    let stamp = RowStamp(row)
    let first = RowStamp(time: stamp.time, table: stamp.table, second: stamp.second)
    let last = RowStamp(time: stamp.time, table: stamp.table, second: stamp.second, copy: .max)
    guard lines[partition].remove(from: first, through: last) > 0 else { return false }
    touched.change(partition) { $0.isPending = true }
    return true
  }

  /// Whether a row would join no window that is still open.
  func isExpired(_ time: Int64, _ partition: Int, _ limit: Int64) -> Bool {
    guard time < limit else { return false }
    let windows = lines[partition].windows
    let next = windows.partitionPoint(where: { $0.start <= time })
    // A row joins the window that it lies in, or the one behind it.
    return ![next - 1, next].contains { place in
      windows.indices.contains(place) && joins(time, windows[place])
        && !isClosed(windows[place].span, at: place, in: partition, limit)
    }
  }

  private func joins(_ time: Int64, _ window: Window) -> Bool {
    if case .session(let tolerance) = program.rule {
      return time >= window.start - tolerance && time <= window.end + tolerance
    }
    return time >= window.start && (time <= window.end || window.isOpen)
  }

  func settle() throws {
    for partition in touched.numbers where touched.isPending(partition) {
      try touched.change(partition) { effect in
        try lines[partition].settle(program, &effect)
        effect.isPending = false
      }
    }
  }

  func takeChanges() -> [WindowID] {
    guard !touched.numbers.isEmpty else { return [] }
    var changes: [WindowID] = []
    for partition in touched.numbers {
      touched[partition].forEachStart { changes.append(WindowID(partition: partition, start: $0)) }
    }
    touched.removeAll { _, _ in true }
    return changes
  }

  func ignoreChanges(after start: (_ partition: Int) -> Int64) {
    touched.removeAll { partition, earliestStart in earliestStart > start(partition) }
  }

  // MARK: Values

  func rowCounts(of rows: [WindowedQuery.Row]) -> [Int] {
    rows.map { row in row.place.map { lines[row.partition].windows[$0].rowCount } ?? 0 }
  }

  func values(of aggregate: Int, in rows: [WindowedQuery.Row]) throws -> [Scalar] {
    try rows.map { row in
      try Interruption.check()
      guard let place = row.place else { return .null }
      return try lines[row.partition].value(of: aggregate, inWindow: place, program)
    }
  }

  func words(of input: Int, pickedBy aggregate: Int?, in rows: [WindowedQuery.Row]) -> [Word] {
    let (selecting, null) = (aggregate ?? program.selecting, program.inputs[input].nullWord)
    return rows.map { row in
      guard let place = row.place else { return null }
      let window = lines[row.partition].windows[place]
      let state = selecting.map { lines[row.partition].state(of: $0, inWindow: place, program) }
      let picked = state?.pickedRow ?? window.first
      if let word = lines[row.partition].rows.word(input, of: picked) { return word }
      let fold = lines[row.partition].folds(of: window).last
      return fold?.pickedEntry(picked, width: entryWidth)?[RowStamp.wordCount + input] ?? null
    }
  }

  func words(of inputs: [Int], in row: WindowedQuery.Row) -> [[Word]] {
    var words = inputs.map { _ in [Word]() }
    guard let place = row.place else { return words }
    let line = lines[row.partition]
    line.forEachRow(of: line.windows[place], program) { row in
      for (index, input) in inputs.enumerated() { words[index].append(row[RowStamp.wordCount + input]) }
    }
    return words
  }
}
