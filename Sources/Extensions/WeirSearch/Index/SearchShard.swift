import Synchronization
import WeirHost
import WeirTables

/// The documents of one shard, with their indexes. One writer at a time; readers take snapshots.
final class SearchShard: Sendable {
  private let contents: Mutex<SearchShardContents>
  private let hasUnknownFields = Atomic(false)
  private let hasDroppedValues = Atomic(false)

  /// Fewer removed rows are not worth a compaction.
  private static let removedRowsMin = 4096

  init(_ schema: SearchSchema) throws { contents = Mutex(try SearchShardContents(schema)) }

  /// Applies the messages of a log record. Messages that do not fit the schema are skipped: they were written for an
  /// earlier table of this name.
  func apply(_ record: TextBytes) throws {
    let current = try contents.withLock { contents in
      let message = SearchMessage(contents.schema)
      var offset = SearchBatch.headerBytes
      while offset < record.count {
        let start = offset
        try message.decode(record, at: &offset)
        if message.hasSkippedField { hasUnknownFields.store(true, ordering: .relaxed) }
        let fits = message.fault() == nil
        // A row keeps the fields that the schema lacks, until an update encodes it again.
        if !fits || message.command == .update && hasUnknownFields.load(ordering: .relaxed) {
          hasDroppedValues.store(true, ordering: .relaxed)
        }
        if fits { try contents.apply(message, encoded: record.part(start, offset)) }
      }
      return contents
    }
    guard current.isLive.count - current.liveCount > max(current.liveCount, Self.removedRowsMin) else { return }
    // Readers go on meanwhile: only this writer changes the contents.
    let compacted = try current.compacted()
    contents.withLock { $0 = compacted }
  }

  /// Completes the indexes after calls of `apply`, so that the next search does not have to.
  func flush() { contents.withLock { $0.flush() } }

  /// Whether the rows have all that a table with another schema could read from the same messages.
  var isComplete: Bool { !hasDroppedValues.load(ordering: .relaxed) }

  func removeAll() throws { try contents.withLock { $0 = try SearchShardContents($0.schema) } }

  /// The rows of this moment, and `matches` with the postings of their terms.
  func snapshot(resolving matches: [SearchMatch], threads: any Threads) -> (SearchSnapshot, [SearchMatch]) {
    contents.withLock { contents in (contents.snapshot(threads: threads), matches.map { $0.resolved(in: contents) }) }
  }

  /// The documents of this moment, in the order of their last writes.
  func documents(threads: any Threads) -> SearchDocuments {
    let snapshot = contents.withLock { $0.snapshot(threads: threads) }
    return SearchDocuments(unsafeDowncast(snapshot.documents, to: StringVector.self), rows: snapshot.liveRows)
  }

  var size: SearchLogSize { contents.withLock { SearchLogSize(messages: $0.liveCount, bytes: $0.liveBytes) } }
}

/// Rows are only appended. A change marks the old row as removed, and appends a new one.
final class SearchShardContents: @unchecked Sendable {
  // Unchecked: it changes under the lock of its shard.
  let schema: SearchSchema
  /// The encoded `add` message of each row.
  private let documents: StringVector
  /// The values of each column that has an ATTRIBUTE, a RANGE index or the key.
  private let columns: [Vector?]
  /// For each of the schema's indexes; nil for the key and for ranges.
  let inverted: [SearchInvertedIndex?]
  /// For each of the schema's indexes the numbers of its vectors, row after row; nil for other indexes.
  private let vectors: [FixedVector?]
  private(set) var liveBytes = 0
  private(set) var isLive: [Bool] = []
  private(set) var liveCount = 0
  private var keys = SearchTermTable()
  /// The row of each key; -1 after a delete.
  private var keyRows: [Int32] = []
  private var scratch: [UInt8] = []

  init(_ schema: SearchSchema) throws {
    self.schema = schema
    documents = try StringVector(.blob, count: 0)
    let indexed = Set(schema.indexes.filter { !$0.hasPostings }.flatMap(\.columns))
    columns = try schema.columns.enumerated().map { number, column in
      column.hasAttribute || indexed.contains(number) ? try Vector.empty(column.valueType.storage) : nil
    }
    vectors = try schema.indexes.map { $0.vector == nil ? nil : try FixedVector(.float, count: 0) }
    inverted = try schema.indexes.map { $0.hasPostings ? try SearchInvertedIndex() : nil }
  }

  func row(of key: TextBytes) -> Int? { keys.number(of: key).flatMap { keyRows[$0] < 0 ? nil : Int(keyRows[$0]) } }

  func snapshot(threads: any Threads) -> SearchSnapshot {
    SearchSnapshot(
      schema: schema, documents: documents.sharingHeader(), columns: columns.map { $0?.sharingHeader() },
      lengths: inverted.map { $0.map { ($0.lengths.sharingHeader(), $0.totalLength) } },
      vectors: vectors.map { $0?.sharingHeader() }, isLive: isLive,
      liveCount: liveCount, threads: threads)
  }

