import WeirTables

/// An `interp` stream: values at the multiples of a length of time, between the first and the last row of a partition.
final class PointStreamCore: StreamCore {
  let items: InterpolationItems
  private let filter: VectorExpression?
  let step: Int64
  private let clock: SeriesClock
  let isForced: Bool
  var numbers = PartitionNumbers()
  var lines: [TimeOrderedRows] = []
  var written: [SortedTimes] = []
  /// By partition: the time of the last row of a dropped table. Its expired points are final.
  var droppedEnds: [Int: Int64] = [:]
  /// Moments around which points have to be made anew, by partition.
  var touched: [Int: Set<Int64>] = [:]
  /// With `force_window_close`, the next point that the clock reaches, and those that it has reached.
  var nextPoint: Int64
  var passed: [Int64] = []
  /// Whether rows may be in another partition than their present tags say.
  var hasMovedRows = false
  private(set) var unfilledGap: Int64?
  private(set) var hasMoreOutput = false

  init(
    _ items: InterpolationItems, filter: VectorExpression?, step: Int64, _ clock: SeriesClock, isForced: Bool,
    now: Int64
  ) {
    (self.items, self.filter, self.step, self.clock, self.isForced) = (items, filter, step, clock, isForced)
    let tick = clock.precision.ticks(ofNanoseconds: now)
    nextPoint = tick - TemporalConversion.floorModulo(tick, step) + step
  }

  var dependsOnStatements: Bool { isForced }
  var needsOnlyRows: Bool { !isForced }

  var followsTable: Bool { !isForced }
  var byteCount: Int { lines.reduce(0) { $0 + $1.byteCount } + written.reduce(0) { $0 + $1.byteCount } }

  func emptied(now: Int64) -> any StreamCore {
    PointStreamCore(items, filter: filter, step: step, clock, isForced: isForced, now: now)
  }

  func noteOtherTags() { hasMovedRows = true }

  func eraseUnusedValues() { items.encoder.pool.requireCollection() }

  /// The rows stay, but the strings of removed ones go.
  func evictClosedWindows() {
    let encoder: RowEncoder = items.encoder
    encoder.pool.removeUnused { keep in
      for (partition, line) in lines.enumerated() {
        for (index, key) in encoder.keys.enumerated() { keep(numbers.keys[partition, index], key.type.form) }
        line.forEach(from: line.start) { row in
          keep(RowStamp(row).second, encoder.pool.secondKeyForm)
          for (index, input) in encoder.inputs.enumerated() { keep(row[RowStamp.wordCount + index], input.type.form) }
          return true
        }
      }
    }
  }

  func forget(_ tables: [TableState], now: Int64) {
    let isDropped = Set(tables.map { Word($0.ordinal) }).contains as (Word) -> Bool
    for partition in lines.indices where lines[partition].hasRow(of: isDropped) {
      let old = lines[partition]
      droppedEnds[partition] = max(old.last?.time ?? .min, droppedEnds[partition] ?? .min)
      lines[partition] = items.makeRows()
      old.forEach(from: old.start) { row in
        if !isDropped(row[1]) { lines[partition].insertDistinct(row) }
        return true
      }
      // The points outside of the remaining rows stay in the target.
      let (first, last) = (lines[partition].first?.time ?? .max, lines[partition].last?.time ?? .min)
      written[partition] = SortedTimes(written[partition].times.filter { $0 >= first && $0 <= last })
    }
  }

  func take(_ input: StreamInput, now: Int64) throws {
    // The points around an expired row are final. Only a row after all others of its partition may be that old.
    for case let rows? in [input.deleted, input.replaced] { try forEach(in: try rows.since(input.expiry), remove) }
    var stored = input.stored
    if let filter, stored.count > 0 {
      let now = clock.precision.ticks(ofNanoseconds: now)
      let mask = try filter.values(RowBatch(stored.columns, count: stored.count, now: now))
      let holds = mask.pointer(Int64.self)
      try stored.keep((0..<stored.count).filter { holds[$0] == 1 })
    }
    // The last rows before the statement, whose own rows with one timestamp need not come in the order of their keys.
    var lastRows: [Int: RowStamp] = [:]
    try forEach(in: stored) { row, partition in
      if row[0] < input.expiry {
        let last = lastRows[partition] ?? self.lines[partition].last ?? RowStamp(time: .min)
        lastRows[partition] = last
        guard self.items.encoder.pool.precedes(last, RowStamp(row)), row[0] > self.droppedEnds[partition] ?? .min else {
          return
        }
      }
      self.lines[partition].insert(row)
      self.touch(partition, row[0])
    }
  }

