import WeirLog
import WeirTables

/// The differences between the rows of a table and the rows that a stream has counted.
///
/// A stream evicts closed windows and reads their rows back from the table when one changes. That gives the same state
/// only if the stream knows for which keys the table is no witness: rows that came before the stream or that it
/// ignored, and rows whose tags have changed. Such a key is *marked*. What the stream has counted for a marked key
/// stays in its state (`PartitionState.keptEntries`), and the row of the table is skipped.
final class RowLedger {
  struct Key: Hashable {
    let time: Int64
    let table: Word
    /// See `RowStamp.second`.
    var second: Word = 0

    /// For nested windows, whose other marks mean ignored rows: `second` of a row that `markCounted` has seen.
    static let counted = Word.min
  }

  /// The tags that a table had when the rows up to a tick came.
  struct FormerTags {
    let lastTick: Int64
    /// One for each tag of the stream's source.
    let values: [Scalar]
  }

  /// By table: its keys up to this tick are marked, because it had those rows before the stream.
  private var earlierTicks: [Int64] = []
  /// By table: its keys in these ranges are marked, because they came during a pause that was not treated.
  private var untreatedTicks: [Word: [ClosedRange<Int64>]] = [:]
  private var marks: Set<Key> = []
  /// By table, the oldest first.
  private(set) var formerTags: [Word: [FormerTags]] = [:]
  /// No later key is marked.
  private(set) var lastMarkedTick = Int64.min
  /// No later row has had other tags.
  private(set) var lastRetaggedTick = Int64.min
  /// After a rebuild: windows that start before it have lost rows to expiry, and are not written.
  var firstStart = Int64.min
  /// The first tick that had not expired at the present step. It is not saved.
  var expiry = Int64.min

  var byteCount: Int { earlierTicks.count * 8 + marks.count * 2 * MemoryLayout<Key>.stride }
  var hasUntreatedRows: Bool { !untreatedTicks.isEmpty }

  /// The number of marks up to which late rows are marked. A late row without a mark counts if its window is read back.
  private static let lateMarksMax = 1 << 17

  func hasRoom(forLateRows count: Int) -> Bool { marks.count + count <= Self.lateMarksMax }

  // MARK: Reading

  func isMarked(_ key: Key) -> Bool {
    key.time <= lastMarkedTick && (key.time <= earlierTick(of: key.table) || isUntreated(key) || marks.contains(key))
  }

  /// - Parameter row: begins with its `RowStamp`.
  func isMarked(_ row: UnsafePointer<Word>) -> Bool { isMarked(Key(time: row[0], table: row[1], second: row[2])) }

  /// Whether `mark` was called for a key.
  func hasOwnMark(_ key: Key) -> Bool { marks.contains(key) }

  func hasOwnMark(in times: Range<Int64>) -> Bool {
    times.lowerBound <= lastMarkedTick && marks.contains { times.contains($0.time) }
  }

  /// The times of the keys of a table for which `mark` was called, up to a tick.
  func ownMarks(of table: Word, through tick: Int64) -> Set<Int64> {
    Set(marks.filter { $0.table == table && $0.time <= tick }.map(\.time))
  }

  /// Whether rows of some tables may count under other tags than their present ones.
  func mayHaveMovedRows(of tables: Set<Word>) -> Bool {
    tables.contains { formerTags[$0] != nil } || marks.contains { tables.contains($0.table) }
  }

  func isUntreated(_ key: Key) -> Bool { untreatedTicks[key.table]?.contains { $0.contains(key.time) } == true }

  func earlierTick(of table: Word) -> Int64 { table < earlierTicks.count ? earlierTicks[Int(table)] : .min }

  /// The tags under which an unmarked row was counted; nil for the present ones.
  func tags(at time: Int64, of table: Word) -> [Scalar]? {
    time <= lastRetaggedTick ? formerTags[table]?.first { time <= $0.lastTick }?.values : nil
  }

  /// Visits the keys for which `mark` was called.
  func forEachMark(_ body: (Key) -> Void) { marks.forEach(body) }

  // MARK: Changes

  func mark(_ keys: some Sequence<Key>) {
    for key in keys {
      marks.insert(key)
      lastMarkedTick = max(lastMarkedTick, key.time)
    }
  }

  /// For nested windows: lets the rows from a tick on stay in `%%trows` when they expire, unlike other earlier rows.
  func markCounted(_ rows: SeriesSource.Rows, from first: Int64 = .min) {
    guard expiry > .min, max(first, rows.earliestTick) <= lastMarkedTick else { return }
    let keys: [Key] = rows.ledgerKeys(nil).filter { $0.time >= first && $0.time <= earlierTick(of: $0.table) }
    mark(keys.map { Key(time: $0.time, table: $0.table, second: Key.counted) })
  }

