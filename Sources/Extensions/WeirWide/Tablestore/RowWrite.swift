import WeirHost
import WeirTables

/// The result of the write or the read of one row.
struct TablestoreOutcome: Equatable {
  var readUnits: Int64 = 0
  var writeUnits: Int64 = 0
  /// The row that the client has asked for, as a PlainBuffer; else empty.
  var row: [UInt8] = []
}

/// One `PutRow`, `UpdateRow` or `DeleteRow`, alone or in a batch. It borrows the bytes of its request.
struct RowWrite {
  /// Tablestore's `RowExistenceExpectation` and `ReturnType`.
  private enum Expectation: Int64 { case ignore, exists, isMissing }
  private enum Returned: Int64 { case nothing, key, increments }

  private let kind: WriteRecord.Kind
  private let row: PlainRow
  private let expectation: Expectation
  private let filter: TablestoreFilter?
  private let returned: Returned
  private let returnedNames: [TextBytes]
  /// The `size` of all cells.
  let size: Int

  private static let cellsMax = 1024
  private static let valueBytesMax = 2 << 20

  /// Makes the checks that need no table. Fields 2 to 4 of each request are the row, the condition and the result.
  init(_ kind: WriteRecord.Kind, _ request: TablestoreMessage) throws {
    let condition = try request.requiredMessage(3)
    let content = try request.message(4)
    guard let expectation = Expectation(rawValue: try condition.requiredInteger(1)) else {
      throw TablestoreError.invalid("Invalid row-existence expectation.")
    }
    guard let returned = Returned(rawValue: content?.integer(1) ?? 0) else {
      throw TablestoreError.invalid("Invalid return type.")
    }
    self.kind = kind
    self.expectation = expectation
    self.returned = returned
    row = try PlainRow(try request.requiredBytes(2))
    filter = try condition.message(2).map { try TablestoreFilter($0) }
    returnedNames = content?.repeatedBytes(2) ?? []
    size = row.key.reduce(0) { $0 + $1.size } + row.cells.reduce(0) { $0 + $1.size }
    try checkShape()
    for cell in row.key {
      try TablestoreTable.checkSize(ofKey: cell)
      try Self.checkValue(of: cell)
    }
    for cell in row.cells { try check(cell) }
  }

  // MARK: Checks

  private var isConditional: Bool { expectation != .ignore || filter != nil }

  private func checkShape() throws {
    let fault: String? =
      switch kind {
      case .delete where !row.isDeletion: "Invalid request of delete row: missing RowDeleteMarker in request."
      case .delete where !row.cells.isEmpty: "Invalid delete row request: unexpected cells in request."
      case .update where row.cells.isEmpty: "Invalid update row request: missing cells in request."
      case _ where kind != .delete && row.isDeletion:
        "Invalid request of put/update row: unexpected RowDeleteMarker in request."
      case _ where row.cells.count > Self.cellsMax:
        "The number of attribute columns exceeds the limit, limit count: \(Self.cellsMax), column count: "
          + "\(row.cells.count)."
      case _ where isConditional && row.key.contains(where: { $0.placeholder == .autoIncrement }):
        "Can't set condition when modify row with pk auto increment."
      default: nil
      }
    if let fault { throw TablestoreError.invalid(fault) }
  }

  private func check(_ cell: PlainCell) throws {
    let fault: String? =
      switch cell.operation {
      case _ where !TablestoreTable.isName(cell.name): "Invalid column name: '\(cell.shownName)'."
      case _ where !(0..<Int64.max / 1000).contains(cell.version ?? 0):
        "Timestamp must be in range [0, INT64_MAX/1000)."
      case nil: cell.value.isNull ? "No value is given for column name: \(cell.shownName)." : nil
      case _ where kind == .put: "OpType cannot be given for column name: \(cell.shownName) in PutRow."
      case .increment: incrementFault(cell)
      case _ where !cell.value.isNull:
        "Column value cannot be given when type is DELETE_ONE_VERSION,DELETE_ALL_VERSION."
      case .deleteOne: cell.version == nil ? "Timestamp must be given when type is DELETE_ONE_VERSION." : nil
      case .deleteAll: cell.version != nil ? "Timestamp cannot be given when type is DELETE_ALL_VERSION." : nil
      }
    if let fault { throw TablestoreError.invalid(fault) }
    try Self.checkValue(of: cell)
  }

