import WeirStorage
import WeirTables

/// One query or other read of stored tables in a round of a pipeline. The journal records its answer, because a replay
/// finds tables that already have the later writes of the pipeline.
///
///     return try RecordedRead(in: round) { key }.answer(in: session) { try query() }
///     // In `query`, for each table:
///     session.read?.note(table)
///
/// The answer is the value of the read. A query of a stream table that shows all its rows needs less: the table only
/// grows, so its answer is the offset of its end, and a replay hides the later rows.
package final class RecordedRead {
  /// Larger values are not recorded.
  package static let bytesMax: Int = 64 << 20

  /// The locals of the frame of a query. Its subqueries in that frame are parts of this read.
  let owner: UnsafeMutablePointer<Cell>?
  private let round: WriteRound
  private let isQuery: Bool
  private let describe: () -> UInt64
  /// Nil if the round records no more reads.
  private lazy var key: UInt64? = round.nextKey(ofRead: otherTables.reduce(describe()) { $0 &* 31 &+ Self.digest($1) })
  private var tables: [ObjectIdentifier] = []
  /// The columns of the tables in memory that a join function has opened.
  private var otherTables: [[Vector]] = []
  /// The tables among the arguments of a built-in. An answer that is one of them has to stay that object.
  var givenTables: Set<ObjectIdentifier> = []
  private var streamEnds: [(table: Table, offset: Int)] = []

  /// - Parameter describe: returns a hash of the read's text and arguments. A replay that reads something else thus
  ///   gets no recorded answer.
  init(
    in round: WriteRound, owner: UnsafeMutablePointer<Cell>? = nil, isQuery: Bool = false,
    _ describe: @escaping () -> UInt64
  ) {
    self.round = round
    self.owner = owner
    self.isQuery = isQuery
    self.describe = describe
  }

  /// Adds a table, or the site of the time-series tables, by the object that `WriteRound.willChange` gets for it.
  package func note(_ table: AnyObject?) {
    if let table, !tables.contains(ObjectIdentifier(table)) { tables.append(ObjectIdentifier(table)) }
  }

  /// Adds a table that the read opens.
  /// - Returns: its rows as the earlier run has seen them; nil for the present ones.
  func open(_ table: Table, at present: @autoclosure () -> TableSnapshot) throws -> TableSnapshot? {
    guard let store = table.store else {
      if !isQuery, table.isPrivate { otherTables.append(present().columns) }
      return nil
    }
    if isQuery, table.retainingSink?.keepsFirstRow == true { return try earlierRows(of: table, present()) }
    note(store)
    return nil
  }

  /// Returns the rows of a stream table without those that the earlier run has not seen; nil if there are none.
  func earlierRows(of table: Table, _ rows: TableSnapshot) throws -> TableSnapshot? {
    let present: Int = rows.firstOffset + rows.rowCount
    if !streamEnds.contains(where: { $0.table === table }), let key, let store = table.store {
      streamEnds.append((table, try round.end(ofStream: store, at: present, as: key &+ UInt64(streamEnds.count + 1))))
    }
    guard round.history != .none, let end = streamEnds.first(where: { $0.table === table })?.offset, end < present
    else { return nil }
    return rows.ending(at: end)
  }

  /// Runs the read, and returns the recorded value if there is one. It records any other value.
  /// - Throws: what `body` throws, `.io` and `.interrupted`.
  func answer(in session: SessionContext, _ body: () throws -> Cell) throws -> Cell {
    let outer: RecordedRead? = exchange(&session.read, with: self)
    defer { session.read = outer }
    let value: Cell
    do { value = try body() } catch {
      // The later rows may cause an error that the earlier run has not had.
      guard !tables.isEmpty, let recorded = try recordedValue() else { throw error }
      try Interruption.check()
      return recorded
    }
    guard !tables.isEmpty, let key, round.note(key) != nil || isWanted else { return value }
    if let recorded = try recordedValue(for: value) { return recorded }
    return value
  }

  /// - Returns: nil if the earlier run has no answer. The present one is then recorded.
  private func recordedValue(for value: borrowing Cell) throws -> Cell? {
    // A saved table has no kind and no key, so it takes those of the present answer.
    let model: Table? = value.table.flatMap {
      $0.isOwn && $0.kind != .regular && !givenTables.contains(ObjectIdentifier($0)) ? $0 : nil
    }
    var plain: Cell = value.copy()
    if let model { plain = .table(Table(model.snapshot)) }
    guard try plain.isPlainData(beside: givenTables) else { return nil }
    guard let recorded = try recordedValue() else {
      try record(plain)
      return nil
    }
    guard let model, let rows = recorded.table?.snapshot else { return recorded }
    return .table(model.alike(with: rows))
  }

  /// Whether the journal would take a value of these tables.
  var isWanted: Bool { key != nil && round.journal?.recordsReads(of: tables) == true }

  func recordedValue() throws -> Cell? {
    guard let bytes = key.flatMap(round.note) else { return nil }
    let header: [UInt8] = Array(bytes.prefix(SavedValue.headerBytes))
    let body: [UInt8] = Array(bytes.dropFirst(SavedValue.headerBytes))
    return try SavedValue.decode(header: header, body: body, in: "the journal of a pipeline", at: 0)
  }

  /// - Precondition: the value `isPlainData`.
  func record(_ value: borrowing Cell) throws {
    guard let key, try MemorySize.contentBytes(value) <= Self.bytesMax else { return }
    try round.journal?.add(read: try SavedValue.encode(value), of: tables, as: key, to: round.number)
  }

  /// A hash of an argument that is the same in a replay. It looks only at the ends of columns, and not into objects
  /// that others may change.
  package static func digest(_ value: borrowing Cell) -> UInt64 {
    if let tuple = value.tuple, tuple.count > 0, let source = tuple.cell(at: 0).dataSource {
      return digest(source.code)
    }
    if let database = value.databaseHandle?.database { return WriteMark.key(database.directory) }
    if let vector = value.vector { return vector.storage.isNested ? 0 : digest([vector]) }
    if let table = value.table { return table.isPrivate ? digest(table.unnotedSnapshot.columns) : 0 }
    return value.isMissing || value.isChain || value.isHeap && value.heapKind != .string ? 0 : WriteMark.key(value.text)
  }

  static func digest(_ code: CodeObject) -> UInt64 {
    code.variables.reduce(WriteMark.key(code.displayText)) { sum, variable in
      // A tuple may hold the sources of this very code.
      guard variable.value.cell.tuple == nil else { return sum }
      return sum &+ digest(variable.value.cell) &* (WriteMark.key(variable.key) | 1)
    }
  }

  static func digest(_ columns: [Vector]) -> UInt64 {
    guard let count = columns.first?.count, count > 0 else { return 0 }
    let ends: UInt32 = WriteRound.checksum(of: columns.flatMap { [$0.slice(0, 1), $0.slice(count - 1, 1)] })
    return UInt64(ends) << 32 &+ UInt64(count)
  }
}

