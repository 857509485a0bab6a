/// A column to sort by, with its direction.
package struct SortKey {
  package let vector: Vector
  package let descending: Bool
  /// The position of nulls; nil sorts them as the lowest values.
  package let nullsFirst: Bool?

  package init(_ vector: Vector, descending: Bool = false, nullsFirst: Bool? = nil) {
    self.vector = vector
    self.descending = descending
    self.nullsFirst = nullsFirst
  }
}

extension Array where Element: BitwiseCopyable {
  /// Allocates an array of `count` elements for `fill` to write.
  @inlinable @inline(__always)
  package static func build(
    _ count: Int, _ fill: (UnsafeMutableBufferPointer<Element>) throws -> Void
  ) rethrows -> [Element] {
    try [Element](unsafeUninitializedCapacity: count) { buffer, initialized in
      try fill(buffer)
      initialized = count
    }
  }
}
