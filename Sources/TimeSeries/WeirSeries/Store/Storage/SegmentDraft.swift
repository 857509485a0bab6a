import WeirHost
import WeirStorage
import WeirTables

/// Rows that become segments: table by table, in the order of their keys.
struct SegmentDraft {
  let columns: [Vector]
  let rows: [Int]
  /// For each table with rows, by ascending ordinal, its indices in `rows`.
  let runs: [RowRun]

  /// The files that one call of `write` makes at most. Rows that lie further apart share segments of a longer span.
  private static let spansMax = 64
  /// Decoding the summaries of a single block would take as long as decoding its rows.
  static let summarizedSegmentRowsMin: Int = SegmentFile.blockRows + 1
  /// A table with fewer rows in a segment shares its summaries with its neighbours, which saves room.
  private static let summarizedRowsMin: Int = 64

  /// Writes and syncs one segment file for each span of time.
  func write(span: Int64, into directory: SegmentDirectory) throws -> [Segment] {
    let writer = SegmentWriter(directory, for: .load)
    let written = try write(span: span, with: writer)
    try writer.finish()
    return written.compactMap(\.segment)
  }

  /// Gives a writer one segment for each span of time.
  func write(span: Int64, with writer: SegmentWriter) throws -> [NewSegment] {
    let usualSpan = span
    let column = columns[0]
    let times = column.pointer(Int64.self)
    var span = span
    var pieces = self.pieces(span: span)
    if pieces.count > Self.spansMax {
      var numbers = Set(pieces.keys)
      while numbers.count > Self.spansMax { (span, numbers) = (span * 2, Set(numbers.map { $0 / 2 })) }
      pieces = self.pieces(span: span)
    }
    let written = try pieces.sorted { $0.key < $1.key }.map { _, pieces in
      let isAll = pieces.reduce(0) { $0 + $1.rows.count } == rows.count
      let own = isAll ? rows : pieces.flatMap { rows[$0.rows] }
      let low = pieces.reduce(.max) { min($0, times[rows[$1.rows.lowerBound]]) }
      let high = pieces.reduce(.min) { max($0, times[rows[$1.rows.upperBound - 1]]) }
      let index = SegmentIndex.encode(pieces.map { ($0.table, $0.rows.count) }) { times[own[$0]] }
      let borders: [Int]? = own.count >= Self.summarizedSegmentRowsMin ? Self.borders(ofStretches: pieces) : nil
      return try writer.add(
        columns, rows: own, borders: borders, index: index, times: low...high, spanNumber: low / usualSpan)
    }
    return withExtendedLifetime(columns) { written }
  }

  /// The rows of a segment at which a table with summaries of its own begins or ends.
  private static func borders(ofStretches pieces: [RowRun]) -> [Int] {
    var (borders, first): ([Int], Int) = ([], 0)
    for piece in pieces {
      if piece.rows.count >= summarizedRowsMin {
        borders.append(first)
        borders.append(first + piece.rows.count)
      }
      first += piece.rows.count
    }
    return borders
  }

  /// The runs cut at the borders of spans, by the number of the span.
  private func pieces(span: Int64) -> [Int64: [RowRun]] {
    let column = columns[0]
    let times = column.pointer(Int64.self)
    var pieces: [Int64: [RowRun]] = [:]
    for run in runs {
      var first = run.rows.lowerBound
      while first < run.rows.upperBound {
        let number = times[rows[first]] / span
        let end = rows[first..<run.rows.upperBound].partitionPoint(where: { times[$0] / span == number })
        pieces[number, default: []].append(RowRun(table: run.table, rows: first..<end))
        first = end
      }
    }
    return pieces
  }
}

extension SegmentDraft {
  /// The rows of an insert, with the ordinals that its new children will get.
  /// - Parameter loaded: by table, the last time of the earlier parts of the same insert.
  /// - Returns: nil unless each row is later than all earlier rows of its table.
  init?(appending part: InsertPart, after loaded: [Int64]) throws {
    let (lines, count) = (part.store.lines, part.rows.count)
    let columns = try zip(part.rows.columns, part.store.columns).map { values, column in
      values.isIntegerColumn && column.isIntegerColumn
        ? values : try values.converted(to: column.type, scale: column.scale)
    }
    let column = columns[0]
    let (times, tables) = (column.pointer(Int64.self), part.tables)
    func table(_ row: Int) -> Int {
      let table = Int(tables[tables.count == 1 ? 0 : row])
      return table < 0 ? lines.count - 1 - table : table
    }
    var lastTimes = lines.map { $0.lastTime } + repeatElement(.min, count: part.newChildren.count)
    for (table, time) in loaded.enumerated() { lastTimes[table] = max(lastTimes[table], time) }
    var places = [Int](repeating: 0, count: lastTimes.count)
    for row in 0..<count {
      let table = table(row)
      guard times[row] > lastTimes[table] else { return nil }
      lastTimes[table] = times[row]
      places[table] += 1
    }
    var runs: [RowRun] = []
    for table in places.indices where places[table] > 0 {
      let first = runs.last?.rows.upperBound ?? 0
      runs.append(RowRun(table: table, rows: first..<first + places[table]))
      places[table] = first
    }
    try BufferPool.checkRoom(rowNumbers: count)
    let rows = [Int].build(count) { rows in
      for row in 0..<count {
        let table = table(row)
        rows[places[table]] = row
        places[table] += 1
      }
    }
    self.init(columns: columns, rows: rows, runs: runs)
  }
}
