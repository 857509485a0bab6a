import WeirHost

extension SymbolVector {
  /// Applies a function of single strings to the column: once for each value, where the dictionary has no more of them
  /// than there are rows.
  /// - Parameter kernel: gives an element for each string.
  /// - Throws: what `kernel` throws for the string of a row.
  package func mappingValues(_ kernel: (StringVector) throws -> Vector) throws -> Vector {
    if dictionary.count <= count {
      do {
        return try kernel(try StringVector(dictionary.strings)).gather(codes: codes)
      } catch let error as KernelError where error.kind != .interrupted && error.kind != .memory {
        // No row may have the string that was refused: the rows decide.
      }
    }
    return try kernel(
      try StringVector.written(count: count) { row, bytes in
        var text = symbol(at: row)
        text.withUTF8 { bytes += $0 }
      })
  }
}

extension Vector {
  /// The elements at positions that an INT vector gives.
  /// - Precondition: all are in `0..<count`.
  package func gather(codes: FixedVector) throws -> Vector {
    let positions = codes.pointer(Int32.self)
    defer { withExtendedLifetime(codes) {} }
    func gathered<Element: BitwiseCopyable>(_ element: Element.Type, as type: ElementType) throws -> FixedVector {
      let result = try FixedVector(type, count: codes.count, scale: scale)
      let source = raw.assumingMemoryBound(to: Element.self)
      let target = result.raw.assumingMemoryBound(to: Element.self)
      try Interruption.inChunks(codes.count) { start, end in
        for row in start..<end { target[row] = source[Int(positions[row])] }
      }
      return withExtendedLifetime(self) { result }
    }
    if let strings = self as? StringVector {
      return StringVector(type, references: try gathered(UInt64.self, as: .long), arena: strings.arena)
    }
    if let symbols = self as? SymbolVector {
      return SymbolVector(codes: try gathered(Int32.self, as: .int), dictionary: symbols.dictionary)
    }
    switch storage {
    case .int8: return try gathered(Int8.self, as: type)
    case .int32, .float: return try gathered(Int32.self, as: type)
    case .int64, .double: return try gathered(Int64.self, as: type)
    default: return try gather((0..<codes.count).mapRows { Int(positions[$0]) })
    }
  }
}
