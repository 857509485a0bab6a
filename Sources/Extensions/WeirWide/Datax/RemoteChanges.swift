import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The stream of a table at a Tablestore endpoint.
///
/// A shard that has split or merged ends with a response without an iterator. Its children are read only after that, so
/// the records of a key keep their order.
final class RemoteChanges: ChangeSource {
  private struct Shard {
    let id: String
    let parents: [String]
  }

  let schema: WideSchema
  private let options: ReaderOptions
  private let client: TablestoreClient
  private let status: RemoteStatus
  private let streamID: String
  private let hours: Int
  private var shards: [Shard] = []
  /// The iterator at the next record of each shard that was begun; empty for a shard that has ended.
  private var iterators: [String: [UInt8]] = [:]
  /// The shards that this job has read.
  private var visited: Set<String> = []
  /// The time of the first record to export, in microseconds; 0 for a job that goes on at stored iterators.
  private var firstTime: Int64 = 0

  private static let pageRecords = 1000
  /// A search by time begins this much earlier, as that of DataX does.
  private static let searchMarginMicroseconds: Int64 = 600_000_000

  init(_ options: ReaderOptions, _ transport: any TablestoreTransport, in session: SessionContext) throws {
    let client = try TablestoreClient(options, transport, in: session)
    let (name, node) = options.dataTable
    let found = try options.parameters["endpoint"].reporting(as: .readFailed) {
      try client.describe(name, in: options.instance)
    }
    guard let found else {
      throw node.error(
        .dataTableMissing, "the instance `\(options.instance)` at \(client.address) has no table `\(name)`")
    }
    guard let stream = found.stream else {
      throw node.error(.streamDisabled, "the stream of `\(name)` is off; switch it on with UpdateTable")
    }
    status = try RemoteStatus(options, client)
    schema = found.schema
    streamID = stream.id
    hours = stream.hours
    self.options = options
    self.client = client
  }

  var origin: String { "the stream of the table `\(schema.instance).\(schema.name)` at \(client.address)" }

  func open(now: Int64) throws -> ChangeStart {
    let stored = try status.iterators(of: streamID)
    firstTime = stored == nil ? options.start.time.clampedProduct(1000) : 0
    var expired: [String] = []
    try options.dataTable.node.reporting(as: .readFailed) {
      try listShards()
      for (id, iterator) in (stored ?? [:]).sorted(by: { $0.key < $1.key }) {
        let isListed = shards.contains { $0.id == id }
        if try isListed && (iterator.isEmpty || page(at: iterator, limit: 1) != nil) {
          iterators[id] = iterator
        } else if !iterator.isEmpty {
          expired.append(id)
        }
      }
    }
    return ChangeStart(hours: hours, isResumed: stored != nil, expiredShards: expired)
  }

  func prepare() throws { try status.make() }
  func commit(sentCount: Int) throws { try status.store(iterators, of: streamID, sentCount: sentCount) }
  func close(hasSucceeded: Bool) {}

  // MARK: Shards

  /// Adds the shards that are not known yet.
  private func listShards() throws {
    var known = Set(shards.map(\.id))
    var next: String?
    var starts: Set<String> = []
    repeat {
      let body = try client.send(.describeStream) { request in
        request.add(1, text: streamID)
        if let next { request.add(2, text: next) }
      }
      next = try TablestoreMessage.reading(body) { response in
        for shard in try response.repeatedMessages(6) {
          let id = try shard.requiredText(1)
          if known.insert(id).inserted { shards.append(Shard(id: id, parents: [2, 3].compactMap(shard.text))) }
        }
        return response.text(7)
      }
    } while next.map({ !$0.isEmpty && starts.insert($0).inserted }) == true
  }

  private func hasChildren(_ id: String) -> Bool { shards.contains { $0.parents.contains(id) } }

  /// Shards without parents are dealt out to the channels. A child follows in the channel of its last parent.
  private func nextShard(channel: Int, of channelCount: Int) -> String? {
    let known = Set(shards.map(\.id))
    var rootCount = 0
    for shard in shards {
      // A parent whose records have all expired is not listed.
      let parents = shard.parents.filter(known.contains)
      if parents.isEmpty { rootCount += 1 }
      let isDue =
        parents.isEmpty ? (rootCount - 1) % channelCount <= channel : parents.allSatisfy { iterators[$0] == [] }
      if isDue, !visited.contains(shard.id) { return shard.id }
    }
    return nil
  }

  func read(channel: Int, of channelCount: Int, into export: ChangeExport) throws {
    while let id = nextShard(channel: channel, of: channelCount) {
      visited.insert(id)
      try read(id, into: export)
      // The shard may have split since the job began.
      if iterators[id] == [], !hasChildren(id) { try reading(listShards) }
    }
  }

  // MARK: Records

  /// Only the errors of the endpoint are `ReadFailed`; the caller reports those of the writer.
  private func reading<Value>(_ body: () throws -> Value) throws -> Value {
    try options.dataTable.node.reporting(as: .readFailed, body)
  }

