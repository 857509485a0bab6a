/// `+` and comparisons where a side is STRING, SYMBOL or BLOB.
enum LiteralOperators {
  /// `+` joins texts; comparison goes byte by byte. A literal compared with a temporal value, a UUID, an IPADDR or an
  /// INT128 is read as one.
  static func apply(_ operation: BinaryOperation, _ left: FlatOperand, _ right: FlatOperand) throws -> Vector {
    let count = try FlatOperand.rowCount(operation, left, right)
    if operation == .add { return try concatenate(left, right, count) }
    guard operation.isComparison || operation == .minimum || operation == .maximum else {
      throw FlatOperators.unsupported(operation, left.type, right.type)
    }
    if let other = parsedType(right.type) {
      return try FlatOperators.apply(operation, try left.mapped { try $0.read(as: other) }, right)
    }
    if let other = parsedType(left.type) {
      return try FlatOperators.apply(operation, left, try right.mapped { try $0.read(as: other) })
    }
    guard isText(left.type), isText(right.type) else {
      let (texts, other) = left.type.isLiteral ? (left, right) : (right, left)
      if operation == .equal || operation == .notEqual, other.type.isNumeric || other.type.isDecimal,
        let result = try compare(operation, texts: texts, numbers: other, count)
      {
        return result
      }
      throw FlatOperators.unsupported(operation, left.type, right.type)
    }
    let left = try left.mapped(asText)
    let right = try right.mapped(asText)
    guard operation.isComparison else { return try choose(operation, left, right, count) }
    if let symbols = left.vector as? SymbolVector, right.isScalar, !left.isScalar {
      return try compare(operation, symbols, right.vector)
    }
    if let symbols = right.vector as? SymbolVector, left.isScalar {
      return try compare(operation.mirrored, symbols, left.vector)
    }
    return try compare(operation, left, right, count)
  }

  /// A string differs from a number, unless both are null. A BOOL equals its word, in any case.
  /// - Returns: nil when a string spells the number it is compared with: "600000" and 600000 are meant to be equal.
  private static func compare(
    _ operation: BinaryOperation, texts: FlatOperand, numbers: FlatOperand, _ count: Int
  ) throws -> Vector? {
    let result = try FixedVector(.bool, count: count)
    let doubles = try numbers.vector.cast(to: .double)
    guard let strings = try texts.vector as? StringVector ?? texts.vector.cast(to: .string) as? StringVector else {
      preconditionFailure("a vector of STRING has strings")
    }
    for row in 0..<count {
      try Interruption.check(atRow: row)
      let (text, number) = (strings.bytes(at: texts.index(row)), doubles.cell(at: numbers.index(row)).rawDouble)
      // The parser ignores what follows a number, so it only spares the other rows their `String`.
      if try ScalarParser.cast(text, to: .double).rawDouble == number,
        Double(String(decoding: text, as: UTF8.self)) == number
      {
        return nil
      }
      let isEqual =
        number.isNull
        ? text.isEmpty : numbers.type == .bool && ScalarParser.spells(text, number == 0 ? "false" : "true")
      result.pointer(Int8.self)[row] = isEqual == (operation == .equal) ? 1 : 0
    }
    return result
  }

  /// A type whose values have a text that is read in a comparison.
  private static func parsedType(_ type: ElementType) -> ElementType? {
    type.isTemporal || type.category == .wide ? type : nil
  }

  private static func isText(_ type: ElementType) -> Bool { type.isLiteral || type == .char }

  private static func asText(_ vector: Vector) throws -> Vector {
    vector.type.isLiteral ? vector : try vector.cast(to: .string)
  }

  private static func concatenate(_ left: FlatOperand, _ right: FlatOperand, _ count: Int) throws -> Vector {
    func strings(_ operand: FlatOperand) throws -> StringVector {
      let vector = operand.isScalar && operand.vector.count > 1 ? operand.vector.slice(0, 1) : operand.vector
      guard let strings = try vector as? StringVector ?? vector.cast(to: .string) as? StringVector else {
        preconditionFailure("a vector of STRING has strings")
      }
      return strings
    }
    return try StringVector.joining(try strings(left), try strings(right), count: count)
  }

  private static func compare(_ operation: BinaryOperation, _ symbols: SymbolVector, _ scalar: Vector) throws -> Vector
  {
    let result = try FixedVector(.bool, count: symbols.count)
    let reader = TextReader(FlatOperand(scalar, isScalar: true))
    symbols.flags(into: result.pointer(Int8.self)) { entry in
      var entry = entry
      return entry.withUTF8 { bytes in reader.withBytes(0) { operation.holds(order(bytes, $0)) } }
    }
    return result
  }

