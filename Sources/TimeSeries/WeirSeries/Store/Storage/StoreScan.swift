import WeirHost
import WeirStorage
import WeirTables

/// Some rows of a snapshot, in parts that are read one at a time. Several threads may read parts at once.
struct StoreScan {
  /// Rows of a segment, or indices in the row numbers of the head.
  typealias Piece = RowRun

  enum Origin {
    case segment(SegmentFile, fileColumns: [Int?])
    case head([Vector], RowNumbers)
  }

  /// Pieces of one origin, by ascending table.
  struct Part {
    let origin: Int
    var pieces: [Piece]
    /// Only in a scan of ends: the number of rows that each piece stands for.
    var weights: [Int] = []
    /// Only in a scan of ends: the stored time of each piece.
    var times: [Int64] = []

    var rowCount: Int { pieces.reduce(0) { $0 + $1.rows.count } }
  }

  /// The stored times that are wanted, divided by expiry; nil for none.
  struct Times {
    let live: ClosedRange<Int64>?
    /// The expired times, of which only the rows in `RowStore.shownExpiredRows` are read.
    let expired: ClosedRange<Int64>?
    /// A narrower range for each table of the scan, by ascending table; empty where all have the same.
    var ofTables: [TableTimes] = []
    /// Whether no table has two rows at one time.
    var areUnique = false
    private let wanted: ClosedRange<Int64>
    private let firstLive: Int64
    private let partition: RetainedPartition?

    init(_ wanted: ClosedRange<Int64>, expiredBefore first: Int64, in partition: RetainedPartition? = nil) {
      self.wanted = wanted
      self.partition = partition
      firstLive = first
      live = first <= wanted.upperBound ? max(first, wanted.lowerBound)...wanted.upperBound : nil
      expired = wanted.lowerBound < first ? wanted.lowerBound...min(first - 1, wanted.upperBound) : nil
    }

    func narrowed(to table: Int) -> Times {
      guard !ofTables.isEmpty || partition != nil else { return self }
      let own = ofTables.isEmpty ? wanted : ofTables[ofTables.partitionPoint(where: { $0.table < table })].times
      guard let partition, !partition.tables.contains(table) else { return Times(own, expiredBefore: firstLive) }
      return Times(own, expiredBefore: partition.firstTimeOfOthers)
    }
  }

  /// The tables whose expired rows the query of a trigger reads. A flush may have removed those of other tables.
  final class RetainedPartition: Sendable {
    let tables: Set<Int>
    /// Rows of other tables before this stored time have expired.
    let firstTimeOfOthers: Int64

    init(_ tables: [Int], firstTimeOfOthers: Int64) {
      self.tables = Set(tables)
      self.firstTimeOfOthers = firstTimeOfOthers
    }
  }

  private(set) var origins: [Origin] = []
  private(set) var parts: [Part] = []
  private let types: [StoredType]

  /// Whether the parts give the rows table by table, in the order of their keys.
  var isOrdered: Bool { origins.count <= 1 }

  /// - Parameter tables: ascending ordinals.
  init(_ store: StoreSnapshot, tables: [Int], times: Times, _ threads: any Threads) throws {
    types = store.head.map(StoredType.init(of:))
    try StoreScan.forEachSegment(of: store, tables, times, threads) { view, index, runs in
      add(.segment(index.file, fileColumns: view.fileColumns), runs.map { $0.piece })
    }
    var (rows, pieces): (RowNumbers, [Piece]) = (RowNumbers(), [])
    for table in tables {
      try Interruption.check()
      let first = rows.count
      store.select(table, times, into: &rows)
      if rows.count > first { pieces.append(Piece(table: table, rows: first..<rows.count)) }
    }
    add(.head(store.head, rows), pieces)
  }

  private typealias FoundPiece = (piece: Piece, run: SegmentIndex.Run)

  /// The tables that one thread searches at a time.
  private static let searchedTablesMax = 64

