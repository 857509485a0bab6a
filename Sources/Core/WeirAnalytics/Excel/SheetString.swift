/// Joins the runs of a shared or inline string of a workbook, without their phonetic readings.
struct SheetString {
  private var bytes: [UInt8] = []
  private var isPhonetic: Bool = false

  mutating func begin(_ name: String) { if name == "rPh" { isPhonetic = true } }

  mutating func end(_ name: String, text: [UInt8]) {
    if name == "rPh" { isPhonetic = false }
    if name == "t", !isPhonetic { bytes += text }
  }

  /// Returns the string, and begins the next one.
  mutating func take() -> [UInt8] {
    defer { bytes = [] }
    return Self.unescaped(bytes)
  }

  /// Excel writes control characters as `_x000D_`. A NUL stays escaped, because no text file has one.
  @inline(never)
  static func unescaped(_ bytes: [UInt8]) -> [UInt8] {
    let mark = UInt8(ascii: "_")
    guard bytes.contains(mark) else { return bytes }
    var result: [UInt8] = []
    var index: Int = 0
    while index < bytes.count {
      if bytes[index] == mark, index + 6 < bytes.count, bytes[index + 1] == UInt8(ascii: "x"), bytes[index + 6] == mark,
        let code = Int(String(decoding: bytes[(index + 2)..<(index + 6)], as: UTF8.self), radix: 16), code > 0,
        let scalar = Unicode.Scalar(code)
      {
        result += String(scalar).utf8
        index += 7
      } else {
        result.append(bytes[index])
        index += 1
      }
    }
    return result
  }
}