  private func remove(_ row: UnsafePointer<Word>, _ partition: Int) {
    let stamp = RowStamp(row)
    let others = hasMovedRows ? lines.indices.filter { $0 != partition } : []
    let last = RowStamp(time: stamp.time, table: stamp.table, second: stamp.second, copy: .max)
    for place in [partition] + others where lines[place].remove(from: stamp, through: last) > 0 {
      return touch(place, row[0])
    }
  }

  private func touch(_ partition: Int, _ time: Int64) { touched[partition, default: []].insert(time) }

  private func forEach(in rows: SeriesSource.Rows, _ body: (UnsafePointer<Word>, Int) -> Void) throws {
    guard rows.count > 0 else { return }
    let encoded = try items.encoder.encode(RowBatch(rows.columns, count: rows.count, now: 0), tables: rows.tables)
    encoded.forEach { row, key in
      let partition = numbers.number(of: key)
      if partition == lines.count {
        lines.append(items.makeRows())
        written.append(SortedTimes())
      }
      body(row, partition)
    }
  }

  // MARK: Points

  func output(now: Int64) throws -> [StreamOutput] {
    var points: [InterpolationItems.Point] = []
    var parts: [StreamTarget.Part] = []
    hasMoreOutput = false
    for partition in isForced ? Array(lines.indices) : touched.keys.sorted() {
      try Interruption.check()
      hasMoreOutput = !isForced && points.count >= StreamOutput.stepRowsMax
      if hasMoreOutput { break }
      let first = points.count
      var removed: [Int64] = []
      if isForced {
        points += passed.compactMap { items.point($0, partition: partition, lines[partition]) }
      } else {
        for time in (touched.removeValue(forKey: partition) ?? []).sorted() {
          removed += try renew(around: time, partition, &points)
        }
      }
      guard points.count > first || !removed.isEmpty else { continue }
      parts.append(
        StreamTarget.Part(
          partition: partition, key: key(partition), rows: first..<points.count,
          removed: removed.map { StreamTarget.RemovedRow(time: $0) }))
    }
    if isForced { touched.removeAll() }
    passed = []
    guard !parts.isEmpty else { return [] }
    try BufferPool.checkRoom(bytes: points.count * StreamOutput.draftRowBytes)
    let tick = clock.precision.ticks(ofNanoseconds: now)
    return [StreamOutput(parts: parts, columns: try items.columns(of: points, keys: numbers.keys, now: tick))]
  }

  /// The values of a partition's expressions.
  func key(_ partition: Int) -> [Scalar] {
    items.encoder.keys.enumerated().map { $1.type.form.scalar(numbers.keys[partition, $0], items.encoder.pool) }
  }

  /// Makes the points between the neighbours of a moment anew.
  /// - Returns: those that are no more.
  private func renew(
    around time: Int64, _ partition: Int, _ points: inout [InterpolationItems.Point]
  ) throws -> [Int64] {
    let line = lines[partition]
    let borders = items.borders(of: time, line)
    let (before, after) = (borders.before?.time, borders.after?.time)
    let (low, high) = (before ?? .min, after ?? .max)
    var new: [InterpolationItems.Point] = []
    if let first = before ?? line.first?.time, let last = after ?? line.last?.time {
      var point = first + TemporalConversion.floorModulo(-first, step)
      if point == before { point += step }
      point = pastLongGap(point, line)
      while point <= last, point < high {
        try Interruption.check()
        if let made = items.point(point, partition: partition, line) { new.append(made) }
        point = pastLongGap(point + step, line)
      }
    }
    points += new
    return written[partition].replace(after: low, before: high, with: new.map(\.time))
  }

  /// The point itself, or the first one behind the gap that it lies in, where that is too long to be filled.
  private func pastLongGap(_ point: Int64, _ line: TimeOrderedRows) -> Int64 {
    let (before, after) = line.neighbours(of: point)
    guard let before, let after, (after.time - before.time) / step > StreamGap.pointsMax else { return point }
    unfilledGap = point
    return after.time + TemporalConversion.floorModulo(-after.time, step)
  }

  // MARK: The clock

  var wakeTime: Int64 {
    isForced ? nextPoint.multipliedReportingOverflow(by: clock.precision.nanosecondsPerTick).partialValue : .max
  }

  func wake(now: Int64) {
    let tick = clock.precision.ticks(ofNanoseconds: now)
    while isForced, nextPoint <= tick {
      passed.append(nextPoint)
      nextPoint += step
    }
  }
}
