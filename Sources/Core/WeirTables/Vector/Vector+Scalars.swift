// Single elements for the evaluator's loops: words in, words out, and no reference count touched on the way.
extension RawCell {
  /// Words for reading and writing the elements of a vector that its owner keeps alive.
  @inline(__always)
  package init(unretained vector: Vector) {
    self.init(tag: UInt64(HeapKind.vector.byte), bits: UInt64(UInt(bitPattern: ObjectIdentifier(vector))))
  }

  /// The vector that has the element at an index, or the value at a key, and its position there. The container keeps
  /// that vector. Nil for other containers and indices, and for an absent key.
  @inline(__always)
  func locate(_ index: RawCell) -> (values: RawCell, position: Int64)? {
    if kindByte == HeapKind.dictionary.byte { return DictionaryObject.locate(index, in: self) }
    guard kindByte == HeapKind.vector.byte, index.tag == Cell.intTag || index.tag == Cell.longTag else { return nil }
    return (self, Int64(bitPattern: index.bits))
  }

  /// A fast path for `x[index] = value` of a vector, or of a dictionary that has the key; see `Vector.store`.
  package func replace(at index: RawCell, by value: RawCell) throws -> Bool {
    guard let (values, position) = locate(index) else { return false }
    return try Vector.store(value, in: values, at: position)
  }

  /// A fast path for `x[index]` of a tuple, or of a dictionary whose values have the type ANY. The container keeps the
  /// reference. Nil for other values, and when there is no such member.
  package func member(at index: RawCell) -> RawCell? {
    guard let (values, position) = locate(index) else { return nil }
    return values.withObject(as: Vector.self) { vector in
      guard vector.storage == .any, UInt64(bitPattern: position) < UInt64(vector.count) else { return nil }
      let tuple: AnyVector = unsafeDowncast(vector, to: AnyVector.self)
      return tuple.isColumnar ? nil : tuple.withCell(Int(position)) { $0.raw }
    }
  }

  /// A fast path for `x[position]`: the element of a numeric or temporal vector; nil for other values, and when there
  /// is no such element.
  package func scalar(at position: Int64) -> RawCell? {
    guard kindByte == HeapKind.vector.byte else { return nil }
    return withObject(as: Vector.self) { vector in
      guard UInt64(bitPattern: position) < UInt64(vector.count) else { return nil }
      return vector.scalar(at: Int(position))
    }
  }

  /// An element of the vector of strings or symbols that the words refer to; nil for other values, and when there is no
  /// such element.
  package func literal(at position: Int64) -> Cell? {
    guard kindByte == HeapKind.vector.byte else { return nil }
    let element: RawCell? = withObject(as: Vector.self) { vector in
      guard vector.storage == .string || vector.storage == .symbol, UInt64(bitPattern: position) < UInt64(vector.count)
      else { return nil }
      return vector.cell(at: Int(position)).intoRaw()
    }
    guard let element else { return nil }
    return Cell(owning: element)
  }
}

extension Vector {
  /// Nil when elements are not kept in place in a cell.
  /// - Precondition: `index` is below `count`.
  @inline(__always)
  final func scalar(at index: Int) -> RawCell? {
    switch storage {
    case .int8: RawCell(tag: scalarTag, bits: UInt64(bitPattern: Int64(pointer(Int8.self)[index])))
    case .int16: RawCell(tag: scalarTag, bits: UInt64(bitPattern: Int64(pointer(Int16.self)[index])))
    case .int32: RawCell(tag: scalarTag, bits: UInt64(bitPattern: Int64(pointer(Int32.self)[index])))
    case .int64: RawCell(tag: scalarTag, bits: UInt64(bitPattern: pointer(Int64.self)[index]))
    case .float: Cell.float(pointer(Float.self)[index]).intoRaw()
    case .double: RawCell(tag: scalarTag, bits: pointer(Double.self)[index].bitPattern)
    case .wide, .symbol, .string, .any, .array: nil
    }
  }

  /// A fast path for `x[position] = value` on the vector that `words` refer to.
  /// - Returns: false, with nothing written, when there is no such element, or the value is not an inline scalar of
  ///   exactly the element type.
  /// - Throws: `.memory` when the elements are shared and cannot be copied.
  package static func store(_ value: RawCell, in words: RawCell, at position: Int64) throws -> Bool {
    guard words.kindByte == HeapKind.vector.byte else { return false }
    return try words.withObject(as: Vector.self) { vector in
      guard UInt64(bitPattern: position) < UInt64(vector.count) else { return false }
      return try vector.store(value, at: Int(position))
    }
  }

  /// - Precondition: `index` is below `count`.
  @inline(__always)
  final func store(_ value: RawCell, at index: Int) throws -> Bool {
    guard value.tag == scalarTag, storage.isFixedWidth else { return false }
    // A storage of fixed width is that of one class.
    let vector = unsafeDowncast(self, to: FixedVector.self)
    if !vector.isBufferUnique { try vector.makeUnique() }
    write(value, at: index)
    return true
  }

  /// - Precondition: the storage is of fixed width, `value` of the type of the elements, and the element this vector's
  ///   own to write.
  @inline(__always)
  package final func write(_ value: RawCell, at index: Int) { storage.write(value, to: raw, at: index) }
}

extension Storage {
  /// Writes a scalar as the element of a vector with this storage.
  /// - Precondition: it is of fixed width, and `value` of the type of the elements.
  @inline(__always)
  package func write(_ value: RawCell, to elements: UnsafeMutableRawPointer, at index: Int) {
    func pointer<Element>(_ type: Element.Type) -> UnsafeMutablePointer<Element> {
      elements.assumingMemoryBound(to: type)
    }
    switch self {
    case .int8: pointer(Int8.self)[index] = Int8(truncatingIfNeeded: value.bits)
    case .int16: pointer(Int16.self)[index] = Int16(truncatingIfNeeded: value.bits)
    case .int32: pointer(Int32.self)[index] = Int32(truncatingIfNeeded: value.bits)
    case .int64: pointer(Int64.self)[index] = Int64(bitPattern: value.bits)
    case .float:
      let wide = Double(bitPattern: value.bits)
      pointer(Float.self)[index] = wide == .null ? .null : Float(wide)
    case .double: pointer(Double.self)[index] = Double(bitPattern: value.bits)
    case .wide, .symbol, .string, .any, .array: preconditionFailure("a scalar in place in a vector of \(self)")
    }
  }
}