  private static func forEachSegment(
    of store: StoreSnapshot, _ tables: [Int], _ wanted: Times, _ threads: any Threads,
    _ body: (SegmentView, SegmentIndex, [FoundPiece]) throws -> Void
  ) throws {
    guard let times = wanted.live else { return }
    for view in store.segments where view.times.overlaps(times) {
      try Interruption.check()
      let ranges = wanted.ofTables
      let tables = ranges.isEmpty ? tables : ranges.filter { store.mayHaveRows($0, in: view) }.map(\.table)
      if tables.isEmpty { continue }
      let index = try view.segment.index()
      // Finding a time inside of a run decodes a block, which is worth several threads.
      let isWhole = times.contains(view.times.lowerBound) && times.contains(view.times.upperBound)
      let size = isWhole ? max(1, tables.count) : searchedTablesMax
      var found: [FoundPiece] = []
      try threads.mapInWaves((tables.count + size - 1) / size) { chunk -> [FoundPiece] in
        var cursor = SegmentIndex.Cursor(index)
        var own: [FoundPiece] = []
        for table in tables[chunk * size..<min(tables.count, (chunk + 1) * size)] {
          guard let run = index.run(of: table) else { continue }
          for rows in view.liveRows(in: try cursor.rows(of: run, wanted: wanted)) {
            own.append((Piece(table: table, rows: rows), run))
          }
        }
        return own
      } take: { chunks in
        for chunk in chunks { found += chunk }
      }
      try body(view, index, found)
    }
  }

  private mutating func add(_ origin: Origin, _ pieces: [Piece]) {
    guard !pieces.isEmpty else { return }
    origins.append(origin)
    var room = 0
    for piece in pieces {
      var start = piece.rows.lowerBound
      while start < piece.rows.upperBound {
        if room == 0 {
          parts.append(Part(origin: origins.count - 1, pieces: []))
          room = ColumnSlices.partRows
        }
        let end = min(piece.rows.upperBound, start + room)
        parts[parts.count - 1].pieces.append(Piece(table: piece.table, rows: start..<end))
        (room, start) = (room - (end - start), end)
      }
    }
  }

  // MARK: Leaving rows out

  func parts(of origin: Int) -> ArraySlice<Part> {
    parts[parts.partitionPoint(where: { $0.origin < origin })..<parts.partitionPoint(where: { $0.origin <= origin })]
  }

  /// Leaves some rows out. Parts are joined but never cut, so no block is decoded more often than before.
  /// - Parameter rows: ascending and disjoint ranges for each origin.
  /// - Precondition: it is no scan of ends.
  mutating func remove(_ rows: [[Range<Int>]]) {
    guard rows.contains(where: { !$0.isEmpty }) else { return }
    var (kept, keptRowCount): ([Part], Int) = ([], 0)
    for origin in origins.indices {
      var removed: ArraySlice<Range<Int>> = rows[origin][...]
      for var part in parts(of: origin) {
        precondition(part.weights.isEmpty, "the rows of a scan of ends stand for others")
        var pieces: [Piece] = []
        for piece in part.pieces {
          var start: Int = piece.rows.lowerBound
          while let next = removed.first, next.lowerBound < piece.rows.upperBound {
            if start < next.lowerBound { pieces.append(Piece(table: piece.table, rows: start..<next.lowerBound)) }
            start = max(start, next.upperBound)
            guard next.upperBound <= piece.rows.upperBound else { break }
            removed.removeFirst()
          }
          if start < piece.rows.upperBound {
            pieces.append(Piece(table: piece.table, rows: start..<piece.rows.upperBound))
          }
        }
        part.pieces = pieces
        let rowCount: Int = part.rowCount
        if kept.last?.origin == origin, keptRowCount + rowCount <= ColumnSlices.partRows {
          kept[kept.count - 1].pieces += pieces
          keptRowCount += rowCount
        } else if rowCount > 0 {
          kept.append(part)
          keptRowCount = rowCount
        }
      }
    }
    parts = kept
  }

  // MARK: First rows

  /// Leaves out the blocks of segments that have none of the first `count` rows in the order of a column.
  ///
  /// A block that is scanned whole has a row with its best value. So the best values of `count` such blocks are a bound
  /// that every wanted row reaches.
  mutating func keepFirstRows(_ count: Int, by column: Int, isDescending: Bool, nullsFirst: Bool) {
    typealias Block = (piece: Piece, bounds: SegmentFile.Bounds?)
    var blocks = [[Block]](repeating: [], count: origins.count)
    func best(_ bounds: SegmentFile.Bounds) -> Double { isDescending ? bounds.greatest : -bounds.least }
    var certain: [Double] = []
    for part in parts {
      guard case .segment(let file, let fileColumns) = origins[part.origin], let place = fileColumns[column] else {
        blocks[part.origin] += part.pieces.map { ($0, nil) }
        continue
      }
      for piece in part.pieces {
        for number in piece.rows.lowerBound / SegmentFile.blockRows...(piece.rows.upperBound - 1)
          / SegmentFile.blockRows
        {
          let whole = number * SegmentFile.blockRows..<(number + 1) * SegmentFile.blockRows
          let (rows, bounds) = (piece.rows.clamped(to: whole), file.bounds(column: place, block: number))
          if rows == whole, let bounds { certain.append(best(bounds)) }
          blocks[part.origin].append((Piece(table: piece.table, rows: rows), bounds))
        }
      }
    }
    guard certain.count >= count else { return }
    let (bound, all) = (certain.sorted(by: >)[count - 1], origins)
    (origins, parts) = ([], [])
    for (origin, blocks) in zip(all, blocks) {
      let kept = blocks.filter {
        $0.bounds.map { best($0) >= bound || ($0.hasNull && (nullsFirst || bound.isInfinite)) } ?? true
      }
      add(origin, kept.map(\.piece))
    }
  }