  /// Marks the keys of a table up to a tick.
  func markEarlier(through tick: Int64, of table: Int) {
    guard tick > earlierTick(of: Word(table)) else { return }
    earlierTicks += repeatElement(.min, count: max(0, table + 1 - earlierTicks.count))
    earlierTicks[table] = tick
    lastMarkedTick = max(lastMarkedTick, tick)
  }

  func markUntreated(_ ticks: ClosedRange<Int64>, of table: Int) {
    untreatedTicks[Word(table), default: []].append(ticks)
    lastMarkedTick = max(lastMarkedTick, ticks.upperBound)
  }

  func add(_ tags: FormerTags, of table: Int) {
    guard tags.lastTick > formerTags[Word(table)]?.last?.lastTick ?? .min else { return }
    formerTags[Word(table), default: []].append(tags)
    lastRetaggedTick = max(lastRetaggedTick, tags.lastTick)
  }

  /// Forgets the former tags and the single marks of some tables.
  func forget(_ tables: Set<Word>) {
    for table in tables { formerTags[table] = nil }
    removeMarks { tables.contains($0.table) }
  }

  func removeMarks(where isRemoved: (Key) -> Bool) {
    if marks.contains(where: isRemoved) { marks = marks.filter { !isRemoved($0) } }
  }

  func removeAll() {
    earlierTicks = []
    untreatedTicks = [:]
    marks = []
    formerTags = [:]
    lastMarkedTick = .min
    lastRetaggedTick = .min
    firstStart = .min
  }

  // MARK: Saving

  func save(_ encoder: inout ByteEncoder) {
    encoder.add(firstStart)
    encoder.add(words: earlierTicks)
    let untreated = untreatedTicks.sorted { $0.key < $1.key }
    encoder.add(words: untreated.flatMap { table, ranges in ranges.flatMap { [table, $0.lowerBound, $0.upperBound] } })
    let keys = marks.sorted { ($0.table, $0.time, $0.second) < ($1.table, $1.time, $1.second) }
    encoder.add(words: keys.flatMap { [$0.time, $0.table, $0.second] })
    encoder.add(UInt64(formerTags.values.joined().count))
    for (table, versions) in formerTags.sorted(by: { $0.key < $1.key }) {
      for tags in versions {
        encoder.add(UInt64(table))
        encoder.add(tags.lastTick)
        encoder.add(scalars: tags.values)
      }
    }
  }

  func restore(_ decoder: inout ByteDecoder) throws {
    removeAll()
    firstStart = try decoder.number()
    earlierTicks = try decoder.words()
    lastMarkedTick = earlierTicks.max() ?? .min
    for words in try decoder.records(width: 3) where words[1] <= words[2] {
      markUntreated(words[1]...words[2], of: Int(words[0]))
    }
    mark(try decoder.records(width: 3).map { Key(time: $0[0], table: $0[1], second: $0[2]) })
    for _ in 0..<(try decoder.count()) {
      let table = try decoder.count()
      add(FormerTags(lastTick: try decoder.number(), values: try decoder.scalars()), of: table)
    }
  }
}

/// A table of a stream's source, as it was when it was dropped or got other tags or sources.
struct TableState {
  let ordinal: Int
  /// Empty for a table that an earlier release has dropped.
  let name: String
  /// One for each tag of the stream's source.
  let tags: [Scalar]
  /// The time of its last row; `Int64.min` without rows.
  var lastTick: Int64
  /// The number of children that its super table had made by then.
  let memberCount: Int
}

extension StreamSource {
  var tables: [SeriesTable] { table.map { [$0] } ?? family?.children ?? [] }

  /// The indices of the tags among the columns, without `tbname`.
  var tagColumns: Range<Int> { source.valueCount..<source.columns.count - 1 }

  func state(of table: SeriesTable) -> TableState { state(of: table, tags: table.tags) }

  /// - Parameter values: one for each tag that the table has now.
  func state(of table: SeriesTable, tags values: [Scalar]) -> TableState {
    let tags = tagColumns.map { index -> Scalar in
      let column = source.columns[index]
      guard let place = table.tagColumns.index(of: column.name) else { return .null }
      return table.tagColumns[place].type.form == column.type.form ? values[place] : .null
    }
    return TableState(
      ordinal: table.ordinal, name: table.name, tags: tags, lastTick: table.lastTick ?? .min,
      memberCount: table.family?.members.count ?? 1)
  }

