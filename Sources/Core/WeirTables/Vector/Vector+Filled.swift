extension Vector {
  /// `count` default elements of `type`: zero, false, 1970.01.01; null for strings and tuples.
  package static func zeros(_ type: ElementType, count: Int, scale: Int = 0) throws -> Vector {
    let vector = try make(type, count: count, scale: scale)
    if let fixed = vector as? FixedVector {
      fixed.raw.initializeMemory(as: UInt8.self, repeating: 0, count: count * fixed.storage.width)
    }
    return vector
  }

  /// Concatenates `parts` in their common type; STRING when strings and other types are mixed.
  /// - Throws: `.type` when there is no common type.
  package static func joined(_ parts: [Vector]) throws -> Vector {
    var type = ElementType.void
    for part in parts {
      let common = ElementType.promoted(type, part.type) ?? (type.isLiteral || part.type.isLiteral ? .string : nil)
      guard part.storage != .any, let wider = common else {
        throw KernelError.type("values of \(type.name) and \(part.type.name) do not go into one vector")
      }
      type = wider
    }
    let result = try Vector.empty(
      type, capacity: parts.reduce(0) { $0 + $1.count }, scale: parts.map(\.scale).max() ?? 0)
    for part in parts { try result.append(contentsOf: part) }
    return result
  }
}