  /// An iterator at some record before a time, or at the oldest record; empty when the shard has ended.
  private func seek(_ id: String, time: Int64) throws -> [UInt8] {
    var token: [UInt8] = []
    var iterator: [UInt8] = []
    repeat {
      let body = try client.send(.getShardIterator) { request in
        request.add(1, text: streamID)
        request.add(2, text: id)
        if time > Self.searchMarginMicroseconds { request.add(3, integer: time - Self.searchMarginMicroseconds) }
        if !token.isEmpty { request.add(4, bytes: token) }
      }
      try TablestoreMessage.reading(body) { response in
        iterator = response.bytes(1).map { Array($0) } ?? []
        token = response.bytes(2).map { Array($0) } ?? []
      }
    } while !token.isEmpty
    return iterator
  }

  /// The next records; nil when the iterator has expired.
  private func page(at iterator: [UInt8], limit: Int) throws -> StreamPage? {
    do {
      let body = try client.send(.getStreamRecord) { request in
        request.add(1, bytes: iterator)
        request.add(2, integer: Int64(limit))
        request.add(3, text: schema.name)
      }
      return try TablestoreMessage.reading(body) { try StreamPage($0, schema) }
    } catch let error as TablestoreError where error.code == TablestoreError.trimmed.code { return nil }
  }

  /// Exports one shard up to the end of the job's range, and leaves its iterator there.
  private func read(_ id: String, into export: ChangeExport) throws {
    let end = options.end.time.clampedProduct(1000)
    var iterator = try iterators[id] ?? reading { try seek(id, time: firstTime) }
    var limit = Self.pageRecords
    // The last record that was passed. A new iterator may return it again.
    var last: StreamSequence?
    var expiryCount = 0
    while !iterator.isEmpty {
      guard let page = try reading({ try page(at: iterator, limit: limit) }) else {
        guard expiryCount <= options.retriesMax else {
          throw options.dataTable.node.error(.readFailed, "the iterators of \(id) expire at once")
        }
        if !export.expiredShards.contains(id) { export.expiredShards.append(id) }
        expiryCount += 1
        iterator = try reading { try seek(id, time: last?.time ?? firstTime) }
        continue
      }
      let count = page.records.prefix { $0.sequence.time < end }.count
      guard count == page.records.count else {
        // No iterator points into a page, so a shorter page is requested.
        guard count > 0 else { break }
        guard count < limit else { throw options.dataTable.node.error(.readFailed, "the endpoint ignores a limit") }
        limit = count
        continue
      }
      for (sequence, bytes) in page.records where expiryCount == 0 || last.map({ $0 < sequence }) != false {
        last = sequence
        export.outcome.scannedCount += 1
        guard sequence.time >= firstTime else { continue }
        export.lines.label(sequence, shard: id)
        try bytes.withUnsafeBytes { try export.add(try WriteRecord($0), shard: nil) }
      }
      // A shard with children has an end, and is read up to it. Any other pauses at an empty page, unless the endpoint
      // says whether there may be more.
      let goesOn = hasChildren(id) && page.next != iterator || (page.mayHaveMore ?? !page.records.isEmpty)
      iterator = page.next
      if !goesOn { break }
    }
    iterators[id] = iterator
  }
}

/// A response of `GetStreamRecord`.
private struct StreamPage {
  /// Each record is encoded as a `WriteRecord`.
  let records: [(sequence: StreamSequence, bytes: [UInt8])]
  /// Empty at the end of a shard that has split or merged.
  let next: [UInt8]
  let mayHaveMore: Bool?

  init(_ response: TablestoreMessage, _ schema: WideSchema) throws {
    next = response.bytes(2).map { Array($0) } ?? []
    mayHaveMore = response.flag(4)
    records = try response.repeatedMessages(1).map { fields in
      let row = try PlainRow(try fields.requiredBytes(2))
      guard let kind = WriteRecord.Kind(rawValue: UInt8(clamping: try fields.requiredInteger(1))),
        let sequence = row.sequence, row.key.map(\.value.keyType) == schema.keyTypes,
        row.cells.allSatisfy({ $0.operation != .increment && ($0.value.isNull || $0.version != nil) })
      else { throw KernelError.value("a record of the stream does not fit the table `\(schema.name)`") }
      var record = WriteBuilder(kind, now: sequence.time)
      record.bytes.withUnsafeMutableBytes { $0.storeBytes(of: sequence.time.littleEndian, as: Int64.self) }
      for cell in row.key { record.bytes.add(cell.value) }
      for cell in row.cells {
        record.addCell(cell.name, cell.value, version: cell.operation == .deleteAll ? nil : cell.version)
      }
      return (sequence, record.bytes)
    }
  }
}

extension TablestoreClient {
  /// The key of a table, and its stream if that is on; nil when there is no such table.
  func describe(_ name: String, in instance: String) throws -> (schema: WideSchema, stream: (id: String, hours: Int)?)?
  {
    do {
      return try TablestoreMessage.reading(try send(.describeTable) { $0.add(1, text: name) }) { response in
        let schema = try WideSchema(tableMeta: try response.requiredMessage(1), instance: instance)
        guard !schema.keyNames.isEmpty else { throw TablestoreMessage.malformed }
        guard let stream = try response.message(5), stream.flag(1) == true else { return (schema, nil) }
        return (schema, (try stream.requiredText(2), Int(Int32(clamping: try stream.requiredInteger(3)))))
      }
    } catch let error as TablestoreError where error.code == TablestoreError.missingTable.code { return nil }
  }
}