  /// One row for each of some tables, with its name and tags. The other columns are empty.
  func tagRows(of tables: [TableState]) throws -> SeriesSource.Rows {
    var columns = [Vector](repeating: try Vector.empty(.long), count: source.columns.count)
    for (tag, index) in tagColumns.enumerated() {
      columns[index] = try Vector.of(tables.map { $0.tags[tag] }, source.columns[index].type.form)
    }
    columns[columns.count - 1] = try StringVector(tables.map(\.name))
    return SeriesSource.Rows(columns: columns, tables: tables.map { Word($0.ordinal) })
  }

  /// Marks all rows that the tables have now, or those before a tick.
  func markStoredRows(before end: Int64 = .max) {
    for table in tables {
      if let last = table.lastTick { ledger.markEarlier(through: min(last, end - 1), of: table.ordinal) }
    }
  }

  /// The tags of a row; null for those that were not read.
  func tags(at row: Int, of rows: SeriesSource.Rows) -> [Scalar] {
    tagColumns.map { rows.columns[$0].count == rows.count ? Scalar(rows.columns[$0], at: row) : .null }
  }

  /// Stored rows with the tags under which they were counted.
  /// - Parameter late: by index, the tags of the rows that came after a change of tags with an earlier timestamp. An
  ///   empty list means the present ones.
  func withFormerTags(_ rows: SeriesSource.Rows, late: [Int: [Scalar]] = [:]) throws -> SeriesSource.Rows {
    guard rows.count > 0, rows.earliestTick <= ledger.lastRetaggedTick else { return rows }
    var former = zip(rows.ticks, rows.tables).map { ledger.tags(at: $0, of: $1) }
    for (row, tags) in late { former[row] = tags.count == tagColumns.count ? tags : nil }
    guard former.contains(where: { $0 != nil }) else { return rows }
    var rows = rows
    for (tag, index) in tagColumns.enumerated() where rows.columns[index].count == rows.count {
      let present = rows.columns[index]
      let values = former.indices.map { former[$0]?[tag] ?? Scalar(present, at: $0) }
      rows.columns[index] = try Vector.of(values, source.columns[index].type.form)
    }
    return rows
  }

  /// Leaves out the expired rows that a trigger has not counted. Only a flush decides whether the table has those.
  /// - Parameter windows: the partitions and times for which the rows were read.
  func withoutHidden(
    _ rows: SeriesSource.Rows, in windows: @autoclosure () -> [(partition: [Scalar], ticks: ClosedRange<Int64>)]
  ) throws -> SeriesSource.Rows {
    let expiry = ledger.expiry
    guard rows.count > 0, expiry > .min, rows.earliestTick < expiry else { return rows }
    guard let (encoder, countedKeys) = countedRows else {
      // Nested windows keep no rows, and a flush retains all rows of the outermost one.
      return try rows.selecting { time, table in
        guard time < expiry else { return true }
        guard !ledger.hasOwnMark(RowLedger.Key(time: time, table: table)) else { return false }
        return time > ledger.earlierTick(of: table)
          || ledger.hasOwnMark(RowLedger.Key(time: time, table: table, second: RowLedger.Key.counted))
      }
    }
    var counted: Set<RowLedger.Key> = []
    for (partition, ticks) in windows() where ticks.lowerBound < expiry {
      counted.formUnion(try countedKeys(partition, ticks.lowerBound...min(ticks.upperBound, expiry - 1)))
    }
    let keys = rows.ledgerKeys(encoder)
    var shown = rows
    try shown.keep(keys.indices.filter { keys[$0].time >= expiry || counted.contains(keys[$0]) })
    return shown
  }
}

extension SeriesSource.Rows {
  /// The rows of a stored table for whose timestamp and table a condition holds.
  func selecting(_ isKept: (_ time: Int64, _ table: Word) -> Bool) throws -> SeriesSource.Rows {
    let ticks = ticks
    let kept = ticks.indices.filter { isKept(ticks[$0], tables[$0]) }
    var rows = self
    if kept.count < count { try rows.keep(kept) }
    return rows
  }

  /// The keys of the rows of a stored table.
  /// - Parameter encoder: numbers the strings in the second column of the key; nil where the time alone is the key.
  func ledgerKeys(_ encoder: RowEncoder?) -> [RowLedger.Key] {
    var seconds: [Word]?
    if let encoder, let column = encoder.secondColumn.map({ columns[$0] }) {
      seconds = ValueForm(ofKey: column).words(of: column, encoder.pool)
    }
    return ticks.enumerated().map { RowLedger.Key(time: $1, table: tables[$0], second: seconds?[$0] ?? 0) }
  }
}
