import WeirStorage
import WeirTables

/// One query or other read of stored tables in a round of a pipeline. The journal records its answer, because a replay
/// finds tables that already have the later writes of the pipeline.
///
///     return try RecordedRead(in: round, owner: nil) { key }.answer(in: session) { try query() }
///     // In `query`, for each table:
///     session.read?.note(table)
///
/// A stream table only grows, so its answer is the offset of its end, and a replay hides the later rows. For any other
/// table the answer is the value of the whole read.
package final class RecordedRead {
  /// Larger values are not recorded.
  package static let bytesMax: Int = 64 << 20

  /// The locals of the frame of a query. Its subqueries in that frame are parts of this read.
  let owner: UnsafeMutablePointer<Cell>?
  private let round: WriteRound
  private let describe: () -> UInt64
  /// It is nil in a round without a journal.
  private lazy var key: UInt64? = round.nextKey(ofRead: describe())
  private var tables: [ObjectIdentifier] = []
  private var streamEnds: [(table: Table, offset: Int)] = []

  /// - Parameter describe: returns a hash of the read's text and arguments. A replay that reads something else thus
  ///   gets no recorded answer.
  init(in round: WriteRound, owner: UnsafeMutablePointer<Cell>?, _ describe: @escaping () -> UInt64) {
    self.round = round
    self.owner = owner
    self.describe = describe
  }

  /// Adds a table, or the site of the time-series tables, by the object that `WriteRound.mark` gets for it.
  package func note(_ table: AnyObject) {
    if !tables.contains(ObjectIdentifier(table)) { tables.append(ObjectIdentifier(table)) }
  }

  /// Adds a value if it is a stored table, but not a stream table.
  func note(_ value: borrowing Cell, in session: SessionContext) {
    if let table = value.recordedTable(in: session) { note(table) }
  }

  /// Returns the rows of a table as the earlier run has seen them; nil for the present ones.
  /// - Parameter present: is evaluated only for a stored stream table.
  func earlierRows(of table: Table, present: @autoclosure () -> TableSnapshot) -> TableSnapshot? {
    guard table.isStored else { return nil }
    guard table.kind.isStream else {
      if let sink = table.sink { note(sink) }
      return nil
    }
    let rows: TableSnapshot = present()
    let presentEnd: Int = rows.firstOffset + rows.rowCount
    if !streamEnds.contains(where: { $0.table === table }), let key {
      let own: UInt64 = key &+ UInt64(streamEnds.count + 1)
      streamEnds.append((table, round.end(ofStream: table.sink, at: presentEnd, as: own)))
    }
    guard round.history != .none, let end = streamEnds.first(where: { $0.table === table })?.offset, end < presentEnd
    else { return nil }
    return rows.ending(at: end)
  }

  /// Runs the read, and returns the recorded value if there is one. It records any other value.
  /// - Throws: what `body` throws, `.io` and `.interrupted`.
  func answer(in session: SessionContext, _ body: () throws -> Cell) throws -> Cell {
    let outer: RecordedRead? = exchange(&session.read, with: self)
    defer { session.read = outer }
    let value: Cell = try body()
    guard !tables.isEmpty, let key, let journal = round.journal else { return value }
    let recorded: [UInt8]? = round.note(key)
    guard recorded != nil || journal.recordsReads(of: tables), try value.isPlainData() else { return value }
    if let recorded {
      let header: [UInt8] = Array(recorded.prefix(SavedValue.headerBytes))
      let rest: [UInt8] = Array(recorded.dropFirst(SavedValue.headerBytes))
      return try SavedValue.decode(header: header, body: rest, in: "the journal of a pipeline", at: 0)
    }
    if try MemorySize.bytes(value) <= Self.bytesMax {
      try journal.add(read: try SavedValue.encode(value), of: tables, as: key, to: round.number)
    }
    return value
  }

  /// A hash of an argument that is the same in a replay. It looks only at the ends of columns, and not into objects
  /// that others may change.
  package static func digest(_ value: borrowing Cell) -> UInt64 {
    if let vector = value.vector { return vector.storage.isNested ? 0 : digest([vector]) }
    if let table = value.table { return table.isPrivate ? digest(table.unnotedSnapshot.columns) : 0 }
    return value.isMissing || value.isChain || value.isHeap && value.heapKind != .string ? 0 : WriteMark.key(value.text)
  }

  static func digest(_ columns: [Vector]) -> UInt64 {
    guard let count = columns.first?.count, count > 0 else { return 0 }
    let ends: UInt32 = WriteRound.checksum(of: columns.flatMap { [$0.slice(0, 1), $0.slice(count - 1, 1)] })
    return UInt64(ends) << 32 &+ UInt64(count)
  }
}

extension Table {
  var isStored: Bool { sink?.isDurable == true || isReplicated }
  fileprivate var isPrivate: Bool { kind == .regular && !isShared && sink == nil }
}

extension Cell {
  /// The object that stands for a stored table in a `RecordedRead`; nil for a stream table, and for other values.
  func recordedTable(in session: SessionContext) -> AnyObject? {
    if let table { return table.isStored && !table.kind.isStream ? table.sink : nil }
    guard heapKind == .resource else { return nil }
    return databaseTable ?? (object is any UnreadRowsSource || object is any UnreadRows ? session.timeSeries : nil)
  }

  /// Whether a copy can take its place. A script may write to a stored table that a tuple holds.
  func isPlainData() throws -> Bool {
    try ValueWalk.check()
    if let table { return try table.isPrivate && table.columns.allSatisfy { try Cell.vector($0).isPlainData() } }
    if let dictionary { return try !dictionary.isShared && Cell.vector(try dictionary.values).isPlainData() }
    if let tuple { return try (0..<tuple.count).allSatisfy { try tuple.cell(at: $0).isPlainData() } }
    return !isChain && ![.function, .code, .instance, .resource].contains(heapKind)
  }
}
