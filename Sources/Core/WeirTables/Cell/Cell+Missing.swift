extension Cell {
  /// The value of an omitted argument or index. No value of the language is equal to it.
  @inlinable @inline(__always) package static var missing: Cell { Cell(tag: UInt64(missingByte), bits: 0) }
  @inlinable @inline(__always) package var isMissing: Bool { kindByte == Cell.missingByte }
  @inlinable @inline(__always) package static var missingByte: UInt8 { 63 }
}

extension RawCell {
  @inlinable @inline(__always) package var isMissing: Bool { kindByte == Cell.missingByte }

  /// Whether this is a scalar stored in the cell itself: no reference, and not `.missing`.
  @inlinable @inline(__always) package var isPlain: Bool { kindByte < Cell.missingByte }
}

extension Cell {
  /// The constant `DFLT`: an argument fixed by a partial application that keeps the default of its parameter.
  package static var useDefault: Cell { Cell(tag: 62, bits: 0) }
  package var isUseDefault: Bool { kindByte == 62 }
}

extension Cell {
  /// The result of a function that ends without `return`: an untyped null that the console does not show.
  package static var nothing: Cell { Cell(tag: 0, bits: 1) }
  package var isNothing: Bool { tag == 0 && bits == 1 }
}
