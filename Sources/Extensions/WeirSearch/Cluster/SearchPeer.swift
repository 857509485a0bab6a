import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// The process that runs a cluster of this home. `WeirServer` finds it and carries the bytes.
package protocol SearchPeer: Sendable {
  /// The folder of its configuration, and its `dataStoreRoot`.
  var folder: String { get }
  var store: String { get }
  /// Runs a command of `hape` there.
  func perform(_ words: [String], folder: String, _ paths: SearchPaths, _ report: inout HapeReport) throws
  /// Sends a call to `LocalSearchBackend.answer`, and gives its answer.
  func call(_ bytes: [UInt8]) throws -> [UInt8]
}

/// The first byte of a call between two processes. A call whose fields change takes a new number.
private enum SearchCallKind: UInt8 { case rows = 1, definition, create, documents, write }

/// A cluster of another process. That process trusts its caller, so rights are checked here.
struct RemoteSearchBackend: SearchBackend {
  let peer: any SearchPeer
  let isReadOnly: Bool

  private func call<Value>(
    _ kind: SearchCallKind, _ fields: (inout ByteEncoder) throws -> Void, _ read: (inout ByteDecoder) throws -> Value
  ) throws -> Value {
    var encoder = ByteEncoder()
    encoder.add(kind.rawValue)
    try fields(&encoder)
    return try peer.call(encoder.bytes).withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace("the answer of the search cluster"))
      guard try decoder.number(UInt8.self) == 0 else { throw SearchFailure(try decoder.text()) }
      return try read(&decoder)
    }
  }

  private func requireWritable() throws {
    if isReadOnly { throw SearchFailure("the search cluster cannot be changed with --read-only") }
  }

  func rows(of query: SearchQueryCall, caller: Cancellation?) throws -> SearchRows {
    for (access, table) in try SearchRequest(query).accesses() {
      do { try AccessGate.require(access, to: SecuredObject(.search, table: table)) } catch {
        throw SearchFailure(error)
      }
      if access != .read { try requireWritable() }
    }
    return try call(.rows) { encoder in
      encoder.add(query.text)
      encoder.add(query.pairs)
      encoder.add(list: query.values.map { [$0] } ?? []) {
        $0.add(list: $1) { $0.add(($1.isNumber ? "n" : "s") + $1.text) }
      }
    } _: {
      try $0.rows()
    }
  }

  func definition(of table: String) throws -> SearchTableDefinition? {
    try call(.definition) {
      $0.add(table)
    } _: {
      try $0.list { try $0.definition() }.first
    }
  }

  func create(_ table: String, _ definition: SearchTableDefinition) throws -> [String] {
    try requireWritable()
    return try call(.create) {
      $0.add(table, definition)
    } _: {
      try $0.list { try $0.text() }
    }
  }

  func documents(of table: String, _ definition: SearchTableDefinition) throws -> [SearchDocuments] {
    try call(.documents) {
      $0.add(table, definition)
    } _: { decoder in
      try decoder.list { decoder in
        let messages = try decoder.strings(.blob)
        return SearchDocuments(messages, rows: Array(0..<messages.count))
      }
    }
  }

  func write(_ batch: SearchBatch, to table: String, _ definition: SearchTableDefinition) throws {
    try requireWritable()
    try call(.write) { encoder in
      encoder.add(table, definition)
      encoder.add(UInt64(batch.count))
      encoder.add(list: batch.records) {
        $0.add(list: $1) { encoder, record in record.withUnsafeBufferPointer { encoder.add(text: $0) } }
      }
    } _: { _ in
    }
  }
}

extension LocalSearchBackend {
  /// Carries out the call of another process. The answer is 0 and the result, or 1 and a message.
  package func answer(_ call: [UInt8], caller: Cancellation?) -> [UInt8] {
    var encoder = ByteEncoder()
    do {
      encoder.add(UInt8(0))
      try call.withUnsafeBytes { bytes in
        var decoder = ByteDecoder(bytes, at: FilePlace("the call"))
        try perform(&decoder, &encoder, caller)
      }
    } catch {
      encoder = ByteEncoder()
      encoder.add(UInt8(1))
      encoder.add(SearchFailure(error).description)
    }
    return encoder.bytes
  }

