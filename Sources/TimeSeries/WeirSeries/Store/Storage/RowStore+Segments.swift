import WeirHost
import WeirStorage
import WeirTables

// Rows move between the head and the segments. Neither move is a change of the table.
//
// Only the head has row numbers, by which changes reach streams. So before a statement replaces or deletes a row of a
// segment, that row is thawed: it is marked dead there and added to the head.
extension RowStore {
  /// Ranges of stored times by the ordinal of their table. Those of one table are ascending and disjoint.
  typealias TimeRanges = [Int: [ClosedRange<Int64>]]

  /// About the memory of the head.
  var headBytes: Int {
    columns.reduce(count * 12) { $0 + count * $1.storage.width + (($1 as? StringVector)?.arena.used ?? 0) }
  }

  /// The times among some rows that segments may have.
  /// - Parameter tables: for each row its table, negative for a new one; one element for rows of the same table.
  func sealedTimes(of column: Vector, in tables: [Int32]) -> TimeRanges {
    guard !segments.isEmpty else { return [:] }
    var found: [Int: [Int64]] = [:]
    let times = column.pointer(Int64.self)
    for row in 0..<column.count {
      let table = Int(tables[tables.count == 1 ? 0 : row])
      if lines.indices.contains(table), times[row] <= lines[table].sealedTime {
        found[table, default: []].append(times[row])
      }
    }
    return found.mapValues(RowStore.ranges)
  }

  static func ranges(of times: [Int64]) -> [ClosedRange<Int64>] { Set(times).sorted().map { $0...$0 } }

  /// The times of some ranges of keys, as far as segments may have them.
  func sealedTimes(of keys: [KeyRange]) -> TimeRanges {
    var found: TimeRanges = [:]
    guard !segments.isEmpty else { return found }
    for range in keys.sorted(by: { $0.first.time < $1.first.time })
    where lines.indices.contains(range.table) && range.first.time <= lines[range.table].sealedTime {
      // Keys that differ only in their second column have one time.
      let known = found[range.table]?.last?.upperBound
      if let known, known >= range.last.time { continue }
      found[range.table, default: []].append(max(range.first.time, known.map { $0 + 1 } ?? .min)...range.last.time)
    }
    return found
  }

  /// All times of some tables, where there are segments.
  func sealedTimes(ofTables tables: [Int]) -> TimeRanges {
    segments.isEmpty ? [:] : Dictionary(uniqueKeysWithValues: tables.map { ($0, [.min ... .max]) })
  }

  // MARK: From segments to the head

  /// Moves the rows in some ranges of time to the head.
  /// - Precondition: streams know all rows of the head.
  func thaw(_ times: TimeRanges) throws { try take(times, keepsRows: true) }

  /// Removes the rows of segments in some ranges of time. No stream learns of them.
  /// - Throws: `.io`, `.memory`; the store is unchanged then.
  func erase(_ times: TimeRanges) throws {
    let before = segments
    do { try take(times, keepsRows: false) } catch {
      segments = before
      throw error
    }
  }

  private func take(_ times: TimeRanges, keepsRows: Bool) throws {
    let wanted = times.sorted { $0.key < $1.key }
    let all = wanted.flatMap { [$1.first?.lowerBound, $1.last?.upperBound] }.compactMap { $0 }
    guard let low = all.min(), let high = all.max() else { return }
    for place in segments.indices where segments[place].times.overlaps(low...high) {
      let index = try segments[place].segment.index()
      var cursor = SegmentIndex.Cursor(index)
      var pieces: [StoreScan.Piece] = []
      for (table, ranges) in wanted {
        guard let run = index.run(of: table) else { continue }
        for range in ranges[ranges.partitionPoint(where: { $0.upperBound < run.times.lowerBound })...] {
          guard range.lowerBound <= run.times.upperBound else { break }
          for rows in segments[place].liveRows(in: try cursor.rows(of: run, in: range)) {
            pieces.append(StoreScan.Piece(table: table, rows: rows))
          }
        }
      }
      if keepsRows { try addToHead(pieces, of: segments[place]) }
      segments[place].markDead(pieces.map(\.rows))
    }
    segments.removeAll { $0.liveCount == 0 }
    let shortened = wanted.filter { table, ranges in ranges.contains { $0.contains(lines[table].sealedTime) } }
    // All times are read before the first is set, because reading can fail.
    let lastTimes = try lastSealedTimes(of: shortened.map(\.key))
    for (table, time) in zip(shortened.map(\.key), lastTimes) { setSealedTime(time, of: table) }
  }

  private func addToHead(_ pieces: [StoreScan.Piece], of view: SegmentView) throws {
    guard !pieces.isEmpty else { return }
    let (file, ranges) = (try view.segment.index().file, pieces.map(\.rows))
    let tables = pieces.flatMap { repeatElement(Int32($0.table), count: $0.rows.count) }
    let values = try zip(columns, view.fileColumns).map { column, place in
      try place.map { try file.read(column: $0, rows: ranges) } ?? StoredType(of: column).nulls(count: tables.count)
    }
    _ = try write(NewRows(columns: values), to: tables)
    announcedCount = count
  }

  /// - Parameter tables: ascending, so that neighbours share a decoded block.
  func lastSealedTimes(of tables: [Int]) throws -> [Int64] {
    var last = [Int64](repeating: .min, count: tables.count)
    for view in segments.reversed() where last.contains(where: { $0 < view.times.upperBound }) {
      let index = try view.segment.index()
      var cursor = SegmentIndex.Cursor(index)
      for (position, table) in tables.enumerated() where last[position] < view.times.upperBound {
        guard let run = index.run(of: table), let end = view.liveRows(in: run.rows).last?.upperBound else { continue }
        last[position] = max(
          last[position], end == run.rows.upperBound ? run.times.upperBound : try cursor.time(of: end - 1))
      }
    }
    return last
  }

  /// Adds the live rows of another store's segment to the head, in the order of its file.
  func addRows(of view: SegmentView) throws {
    let pieces = try view.segment.index().runs.flatMap { run in
      view.liveRows(in: run.rows).map { StoreScan.Piece(table: run.table, rows: $0) }
    }
    try addToHead(pieces, of: view)
  }

  // MARK: From the head to segments

  /// Segments with fewer rows are merged.
  static let smallSegmentRows = 1 << 18

  /// The live rows of the head.
  var draft: SegmentDraft {
    var (rows, runs): (RowNumbers, [RowRun]) = (RowNumbers(), [])
    for table in lines.indices {
      let first = rows.count
      select(table, into: &rows)
      if rows.count > first { runs.append(RowRun(table: table, rows: first..<rows.count)) }
    }
    return SegmentDraft(columns: columns, rows: rows.all, runs: runs)
  }

  /// - Parameter written: segments with the present columns.
  func add(_ written: [Segment]) { add(views: written.map { SegmentView($0, fileColumns: Array(columns.indices)) }) }

  func add(views: [SegmentView]) {
    segments += views
    segments.sort { $0.times.lowerBound < $1.times.lowerBound }
  }
}
