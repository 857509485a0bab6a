import WeirHost
import WeirTables

/// Reads `%%trows` for many events. Those whose windows lie close together share one scan of the table.
///
///     var reader = EventRowReader(events, plan, columns: used, scanEventsMax: 64)
///     while let batch = try reader.next() { … }
struct EventRowReader {
  /// The rows of some consecutive events.
  struct Batch {
    let events: ArraySlice<StreamOccurrence>
    /// Event by event. In the place of its table each row has the offset of its event in `events`.
    var rows: SeriesSource.Rows
    /// The offsets of the events that have too many rows, or no query. Their rows are not there.
    var leftOut: [Int] = []
  }

  /// The stored rows that an event is about.
  private struct Extent {
    /// Indices in `extentTables`.
    let tables: Range<Int>
    let ticks: ClosedRange<Int64>
    var isOpening: Bool = false
    var isComputed: Bool = true
  }

  private let plan: EventPlan
  private let columns: Set<Int>
  private var events: ArraySlice<StreamOccurrence>
  /// The rows of the last scan, table by table in the order of their keys.
  private var scanned = SeriesSource.Rows(columns: [], tables: [])
  /// The extents of the next events, as far as `scanned` has their rows.
  private var extents: ArraySlice<Extent> = []
  /// The ordinals of their tables, extent by extent.
  private var extentTables: [Int] = []
  /// By ordinal: whether `findExtents` has listed the table.
  private var isScanned: [Bool] = []
  /// Adapts to the number of rows that events have.
  private(set) var scanEventsMax: Int

  /// A query merges the partial aggregates of more rows than this, which rounds differently.
  private static let eventRowsMax = ColumnSlices.partRows
  private static let batchRowsMax = 1 << 18

  /// - Parameter columns: indices of the columns that the query reads.
  init(_ events: ArraySlice<StreamOccurrence>, _ plan: EventPlan, columns: Set<Int>, scanEventsMax: Int) {
    self.scanEventsMax = scanEventsMax
    self.events = events
    self.plan = plan
    self.columns = columns.union(plan.trigger.windows?.used ?? [])
  }

  /// - Returns: nil after the last event.
  mutating func next() throws -> Batch? {
    guard let first = events.first else { return nil }
    if case .period = plan.trigger { return try nextOfPeriod() }
    if extents.isEmpty, try !scan(now: first.now) {
      let count = extents.count
      extents = []
      return Batch(events: take(count), rows: try plan.source.read(RowNumbers()), leftOut: Array(0..<count))
    }
    var (picked, offsets, leftOut): ([Int], [Word], [Int]) = ([], [], [])
    let expectedCount = min(scanned.count, Self.batchRowsMax)
    picked.reserveCapacity(expectedCount)
    offsets.reserveCapacity(expectedCount)
    var count = 0
    while picked.count < Self.batchRowsMax, let extent = extents.popFirst() {
      try Interruption.check(atRow: count)
      let before: Int = picked.count
      pick(extent, into: &picked)
      if picked.count - before > Self.eventRowsMax || !extent.isComputed {
        picked.removeSubrange(before...)
        leftOut.append(count)
      }
      offsets += repeatElement(Word(count), count: picked.count - before)
      count += 1
    }
    var rows = scanned
    if !picked.elementsEqual(0..<rows.count) { try rows.keep(picked) }
    rows.tables = offsets
    return Batch(events: take(count), rows: rows, leftOut: leftOut)
  }

  private mutating func take(_ count: Int) -> ArraySlice<StreamOccurrence> {
    defer { events = events.dropFirst(count) }
    return events.prefix(count)
  }

  /// The events of the clock bring their rows along.
  private mutating func nextOfPeriod() throws -> Batch {
    var (pieces, offsets, leftOut): ([[Vector]], [Word], [Int]) = ([], [], [])
    var count = 0
    for event in events where offsets.count < Self.batchRowsMax {
      let rowCount = event.rows.reduce(0) { $0 + $1.count }
      if rowCount > Self.eventRowsMax {
        leftOut.append(count)
      } else {
        pieces += event.rows.map(\.columns)
        offsets += repeatElement(Word(count), count: rowCount)
      }
      count += 1
    }
    var rows = try plan.source.read(RowNumbers())
    for index in columns where !pieces.isEmpty { rows.columns[index] = try .concatenated(pieces.map { $0[index] }) }
    rows.tables = offsets
    return Batch(events: take(count), rows: rows, leftOut: leftOut)
  }

