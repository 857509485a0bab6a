import WeirTables

struct SearchToken {
  enum Kind { case word, quotedName, number, string, sign, end }

  let kind: Kind
  /// Without quotes.
  let text: String
  /// A word in small letters, or a sign; empty for other tokens.
  let spelling: String
  let offset: Int
}

/// Cuts a query into the tokens of standard SQL.
enum SearchLexer {
  private static let tokensMax = 1 << 20

  /// - Returns: also the texts of hints, by the position of the token after them.
  static func tokens(of text: TextBytes) throws -> (tokens: [SearchToken], hints: [Int: String]) {
    var hints: [Int: String] = [:]
    var (tokens, index) = ([SearchToken](), 0)
    tokens.reserveCapacity(32)
    func byte(_ offset: Int) -> UInt8 { index + offset < text.count ? text[index + offset] : 0 }
    func add(_ kind: SearchToken.Kind, from start: Int) {
      let written = String(decoding: text.part(start, index), as: UTF8.self)
      let spelling = kind == .word ? written.lowercased() : kind == .sign ? written : ""
      tokens.append(SearchToken(kind: kind, text: written, spelling: spelling, offset: start))
    }
    while index < text.count {
      guard tokens.count < tokensMax else { throw SearchFailure("a query has at most \(tokensMax) tokens") }
      let start = index
      switch Unicode.Scalar(byte(0)) {
      case " ", "\t", "\n", "\r", "\u{0C}": index += 1
      case "-" where byte(1) == UInt8(ascii: "-"): index = text[index...].firstIndex(of: 10) ?? text.count
      case "/" where byte(1) == UInt8(ascii: "*"):
        index += 2
        while index < text.count, byte(0) != UInt8(ascii: "*") || byte(1) != UInt8(ascii: "/") { index += 1 }
        guard index < text.count else { throw error("the comment is not closed", at: start) }
        if text[start + 2] == UInt8(ascii: "+") {
          hints[tokens.count, default: ""] += String(decoding: text.part(start + 3, index), as: UTF8.self) + " "
        }
        index += 2
      case "'", "`":
        let kind: SearchToken.Kind = byte(0) == UInt8(ascii: "'") ? .string : .quotedName
        tokens.append(SearchToken(kind: kind, text: try quoted(text, &index), spelling: "", offset: start))
      case "\"": throw error("write a string in single quotes, and a name in backticks", at: start)
      case _ where isDigit(byte(0)) || byte(0) == UInt8(ascii: ".") && isDigit(byte(1)):
        while isDigit(byte(0)) || byte(0) == UInt8(ascii: ".") { index += 1 }
        let sign = byte(1) == UInt8(ascii: "+") || byte(1) == UInt8(ascii: "-") ? 1 : 0
        if byte(0) | 32 == UInt8(ascii: "e"), isDigit(byte(1 + sign)) { index += 1 + sign }
        while isDigit(byte(0)) || isLetter(byte(0)) { index += 1 }
        add(.number, from: start)
      case _ where isLetter(byte(0)):
        while isLetter(byte(0)) || isDigit(byte(0)) { index += 1 }
        add(.word, from: start)
      case "<" where byte(1) == UInt8(ascii: ">"), "<" where byte(1) == UInt8(ascii: "="),
        ">" where byte(1) == UInt8(ascii: "="), "!" where byte(1) == UInt8(ascii: "="):
        index += 2
        add(.sign, from: start)
      default:
        index += 1
        add(.sign, from: start)
      }
    }
    tokens.append(SearchToken(kind: .end, text: "", spelling: "", offset: text.count))
    return (tokens, hints)
  }

  static func error(_ reason: String, at offset: Int) -> SearchFailure {
    SearchFailure("syntax error at byte \(offset + 1): \(reason)")
  }

  private static func isDigit(_ byte: UInt8) -> Bool { byte &- 48 < 10 }
  private static func isLetter(_ byte: UInt8) -> Bool { (byte | 32) &- 97 < 26 || byte == 95 || byte >= 0x80 }

  /// Two quotes stand for one.
  private static func quoted(_ text: TextBytes, _ index: inout Int) throws -> String {
    let (start, quote) = (index, text[index])
    var bytes: [UInt8] = []
    repeat {
      guard let end = text[(index + 1)...].firstIndex(of: quote) else {
        throw error("the quote is not closed", at: start)
      }
      bytes += text.part(index == start ? index + 1 : index, end)
      index = end + 1
    } while index < text.count && text[index] == quote
    return String(decoding: bytes, as: UTF8.self)
  }
}
