import WeirAnalytics
import WeirHost
import WeirTables

// A vector takes the smallest integer of its type for null, and has no unsigned types. A column of integers therefore
// has the usual type of `DataType.storage` until it gets a value that this type lacks, and then a wider one: CHAR,
// SHORT, INT, LONG, and DECIMAL128 without a fraction. Heads, segments, journal records and results of queries all
// follow this rule, and each records its own type.
extension DataType {
  /// The integers that a column of the type can hold. The smallest BIGINT stands for null in every computation.
  var integers: ClosedRange<Int128>? {
    guard case .integer(let bytes, let isSigned) = kind else { return nil }
    let end = Int128(1) << (8 * bytes - (isSigned ? 1 : 0))
    return (isSigned ? max(-end, -Int128(Int64.max)) : 0)...end - 1
  }

  /// Whether an integer is in the range of the type.
  func holds(_ number: Int128) -> Bool { integers?.contains(number) ?? true }
}

extension ElementType {
  /// The narrowest type of an integer column that has a value.
  init(holding magnitude: UInt128) {
    switch magnitude {
    case ..<(1 << 7): self = .char
    case ..<(1 << 15): self = .short
    case ..<(1 << 31): self = .int
    case ..<(1 << 63): self = .long
    default: self = .decimal128
    }
  }
}

extension Vector {
  /// Whether it has one of the types that a column of integers can have.
  var isIntegerColumn: Bool {
    type == .long || type == .int || type == .short || type == .char || (type == .decimal128 && scale == 0)
  }

  /// The integers in another type; the vector itself where its own type is at least as wide.
  func widened(to wider: ElementType) throws -> Vector {
    guard wider.storage.width > storage.width else { return self }
    guard wider == .decimal128 else { return try cast(to: wider) }
    return try cast(to: .long).transformed(to: wider) { (value: Int64) -> Int128 in
      value.isNull ? .null : Int128(value)
    }
  }

  /// The integers in the usual type of their column, or in the narrowest wider type that has all of them.
  func packed(as usual: ElementType) throws -> Vector {
    if type == usual { return self }
    let numbers = storage == .wide ? self : try cast(to: .long)
    let needed = ElementType(holding: numbers.magnitudeBits)
    if needed == .decimal128 { return numbers }
    let longs =
      try storage == .wide
      ? transformed(to: .long) { (value: Int128) -> Int64 in value.isNull ? .null : Int64(truncatingIfNeeded: value) }
      : numbers
    return try longs.cast(to: needed.storage.width > usual.storage.width ? needed : usual)
  }

  /// All bits that the magnitudes of LONG or DECIMAL128 elements have. That of null is the highest bit alone.
  private var magnitudeBits: UInt128 {
    func bits<Number: FixedWidthInteger>(_ numbers: UnsafeMutablePointer<Number>) -> UInt128 {
      var all = Number.Magnitude.zero
      for row in 0..<count { all |= numbers[row].magnitude }
      return UInt128(all & Number.max.magnitude)
    }
    return storage == .wide ? bits(pointer(Int128.self)) : bits(pointer(Int64.self))
  }

  /// The elements as DOUBLE, like `doubles`, which takes decimals one by one.
  func reals() throws -> Vector {
    guard storage == .wide, isIntegerColumn else { return try doubles() }
    return try transformed(to: .double) { (value: Int128) -> Double in
      value.isNull ? .null : Int64(exactly: value).map { Double($0) } ?? DecimalScale.double(value, scale: 0)
    }
  }
}

extension Scalar {
  /// An integer of any size: `.integer` where a BIGINT holds it, else a decimal without a fraction.
  init(whole number: Int128) {
    self = number.magnitude < 1 << 63 ? .integer(Int64(number)) : .decimal(DecimalValue(units: number, scale: 0))
  }

  /// The element of a vector of values of a form. Unlike the vector alone, the form tells an integer from a decimal.
  init(_ values: Vector, at row: Int, _ form: ValueForm) {
    self.init(values, at: row)
    if form == .unsigned, case .decimal(let number) = self { self.init(whole: number.units) }
  }

  /// The value as an integer, cut towards zero. A string counts as the number that it begins with.
  var whole: Int128? {
    switch self {
    case .null: nil
    case .integer(let number): Int128(number)
    case .decimal(let number): number.scale == 0 ? number.units : number.units / DecimalValue.power(number.scale)
    case .real(let number): TextNumber.wide(number)
    case .text(let text): text.withBytes(TextNumber.leadingWhole)
    }
  }
}

extension TextNumber {
  /// A real cut towards zero. One beyond all integer types stays beyond them.
  static func wide(_ value: Double) -> Int128 {
    value.magnitude < 0x1p63 || value.isNaN ? Int128(whole(value)) : Int128(min(max(value, -0x1p100), 0x1p100))
  }

  /// The integer that a string begins with. It keeps the digits that a DOUBLE would round.
  static func leadingWhole(_ text: TextBytes) -> Int128 {
    let number = leading(text)
    guard number.magnitude >= 0x1p53, number.magnitude < 0x1p100 else { return wide(number) }
    let trimmed = TextEdit.trimmed(text, left: true, right: true, onlySpaces: true)
    return DecimalValue(trimmed.string, scale: 6).map { $0.units / DecimalValue.power(6) } ?? wide(number)
  }
}

extension UInt64 {
  /// An integer in decimal digits, or written as `0x1f` or `0b101`; nil for any other text.
  init?(written text: String) {
    let radix = ["0x": 16, "0b": 2][text.prefix(2).lowercased()]
    self.init(radix == nil ? text[...] : text.dropFirst(2), radix: radix ?? 10)
  }
}

extension Vector {
  /// Applies a function to each element of a fixed width.
  @inline(__always)
  func transformed<Input: BitwiseCopyable, Output: BitwiseCopyable>(
    to type: ElementType, _ body: (Input) -> Output
  ) throws -> Vector {
    let result = try FixedVector(type, count: count)
    let (source, target) = (raw.assumingMemoryBound(to: Input.self), result.raw.assumingMemoryBound(to: Output.self))
    try Interruption.inChunks(count) { start, end in
      for row in start..<end { target[row] = body(source[row]) }
    }
    return withExtendedLifetime(self) { result }
  }
}
