import WeirHost
import WeirTables

/// Some documents of a shard, each as its encoded `add` message.
struct SearchDocuments: Sendable {
  private let messages: StringVector
  private let rows: [Int]

  init(_ messages: StringVector, rows: [Int]) { (self.messages, self.rows) = (messages, rows) }

  var count: Int { rows.count }

  func forEach(_ body: (TextBytes) throws -> Void) throws {
    for (position, row) in rows.enumerated() {
      try Interruption.check(atRow: position)
      try body(messages.bytes(at: row))
    }
  }

  /// Decodes a column, in the representation of `SearchValueType`.
  /// - Parameter isTokenized: whether a TEXT is its tokens, as in a summary, or the text that was written.
  func column(_ number: Int, of schema: SearchSchema, isTokenized: Bool) throws -> Vector {
    var (column, scratch) = (schema.columns[number], [UInt8]())
    if !isTokenized { column.analyzer = nil }
    let (message, result) = (SearchMessage(schema), try Vector.empty(column.valueType.storage, capacity: count))
    try forEach { bytes in
      var offset = 0
      try message.decode(bytes, at: &offset)
      try message.withValue(of: number) { try column.append($0, to: result, &scratch) }
    }
    return result
  }
}
