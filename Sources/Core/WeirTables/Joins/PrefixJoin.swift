/// The prefix join `pj`: matches rows where the left string begins with the right string. Null matches nothing.
package enum PrefixJoin {
  /// - Throws: `.type` when a key is not a column of strings.
  package static func pairs(left: Vector, right: Vector) throws -> JoinedRows {
    for vector in [left, right] where !vector.type.isLiteral {
      throw KernelError.type("a prefix join needs keys of STRING or SYMBOL, got \(vector.type.name)")
    }
    var rowsByPrefix: [ByteKey: [Int]] = [:]
    for row in 0..<right.count where !right.isNull(at: row) {
      rowsByPrefix[ByteKey(right.text(at: row)), default: []].append(row)
    }
    let lengths = Set(rowsByPrefix.keys.map(\.text.utf8.count)).sorted()
    var pairs = JoinedRows(left: [], right: [])
    for row in 0..<left.count {
      try Interruption.check(atRow: row)
      for match in matches(left.text(at: row), lengths, rowsByPrefix) {
        pairs.left?.append(row)
        pairs.right.append(match)
      }
    }
    return pairs
  }

  private static func matches(_ text: String, _ lengths: [Int], _ rowsByPrefix: [ByteKey: [Int]]) -> [Int] {
    let bytes = text.utf8
    return lengths.prefix { $0 <= bytes.count }.flatMap { length in
      rowsByPrefix[ByteKey(String(decoding: bytes.prefix(length), as: UTF8.self))] ?? []
    }.sorted()
  }
}
