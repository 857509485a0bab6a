import WeirAnalytics
import WeirHost
import WeirTables

// The operations that write and read rows.
extension TablestoreCall {
  private static let batchWritesMax = 200
  private static let batchReadsMax = 100
  private static let rangeRowsMax: Int64 = 5000
  /// The most data in a write, and the size at which a page ends.
  static let dataBytesMax = 4 << 20

  private static func refuseTransaction(_ request: TablestoreMessage, field: Int) throws {
    guard request.bytes(field)?.isEmpty != false else { throw TablestoreError.notBuilt("local transactions") }
  }

  /// A row is always returned whole, so no response has a token.
  private static func refuseToken(_ request: TablestoreMessage, field: Int) throws {
    guard request.repeatedBytes(field).allSatisfy(\.isEmpty) else { throw TablestoreError.invalid("Invalid token.") }
  }

  /// The tables of a batch, whose second field has their rows.
  private static func parts(ofBatch request: TablestoreMessage, rowsMax: Int) throws -> [TablestoreMessage] {
    let parts = try request.repeatedMessages(1)
    guard parts.reduce(0, { $0 + max(1, $1.repeatedBytes(2).count) }) <= rowsMax else {
      throw TablestoreError.invalid("Rows count exceeds the upper limit: \(rowsMax).")
    }
    var names: Set<String> = []
    for name in try parts.map({ try $0.requiredText(1) }) where !names.insert(name).inserted {
      throw TablestoreError.invalid("Duplicated table name: '\(name.prefix(255))'.")
    }
    return parts
  }

  /// The result of a row of a batch that has failed.
  private static func failure(_ error: any Error) -> [UInt8] {
    var result = ProtobufWriter()
    result.add(1, flag: false)
    result.add(2, bytes: TablestoreError(error).encoded)
    return result.bytes
  }

  private static func success(_ outcome: TablestoreOutcome, hasRow: Bool) -> [UInt8] {
    var result = ProtobufWriter()
    result.add(1, flag: true)
    result.add(3, readUnits: outcome.readUnits, writeUnits: outcome.writeUnits)
    if hasRow { result.add(4, bytes: outcome.row) }
    return result.bytes
  }

  // MARK: Writes

  private static func checkSize(_ size: Int) throws {
    guard size > dataBytesMax else { return }
    throw TablestoreError.invalid(
      "The total data size of the request exceeds the limit, limit size: \(dataBytesMax), data size: \(size).")
  }

  mutating func writeRow(_ kind: WriteRecord.Kind, _ request: TablestoreMessage) throws {
    try Self.refuseTransaction(request, field: 5)
    let write = try RowWrite(kind, request)
    try Self.checkSize(write.size)
    let outcome = try write.perform(on: try table(of: request), at: site)
    response.add(1, readUnits: outcome.readUnits, writeUnits: outcome.writeUnits)
    if !outcome.row.isEmpty { response.add(2, bytes: outcome.row) }
  }

  /// A malformed row fails the whole request before anything is written. Afterwards each row has its own result.
  mutating func batchWriteRow(_ request: TablestoreMessage) throws {
    try Self.refuseTransaction(request, field: 2)
    guard request.flag(3) != true else { throw TablestoreError.notBuilt("atomic batches") }
    let parts = try Self.parts(ofBatch: request, rowsMax: Self.batchWritesMax)
    guard !parts.isEmpty else { throw TablestoreError.invalid("No row is specified in BatchWriteRow.") }
    let writes = try parts.map(Self.writes)
    try Self.checkSize(writes.joined().reduce(0) { $0 + $1.size })
    for (part, writes) in zip(parts, writes) {
      let table = Result { try self.table(of: part) }
      var results = ProtobufWriter()
      results.add(1, text: try part.requiredText(1))
      // Most rows have the result of the row before them.
      var last = (outcome: TablestoreOutcome(), encoded: [UInt8]())
      for write in writes {
        do {
          let outcome = try write.perform(on: try table.get(), at: site)
          if outcome != last.outcome { last = (outcome, Self.success(outcome, hasRow: !outcome.row.isEmpty)) }
          results.add(2, bytes: last.encoded)
        } catch { results.add(2, bytes: Self.failure(error)) }
      }
      response.add(1, bytes: results.bytes)
    }
  }

  private static func writes(in part: TablestoreMessage) throws -> [RowWrite] {
    guard part.has(2) else {
      throw TablestoreError.invalid("No operation is specified for table: '\(try part.requiredText(1).prefix(255))'.")
    }
    return try part.repeatedMessages(2).map { row in
      guard let kind = WriteRecord.Kind(rawValue: UInt8(clamping: try row.requiredInteger(1))) else {
        throw TablestoreError.invalid("The modify type is invalid.")
      }
      return try RowWrite(kind, row)
    }
  }

  // MARK: Reads

  private func read(
    _ key: TextBytes, of table: TablestoreTable, _ selection: TablestoreSelection
  ) throws -> TablestoreOutcome {
    var writer = PlainWriter()
    if let row = try table.table.row(TablestoreTable.ordered(try table.key(in: key)), now: now) {
      try selection.write(row, of: table, to: &writer)
    }
    return TablestoreOutcome(readUnits: TablestoreTable.units(writer.size), row: writer.bytes)
  }

