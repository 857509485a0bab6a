import WeirHost
import WeirTables

/// Loops over the strings of a vector of type STRING, SYMBOL or CHAR. `body` gets and gives the original bytes; see
/// `ForeignBytes`. Functions that give a column call it once for each value of a SYMBOL.
package enum TextRows {
  /// - Throws: `.type` unless the elements are strings.
  package static func forEach(_ vector: Vector, _ body: (TextBytes) throws -> Void) throws {
    let strings = try strings(of: vector)
    for row in 0..<strings.count {
      try Interruption.check(atRow: row)
      try withOriginal(strings.bytes(at: row), body)
    }
  }

  /// Calls `body` with the original bytes of a string. ASCII needs no call into another module.
  @inline(__always)
  static func withOriginal<Value>(_ text: TextBytes, _ body: (TextBytes) throws -> Value) throws -> Value {
    text.isASCII ? try body(text) : try ForeignBytes.withBytes(of: text, body)
  }

  static func strings(of vector: Vector) throws -> StringVector {
    if let strings = vector as? StringVector { return strings }
    guard vector.type.isLiteral || vector.type == .char || vector.type == .void || isTextTuple(vector) else {
      throw KernelError.type("a string is expected, got \(vector.type.name)")
    }
    return try StringVector.written(count: vector.count) { $1 += vector.text(at: $0).utf8 }
  }

  private static func isTextTuple(_ vector: Vector) -> Bool {
    guard let tuple = vector as? AnyVector else { return false }
    return (0..<tuple.count).allSatisfy {
      tuple.withCell($0) { $0.isScalar && ($0.elementType.isLiteral || $0.isNull || $0.elementType == .char) }
    }
  }

  /// Applies a kernel that gives an element for each string.
  /// - Throws: `.type` unless the elements are strings.
  package static func mapped(_ vector: Vector, _ kernel: (StringVector) throws -> Vector) throws -> Vector {
    try (vector as? SymbolVector)?.mappingValues(kernel) ?? kernel(try strings(of: vector))
  }

  /// Maps strings to strings.
  ///
  /// - Parameters:
  ///   - keepsType: SYMBOL gives SYMBOL, and CHAR a character; otherwise the result is STRING.
  ///   - body: appends its result to those of earlier rows.
  package static func strings(
    _ vector: Vector, keepsType: Bool = false, _ body: (TextBytes, inout [UInt8]) throws -> Void
  ) throws -> Vector {
    let type = keepsType ? vector.type : .string
    return try mapped(vector) { strings in
      let result = try StringVector.written(type == .blob ? .blob : .string, count: strings.count, escapes: true) {
        row, result in
        try withOriginal(strings.bytes(at: row)) { try body($0, &result) }
      }
      return type == .symbol || type == .char ? try result.cast(to: type) : result
    }
  }

  /// Maps strings to INT.
  package static func ints(_ vector: Vector, _ body: (TextBytes) throws -> Int) throws -> Vector {
    try numbers(vector, .int) { Int32(truncatingIfNeeded: try body($0)) }
  }

  /// Maps strings to BOOL.
  package static func bools(_ vector: Vector, _ body: (TextBytes) throws -> Bool) throws -> Vector {
    try numbers(vector, .bool) { try body($0) ? 1 : 0 as Int8 }
  }

  /// Maps strings to an integral type; nil, and a value that the type cannot hold, to null.
  package static func integers(
    _ vector: Vector, _ type: ElementType, _ body: (TextBytes) throws -> Int64?
  ) throws -> Vector {
    try mapped(vector) { strings in
      try FixedVector.ofIntegers(type, count: strings.count) { try withOriginal(strings.bytes(at: $0), body) }
    }
  }

  /// Matches strings with a pattern.
  package static func matches(_ vector: Vector, _ pattern: WildcardPattern) throws -> Vector {
    try mapped(vector, pattern.matches(originals:))
  }

  @inline(__always)
  private static func numbers<Element: VectorElement>(
    _ vector: Vector, _ type: ElementType, _ body: (TextBytes) throws -> Element
  ) throws -> Vector {
    try mapped(vector) { strings in
      let result = try FixedVector(type, count: strings.count)
      let target = result.pointer(Element.self)
      for row in 0..<strings.count {
        try Interruption.check(atRow: row)
        target[row] = try withOriginal(strings.bytes(at: row), body)
      }
      return result
    }
  }
}
