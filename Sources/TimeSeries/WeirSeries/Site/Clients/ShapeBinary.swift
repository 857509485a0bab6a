import WeirLog
import WeirTables

/// Converts shapes between the text that tables store and the well-known binary (WKB) of clients.
///
/// - Source: OGC 06-103r4, section 8.2. Only two dimensions are known.
package enum ShapeBinary {
  /// The names of the types, whose codes begin at 1.
  private static let names = [
    "POINT", "LINESTRING", "POLYGON", "MULTIPOINT", "MULTILINESTRING", "MULTIPOLYGON", "GEOMETRYCOLLECTION",
  ]
  private static let depthMax = 32
  private static let invalid = KernelError.value("the bytes are no shape of two dimensions in well-known binary")

  // MARK: Text to bytes

  /// Stored shapes as `\x` and the hex digits of their bytes.
  package static func hexTexts(_ shapes: Vector) throws -> Vector {
    let texts = try StringVector(count: 0)
    for row in 0..<shapes.count {
      try texts.appendText(shapes.isNull(at: row) ? "" : hexText(try bytes(of: shapes.text(at: row))))
    }
    return texts
  }

  static func hexText(_ bytes: [UInt8]) -> String {
    let digits = Array("0123456789ABCDEF".utf8)
    return "\\x" + String(decoding: bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
  }

  /// - Parameter text: in the spelling of `ShapeText`.
  static func bytes(of text: String) throws -> [UInt8] {
    var rest = text.utf8[...]
    return try shape(&rest, depth: 0)
  }

  private typealias Text = Substring.UTF8View

  private static func shape(_ rest: inout Text, depth: Int) throws -> [UInt8] {
    guard depth < depthMax, let index = names.firstIndex(of: word(&rest)) else { throw invalid }
    return try body(index + 1, &rest, depth: depth)
  }

  private static func body(_ code: Int, _ rest: inout Text, depth: Int) throws -> [UInt8] {
    func header(_ code: Int) -> [UInt8] { [1, UInt8(code), 0, 0, 0] }
    var afterWord = rest
    if word(&afterWord) == ShapeText.empty {
      rest = afterWord
      var encoder = ByteEncoder()
      if code == 1 { for _ in 0..<2 { encoder.add(Double.nan.bitPattern) } } else { encoder.add(UInt32(0)) }
      return header(code) + encoder.bytes
    }
    let content: [UInt8] =
      switch code {
      case 1: Array(try list(&rest, pair).dropFirst(4))
      case 2: try list(&rest, pair)
      case 3: try list(&rest) { try list(&$0, pair) }
      case 4: try list(&rest) { try header(1) + pair(&$0) }
      case 5, 6: try list(&rest) { try body(code - 3, &$0, depth: depth) }
      default: try list(&rest) { try shape(&$0, depth: depth + 1) }
      }
    return header(code) + content
  }

  /// The count and the bytes of the members in a pair of parentheses.
  private static func list(_ rest: inout Text, _ member: (inout Text) throws -> [UInt8]) throws -> [UInt8] {
    guard take("(", &rest) else { throw invalid }
    var members: [[UInt8]] = []
    repeat { members.append(try member(&rest)) } while take(",", &rest)
    guard take(")", &rest) else { throw invalid }
    var encoder = ByteEncoder()
    encoder.add(UInt32(members.count))
    return encoder.bytes + members.joined()
  }

  private static func pair(_ rest: inout Text) throws -> [UInt8] {
    var encoder = ByteEncoder()
    for _ in 0..<2 {
      guard let number = Double(word(&rest)) else { throw invalid }
      encoder.add(number.bitPattern)
    }
    return encoder.bytes
  }

  private static func word(_ rest: inout Text) -> String {
    rest = rest.drop { $0 == UInt8(ascii: " ") }
    let word = rest.prefix { !" (),".utf8.contains($0) }
    rest = rest[word.endIndex...]
    return String(decoding: word, as: UTF8.self)
  }

  private static func take(_ character: Unicode.Scalar, _ rest: inout Text) -> Bool {
    rest = rest.drop { $0 == UInt8(ascii: " ") }
    guard rest.first == UInt8(ascii: character) else { return false }
    rest = rest.dropFirst()
    return true
  }

  // MARK: Bytes to text

  /// - Throws: `.value` for bytes that are no shape.
  package static func text(of bytes: [UInt8]) throws -> String {
    var rest = bytes[...]
    let (code, body) = try shape(&rest, depth: 0)
    guard rest.isEmpty else { throw invalid }
    return names[code - 1] + " " + body
  }

  private static func shape(_ rest: inout ArraySlice<UInt8>, depth: Int) throws -> (code: Int, body: String) {
    guard depth < depthMax, let order = rest.popFirst(), order < 2 else { throw invalid }
    func number(_ width: Int) throws -> UInt64 {
      guard rest.count >= width else { throw invalid }
      let bytes = rest.prefix(width)
      rest = rest.dropFirst(width)
      return (order == 1 ? bytes.reversed() : Array(bytes)).reduce(0) { $0 << 8 | UInt64($1) }
    }
    func pair() throws -> String { "\(Double(bitPattern: try number(8))) \(Double(bitPattern: try number(8)))" }
    func list(_ member: () throws -> String) throws -> String {
      var members: [String] = []
      for _ in 0..<(try number(4)) { members.append(try member()) }
      return members.isEmpty ? ShapeText.empty : "(" + members.joined(separator: ", ") + ")"
    }
    let code = Int(try number(4))
    switch code {
    case 1:
      let point = try pair()
      return (code, point == "nan nan" ? ShapeText.empty : "(\(point))")
    case 2: return (code, try list(pair))
    case 3: return (code, try list { try list(pair) })
    case 4...7:
      let body = try list {
        let member = try shape(&rest, depth: depth + 1)
        guard code == 7 || member.code == code - 3 else { throw invalid }
        return code == 7 ? names[member.code - 1] + " " + member.body : member.body
      }
      return (code, body)
    default: throw invalid
    }
  }
}
