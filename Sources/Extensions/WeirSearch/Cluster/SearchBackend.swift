import WeirHost
import WeirRuntime

/// The fixed facts about a table that a script needs to read and write its documents.
struct SearchTableDefinition: Equatable, Sendable {
  let schemaText: String
  let shardCount: Int
}

/// A running cluster as scripts use it: one of this process, or a `SearchPeer`. Only `rows` checks rights.
protocol SearchBackend: Sendable {
  func rows(of query: SearchQueryCall, caller: Cancellation?) throws -> SearchRows
  /// Nil when there is no such table.
  func definition(of table: String) throws -> SearchTableDefinition?
  /// - Returns: warnings.
  func create(_ table: String, _ definition: SearchTableDefinition) throws -> [String]
  /// The documents of each shard.
  /// - Throws: also when the table has been replaced by one with another definition.
  func documents(of table: String, _ definition: SearchTableDefinition) throws -> [SearchDocuments]
  func write(_ batch: SearchBatch, to table: String, _ definition: SearchTableDefinition) throws
}

/// A cluster of this process.
package struct LocalSearchBackend: SearchBackend {
  let cluster: SearchCluster
  let paths: SearchPaths

  package init(_ cluster: SearchCluster, _ paths: SearchPaths) { (self.cluster, self.paths) = (cluster, paths) }

  func rows(of query: SearchQueryCall, caller: Cancellation?) throws -> SearchRows {
    try cluster.requireRunning("havenask")
    return try cluster.queries.answer(SearchRequest(query), caller: caller).outcome.get()
  }

  func definition(of table: String) throws -> SearchTableDefinition? {
    try cluster.requireRunning("havenask")
    return try cluster.state.table(table).map {
      SearchTableDefinition(schemaText: $0.manifest.schemaText, shardCount: $0.shards.count)
    }
  }

  func create(_ table: String, _ definition: SearchTableDefinition) throws -> [String] {
    var report = HapeReport()
    try cluster.lock.withLock {
      try cluster.createTable(
        table, shards: definition.shardCount, schema: (table, { definition.schemaText }), dataPath: nil, paths, &report)
    }
    return report.errors
  }

  private func table(_ name: String, _ expected: SearchTableDefinition) throws -> SearchTable {
    guard try definition(of: name) == expected, let table = cluster.state.tables[name] else {
      throw SearchFailure("the search table \(name.cited) was deleted")
    }
    try table.requireLoaded()
    return table
  }

  func documents(of name: String, _ definition: SearchTableDefinition) throws -> [SearchDocuments] {
    let (table, layout) = (try table(name, definition), cluster.state.layout)
    for number in table.shards.indices where !layout.answers(shard: table.shards.count == 1 ? nil : number) {
      throw SearchFailure("shard \(number) of \(name.cited) has no running replica")
    }
    // Between two writes, so that all shards are of one instant.
    return table.topic.lock.withLock { table.shards.map { $0.documents(threads: cluster.host.threads) } }
  }

  func write(_ batch: SearchBatch, to name: String, _ definition: SearchTableDefinition) throws {
    let (table, state, now) = (try table(name, definition), cluster.state, cluster.host.clock.monotonicNanoseconds())
    for (shard, records) in batch.records.enumerated() where !records.isEmpty {
      try state.requireWriter(ofShard: table.shards.count == 1 ? nil : shard, now: now)
    }
    try table.write(batch)
    table.topic.syncSoon(by: cluster.queries.syncTimer)
  }
}
