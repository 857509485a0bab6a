import WeirTables

/// The type of a column, or of an expression.
enum SearchType: String, Sendable {
  case int8, int16, int32, int64, uint8, uint16, uint32, uint64, float, double, string, text
  /// The type of conditions; no column has it.
  case bool

  /// The values of an integer type. The smallest LONG is the engine's null, and it has no unsigned 64-bit type.
  var integers: ClosedRange<Int64>? {
    switch self {
    case .int8: -128...127
    case .int16: -32768...32767
    case .int32: Int64(Int32.min)...Int64(Int32.max)
    case .int64: -Int64.max...Int64.max
    case .uint8: 0...255
    case .uint16: 0...65535
    case .uint32: 0...Int64(UInt32.max)
    case .uint64: 0...Int64.max
    default: nil
    }
  }

  var isInteger: Bool { integers != nil }
  var isFloating: Bool { self == .float || self == .double }
  var isNumber: Bool { isInteger || isFloating }

  /// Parses a number of this type.
  /// - Returns: an integer, or the bits of a double; nil when the text is no number that fits.
  func bits(of text: TextBytes) -> Int64? {
    if let integers { return Self.integer(text).flatMap { integers.contains($0) ? $0 : nil } }
    guard text.allSatisfy({ $0 &- 48 < 10 || $0 == 43 || $0 == 45 || $0 == 46 || $0 | 32 == 101 }) else { return nil }
    var digits = String(decoding: text, as: UTF8.self)
    // The double with the digits of the float, so that `price = 0.1` holds.
    if self == .float { digits = Float(digits)?.description ?? "" }
    guard let value = Double(digits), value.isFinite, value > -.greatestFiniteMagnitude else { return nil }
    return Int64(bitPattern: (value + 0).bitPattern)
  }

  /// A decimal integer of a magnitude below 2^63.
  static func integer(_ text: TextBytes) -> Int64? {
    let start = text.first == 45 || text.first == 43 ? 1 : 0
    guard text.count > start else { return nil }
    var value: Int64 = 0
    for index in start..<text.count {
      let digit = Int64(text[index] &- 48)
      guard digit < 10, value < Int64.max / 10 || value == Int64.max / 10 && digit <= 7 else { return nil }
      value = value &* 10 &+ digit
    }
    return text[0] == 45 ? -value : value
  }

  /// The reason why `bits` refuses a text.
  func refusal(of text: String) -> String {
    let isWide = self == .uint64 && UInt64(text) != nil || self == .int64 && Int64(text) != nil
    return isWide
      ? "\(text.cited): integers from 2^63 on, and -2^63, are not built"
      : "\(text.cited) is not a number that fits \(rawValue.uppercased())"
  }
}

/// A type with its form, and the representation of its values in the engine.
///
/// The dialect has no nulls, so no value may look like one: integers are LONG, other numbers DOUBLE, and a string
/// begins with `mark`. A list is such a string, in which `listEnd` follows each value.
struct SearchValueType: Equatable, Sendable {
  let element: SearchType
  var isList = false

  static let mark = UInt8(ascii: "=")
  static let listEnd: UInt8 = 0x1D

  init(_ element: SearchType, isList: Bool = false) {
    (self.element, self.isList) = (element == .text ? .string : element, isList)
  }

  var isNumber: Bool { !isList && element.isNumber }
  var isInteger: Bool { !isList && element.isInteger }

  var storage: ElementType {
    isList || element == .string ? .string : element == .bool ? .bool : element.isFloating ? .double : .long
  }

  /// The name in answers.
  var name: String { (isList ? "multi_" : "") + (element == .string ? "multi_char" : element.rawValue) }

  /// The value of a missing row: 0, the empty string, the empty list.
  func zero() -> Cell {
    switch storage {
    case .string: Self.marked("")
    case .bool: .bool(false)
    case .double: .double(0)
    default: .long(0)
    }
  }

  static func marked(_ text: String) -> Cell { .string("=" + text) }
}

extension UnsafeBufferPointer<UInt8> {
  /// A string of the engine without its mark.
  var unmarked: TextBytes { TextBytes(rebasing: dropFirst()) }

  @inline(__always) func part(_ start: Int, _ end: Int) -> TextBytes { TextBytes(rebasing: self[start..<end]) }

  @inline(__always) func has(_ word: [UInt8], at offset: Int) -> Bool {
    guard offset + word.count <= count else { return false }
    for index in word.indices where self[offset + index] != word[index] { return false }
    return true
  }

  /// Calls `body` with each value of a list of the engine, which may also have empty strings.
  func forEachElement(_ body: (TextBytes) throws -> Void) rethrows {
    var start = 0
    for index in indices where self[index] == SearchValueType.listEnd {
      try body(part(start, index))
      start = index + 1
    }
  }

  /// Calls `body` with each value of a list. Empty values are skipped.
  func forEachListValue(separator: [UInt8] = [], _ body: (TextBytes) throws -> Void) rethrows {
    var (start, index) = (0, 0)
    while index <= count {
      let isEnd = index == count || self[index] == SearchValueType.listEnd
      guard isEnd || !separator.isEmpty && has(separator, at: index) else {
        index += 1
        continue
      }
      if index > start { try body(part(start, index)) }
      index += isEnd ? 1 : separator.count
      start = index
    }
  }
}

extension String {
  func withSearchBytes<Result>(_ body: (TextBytes) throws -> Result) rethrows -> Result {
    var text = self
    return try text.withUTF8(body)
  }
}

extension Vector {
  /// The text of a value in the representation of `SearchValueType`.
  func searchText(at row: Int) -> [UInt8] {
    if let strings = self as? StringVector { return Array(strings.bytes(at: row).unmarked) }
    let value = cell(at: row)
    return Array((type.isFloating ? NumberText.shortest(value.rawDouble) : String(value.rawInteger)).utf8)
  }

  func searchKeys() throws -> [[UInt8]] { try (0..<count).mapRows(searchText) }

  static func ofSearchIntegers(_ values: [Int64]) throws -> Vector {
    let vector = try FixedVector(.long, count: values.count)
    vector.pointer(Int64.self).update(from: values, count: values.count)
    return vector
  }
}
