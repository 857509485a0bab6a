/// Integers that sort like the numbers or times of one column, with null as `Int64.min`. Block statistics store them.
package enum OrderKey {
  package static func of(_ value: Double) -> Int64 { Int64(bitPattern: value.orderCode ^ 1 << 63) }

  /// The keys of all elements, as a LONG vector.
  /// - Precondition: the elements are numbers or times of a fixed width.
  package static func column(of vector: Vector) throws -> Vector {
    if vector.type == .decimal32, let fixed = vector as? FixedVector {
      return try fixed.reinterpreted(as: .int).longs()
    }
    guard vector.type.isFloating else { return try vector.longs() }
    let (doubles, keys) = (try vector.doubles(), try FixedVector(.long, count: vector.count))
    let (source, target) = (doubles.pointer(Double.self), keys.pointer(Int64.self))
    try Interruption.inChunks(vector.count) { start, end in for row in start..<end { target[row] = of(source[row]) } }
    return withExtendedLifetime(doubles) { keys }
  }

  /// The key of an element; nil for types that have none.
  package static func of(_ vector: Vector, at row: Int) -> Int64? {
    switch vector.storage {
    case .int8, .int16, .int32, .int64: vector.isNull(at: row) ? .null : vector.cell(at: row).rawInteger
    case .float, .double: vector.isNull(at: row) ? .null : of(vector.cell(at: row).rawDouble)
    case .symbol, .string, .wide, .any, .array: nil
    }
  }
}
