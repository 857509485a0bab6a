import WeirRuntime
import WeirTables

/// One statement on the cluster as it is at its start: finds tables and shards, and counts the shards that answer.
final class SearchQueryRun {
  let session: SessionContext
  private let state: SearchClusterState
  private let user: Principal?
  private let allowsPartialResult: Bool
  /// The shards that were asked, and those of them without a running replica.
  private var asked: Set<Int> = []
  private var missing: Set<Int> = []

  init(_ state: SearchClusterState, _ session: SessionContext, for user: Principal?, allowsPartialResult: Bool) {
    self.user = user
    (self.state, self.session, self.allowsPartialResult) = (state, session, allowsPartialResult)
  }

  /// The share of the asked shards that have answered.
  var coverage: Double { missing.isEmpty ? 1 : Double(asked.count - missing.count) / Double(asked.count) }

  private func table(_ name: String, for access: TableAccess) throws -> SearchTable {
    try AccessGate.require(access, to: SecuredObject(.search, table: name), for: user)
    guard let table = try state.table(name) else { throw SearchFailure("unknown table \(name.cited)") }
    return table
  }

  func contents(ofTable name: String) throws -> SearchSource.Contents {
    let owner = try SearchSource.owner(ofSummary: name).flatMap(state.table)
    guard owner == nil || owner?.schema.summaryColumns != nil else {
      throw SearchFailure("unknown table \(name.cited): the schema has no SUMMARY index")
    }
    let table = try table(owner?.name ?? name, for: .read)
    try table.requireLoaded()
    return .table(table, isSummary: owner != nil)
  }

  /// The shards that can have rows with these keys, and can answer.
  func shards(of table: SearchTable, keys: [[UInt8]]?, _ hints: SearchHints) throws -> [SearchShard] {
    let count = table.shards.count
    var isAsked = Array(repeating: keys == nil, count: count)
    for key in keys ?? [] { isAsked[key.withUnsafeBufferPointer { SearchSharding.shard(of: $0, among: count) }] = true }
    let byKeys = hints.shardKeys?.map { $0.withSearchBytes { SearchSharding.shard(of: $0, among: count) } }
    // A table with one shard is on every searcher, whichever the hint names.
    let hinted = count > 1 ? hints.shards ?? byKeys : nil
    return try table.shards.indices.filter { isAsked[$0] && hinted?.contains($0) != false }.compactMap { shard in
      let isAnswered = state.layout.answers(shard: count == 1 ? nil : shard)
      // A table with one shard is on every searcher, so it asks no shard of its own.
      if count > 1 || !isAnswered { asked.insert(shard) }
      if isAnswered { return table.shards[shard] }
      missing.insert(shard)
      guard !allowsPartialResult else { return nil }
      throw SearchFailure(
        "shard \(shard) of \(table.name.cited) has no running replica; lackResultEnable:true allows a partial result")
    }
  }

  // MARK: Changes

  /// Checks a change, and makes its messages.
  func messages(of write: SearchWrite) throws -> (table: SearchTable, batch: SearchBatch) {
    guard SearchSource.owner(ofSummary: write.table).flatMap({ state.tables[$0] }) == nil else {
      throw SearchFailure("the summary table \(write.table.cited) cannot be written")
    }
    let table = try table(write.table, for: write.access)
    guard !table.manifest.isFull else {
      throw SearchFailure(
        "\(table.name.cited) is a full table, which SQL cannot write; send messages to its topic \(table.name.cited)")
    }
    try table.requireLoaded()
    let (schema, message) = (table.schema, SearchMessage(table.schema))
    // The values of a message point into these strings.
    let texts = try StringVector(write.values.map(\.value.text) + (try keys(of: write, schema.key)))
    defer { withExtendedLifetime(texts) {} }
    message.command = write.command
    for (index, name) in write.values.map(\.column).enumerated() {
      let column = try writtenColumn(name, schema, isUpdate: write.command == .update)
      guard message.values[column] == nil else { throw SearchFailure("the column \(name.cited) is written twice") }
      message.values[column] = texts.bytes(at: index)
    }
    var (batch, seen) = (SearchBatch(partitions: table.shards.count), SearchTermTable())
    let valueBytes = write.values.reduce(0) { $0 + $1.value.text.utf8.count }
    func add() throws {
      if let fault = message.fault() { throw SearchFailure(fault) }
      guard let key = message.key(), seen.number(adding: key) == batch.count else { return }
      let shard = table.shards.count == 1 ? nil : SearchSharding.shard(of: key, among: table.shards.count)
      try state.requireWriter(ofShard: shard, now: session.host.clock.monotonicNanoseconds())
      batch.add(message)
      guard batch.count * valueBytes <= Self.writeBytesMax else {
        throw SearchFailure("a statement writes 256 MiB at most")
      }
    }
    if write.command == .add { try add() }
    for index in write.values.count..<texts.count {
      message.values[schema.keyColumn] = texts.bytes(at: index)
      try add()
    }
    return (table, batch)
  }

  private static let writeBytesMax = 256 << 20

  private func keys(of write: SearchWrite, _ key: SearchColumn) throws -> [String] {
    guard write.command != .add else { return [] }
    let fixed = write.condition.flatMap { condition in
      SearchSource.keys(fixedBy: condition) {
        if case .column(let table, key.name) = $0.kind { table == nil || table == write.table } else { false }
      }
    }
    guard let fixed, fixed.isExact else {
      throw SearchFailure(
        "the condition of UPDATE and DELETE is the key \(key.name.cited) with = or IN, or several of these with OR")
    }
    return fixed.texts
  }

  private func writtenColumn(_ name: String, _ schema: SearchSchema, isUpdate: Bool) throws -> Int {
    guard let number = schema.column(named: name) else { throw SearchFailure("unknown column \(name.cited)") }
    let column = schema.columns[number]
    guard !isUpdate || number != schema.keyColumn && column.isUpdatable && column.hasAttribute else {
      throw SearchFailure(
        "UPDATE cannot write \(name.cited): it has to be `updatable`, have an ATTRIBUTE, and be no key")
    }
    return number
  }
}
