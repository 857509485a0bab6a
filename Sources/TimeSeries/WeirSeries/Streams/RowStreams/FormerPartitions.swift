import WeirLog
import WeirTables

/// The partitions to which a stream without windows or contested places has written the rows of retagged tables.
///
/// Most such rows follow from `RowLedger.formerTags`. The others came after the change, with an earlier timestamp.
struct FormerPartitions {
  fileprivate struct Row: Hashable {
    let time: Int64
    let table: Word
    let second: Scalar
  }

  /// The key of the partition of each of those other rows, which its tags may follow.
  private var keys: [Row: [Scalar]] = [:]
  /// The late rows that have failed the conditions of the query, and so have no partition.
  private var rejected: Set<Row> = []

  /// The rows that lie among those from before a change of tags, with their indices.
  private static func affected(_ rows: SeriesSource.Rows, of source: StreamSource) -> [(index: Int, row: Row)] {
    guard !source.ledger.formerTags.isEmpty else { return [] }
    return rows.ticks.enumerated().compactMap { index, time in
      guard source.ledger.tags(at: time, of: rows.tables[index]) != nil else { return nil }
      let second: Scalar = source.source.hasSecondKey ? Scalar(rows.columns[1], at: index) : .null
      return (index, Row(time: time, table: rows.tables[index], second: second))
    }
  }

  /// Notes rows that come now. They count as rejected unless `add` follows.
  mutating func receive(_ rows: SeriesSource.Rows, of source: StreamSource) {
    for (_, row) in Self.affected(rows, of: source) where keys[row] == nil { rejected.insert(row) }
  }

  /// Notes rows that are written now.
  mutating func add(_ rows: SeriesSource.Rows, of source: StreamSource, key: (_ index: Int) -> [Scalar]) {
    for (index, row) in Self.affected(rows, of: source) {
      keys[row] = key(index)
      rejected.remove(row)
    }
  }

  /// By the indices of the noted rows: whether they have met the conditions.
  func verdicts(among rows: SeriesSource.Rows, of source: StreamSource) -> [Int: Bool] {
    Self.affected(rows, of: source).reduce(into: [:]) {
      $0[$1.index] = keys[$1.row] != nil ? true : rejected.contains($1.row) ? false : nil
    }
  }

  /// The keys that `add` has noted, by the indices of their rows.
  func noted(among rows: SeriesSource.Rows, of source: StreamSource) -> [Int: [Scalar]] {
    Self.affected(rows, of: source).reduce(into: [:]) { $0[$1.index] = keys[$1.row] }
  }

  /// Forgets rows that go.
  mutating func remove(_ rows: SeriesSource.Rows, of source: StreamSource) {
    for (_, row) in Self.affected(rows, of: source) {
      keys[row] = nil
      rejected.remove(row)
    }
  }

  mutating func removeAll(where isRemoved: (_ time: Int64, _ table: Word) -> Bool) {
    keys = keys.filter { !isRemoved($0.key.time, $0.key.table) }
    rejected = rejected.filter { !isRemoved($0.time, $0.table) }
  }

  func save(_ encoder: inout ByteEncoder) {
    encoder.add(UInt64(keys.count))
    for (row, key) in keys {
      row.save(&encoder)
      encoder.add(scalars: key)
    }
    if !rejected.isEmpty { encoder.add(Array(rejected)) }
  }

  mutating func restore(_ decoder: inout ByteDecoder) throws {
    for _ in 0..<(try decoder.count()) {
      let row = try Row(saved: &decoder)
      keys[row] = try decoder.scalars()
    }
    if !decoder.isAtEnd { rejected = Set(try decoder.states(Row.self)) }
  }
}

extension FormerPartitions.Row: SavedState {
  init(saved decoder: inout ByteDecoder) throws {
    self.init(time: try decoder.number(), table: try decoder.number(), second: try decoder.scalar())
  }

  func save(_ encoder: inout ByteEncoder) {
    encoder.add(time)
    encoder.add(table)
    encoder.add(second)
  }
}
