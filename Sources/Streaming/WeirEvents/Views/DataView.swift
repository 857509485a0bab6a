import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The latest row of each key. Changes go to an output table, at once or once in each period of `throttle`.
final class DataView: ReportingEngine, RowTarget, ReadableRows, TextRepresentable, @unchecked Sendable {
  // Unchecked: `lock` guards what changes.
  private enum Operation: Int8 {
    case added = 65, updated = 85, deleted = 68
  }

  private struct Change {
    /// Nil for a row that was added and deleted within one period.
    var operation: Operation?
    var row: AnyVector
  }

  let name: String
  let user: String
  private let output: any RowTarget
  private let outputName: String
  /// The output's columns without the operation, and without rows.
  private let shape: TableSnapshot
  private let keyColumns: [Int]
  /// The index of the column that gets the system's time; nil when rows bring their time.
  private let stampedColumn: Int?
  private let throttleNanoseconds: Int64?
  private let throttleText: String
  private let writesOperations: Bool
  private let clock: any Clock
  private let creationTime: Int64
  private let board: EngineBoard
  private let author: Principal
  private let lineage = RowLineage()
  private let lock = EngineLock()

  private var columns: [Vector]
  private var rowsByKey: [ByteKey: Int] = [:]
  /// The changes that are not written yet, and with `throttle` the index of each key's change.
  private var changes: [Change] = []
  private var changesByKey: [ByteKey: Int] = [:]
  private var lastFailure: HandlerFailure?
  /// `Int64.max` for never.
  private let nextWake = Atomic(Int64.max)

  init(_ call: borrowing Call) throws {
    name = try call.engineName()
    user = call.session.user
    let place = call.index(of: "outputTable")
    output = try call.target(place)
    call[place].allowConcurrentUse()
    let shared = call.session.shared
    outputName = call[place].table.flatMap { table in shared.names.first { shared.value($0)?.table === table } } ?? ""
    writesOperations = try call.flag("includeOperationType")
    let full = try call.shape("outputTable")
    if writesOperations, full.columns.first?.type != .char {
      throw call.invalid(place, "must begin with a CHAR column for `includeOperationType`")
    }
    let skipped = writesOperations ? 1 : 0
    let shape = try TableSnapshot(
      names: Array(full.names.dropFirst(skipped)), columns: Array(full.columns.dropFirst(skipped)))
    self.shape = shape
    keyColumns = try call.columns("keyColumns", of: shape)
    let isKey = { (column: Vector) in column.storage != .array && column.storage != .any && !column.type.isFloating }
    guard !keyColumns.isEmpty, keyColumns.allSatisfy({ isKey(shape.columns[$0]) }) else {
      throw call.invalid(call.index(of: "keyColumns"), "must name columns of integers, times or strings")
    }
    let times = try call.columns("timeColumn", of: shape)
    guard times.count == 1, shape.columns[times[0]].type.isTemporal else {
      throw call.invalid(call.index(of: "timeColumn"), "must name one column of a temporal type")
    }
    stampedColumn = try call.flag("useSystemTime", default: true) ? times[0] : nil
    if let stampedColumn, keyColumns.contains(stampedColumn) {
      throw call.invalid(call.index(of: "keyColumns"), "cannot have the column of the system's time")
    }
    throttleNanoseconds = try call.nanoseconds("throttle")
    throttleText = throttleNanoseconds == nil ? "" : call[call.index(of: "throttle")].text
    clock = call.session.host.clock
    creationTime = clock.monotonicNanoseconds()
    board = EngineBoard.of(call.session)
    author = call.session.principal.copy()
    columns = try shape.columns.map { try $0.emptyLike(capacity: 0) }
  }

  var kindName: String { "DataViewEngine" }
  var displayText: String { "<\(kindName) \(name)>" }
  var kind: TableKind { .regular }
  var keyCount: Int { keyColumns.count }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  func columnShape() throws -> TableSnapshot {
    let given = shape.columns.indices.filter { $0 != stampedColumn }
    return try TableSnapshot(names: given.map { shape.names[$0] }, columns: given.map { shape.columns[$0] })
  }

  func readableRows() throws -> TableSnapshot? {
    let rows: TableSnapshot = try currentRows()
    try lineage.requireRead(and: output as? Table, unless: author)
    return rows
  }