  mutating func getRow(_ request: TablestoreMessage) throws {
    try Self.refuseToken(request, field: 10)
    try Self.refuseTransaction(request, field: 11)
    let selection = try TablestoreSelection(request, columnsField: 3, filterField: 7)
    let outcome = try read(try request.requiredBytes(2), of: try table(of: request), selection)
    response.add(1, readUnits: outcome.readUnits)
    response.add(2, bytes: outcome.row)
  }

  mutating func batchGetRow(_ request: TablestoreMessage) throws {
    let parts = try Self.parts(ofBatch: request, rowsMax: Self.batchReadsMax)
    guard !parts.isEmpty else { throw TablestoreError.invalid("No row specified in the request of BatchGetRow.") }
    for part in parts {
      try Self.refuseToken(part, field: 3)
      let selection = try TablestoreSelection(part, columnsField: 4, filterField: 8)
      let table = Result { try self.table(of: part) }
      var results = ProtobufWriter()
      results.add(1, text: try part.requiredText(1))
      for key in part.repeatedBytes(2) {
        try BufferPool.checkRoom(bytes: 2 * (response.bytes.count + results.bytes.count))
        do {
          results.add(2, bytes: Self.success(try read(key, of: try table.get(), selection), hasRow: true))
        } catch { results.add(2, bytes: Self.failure(error)) }
      }
      response.add(1, bytes: results.bytes)
    }
  }

  /// A page ends at the limit of the request, or when 5,000 rows were scanned or 4 MiB returned. So it may be empty.
  mutating func getRange(_ request: TablestoreMessage) throws {
    try Self.refuseToken(request, field: 13)
    try Self.refuseTransaction(request, field: 14)
    var selection = try TablestoreSelection(request, columnsField: 3, filterField: 10)
    selection.returnsWholeKey = request.flag(16) ?? true
    var remaining = request.integer(6) ?? .max
    guard remaining > 0 else { throw TablestoreError.invalid("The limit must be greater than 0.") }
    let table = try table(of: request)
    let range = try TablestoreRange(request, table)
    let (shards, oldestVersion) = try table.table.rows()
    var rows = PlainWriter()
    var next = PlainWriter()
    var scanned: Int64 = 0
    /// Returns false at the end of the page.
    func scan(_ cells: SortedCells) throws -> Bool {
      var cut = range.start
      while let entry = cells.entry(beside: cut, isBackward: range.isBackward) {
        let key = try entry.key(table.keyTypes)
        guard range.end.precedes(key) == range.isBackward else { return false }
        guard remaining > 0, scanned < Self.rangeRowsMax, rows.size < Self.dataBytesMax else {
          for (column, name) in table.keyNames.enumerated() {
            try entry.withKey(column, keyTypes: table.keyTypes) { next.addKey(name, $0) }
          }
          next.endRow()
          return false
        }
        if let row = try StoredRow(key, in: cells, table.keyTypes, oldestVersion: oldestVersion),
          try selection.write(row, of: table, to: &rows)
        {
          remaining -= 1
        }
        scanned += 1
        cut = SortedCells.Cut(prefix: key, isAfter: !range.isBackward)
        try Interruption.check()
      }
      return true
    }
    var continues = true
    for shard in range.isBackward ? shards.reversed() : shards where continues {
      try shard.forEachBatch(of: range.keys, isBackward: range.isBackward, bytesMax: 2 * Self.dataBytesMax) { cells in
        continues = try scan(cells)
        return continues
      }
    }
    response.add(1, readUnits: TablestoreTable.units(rows.size))
    response.add(2, bytes: rows.bytes)
    if !next.bytes.isEmpty { response.add(3, bytes: next.bytes) }
  }
}

/// The keys of a `GetRange`. It includes its start and excludes its end, in either direction.
private struct TablestoreRange {
  let isBackward: Bool
  let start: SortedCells.Cut
  let end: SortedCells.Cut

  var keys: KeySelection { KeySelection(start: isBackward ? end : start, end: isBackward ? start : end) }

  init(_ request: TablestoreMessage, _ table: TablestoreTable) throws {
    let isBackward = try request.requiredInteger(2) != 0
    let keys = try [7, 8].map { try table.key(in: try request.requiredBytes($0), placeholders: [.minimum, .maximum]) }
    let ranks = keys.map(Self.rank)
    guard ranks[isBackward ? 1 : 0].lexicographicallyPrecedes(ranks[isBackward ? 0 : 1]) else {
      throw TablestoreError.invalid(
        isBackward ? "Begin key must more than end key in BACKWARD" : "Begin key must less than end key in FORWARD")
    }
    let cuts = keys.map { key in
      let placeholder = key.compactMap(\.placeholder).first
      return SortedCells.Cut(
        prefix: TablestoreTable.ordered(key), isAfter: placeholder.map { $0 == .maximum } ?? isBackward)
    }
    self.isBackward = isBackward
    start = cuts[0]
    end = cuts[1]
  }

  /// Bytes that sort as a key with placeholders does.
  private static func rank(_ key: [PlainCell]) -> [UInt8] {
    var bytes: [UInt8] = []
    for cell in key {
      bytes.append(cell.placeholder == .minimum ? 0 : cell.placeholder == nil ? 1 : 2)
      if cell.placeholder == nil { bytes.add(ordered: cell.value) }
    }
    return bytes
  }
}
