import WeirHost
import WeirRuntime
import WeirTables

/// Joins each row of either input at once with what has come by the other one for its key.
final class SnapshotJoinCore: SavedCore {
  struct Options {
    /// For each input whether rows meet all of its rows, not the latest one of a key only.
    var keepsDuplicates: [Bool]
    /// Leaves out rows that meet none.
    var isInner: Bool
  }

  /// Rows of both inputs that belong together; -1 for none.
  private struct Pairs {
    var own: [Int] = []
    var other: [Int] = []
    var ownTimes: [Int64] = []
    var otherTimes: [Int64] = []
  }

  let resultColumns: [Vector]
  let metricCount: Int
  let leadingColumnCount: Int
  private let tables: JoinTables
  private let options: Options
  private let metrics: PairMetrics
  private var groups: JoinGroups
  private var sides: [JoinSide]

  /// - Parameter tables: with time columns, or else the times at which rows come are given out.
  init(_ metrics: [CodeObject], of tables: JoinTables, _ options: Options, in session: SessionContext) throws {
    self.tables = tables
    self.options = options
    self.metrics = try PairMetrics(metrics, of: tables, in: session)
    groups = try JoinGroups(tables)
    sides = try tables.shapes.map { try JoinSide(like: $0, garbageSize: SnapshotJoinCore.garbageSize) }
    let times = try (0...1).map { input in
      try tables.sides[input].time == nil ? Vector.empty(.timestamp) : tables.timeColumn(ofInput: input)
    }
    resultColumns = tables.keyColumns + times + self.metrics.columns
    leadingColumnCount = tables.keyColumns.count + 2
    metricCount = self.metrics.columns.count
  }

  /// Rows that later ones have replaced.
  private static let garbageSize = 5000

  var groupCount: Int { groups.count }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    try sides[input].collectGarbage()
    let ids = try groups.ids(of: rows, input: input)
    for side in sides.indices { sides[side].makeQueues(groups.count) }
    let batch =
      try tables.sides[input].time != nil
      ? JoinBatch(rows, groups: ids, time: tables.sides[input].time)
      : JoinBatch(rows, groups: ids, at: clock.localNanoseconds() / 1_000_000)
    try give(try pairs(batch, input), rows, input, results)
    try sides[input].append(rows, to: ids, groups: ids, times: batch.times)
    guard !options.keepsDuplicates[input] else { return }
    for group in ids { sides[input].drop(before: sides[input].queues[group].count - 1, in: group) }
  }

  // MARK: Snapshots

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    try groups.encode(into: &writer)
    for side in sides { try side.encode(into: &writer) }
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.decode(&reader)
    for side in sides.indices { try sides[side].decode(&reader) }
  }

  private func pairs(_ batch: JoinBatch, _ input: Int) throws -> Pairs {
    var pairs = Pairs()
    for (row, group) in batch.groups.enumerated() {
      try Interruption.check(atRow: row)
      let queue = sides[1 - input].queues[group]
      let matches = groups.canMatch[group] ? queue.indices : 0..<0
      if matches.isEmpty, options.isInner { continue }
      for offset in 0..<max(matches.count, 1) {
        let other = matches.isEmpty ? nil : queue.entries[matches.lowerBound + offset]
        pairs.other.append(other?.row ?? -1)
        pairs.otherTimes.append(other?.time ?? .null)
        pairs.own.append(row)
        pairs.ownTimes.append(batch.times[row])
      }
    }
    return pairs
  }

  private func give(_ pairs: Pairs, _ rows: TableSnapshot, _ input: Int, _ results: EngineResults) throws {
    guard !pairs.own.isEmpty else { return }
    let own = ChosenRows(columns: rows.columns, rows: pairs.own)
    let other = ChosenRows(columns: sides[1 - input].columns, rows: pairs.other)
    let (left, right) = input == 0 ? (own, other) : (other, own)
    let times = input == 0 ? [pairs.ownTimes, pairs.otherTimes] : [pairs.otherTimes, pairs.ownTimes]
    // The input that brought the rows has their keys in any case.
    let keys = try zip(tables.sides[input].keys, tables.keyColumns).map { key, model in
      try SnapshotJoinCore.converted(try own.column(key), like: model)
    }
    let timeColumns = try (0...1).map { side in
      try tables.sides[side].time.map { try (side == 0 ? left : right).column($0) }
        ?? FixedVector.moments(times[side], .timestamp)
    }
    try metrics.add(left, right, BatchGroups(rowCount: pairs.own.count), after: keys + timeColumns, to: results)
  }

  private static func converted(_ column: Vector, like model: Vector) throws -> Vector {
    guard column.type != model.type || column.scale != model.scale else { return column }
    return try column.cast(to: model.type, scale: model.scale)
  }
}

extension FixedVector {
  /// - Parameters:
  ///   - values: in the unit of the type.
  ///   - type: of eight bytes.
  static func moments(_ values: [Int64], _ type: ElementType) throws -> Vector {
    let result = try FixedVector(type, count: values.count)
    let target = result.pointer(Int64.self)
    for (row, value) in values.enumerated() { target[row] = value }
    return result
  }
}