  private func perform(_ call: inout ByteDecoder, _ answer: inout ByteEncoder, _ caller: Cancellation?) throws {
    guard let kind = SearchCallKind(rawValue: try call.number()) else {
      throw SearchFailure("the cluster runs another version of Weir; restart it")
    }
    let name = try call.text()
    switch kind {
    case .rows:
      let pairs = try call.text()
      let values = try call.list { try $0.list { try $0.text() } }.first?.map {
        SearchLiteral(text: String($0.unicodeScalars.dropFirst()), isNumber: $0.utf8.first == UInt8(ascii: "n"))
      }
      answer.add(try rows(of: SearchQueryCall(text: name, pairs: pairs, values: values), caller: caller))
    case .definition: answer.add(list: try definition(of: name).map { [$0] } ?? []) { $0.add($1) }
    case .create: answer.add(list: try create(name, try call.definition())) { $0.add($1) }
    case .documents:
      try answer.add(list: try documents(of: name, try call.definition())) { encoder, documents in
        encoder.add(UInt64(documents.count))
        try documents.forEach { encoder.add(text: $0) }
      }
    case .write:
      let (definition, count) = (try call.definition(), try call.count())
      let records = try call.list { try $0.list { Array(try $0.run(try $0.count())) } }
      guard records.count == definition.shardCount else { throw SearchFailure("the call is for other shards") }
      try write(SearchBatch(records: records, count: count), to: name, definition)
    }
  }
}

extension ByteEncoder {
  fileprivate mutating func add<Item>(list: [Item], _ item: (inout Self, Item) throws -> Void) rethrows {
    add(UInt64(list.count))
    for value in list { try item(&self, value) }
  }

  fileprivate mutating func add(text: TextBytes) {
    add(UInt64(text.count))
    add(UnsafeRawBufferPointer(text))
  }

  fileprivate mutating func add(_ definition: SearchTableDefinition) {
    add(definition.schemaText)
    add(UInt64(definition.shardCount))
  }

  fileprivate mutating func add(_ table: String, _ definition: SearchTableDefinition) {
    add(table)
    add(definition)
  }

  fileprivate mutating func add(_ rows: SearchRows) {
    add(list: Array(rows.names.indices)) { encoder, number in
      let (type, column) = (rows.types[number], rows.columns[number])
      encoder.add(rows.names[number])
      encoder.add(type.element.rawValue)
      encoder.add(UInt8(type.isList ? 1 : 0))
      encoder.add(UInt64(column.count))
      guard let strings = column as? StringVector else {
        return encoder.add(UnsafeRawBufferPointer(start: column.raw, count: column.count * type.width))
      }
      for row in 0..<strings.count { encoder.add(text: strings.bytes(at: row)) }
    }
  }
}

extension SearchValueType {
  /// The bytes of a number or a truth value.
  fileprivate var width: Int { element == .bool ? 1 : 8 }
}

extension ByteDecoder {
  fileprivate mutating func list<Item>(_ item: (inout Self) throws -> Item) throws -> [Item] {
    var items: [Item] = []
    for _ in 0..<(try count()) { items.append(try item(&self)) }
    return items
  }

  fileprivate mutating func definition() throws -> SearchTableDefinition {
    SearchTableDefinition(schemaText: try text(), shardCount: try count())
  }

  fileprivate mutating func strings(_ type: ElementType) throws -> StringVector {
    let strings = try StringVector(type, count: 0)
    for _ in 0..<(try count()) { try strings.appendBytes(try run(try count()).bindMemory(to: UInt8.self)) }
    return strings
  }

  fileprivate mutating func rows() throws -> SearchRows {
    let parts = try list { decoder -> (String, SearchValueType, Vector) in
      let (name, element) = (try decoder.text(), SearchType(rawValue: try decoder.text()) ?? .string)
      let type = SearchValueType(element, isList: try decoder.number(UInt8.self) == 1)
      guard type.storage != .string else { return (name, type, try decoder.strings(.string)) }
      let column = try FixedVector(type.storage, count: try decoder.count())
      UnsafeMutableRawBufferPointer(start: column.raw, count: column.count * type.width)
        .copyMemory(from: try decoder.run(column.count * type.width))
      return (name, type, column)
    }
    return SearchRows(names: parts.map(\.0), types: parts.map(\.1), columns: parts.map(\.2))
  }
}
