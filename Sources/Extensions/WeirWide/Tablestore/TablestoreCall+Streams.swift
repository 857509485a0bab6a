import WeirAnalytics
import WeirHost

// The operations that read the change log. A partition is a shard that never splits, and so has no parents and no end.
extension TablestoreCall {
  private static let pageRecordsMax: Int64 = 1000

  private static var missingStream: TablestoreError {
    TablestoreError(404, TablestoreError.missingTable.code, "Requested stream or shard does not exist.")
  }

  /// The table whose change log has a stream id.
  private func stream(_ id: String) throws -> (table: WideTable, manifest: WideManifest) {
    guard let separator = id.lastIndex(of: "_") else { throw Self.missingStream }
    let table = try table(named: String(id[..<separator]))
    let manifest = try table.manifest
    guard manifest.changelog.hours > 0, manifest.changelog.streamID(of: table.schema) == id else {
      throw Self.missingStream
    }
    return (table, manifest)
  }

  private static func shard(named name: String, _ schema: WideSchema) throws -> Int {
    guard let index = (0...schema.splitPoints.count).first(where: { WideSchema.shardName($0) == name }) else {
      throw missingStream
    }
    return index
  }

  mutating func listStream(_ request: TablestoreMessage) throws {
    for name in try request.text(1).map({ [$0] }) ?? tableNames() {
      let manifest = try table(named: name).manifest
      guard manifest.changelog.hours > 0 else { continue }
      response.add(1) { stream in
        stream.add(1, text: manifest.changelog.streamID(of: manifest.schema))
        stream.add(2, text: name)
        stream.add(3, integer: manifest.changelog.startTime)
      }
    }
  }

  mutating func describeStream(_ request: TablestoreMessage) throws {
    let id = try request.requiredText(1)
    let manifest = try stream(id).manifest
    let limit = request.integer(3) ?? .max
    guard limit > 0 else { throw TablestoreError.invalid("The limit must be greater than 0.") }
    let shards =
      try (request.text(2).map { try Self.shard(named: $0, manifest.schema) } ?? 0)...manifest.schema.splitPoints.count
    response.add(1, text: id)
    response.add(2, integer: Int64(manifest.changelog.hours))
    response.add(3, text: manifest.schema.name)
    response.add(4, integer: manifest.changelog.startTime)
    // The status is STREAM_ACTIVE.
    response.add(5, integer: 2)
    for shard in shards.prefix(Int(limit)) { response.add(6) { $0.add(1, text: WideSchema.shardName(shard)) } }
    if limit < shards.count { response.add(7, text: WideSchema.shardName(shards.lowerBound + Int(limit))) }
  }

  mutating func getShardIterator(_ request: TablestoreMessage) throws {
    let id = try request.requiredText(1)
    let manifest = try stream(id).manifest
    let time = request.integer(3) ?? 0
    let iterator = ShardIterator(
      shard: try Self.shard(named: try request.requiredText(2), manifest.schema),
      position: ChangePosition(time: time > manifest.changelog.cutoff(at: now) ? time - 1 : 0), streamID: id)
    response.add(1, text: iterator.text)
  }

  mutating func getStreamRecord(_ request: TablestoreMessage) throws {
    var iterator = try ShardIterator(try request.requiredText(1))
    var remaining = min(request.integer(2) ?? .max, Self.pageRecordsMax)
    guard remaining > 0 else { throw TablestoreError.invalid("The limit must be greater than 0.") }
    let table = TablestoreTable(try stream(iterator.streamID).table)
    let log = try table.table.beginReading()
    defer { table.table.endReading() }
    guard log.shards.indices.contains(iterator.shard), log.settings.hours > 0 else { throw Self.missingStream }
    let files = log.shards[iterator.shard]
    let cutoff = log.settings.cutoff(at: now)
    if iterator.position.time == 0 { iterator.position.time = max(0, cutoff - 1) }
    guard files.logTimes.first ?? 0 <= iterator.position.time else { throw TablestoreError.trimmed }
    let cursor = ChangeCursor(files, after: iterator.position)
    var size = 0
    while remaining > 0, size < Self.dataBytesMax, let record = try cursor.next() {
      guard record.time >= cutoff else { throw TablestoreError.trimmed }
      let row = try Self.encoded(record, table)
      response.add(1) { fields in
        fields.add(1, integer: Int64(record.kind.rawValue))
        fields.add(2, bytes: row.bytes)
      }
      remaining -= 1
      size += row.size
    }
    iterator.position = cursor.position
    response.add(2, text: iterator.text)
    response.add(3, readUnits: TablestoreTable.units(size))
    response.add(4, flag: cursor.position.time < files.lastTime)
  }

  private static func encoded(_ record: WriteRecord, _ table: TablestoreTable) throws -> PlainWriter {
    var row = PlainWriter()
    var fields = record.fields
    for name in table.keyNames { row.addKey(name, try fields.value()) }
    while !fields.isAtEnd {
      let change = try CellChange(&fields)
      var cell = PlainCell(name: change.name, value: change.value)
      if change.operation != .deleteAll { cell.version = change.version }
      if change.operation != .update { cell.operation = change.operation == .deleteAll ? .deleteAll : .deleteOne }
      row.addAttribute(cell)
    }
    row.endRow(isDeletion: record.kind == .delete, sequence: StreamSequence(time: record.time))
    return row
  }
}

/// A position in a stream. The server keeps nothing for it, so it outlives a restart. It expires only when a record
/// after it does.
private struct ShardIterator {
  let shard: Int
  /// The time 0 stands for the oldest record that is kept when the iterator is used.
  var position: ChangePosition
  let streamID: String

  var text: String { "\(shard);\(position.text);\(streamID)" }
}

extension ShardIterator {
  init(_ text: String) throws {
    let parts = text.split(separator: ";", maxSplits: 2)
    guard parts.count == 3, let shard = Int(parts[0]), let position = ChangePosition(parts[1]) else {
      throw TablestoreError.invalid("Invalid shard iterator.")
    }
    self.init(shard: shard, position: position, streamID: String(parts[2]))
  }
}
