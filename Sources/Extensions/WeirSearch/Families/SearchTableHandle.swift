import WeirHost
import WeirRuntime
import WeirTables

/// A search table as a table of the language, with one partition for each shard. Its rows are the documents as they
/// were written, whatever indexes the schema has. It finds its cluster anew for each use, so it outlasts a restart.
final class SearchTableHandle: HeapObject, SegmentedTable, TextRepresentable, Sendable {
  private let name: String
  private let definition: SearchTableDefinition
  private let schema: SearchSchema
  private let site: SearchSite
  /// The columns of the schema that scripts see: all but the copies `DUP_x`.
  private let visible: [Int]

  init(_ name: String, _ definition: SearchTableDefinition, _ site: SearchSite) throws {
    let schema = try SearchSchemaReader.schema(definition.schemaText, path: name, on: nil)
    (self.name, self.definition, self.schema, self.site) = (name, definition, schema, site)
    visible = schema.columns.indices.filter { schema.columns[$0].original == nil || $0 == schema.keyColumn }
  }

  var typeName: String { "SEARCH TABLE" }
  var displayText: String { typeName + " " + name }
  var kind: TableKind { .regular }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  private func require(_ access: TableAccess) throws {
    try AccessGate.require(access, to: SecuredObject(.search, table: name))
  }

  private func withCluster<Value>(_ body: (any SearchBackend) throws -> Value) throws -> Value {
    try SearchCatalog.translatingFailures(name) { try body(try site.backend()) }
  }

  func columnShape() throws -> TableSnapshot {
    let columns = visible.map { schema.columns[$0] }
    return try TableSnapshot(
      names: columns.map(\.name),
      columns: try columns.map { try SearchRows.plain(try Vector.empty($0.valueType.storage), $0.valueType) })
  }

  func partitionLevels() -> [PartitionLevel] { [] }

  func partitions() throws -> any PartitionView {
    try require(.read)
    return try view()
  }

  private func view() throws -> SearchTableView {
    let shards = try withCluster { try $0.documents(of: name, definition) }
    return SearchTableView(
      shape: try columnShape(), parts: shards.map { .init(documents: $0, schema: schema, columns: visible) })
  }

  // MARK: Changes

  func check(_ operation: TableOperation) throws {
    switch operation {
    case .insert: try require(.insert)
    case .delete: try require(.delete)
    default:
      throw KernelError(
        .unsupported, "a search table takes only new rows and `delete`",
        hint: "an appended row replaces the one with its key")
    }
  }

  func append(_ columns: [Vector]) throws -> Int {
    try check(.insert)
    guard columns.count == visible.count, columns.allSatisfy({ $0.count == columns[0].count }) else {
      let names = visible.map { schema.columns[$0].name }.joined(separator: ", ")
      throw KernelError(.shape, "rows for the search table `\(name)` have the columns \(names), all of one length")
    }
    try site.writerLock(of: name).hold(waits: true) { try write(.add, Array(zip(visible, columns))) }
    return columns[0].count
  }

  func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws {
    try check(operation)
    try site.writerLock(of: name).hold(waits: true) { try delete(choosing: choose, change) }
  }

  private func delete(
    choosing choose: (any PartitionView) throws -> [Int], _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws {
    let view = try view()
    let parts = try choose(view).map { view.parts[$0] }
    guard !parts.isEmpty, let keyPosition = visible.firstIndex(of: schema.keyColumn) else { return }
    let columns = try visible.map { number in
      // Lists are joined while they are strings, because `Vector.joined` takes no array vectors.
      let values = try parts.map { try $0.documents.column(number, of: schema, isTokenized: false) }
      return try SearchRows.plain(try Vector.joined(values), schema.columns[number].valueType)
    }
    var rows = try TableSnapshot(names: view.shape.names, columns: columns)
    guard let kept = try change(&rows).map(Set.init) else { return }
    let keys = columns[keyPosition]
    try write(.delete, [(schema.keyColumn, try keys.gather(try (0..<keys.count).filterRows { !kept.contains($0) }))])
  }

  /// Sends a message for each row, all or none.
  private func write(_ command: SearchMessage.Command, _ columns: [(number: Int, values: Vector)]) throws {
    let batch = try Misfits.converting(columns.map(\.values)) { given in
      try messages(command, Array(zip(columns.map(\.number), given)))
    }
    if batch.count > 0 { try withCluster { try $0.write(batch, to: name, definition) } }
  }

  private func messages(
    _ command: SearchMessage.Command, _ columns: [(number: Int, values: Vector)]
  ) throws -> SearchBatch {
    let texts = try columns.map { number, values in
      let index = schema.vectorIndexes.first { $0.column == number || schema.columns[$0.column].original == number }
      let separator =
        schema.columns[number].isList ? [SearchValueType.listEnd] : index?.delimiter ?? [UInt8(ascii: ",")]
      return try SearchColumnTexts(
        values, for: schema.columns[number], separator: String(decoding: separator, as: UTF8.self))
    }
    let (message, numbers) = (SearchMessage(schema), columns.map(\.number))
    var batch = SearchBatch(partitions: definition.shardCount)
    message.command = command
    for row in 0..<columns[0].values.count {
      try Interruption.check(atRow: row)
      for position in numbers.indices { message.values[numbers[position]] = texts[position].text(at: row) }
      if let fault = message.fault() { throw KernelError.value("row \(row) for the search table `\(name)`: \(fault)") }
      if let number = numbers.first(where: { message.values[$0] == nil && schema.columns[$0].isZeroByDefault }),
        !Loss.isTolerated
      {
        throw KernelError(
          refusing: .lostValue,
          "row \(row) for the search table `\(name)` has a null for `\(schema.columns[number].name)`",
          spelling: "a search table has no nulls, so give it a value with `nullFill`")
      }
      batch.add(message)
    }
    withExtendedLifetime(texts) {}
    return batch
  }
}

/// The documents of a table at one moment.
private struct SearchTableView: PartitionView {
  struct Part: PartitionRows {
    let documents: SearchDocuments
    let schema: SearchSchema
    let columns: [Int]

    var rowCount: Int { documents.count }
    var keyed: KeyedRows? { nil }

    func column(_ index: Int) throws -> Vector {
      let values = try documents.column(columns[index], of: schema, isTokenized: false)
      return try SearchRows.plain(values, schema.columns[columns[index]].valueType)
    }
  }

  let shape: TableSnapshot
  let parts: [Part]

  var levels: [PartitionLevel] { [] }
  var count: Int { parts.count }
  var isExact: Bool { true }
  func place(of partition: Int, at level: Int) -> Int { partition }
  func path(of partition: Int) -> String { "shard \(partition)" }
  func rowCount(of partition: Int) -> Int { parts[partition].rowCount }
  func open(_ partition: Int) -> any PartitionRows { parts[partition] }
}

extension SearchTableHandle: ReopenableObject {
  var openingCall: [String] { ["loadSearchTable", name] }
}