  private func currentRows() throws -> TableSnapshot {
    try lock.value { try TableSnapshot(names: shape.names, columns: columns.map { $0.sharingHeader() }) }
  }

  // MARK: Changes

  func append(_ given: [Vector]) throws -> Int {
    try TableTransaction.requireNoStrictOne(toChange: "a stream engine")
    let expected = try columnShape()
    guard given.count == expected.columns.count, given.allSatisfy({ $0.count == given[0].count }) else {
      throw KernelError.shape("the data view '\(name)' expects the columns \(expected.names.joined(separator: ", "))")
    }
    var rows = try Table.converted(given, for: expected, .regular)
    let count = rows[0].count
    lineage.absorbCurrent()
    if let stampedColumn { rows.insert(try stamps(count, stampedColumn), at: stampedColumn) }
    try lock.hold {
      for row in 0..<count {
        let key = DataView.key(keyColumns.map { rows[$0] }, row)
        if let known = rowsByKey[key] {
          for (column, values) in zip(columns, rows) { try column.set(known, values.cell(at: row)) }
          note(.updated, key, known)
        } else {
          for column in columns { try column.reserve(1) }
          for (column, values) in zip(columns, rows) { try column.append(values.cell(at: row)) }
          rowsByKey[key] = columns[0].count - 1
          note(.added, key, columns[0].count - 1)
        }
      }
      try publish()
    }
    return count
  }

  /// - Parameters:
  ///   - keys: one vector for each key column.
  ///   - values: for each name a scalar, or a value for each key.
  /// - Throws: `.value` for an absent key; then nothing has changed.
  func update(_ keys: [Vector], names: [String], values: AnyVector) throws {
    let count = keys[0].count
    lineage.absorbCurrent()
    var updates = try names.enumerated().map { index, name in
      let column = try Table.require(name, in: shape)
      guard !keyColumns.contains(column) else { throw KernelError.value("the key column `\(name)` cannot be updated") }
      return (
        column: column, values: try DataView.column(of: values.cell(at: index), like: shape.columns[column], count)
      )
    }
    if let stampedColumn { updates.append((stampedColumn, try stamps(count, stampedColumn))) }
    try lock.hold {
      for (index, found) in try find(keys).enumerated() {
        for (column, values) in updates { try columns[column].set(found.row, values.cell(at: index)) }
        note(.updated, found.key, found.row)
      }
      try publish()
    }
  }

  /// - Throws: `.value` for an absent key; then nothing has changed.
  func delete(_ keys: [Vector]) throws {
    try lock.hold {
      var removed: Set<Int> = []
      let found = try find(keys).filter { removed.insert($0.row).inserted }
      let kept = (0..<columns[0].count).filter { !removed.contains($0) }
      let rest = try columns.map { try $0.gather(kept) }
      for (key, row) in found { note(.deleted, key, row) }
      columns = rest
      let keyValues = keyColumns.map { rest[$0] }
      rowsByKey = Dictionary(uniqueKeysWithValues: kept.indices.map { (DataView.key(keyValues, $0), $0) })
      try publish()
    }
  }

  private func find(_ keys: [Vector]) throws -> [(key: ByteKey, row: Int)] {
    let count = keys[0].count
    let converted = try zip(keys, keyColumns).map {
      try DataView.column(of: .vector($0), like: shape.columns[$1], count)
    }
    return try (0..<count).map { index in
      let key = DataView.key(converted, index)
      guard let row = rowsByKey[key] else {
        let text = converted.map { $0.text(at: index) }.joined(separator: ", ")
        throw KernelError.value("the data view '\(name)' has no key '\(text)'")
      }
      return (key, row)
    }
  }

  /// Each part has its length before it, so that different keys never have the same text.
  private static func key(_ columns: [Vector], _ row: Int) -> ByteKey {
    guard columns.count > 1 else { return ByteKey(columns[0].text(at: row)) }
    return ByteKey(columns.map { $0.text(at: row) }.map { "\($0.utf8.count):\($0)" }.joined())
  }