extension Table {
  /// The object that stands for it in a `RecordedRead`; nil for a table in memory.
  var store: AnyObject? { replicator?.groupIdentity ?? sink.flatMap { $0.isDurable ? $0 : nil } }

  /// Whether only the script that holds it changes it.
  fileprivate var isOwn: Bool { kind != .cached && !isShared && sink == nil && replicator == nil }

  fileprivate var isPrivate: Bool { kind == .regular && isOwn }
}

extension Cell {
  /// As `Table.store`, for a table of any kind.
  func store(in session: SessionContext) -> AnyObject? {
    guard heapKind == .resource else { return table?.store }
    if let dataSource { return dataSource.table }
    return databaseTable ?? (object is any UnreadRowsSource || object is any UnreadRows ? session.timeSeries : nil)
  }

  var mayHaveStores: Bool { heapKind == .table || heapKind == .resource || tuple != nil }

  /// Calls `body` with this value, or with the tables and resources with which a tuple begins. The first other member
  /// ends the search, so that a call does not pay for the length of a tuple of data.
  func forEachTable(_ body: (borrowing Cell) -> Void) {
    guard let tuple else { return body(self) }
    for index in 0..<tuple.count {
      guard [.table, .resource].contains(tuple.cell(at: index).heapKind) else { return }
      tuple.withCell(index, body)
    }
  }

  /// Whether a copy can take its place. A script may write to a stored table that a tuple holds.
  /// - Parameter given: the tables that the script has already, to which it may write too.
  func isPlainData(beside given: Set<ObjectIdentifier> = []) throws -> Bool {
    func isPlain(_ vector: Vector) throws -> Bool { try Cell.vector(vector).isPlainData(beside: given) }
    try ValueWalk.check()
    if let table {
      return try table.isPrivate && !given.contains(ObjectIdentifier(table)) && table.columns.allSatisfy(isPlain)
    }
    if let dictionary { return try !dictionary.isShared && isPlain(try dictionary.values) }
    if let tuple { return try (0..<tuple.count).allSatisfy { try tuple.cell(at: $0).isPlainData(beside: given) } }
    return !isChain && ![.function, .code, .instance, .resource].contains(heapKind)
  }
}
