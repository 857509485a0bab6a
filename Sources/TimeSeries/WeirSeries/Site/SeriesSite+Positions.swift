import Synchronization
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

// The changes of rows by pipelines. Each is one record of the journal together with its position.
extension SeriesSite {
  /// Commits effects, unless they repeat a change of an earlier run. The streams that they feed have no part in the
  /// round, because the journal of this site repeats their work.
  func commit(_ effects: [SeriesEffect], in round: WriteRound) throws -> Int {
    var all: [SeriesEffect] = effects
    var rows: [Vector] = []
    var changed: SeriesPath?
    for effect in effects {
      switch effect {
      case .insert(let inserted):
        rows += inserted.rows.columns
        changed = changed ?? inserted.path
      case .delete(let path, _), .addSegments(let path, _, _): changed = changed ?? path
      case .stream: return try WriteRound.acting(in: nil) { try commit(effects) }
      default: break
      }
    }
    if let store = changed.flatMap({ found($0)?.store }), let changed, let journal = try journalForWriting() {
      try round.willChange(self)
      var mark: WriteMark = try round.mark(for: store, adding: rows.isEmpty ? nil : rows)
      mark.writer = writer(mark.writer, of: changed)
      guard !round.repeats(mark, in: positions.withLock { $0 }) else { return 0 }
      all.append(.positions(WritePositions(mark)))
      round.journal?.noteUnsynced(journal.syncing, sync: journal.syncing.run)
    }
    return try WriteRound.acting(in: nil) { try commit(all) }
  }

  /// Writes the record of a store's last row with its position, in a new round.
  func append(
    _ record: SingleRowRecord, row: Int, of store: RowStore, in round: WriteRound, to journal: SeriesJournal
  ) throws {
    try round.willChange(self)
    var mark: WriteMark = try round.mark(for: store, adding: store.columns.map { $0.slice(row, 1) })
    mark.writer ^= record.tableKey
    var encoder: ByteEncoder = ByteEncoder()
    encoder.reserveCapacity(record.bytes.count + 64)
    encoder.add(record.bytes)
    WritePositions(mark).encode(into: &encoder)
    try encoder.bytes.withUnsafeBytes { try journal.append($0) }
    positions.withLock { $0.add(mark) }
    round.journal?.noteUnsynced(journal.syncing, sync: journal.syncing.run)
  }

  /// The number of a writer in `positions`. The children of a super table share it.
  func writer(_ writer: UInt64, of path: SeriesPath) -> UInt64 {
    var table: SeriesPath = path
    if case .table(let child)? = found(path), let family = child.family { table = SeriesPath(family) }
    return writer ^ WriteMark.key(table.description)
  }
}