  private static func column(of value: borrowing Cell, like model: Vector, _ count: Int) throws -> Vector {
    let column = try model.emptyLike(capacity: count)
    if let values = value.vector, !model.storage.isNested || values.storage.isNested && values.count == count {
      guard values.count == count else { throw KernelError.shape("\(values.count) values do not fit \(count) key(s)") }
      try column.append(contentsOf: values)
    } else {
      for _ in 0..<count { try column.append(value) }
    }
    return column
  }

  private func stamps(_ count: Int, _ column: Int) throws -> Vector {
    let now = try Cell.integer(clock.localNanoseconds(), .nanotimestamp).cast(to: shape.columns[column].type)
    return try Vector.repeating(now, count: count)
  }

  // MARK: Output

  private func note(_ operation: Operation, _ key: ByteKey, _ row: Int) {
    let values = AnyVector(capacity: columns.count)
    for column in columns { values.push(column.cell(at: row)) }
    guard let index = changesByKey[key] else {
      if throttleNanoseconds != nil { changesByKey[key] = changes.count }
      return changes.append(Change(operation: operation, row: values))
    }
    // The output has seen the key unless the period began by adding it.
    let isNew = changes[index].operation == .added || changes[index].operation == nil
    let merged: Operation? = operation == .deleted ? (isNew ? nil : .deleted) : (isNew ? .added : .updated)
    changes[index] = Change(operation: merged, row: values)
  }

  private func publish() throws {
    guard let period = throttleNanoseconds else { return try flush() }
    guard wakeTime == nil, !changes.isEmpty else { return }
    let periods = (clock.monotonicNanoseconds() - creationTime) / period + 1
    nextWake.store(creationTime.clampedSum(periods.clampedProduct(period)), ordering: .relaxed)
    board.wakeTimeChanged(of: self)
  }

  private func flush() throws {
    let written = changes.filter { $0.operation != nil && (writesOperations || $0.operation != .deleted) }
    changes = []
    changesByKey = [:]
    nextWake.store(.max, ordering: .relaxed)
    guard !written.isEmpty else { return }
    let operations = try Vector.empty(.char, capacity: written.count)
    let rows = try shape.columns.map { try $0.emptyLike(capacity: written.count) }
    for change in written {
      try operations.append(.char(change.operation?.rawValue ?? 0))
      for index in rows.indices { try rows[index].append(change.row.cell(at: index)) }
    }
    do { try author.acting { _ = try output.append((writesOperations ? [operations] : []) + rows) } } catch {
      let text = ScriptError(error, at: .none).text
      lastFailure = HandlerFailure(text: text, milliseconds: clock.localNanoseconds() / 1_000_000)
      throw error
    }
  }

  var usesClock: Bool { throttleNanoseconds != nil }

  var wakeTime: Int64? {
    let time = nextWake.load(ordering: .relaxed)
    return time == .max ? nil : time
  }

  func wake() throws { try lock.hold(flush) }
  func didDrop() throws { try lock.hold(flush) }

  // MARK: Status

  static func statusTable(_ views: [DataView]) throws -> Table {
    var table = StatusColumns(try views.map { view in try view.lock.value { (view, view.lastFailure) } })
    try table.text("name") { $0.0.name }
    try table.text("user") { $0.0.user }
    try table.text("status") { $0.1 == nil ? "OK" : "FATAL" }
    try table.text("lastErrorMessage") { $0.1?.text ?? "" }
    try table.add("lastErrorTimestamp", .timestamp) { .integer($0.1?.milliseconds ?? .null, .timestamp) }
    try table.text("keyColumns") { view, _ in view.keyColumns.map { view.shape.names[$0] }.joined(separator: " ") }
    try table.text("outputTableName") { $0.0.outputName }
    try table.flag("useSystemTime") { $0.0.stampedColumn != nil }
    try table.text("throttle") { $0.0.throttleText }
    try table.number("numItems") { try $0.0.currentRows().rowCount }
    try table.number("memoryUsed") {
      try $0.0.currentRows().columns.reduce(0) { $0 + (try MemorySize.bytes(.vector($1))) }
    }
    return try table.table()
  }

  func status() throws -> DictionaryObject {
    let row = try DataView.statusTable([self]).snapshot
    let status = try DictionaryObject.record()
    for (name, column) in zip(row.names, row.columns) { try status.put(name, column.cell(at: 0)) }
    return status
  }
}