  /// - Precondition: the message has no fault.
  func apply(_ message: SearchMessage, encoded: TextBytes) throws {
    guard let key = message.key() else { return }
    switch message.command {
    case .add: try add(message, key: key, encoded: encoded)
    case .delete: if let number = keys.number(of: key) { remove(number) }
    case .update:
      guard let row = row(of: key) else { return }
      let whole = try document(at: row)
      for column in schema.columns.indices where schema.columns[column].hasAttribute {
        whole.values[column] = message.values[column] ?? whole.values[column]
      }
      var bytes: [UInt8] = []
      whole.encode(into: &bytes)
      try bytes.withUnsafeBufferPointer { try add(whole, key: key, encoded: $0) }
    }
  }

  /// A copy without the removed rows.
  func compacted() throws -> SearchShardContents {
    let copy = try SearchShardContents(schema)
    for row in isLive.indices where isLive[row] {
      try copy.apply(try document(at: row), encoded: documents.bytes(at: row))
    }
    copy.flush()
    return copy
  }

  /// Completes the indexes after calls of `apply`.
  func flush() { for index in inverted { index?.flush() } }

  private func document(at row: Int) throws -> SearchMessage {
    let message = SearchMessage(schema)
    var offset = 0
    try message.decode(documents.bytes(at: row), at: &offset)
    return message
  }

  private func remove(_ keyNumber: Int) {
    let row = Int(keyRows[keyNumber])
    guard row >= 0 else { return }
    (isLive[row], keyRows[keyNumber]) = (false, -1)
    liveCount -= 1
    liveBytes -= documents.bytes(at: row).count
    for case let index? in inverted { index.totalLength -= Int(index.lengths.pointer(Int32.self)[row]) }
  }

  private func add(_ message: SearchMessage, key: TextBytes, encoded: TextBytes) throws {
    let row = isLive.count
    guard row < Int32.max else { throw KernelError.memory("a shard holds at most \(Int32.max) rows") }
    let probe = SearchTermTable.Probe(key)
    keys.prefetch(probe)
    try documents.appendBytes(encoded)
    for column in columns.indices {
      guard let vector = columns[column] else { continue }
      try message.withValue(of: column) { try schema.columns[column].append($0, to: vector, &scratch) }
    }
    for number in inverted.indices {
      guard let index = inverted[number] else { continue }
      let length = addTerms(of: message, row: row, schema.indexes[number].columns, to: index)
      try index.lengths.extend(1).storeBytes(of: Int32(clamping: length), as: Int32.self)
      index.totalLength += length
    }
    for number in vectors.indices {
      guard let numbers = vectors[number], let index = schema.indexes[number].vector else { continue }
      let target = try numbers.extend(index.dimension).assumingMemoryBound(to: Float.self)
      message.withValue(of: index.column) {
        if !index.parse($0, into: target) { target.update(repeating: .nan, count: index.dimension) }
      }
    }
    let keyNumber = keys.number(adding: key, probe)
    if keyNumber == keyRows.count { keyRows.append(-1) }
    remove(keyNumber)
    keyRows[keyNumber] = Int32(row)
    isLive.append(true)
    liveCount += 1
    liveBytes += encoded.count
  }

  /// - Returns: the number of terms.
  private func addTerms(of message: SearchMessage, row: Int, _ members: [Int], to index: SearchInvertedIndex) -> Int {
    var (position, length) = (0, 0)
    for member in members {
      let column = schema.columns[member]
      message.withValue(of: member) { text in
        if let analyzer = column.analyzer {
          analyzer.forEachTerm(of: text, position: &position) {
            index.add($0, row: row, position: $1)
            length += 1
          }
          // The gap keeps a phrase within one column.
          position += 1
          return
        }
        func add(_ value: TextBytes) {
          column.term(value)?.withUnsafeBufferPointer { index.add($0, row: row, position: length) }
          length += 1
        }
        if column.isList || column.original != nil {
          text.forEachListValue(separator: column.separator, add)
        } else {
          add(text)
        }
      }
    }
    return length
  }
}

extension SearchMessage {
  /// Calls `body` with the text of a column, or with its default.
  @inline(__always)
  func withValue(of column: Int, _ body: (TextBytes) throws -> Void) rethrows {
    if let text = values[column] ?? schema.columns[column].original.flatMap({ values[$0] }) { return try body(text) }
    try schema.columns[column].defaultValue.withUnsafeBufferPointer(body)
  }
}

extension SearchColumn {
  /// Appends a valid value in the representation of `SearchValueType`. A TEXT is its tokens, joined by TAB.
  /// - Precondition: `vector` has the storage of this column.
  func append(_ text: TextBytes, to vector: Vector, _ scratch: inout [UInt8]) throws {
    guard vector.storage == .string else {
      let numbers = unsafeDowncast(vector, to: FixedVector.self)
      return try numbers.extend(1).storeBytes(of: type.bits(of: text) ?? 0, as: Int64.self)
    }
    scratch.removeAll(keepingCapacity: true)
    scratch.append(SearchValueType.mark)
    if let analyzer {
      analyzer.forEachToken(of: text) { token, _ in
        if scratch.count > 1 { scratch.append(9) }
        scratch.append(contentsOf: token)
      }
    } else if isList {
      text.forEachListValue(separator: separator) { scratch += (term($0) ?? []) + [SearchValueType.listEnd] }
    } else {
      scratch.append(contentsOf: text)
    }
    try scratch.withUnsafeBufferPointer { try unsafeDowncast(vector, to: StringVector.self).appendBytes($0) }
  }
}