  private func incrementFault(_ cell: PlainCell) -> String? {
    let isAlone = row.cells.count(where: { $0.name.elementsEqual(cell.name) }) == 1
    guard cell.value.keyType != .long || cell.version != nil || !isAlone else { return nil }
    return "An increment needs an integer, no timestamp, and no other change of its column: \(cell.shownName)."
  }

  private static func checkValue(of cell: PlainCell) throws {
    switch cell.value {
    case .double(let number) where !number.isFinite:
      throw TablestoreError.invalid("\(number.isNaN ? "NaN" : "Infinity") can't be set to double value.")
    case let value where value.size > valueBytesMax:
      throw TablestoreError.invalid(
        "The length of attribute column: '\(cell.shownName)' exceeded the MaxLength: \(valueBytesMax) with "
          + "CurrentLength: \(value.size).")
    case .text(let bytes) where bytes.reduce(0, |) >= 0x80 && String(validating: bytes, as: UTF8.self) == nil:
      throw TablestoreError.invalid("Value of column '\(cell.shownName)' must be UTF8 encoding.")
    default: break
    }
  }

  // MARK: Writing

  /// Tests the condition and writes the row. No other write of the table comes between the two.
  func perform(on table: TablestoreTable, at site: WideSite) throws -> TablestoreOutcome {
    try table.check(key: row.key, placeholders: kind == .delete ? [] : [.autoIncrement])
    if let cell = row.cells.first(where: { table.keyIndex(of: $0.name) != nil }) {
      throw TablestoreError.invalid("Duplicated attribute column name with primary key column: '\(cell.shownName)'.")
    }
    let needsRow = isConditional || row.cells.contains { $0.operation == .increment }
    var key = row.key
    var sums: [PlainCell] = []
    var record = WriteBuilder(kind, now: 0, capacity: size + 20 * row.cells.count + 32)
    record.bytes.add(key[0].value)
    try table.table.write(&record, at: site) { record, shard, options in
      // A time from before the lock could be older than the versions that the condition has seen.
      record.now = site.host.clock.wallMicroseconds()
      for index in 1..<key.count {
        if key[index].placeholder != nil {
          key[index] = PlainCell(value: .integer(max(record.now, try shard.files().lastTime + 1)))
        }
        record.bytes.add(key[index].value)
      }
      var stored: StoredRow?
      if needsRow {
        stored = try shard.rows(table.table.schema, options).row(
          TablestoreTable.ordered(key), table.keyTypes, oldestVersion: options.oldestVersion(at: record.now))
        guard expectation != (stored == nil ? .exists : .isMissing), try filter?.accepts(stored, of: table) != false
        else { throw TablestoreError.failedCondition }
      }
      for var cell in row.cells {
        if cell.operation == .increment {
          cell = try Self.sum(of: cell, stored, now: record.now / 1000)
          sums.append(cell)
        }
        record.addCell(cell.name, cell.value, version: cell.version)
      }
    }
    return TablestoreOutcome(
      readUnits: needsRow ? 1 : 0, writeUnits: TablestoreTable.units(size), row: returnedRow(key, sums, table))
  }

  /// The cell that an increment writes. It is never older than the newest version of its column.
  private static func sum(of increment: PlainCell, _ stored: StoredRow?, now: Int64) throws -> PlainCell {
    var sum = PlainCell(name: increment.name, value: increment.value, version: now)
    guard let stored, let newest = stored.cells.first(where: { $0.name.elementsEqual(increment.name) }) else {
      return sum
    }
    try stored.withValue(of: newest) { value in
      guard case .integer(let old) = value, case .integer(let step) = increment.value else {
        throw TablestoreError.invalid("The column '\(increment.shownName)' has no integer to increment.")
      }
      guard !old.addingReportingOverflow(step).overflow else {
        throw TablestoreError.invalid("The increment of the column '\(increment.shownName)' overflows.")
      }
      sum.value = .integer(old + step)
    }
    sum.version = max(now, newest.time)
    return sum
  }

  private func returnedRow(_ key: [PlainCell], _ sums: [PlainCell], _ table: TablestoreTable) -> [UInt8] {
    guard returned != .nothing else { return [] }
    var writer = PlainWriter()
    for (name, cell) in zip(table.keyNames, key) { writer.addKey(name, cell.value) }
    for sum in sums where returned == .increments && returnedNames.contains(where: { $0.elementsEqual(sum.name) }) {
      writer.addAttribute(sum)
    }
    writer.endRow()
    return writer.bytes
  }
}