  private static func compare(
    _ operation: BinaryOperation, _ left: FlatOperand, _ right: FlatOperand, _ count: Int
  ) throws -> Vector {
    let result = try FixedVector(.bool, count: count)
    let target = result.pointer(Int8.self)
    if let first = left.vector as? StringVector, let second = right.vector as? StringVector {
      let (references, arenas) = (
        (first.pointer(UInt64.self), second.pointer(UInt64.self)), (first.arena, second.arena)
      )
      let steps = (left.isScalar ? 0 : 1, right.isScalar ? 0 : 1)
      let isEquality = operation == .equal || operation == .notEqual
      let answers = SIMD4<Int8>([-1, 0, 1, 1].map { operation.holds($0) ? 1 : 0 })
      let unequal = answers[2]
      if isEquality, steps == (1, 0), StringReference(bits: references.1[0]).length == 0 {
        let equal = answers[1]
        for row in 0..<count { target[row] = StringReference(bits: references.0[row]).length == 0 ? equal : unequal }
        return withExtendedLifetime(first) { result }
      }
      if isEquality, steps == (1, 0), count >= 8, let dictionary = arenas.0.dictionary,
        dictionary.match(first, second.bytes(at: 0), equal: answers[1], into: target)
      {
        return withExtendedLifetime(second) { result }
      }
      try Interruption.inChunks(count) { start, end in
        @inline(__always) func texts(_ row: Int) -> (TextBytes, TextBytes) {
          (
            arenas.0.bytes(StringReference(bits: references.0[row &* steps.0])),
            arenas.1.bytes(StringReference(bits: references.1[row &* steps.1]))
          )
        }
        guard isEquality else {
          for row in start..<end {
            if steps.0 == 1 { first.prefetch(after: row) }
            let (one, other) = texts(row)
            target[row] = answers[ByteOrder.order(one, other).signum() &+ 1]
          }
          return
        }
        var row = start
        while row < end {
          // Strings of another length than a constant are unequal without a look at their bytes.
          if steps == (1, 0) {
            row = skip(references.0, row..<end, toLengthOf: references.1[0], target, filling: unequal)
            if row == end { break }
          }
          let (one, other) = texts(row)
          target[row] = unequal ^ (ByteOrder.equalInLoop(one, other) ? 1 : 0)
          row &+= 1
        }
      }
      return withExtendedLifetime((first, second)) { result }
    }
    let texts = (TextReader(left), TextReader(right))
    var row = 0
    while row < count {
      try Interruption.check(atRow: row)
      target[row] = texts.0.withBytes(row) { first in
        texts.1.withBytes(row) { operation.holds(order(first, $0)) ? 1 : 0 }
      }
      row &+= 1
    }
    return result
  }

  /// The first row whose string is as long as another one, or the end. The rows before it get an answer.
  @inline(__always)
  private static func skip(
    _ references: UnsafePointer<UInt64>, _ rows: Range<Int>, toLengthOf other: UInt64,
    _ target: UnsafeMutablePointer<Int8>, filling answer: Int8
  ) -> Int {
    var row = rows.lowerBound
    while row < rows.upperBound, StringReference(bits: references[row] ^ other).length != 0 {
      target[row] = answer
      row &+= 1
    }
    return row
  }

  private static func choose(
    _ operation: BinaryOperation, _ left: FlatOperand, _ right: FlatOperand, _ count: Int
  ) throws -> Vector {
    let result = try StringVector(.string, count: 0)
    try result.reserve(count)
    let texts = (TextReader(left), TextReader(right))
    for row in 0..<count {
      try Interruption.check(atRow: row)
      try texts.0.withBytes(row) { first in
        try texts.1.withBytes(row) { second in
          if first.isEmpty || second.isEmpty { return try result.appendBytes(first.isEmpty ? second : first) }
          try result.appendBytes((order(first, second) < 0) == (operation == .minimum) ? first : second)
        }
      }
    }
    return result
  }

  /// `ByteOrder.order` as a call.
  @inline(never)
  static func order(_ left: TextBytes, _ right: TextBytes) -> Int { ByteOrder.order(left, right) }
}

/// Reads the text of any element, without copying where it is stored as text.
struct TextReader {
  private let operand: FlatOperand
  private let strings: StringVector?

  init(_ operand: FlatOperand) {
    self.operand = operand
    strings = operand.vector as? StringVector
  }

  @inline(__always)
  func withBytes<Result>(_ row: Int, _ body: (UnsafeBufferPointer<UInt8>) throws -> Result) rethrows -> Result {
    let index = operand.index(row)
    if let strings { return try body(strings.bytes(at: index)) }
    var text = operand.vector.text(at: index)
    return try text.withUTF8(body)
  }
}