  // MARK: Ends

  /// One row of a table.
  private struct End {
    let origin: Int
    let row: Int
    let time: Int64
  }

  /// A scan of the first and the last row of each table, whose weights add up to the number of its rows.
  /// Where the time alone is not the key, they are any of the rows at the first and the last time.
  init(endsOf store: StoreSnapshot, tables: [Int], times: Times) throws {
    types = store.head.map(StoredType.init(of:))
    var ends: [Int: (first: End, last: End, count: Int)] = [:]
    func note(_ table: Int, _ first: End, _ last: End, count: Int) {
      let known = ends[table] ?? (first, last, 0)
      ends[table] = (
        first.time < known.first.time ? first : known.first, last.time > known.last.time ? last : known.last,
        known.count + count
      )
    }
    var origins: [Origin] = []
    try StoreScan.forEachSegment(of: store, tables, times, SerialThreads()) { view, index, found in
      var cursor = SegmentIndex.Cursor(index)
      for (piece, run) in found {
        func end(_ row: Int) throws -> End {
          let known = row == run.rows.first ? run.times.lowerBound : row == run.rows.last ? run.times.upperBound : nil
          return End(origin: origins.count, row: row, time: try known ?? cursor.time(of: row))
        }
        note(piece.table, try end(piece.rows.lowerBound), try end(piece.rows.upperBound - 1), count: piece.rows.count)
      }
      origins.append(.segment(index.file, fileColumns: view.fileColumns))
    }
    var headRows: [Int] = []
    for table in tables {
      guard let (first, last, count) = store.ends(of: table, times) else { continue }
      let found = [first, last].enumerated().map {
        End(origin: origins.count, row: headRows.count + $0, time: store.time(of: $1))
      }
      note(table, found[0], found[1], count: count)
      headRows += [first, last]
    }
    self.origins = origins + [.head(store.head, RowNumbers(headRows))]
    parts = self.origins.indices.map { Part(origin: $0, pieces: []) }
    for (table, (first, last, count)) in ends.sorted(by: { $0.key < $1.key }) {
      for (end, weight) in [(first, count - 1), (last, 1)] where weight > 0 {
        parts[end.origin].pieces.append(Piece(table: table, rows: end.row..<end.row + 1))
        parts[end.origin].weights.append(weight)
        parts[end.origin].times.append(end.time)
      }
    }
    parts.removeAll { $0.pieces.isEmpty }
  }

  // MARK: Reading

  /// A column of the store in the rows of a part. Integers may come as LONG, and FLOAT as DOUBLE.
  func column(_ column: Int, of part: Part) throws -> Vector {
    switch origins[part.origin] {
    case .segment(let file, let fileColumns):
      guard let place = fileColumns[column] else { return try types[column].nulls(count: part.rowCount) }
      if column == 0, !part.times.isEmpty, file.summaries != nil, Shortcut.summaries.isOn {
        // The index has given these times, so counting the rows of whole tables decodes no block.
        let times = try FixedVector(types[0].element, count: part.times.count)
        times.pointer(Int64.self).update(from: part.times, count: part.times.count)
        return times
      }
      return try file.read(column: place, rows: part.pieces.map { $0.rows }, isWidened: true)
    case .head(let columns, let rows):
      guard part.weights.isEmpty, let first = part.pieces.first, let last = part.pieces.last else {
        return try columns[column].gather(part.pieces.map { rows[$0.rows.lowerBound] })
      }
      return try rows.elements(of: columns[column], at: first.rows.lowerBound..<last.rows.upperBound)
    }
  }
}
