/// Hash and equality of keys. A scalar and a vector element with the same value have the same hash; null equals null.
package enum KeyHash {
  @inline(__always)
  package static func mix(_ value: UInt64) -> UInt64 {
    var hash = value &* 0x9E37_79B9_7F4A_7C15
    hash ^= hash >> 32
    return hash
  }

  package static func hash(_ bytes: UnsafeBufferPointer<UInt8>) -> UInt64 {
    var hash: UInt64 = 0xCBF2_9CE4_8422_2325
    var index = 0
    while index + 8 <= bytes.count {
      hash =
        (hash ^ UnsafeRawPointer(bytes.baseAddress! + index).loadUnaligned(as: UInt64.self)) &* 0x9E37_79B9_7F4A_7C15
      hash ^= hash >> 29
      index &+= 8
    }
    let rest: Int = bytes.count &- index
    hash = (hash &+ UInt64(truncatingIfNeeded: rest)) ^ ByteOrder.shortWord(TextBytes(rebasing: bytes[index...]), rest)
    // `mix` alone would not move the high bytes into the bits of a slot.
    return mix(mix(hash))
  }

  @inline(__always)
  static func hash(_ text: String) -> UInt64 {
    var text = text
    return text.withUTF8 { hash($0) }
  }

  /// Whole numbers differ only in their high bits, which `mix` alone does not move into the bits of a slot.
  private static func hash(_ value: Double) -> UInt64 {
    let bits = (value == 0 ? 0.0 : value.nullIfNaN).bitPattern
    return mix(bits ^ bits >> 32)
  }

  package static func hash(_ key: borrowing Cell) -> UInt64 {
    switch key.heapKind {
    case nil: key.elementType.isFloating ? hash(key.rawDouble) : mix(key.bits)
    case .string: hash(key.unsafeObject(as: StringObject.self).value)
    case .wide: hash(key.unsafeObject(as: WideObject.self).value)
    default: mix(key.bits)
    }
  }

  private static func hash(_ value: Wide) -> UInt64 { mix(value.low ^ mix(value.high)) }

  package static func hash(_ keys: Vector, _ row: Int) -> UInt64 {
    switch keys.storage {
    case .int8: mix(UInt64(bitPattern: Int64(keys.pointer(Int8.self)[row])))
    case .int16: mix(UInt64(bitPattern: Int64(keys.pointer(Int16.self)[row])))
    case .int32: mix(UInt64(bitPattern: Int64(keys.pointer(Int32.self)[row])))
    case .int64: mix(UInt64(bitPattern: keys.pointer(Int64.self)[row]))
    case .double: hash(keys.pointer(Double.self)[row])
    case .wide: hash(keys.pointer(Wide.self)[row])
    case .string: (keys as? StringVector).map { hash($0.bytes(at: row)) } ?? 0
    case .symbol: hash(unsafeDowncast(keys, to: SymbolVector.self).symbol(at: row))
    case .array: hash(list: row, of: unsafeDowncast(keys, to: ArrayVector.self))
    default: hash(keys.cell(at: row))
    }
  }

  @inline(never)
  private static func hash(list row: Int, of lists: ArrayVector) -> UInt64 {
    (lists.offsets[row]..<lists.offsets[row + 1]).reduce(1) { mix($0 &+ hash(lists.values, $1)) }
  }

  @inline(never)
  private static func equals(list row: Int, of lists: ArrayVector, _ other: Int, of others: ArrayVector) -> Bool {
    let own: Range<Int> = lists.offsets[row]..<lists.offsets[row + 1]
    let shift: Int = others.offsets[other] - own.lowerBound
    return own.upperBound + shift == others.offsets[other + 1]
      && own.allSatisfy { equals(lists.values, $0, others.values, $0 + shift) }
  }

  package static func equals(_ keys: Vector, _ row: Int, _ key: borrowing Cell) -> Bool {
    switch keys.storage {
    case .int8: Int64(keys.pointer(Int8.self)[row]) == key.rawInteger
    case .int16: Int64(keys.pointer(Int16.self)[row]) == key.rawInteger
    case .int32: Int64(keys.pointer(Int32.self)[row]) == key.rawInteger
    case .int64: keys.pointer(Int64.self)[row] == key.rawInteger
    case .double: keys.pointer(Double.self)[row].nullIfNaN == key.rawDouble.nullIfNaN
    case .symbol where key.heapKind == .string:
      unsafeDowncast(keys, to: SymbolVector.self).symbol(at: row)
        .hasSameBytes(as: key.unsafeObject(as: StringObject.self).value)
    case .string where key.heapKind == .string:
      equals(keys, row, text: key.unsafeObject(as: StringObject.self).value)
    // Objects are equal only if they are identical, and a row is no object.
    case .array: false
    default: equals(keys.cell(at: row), key)
    }
  }

  private static func equals(_ keys: Vector, _ row: Int, text: consuming String) -> Bool {
    text.withUTF8 { equals(keys, row, bytes: $0) }
  }

  /// - Precondition: `keys` are strings or symbols.
  @inline(__always)
  static func equals(_ keys: Vector, _ row: Int, bytes: UnsafeBufferPointer<UInt8>) -> Bool {
    if keys.storage == .string {
      return ByteOrder.equalInLoop(unsafeDowncast(keys, to: StringVector.self).bytes(at: row), bytes)
    }
    var symbol = unsafeDowncast(keys, to: SymbolVector.self).symbol(at: row)
    return symbol.withUTF8 { ByteOrder.equal($0, bytes) }
  }

  package static func equals(_ keys: Vector, _ row: Int, _ others: Vector, _ other: Int) -> Bool {
    switch keys.storage {
    case .int32: keys.pointer(Int32.self)[row] == others.pointer(Int32.self)[other]
    case .int64: keys.pointer(Int64.self)[row] == others.pointer(Int64.self)[other]
    case .string where others.storage == .string:
      equals(keys, row, bytes: unsafeDowncast(others, to: StringVector.self).bytes(at: other))
    case .symbol where others.storage == .symbol:
      unsafeDowncast(keys, to: SymbolVector.self).symbol(at: row)
        .hasSameBytes(as: unsafeDowncast(others, to: SymbolVector.self).symbol(at: other))
    case .wide where others.storage == .wide: keys.pointer(Wide.self)[row] == others.pointer(Wide.self)[other]
    case .array where others.storage == .array && others.type == keys.type:
      equals(
        list: row, of: unsafeDowncast(keys, to: ArrayVector.self), other,
        of: unsafeDowncast(others, to: ArrayVector.self))
    default: equals(keys, row, others.cell(at: other))
    }
  }

  /// Whether two scalars of one type are equal; for objects, whether they are identical.
  package static func equals(_ left: borrowing Cell, _ right: borrowing Cell) -> Bool {
    guard left.kindByte == right.kindByte else { return false }
    switch left.heapKind {
    case nil where left.elementType.isFloating: return left.rawDouble.nullIfNaN == right.rawDouble.nullIfNaN
    case nil: return left.bits == right.bits
    case .string:
      return left.unsafeObject(as: StringObject.self).value.hasSameBytes(
        as: right.unsafeObject(as: StringObject.self).value)
    case .wide: return left.unsafeObject(as: WideObject.self).value == right.unsafeObject(as: WideObject.self).value
    default: return left.bits == right.bits
    }
  }
}