  // MARK: Scans

  /// Sets `extents` for the next events, and reads their rows.
  /// - Returns: false where these are too many to be read here.
  private mutating func scan(now: Int64) throws -> Bool {
    let source = plan.source.source
    while true {
      let whole = try findExtents()
      let parts = try source.parts(columns, ticks: whole.ticks, tables: whole.tables)
      let rowCount = parts.rowCount
      if rowCount > extents.count * Self.eventRowsMax { return false }
      if rowCount > Self.batchRowsMax {
        scanEventsMax = max(1, extents.count / 4)
        continue
      }
      if rowCount < Self.batchRowsMax / 8 { scanEventsMax = max(scanEventsMax, extents.count * 8) }
      let rows = try SourceReader(parts, of: source, columns).rows()
      let shown = try plan.source.withoutHidden(rows, in: zip(events, extents).map { ($0.key, $1.ticks) })
      scanned = try plan.counted(shown, now: now)
      return true
    }
  }

  /// Sets `extents` for as many events as one scan serves without reading many other rows.
  /// - Returns: the tables and ticks of that scan.
  private mutating func findExtents() throws -> (tables: [Int], ticks: ClosedRange<Int64>) {
    extentTables.removeAll(keepingCapacity: true)
    var (found, tables): ([Extent], [Int]) = ([], [])
    found.reserveCapacity(min(events.count, scanEventsMax))
    defer { for table in tables { isScanned[table] = false } }
    var (first, last) = (Int64.max, Int64.min)
    // Tables times ticks stand for the number of rows.
    var wantedArea = 0.0
    func area(_ tableCount: Int, _ first: Int64, _ last: Int64) -> Double {
      Double(tableCount) * (Double(last.clampedDifference(first)) + 1)
    }
    for event in events.prefix(scanEventsMax) {
      guard event.isComputed, let ticks = plan.ticks(of: event.occasion) else {
        found.append(Extent(tables: 0..<0, ticks: 0...0, isComputed: event.isComputed))
        continue
      }
      let own: Range<Int> = try plan.appendTables(of: event.key, to: &extentTables)
      if let last = extentTables.last, last >= isScanned.count { isScanned += repeatElement(false, count: last + 1) }
      let newCount = own.count { !isScanned[extentTables[$0]] }
      wantedArea += area(own.count, ticks.lowerBound, ticks.upperBound)
      let (low, high) = (min(first, ticks.lowerBound), max(last, ticks.upperBound))
      if !found.isEmpty, area(tables.count + newCount, low, high) > 4 * wantedArea { break }
      for index in own where !isScanned[extentTables[index]] {
        isScanned[extentTables[index]] = true
        tables.append(extentTables[index])
      }
      (first, last) = (low, high)
      found.append(Extent(tables: own, ticks: ticks, isOpening: event.occasion.event == .open))
    }
    extents = found[...]
    return (tables: tables.sorted(), ticks: first...max(first, last))
  }

  /// Adds the indices of an event's rows in `scanned`. An opening has the rows of the window's first timestamp.
  private func pick(_ extent: Extent, into picked: inout [Int]) {
    let (column, tables, before) = (scanned.columns[0], scanned.tables, picked.count)
    let ticks = column.pointer(Int64.self)
    for index in extent.tables {
      let table: Int = extentTables[index]
      let (first, last) = ((Word(table), extent.ticks.lowerBound), (Word(table), extent.ticks.upperBound))
      func isBefore(_ row: Int) -> Bool { (tables[row], ticks[row]) < first }
      // The rows mostly follow those that were picked last.
      var row = picked.last.map { $0 + 1 } ?? 0
      if row > 0 && !isBefore(row - 1) || row < tables.count && isBefore(row) {
        row = tables.indices.partitionPoint(where: isBefore)
      }
      while row < tables.count, (tables[row], ticks[row]) <= last {
        picked.append(row)
        row += 1
      }
    }
    if extent.isOpening, !plan.legacy.opensWithAllRows, let first = picked[before...].lazy.map({ ticks[$0] }).min() {
      picked.replaceSubrange(before..., with: picked[before...].filter { ticks[$0] == first })
    }
    withExtendedLifetime(column) {}
  }
}
