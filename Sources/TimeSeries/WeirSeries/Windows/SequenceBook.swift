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

  init(_ program: PartitionProgram, _ encoder: RowEncoder) { (self.program, self.encoder) = (program, encoder) }

  var keys: PartitionNumbers.Keys { numbers.keys }
  var partitionNumbers: PartitionNumbers { numbers }

  var byteCount: Int {
    let windowBytes = MemoryLayout<Window>.stride + program.aggregates.count * MemoryLayout<AggregateAccumulator>.stride
    return lines.reduce(0) { $0 + $1.rows.byteCount + ($1.windows.count + $1.folds.count) * windowBytes }
  }

  func addPartition() {
    lines.append(PartitionLine(program))
    numbers = PartitionNumbers(count: lines.count)
  }

  func setPartitionNumbers(_ numbers: PartitionNumbers) {
    self.numbers = numbers
    while lines.count < numbers.keys.count { lines.append(PartitionLine(program)) }
  }

  func removePartition(_ partition: Int) {
    precondition(touched.numbers.isEmpty, "the changes would belong to another partition")
    lines.swapAt(partition, lines.count - 1)
    lines.removeLast()
    numbers = PartitionNumbers(count: lines.count)
  }

  func hasRow(in partition: Int, of isWanted: (_ table: Word) -> Bool) -> Bool {
    lines[partition].rows.hasRow(of: isWanted)
      || lines[partition].folds.contains { $0.tables.contains(where: isWanted) }
  }

  func isFolded(_ tick: Int64, in partition: Int) -> Bool { lines[partition].isFolded(tick) }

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
    let encoded = try encoder.encode(
      RowBatch(rows.columns, count: rows.count, now: intake.now), tables: rows.tables, firstCopy: intake.firstCopy)
    if let partition = intake.partition {
      return try add(encoded, to: [Int32](repeating: Int32(partition), count: rows.count), intake)
    }
    // Partitions have their numbers by the order in which rows come, whatever their times are.
    var partitions: [Int32] = []
    partitions.reserveCapacity(rows.count)
    encoded.forEachKey { key in
      let partition = numbers.number(of: key)
      if partition == lines.count { lines.append(PartitionLine(program)) }
      partitions.append(Int32(partition))
    }
    return try add(encoded, to: partitions, intake)
  }

  func add(_ rows: SeriesSource.Rows, to partitions: [Int32], now: Int64) throws {
    _ = try add(try encoder.encode(rows.batch(now: now), tables: rows.tables), to: partitions, Intake())
  }

  private func add(_ encoded: RowEncoder.Rows, to partitions: [Int32], _ intake: Intake) throws -> [Int64] {
    let isLate = findLateRows(encoded, partitions, intake)
    var late: [Int64] = []
    var seen = 0
    let program = program
    try encoded.forEach(in: partitions) { row, partition in
      try Interruption.check(atRow: seen)
      if seen % Self.prefetchedCount == 0, lines.count > Self.cachedLinesMax { prefetch(partitions, from: seen) }
      seen += 1
      if !isLate.isEmpty, isLate[seen - 1] {
        late.append(row[0])
        return
      }
      touched.change(partition) { effect in
        lines[partition].add(row, program, &effect)
        effect.isPending = effect.isPending || !lines[partition].isSettled
      }
    }
    return late.sorted()
  }

  private static let prefetchedCount = 32
  /// The ends of so many partitions stay in the processor's cache.
  private static let cachedLinesMax = 1000

  /// Loads the ends of the partitions of some rows, so that their cache misses overlap.
  private func prefetch(_ partitions: [Int32], from first: Int) {
    lines.withUnsafeBufferPointer { lines in
      for row in first..<min(first + Self.prefetchedCount, partitions.count) {
        lines[Int(partitions[row])].prefetchEnd()
      }
    }
  }

  /// The windows before a statement decide which of its rows are ignored, so that one row makes no other one late.
  /// - Returns: a flag for each row in the order of `forEach(in:)`; none if no row is behind the watermark.
  private func findLateRows(_ encoded: RowEncoder.Rows, _ partitions: [Int32], _ intake: Intake) -> [Bool] {
    guard intake.ignoresExpired, let limit = intake.limit,
      (0..<encoded.count).contains(where: { encoded.words[$0 * encoded.width] < limit })
    else { return [] }
    var isLate: [Bool] = []
    encoded.forEach(in: partitions) { row, partition in isLate.append(isExpired(row[0], partition, limit)) }
    return isLate
  }

  func prepend(_ entries: [Word], to partition: Int) throws {
    var rows = try ordered(entries)
    var surplus = 0
    // A stream of an earlier format does not know which rows it ignored. They must not move later count windows.
    if case .count(_, let step) = program.rule { surplus = rows.count % step }
    let later = lines[partition]
    later.rows.forEach(from: later.rows.start) { row in
      rows.insert(row)
      return true
    }
    lines[partition] = PartitionLine(rows, program, breakTick: later.breakTick, folds: later.folds) { _ in
      surplus -= 1
      return surplus < 0
    }
  }

  /// The rows of some entries.
  func ordered(_ entries: [Word]) throws -> TimeOrderedRows {
    var rows = TimeOrderedRows(inputCount: program.inputs.count, program.pool)
    try RowEncoder.Rows(words: entries, width: entryWidth, keys: [], keyCount: 0).forEach { row, _ in
      try Interruption.check(atRow: rows.count)
      rows.insert(row)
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

  /// - Returns: whether the partition had the row.
  private func remove(_ row: UnsafePointer<Word>, from partition: Int, _ intake: Intake) -> Bool {
    guard partition < lines.count else { return false }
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
        && !program.isClosed(windows[place].span, isLast: place == windows.count - 1, limit)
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
    touched.removeAll { partition, effect in effect.earliestStart > start(partition) }
  }

  // MARK: Values

  func rowCounts(of rows: [WindowedQuery.Row]) -> [Int] {
    rows.map { row in row.place.map { lines[row.partition].windows[$0].rowCount } ?? 0 }
  }

  func values(of aggregate: Int, in rows: [WindowedQuery.Row]) throws -> [Scalar] {
    try rows.map { row in
      try Interruption.check()
      guard let place = row.place else { return .null }
      return try value(of: aggregate, lines[row.partition].windows[place], lines[row.partition])
    }
  }

  private func value(of index: Int, _ window: Window, _ line: PartitionLine) throws -> Scalar {
    let aggregate = program.aggregates[index]
    let form = program.inputs[aggregate.input]
    if case .whole(let function) = aggregate.function {
      var rows: [(time: Int64, word: Word)] = []
      line.forEachRow(of: window, program) { rows.append(($0[0], $0[RowStamp.wordCount + aggregate.input])) }
      return try function.result(rows.filter { $0.word != form.nullWord }, form, program.pool)
    }
    var state = window.states[index]
    if state.hasCancelled || (window.isDisordered && state.dependsOnOrder) {
      state = line.exactState(of: index, in: window, program)
    }
    return state.result(aggregate.kind, form, program.pool)
  }

  func words(of input: Int, pickedBy aggregate: Int?, in rows: [WindowedQuery.Row]) -> [Word] {
    let (selecting, null) = (aggregate ?? program.selecting, program.inputs[input].nullWord)
    return rows.map { row in
      guard let place = row.place else { return null }
      let window = lines[row.partition].windows[place]
      let picked = selecting.flatMap { window.states[$0].pickedRow } ?? window.first
      return lines[row.partition].rows.word(input, of: picked)
        ?? lines[row.partition].entry(of: picked)?[RowStamp.wordCount + input] ?? null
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

extension PartitionLine {
  /// The state of an aggregate for the rows of a window in their order.
  fileprivate func exactState(of index: Int, in window: Window, _ program: PartitionProgram) -> AggregateAccumulator {
    guard let fold = folds(of: window).last else {
      return .computed(program.aggregates[index], program) { add in forEachRow(of: window, program) { add($0, -1) } }
    }
    var prefix = fold.prefix
    forEachRow(of: window, program) { if $0[0] >= fold.endTick { prefix.add($0, program) } }
    return prefix.exactState(of: index)
  }

  /// Visits the rows that are in memory.
  fileprivate func forEachRow(of window: Window, _ program: PartitionProgram, _ body: (UnsafePointer<Word>) -> Void) {
    rows.forEach(from: rows.position(of: window.first)) { row in
      guard !program.pool.precedes(window.last, RowStamp(row)) else { return false }
      if program.counts(row) { body(row) }
      return true
    }
  }
}
