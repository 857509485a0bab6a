/// The approximate memory of values: elements and object headers. Shared memory is counted for each value.
package struct MemorySize {
  private let countsUnusedStrings: Bool

  /// Of a heap object with its counts, before its elements.
  private let header = 32

  /// The memory that a value holds, with the strings that it has lost and not freed yet.
  package static func bytes(_ value: borrowing Cell) throws -> Int {
    try MemorySize(countsUnusedStrings: true).bytes(value, depth: 0)
  }

  /// The memory that a value would need if each row had its own string, as it does after an encoding.
  package static func contentBytes(_ value: borrowing Cell) throws -> Int {
    try MemorySize(countsUnusedStrings: false).bytes(value, depth: 0)
  }

  /// Tuples deeper than this are counted as headers only.
  private let depthMax = 100

  private func bytes(_ value: borrowing Cell, depth: Int) throws -> Int {
    guard depth < depthMax else { return header }
    if depth > 0, value.isHeap { try ValueWalk.check() }
    switch value.heapKind {
    case nil: return 16
    case .string: return header + value.text.utf8.count
    case .wide: return header + 16
    case .vector: return header + (try elements(value.unsafeObject(as: Vector.self), depth: depth))
    case .pair: return header + (try elements(value.unsafeObject(as: PairObject.self).elements, depth: depth))
    case .set: return header + (try elements(value.unsafeObject(as: SetObject.self).elements, depth: depth))
    case .matrix: return header + (try elements(value.unsafeObject(as: MatrixObject.self).values, depth: depth))
    case .dictionary:
      let dictionary = value.unsafeObject(as: DictionaryObject.self)
      return header + (try elements(try dictionary.keys, depth: depth))
        + (try elements(try dictionary.values, depth: depth))
    case .table:
      return try value.unsafeObject(as: Table.self).unnotedSnapshot.columns.reduce(header) {
        $0 + header + (try elements($1, depth: depth))
      }
    case .function, .code, .instance, .resource: return header
    }
  }

  private func elements(_ vector: Vector, depth: Int) throws -> Int {
    if let tuple = vector as? AnyVector {
      var total = 0
      for index in 0..<tuple.count { total += try tuple.withCell(index) { try bytes($0, depth: depth + 1) } }
      return total
    }
    if let lists = vector as? ArrayVector {
      return lists.offsets.count * 8 + (try elements(lists.values, depth: depth))
    }
    if let strings = vector as? StringVector {
      return 8 * strings.count + (countsUnusedStrings ? strings.keptByteCount : strings.usedByteCount)
    }
    return vector.count * (vector is SymbolVector ? 4 : vector.storage.width)
  }
}
