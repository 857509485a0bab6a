import WeirHost
import WeirTables

/// The rows of one virtual table: a row for each timestamp of any of its inputs, with null where an input has none.
struct AlignedRows: @unchecked Sendable {
  // Unchecked: nothing in it changes.

  /// Ascending ticks.
  let times: Vector
  private var values: [Int: Vector] = [:]
  private let snapshot: SeriesSnapshot
  private let table: Int

  /// - Parameter rows: those of each input, in the order of their time.
  init(
    of table: Int, in snapshot: SeriesSnapshot, _ inputs: [VirtualSnapshot.Input], _ rows: [SeriesSource.Rows]
  ) throws {
    self.snapshot = snapshot
    self.table = table
    let ticks = rows.map { $0.columns[0].words }
    let all = try Self.union(ticks[...])
    times = try FixedVector(words: all)
    for (index, input) in inputs.enumerated() {
      try Interruption.check()
      let positions = ticks[index].count == all.count ? nil : Self.positions(of: all, in: ticks[index])
      for (target, source) in input.columns {
        let column = rows[index].columns[source]
        values[target] = try positions.map { try column.gather($0) } ?? column
      }
    }
  }

  var count: Int { times.count }

  /// A column of the virtual table's source.
  func column(_ index: Int) throws -> Vector {
    switch snapshot.columns[index] {
    case .stored(0, _): times
    case .stored(_, let column): try values[index] ?? Vector.repeating(.null, column.type.form, count: count)
    case .tag(let place): try snapshot.childColumns[place].gather([Int](repeating: table, count: count))
    case .missing(let form): try Vector.repeating(.null, form, count: count)
    }
  }

  /// Merges ascending lists by halves, so that many inputs cost a logarithm.
  private static func union(_ lists: ArraySlice<[Word]>) throws -> [Word] {
    guard lists.count > 1 else { return lists.first ?? [] }
    let middle = lists.startIndex + lists.count / 2
    let (left, right) = (try union(lists[..<middle]), try union(lists[middle...]))
    if left == right { return left }
    try BufferPool.checkRoom(elements: left.count + right.count)
    var all: [Word] = []
    all.reserveCapacity(left.count + right.count)
    var (first, second) = (0, 0)
    while first < left.count, second < right.count {
      let next = min(left[first], right[second])
      all.append(next)
      if left[first] == next { first += 1 }
      if right[second] == next { second += 1 }
    }
    return all + left[first...] + right[second...]
  }

  /// For each of some ascending times its index in an ascending list; -1 where that lacks it.
  static func positions(of times: [Word], in list: [Word]) -> [Int] {
    var next = 0
    return times.map { time in
      while next < list.count, list[next] < time { next += 1 }
      return next < list.count && list[next] == time ? next : -1
    }
  }
}

/// Virtual tables as a source. Each is one part, whose rows are aligned when it is opened.
struct VirtualScan: RowSource, @unchecked Sendable {
  // Unchecked: nothing that it reads changes.

  private let snapshot: SeriesSnapshot
  private let parts: [(table: Int, inputs: [VirtualSnapshot.Input], readers: [SourceReader])]

  /// - Parameter tables: ascending ordinals of children; nil for all tables of the snapshot.
  init(
    _ snapshot: SeriesSnapshot, _ virtual: VirtualSnapshot, used: Set<Int>, ticks: ClosedRange<Int64>, tables: [Int]?
  ) throws {
    self.snapshot = snapshot
    parts = try (tables ?? snapshot.tables).map { table in
      try Interruption.check()
      let inputs = try virtual.inputs(of: table, snapshot.columns, used: used)
      let readers = try inputs.map { input in
        SourceReader(
          try input.source.parts(input.used, ticks: ticks, tables: [input.table]), of: input.source, input.used)
      }
      return (table, inputs, readers)
    }
  }

  var count: Int { parts.count }

  /// An upper bound: inputs may share timestamps.
  func rowCount(of part: Int) -> Int { parts[part].readers.reduce(0) { $0 + $1.parts.rowCount } }

  func open(_ part: Int) throws -> any PartitionRows {
    let (table, inputs, readers) = parts[part]
    let rows = try AlignedRows(of: table, in: snapshot, inputs, try readers.map { try $0.rows() })
    let runs = rows.count == 0 ? [] : [RowRun(table: table, rows: 0..<rows.count)]
    return ComputedRows(rowCount: rows.count, runs: runs) { try rows.column($0) }
  }
}
