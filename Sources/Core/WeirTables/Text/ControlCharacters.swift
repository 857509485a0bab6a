/// Makes control characters visible, so that the text of a cell cannot command the terminal that shows it.
package enum ControlCharacters {
  /// Replaces each control character by its code, such as `\x1b`. Tabs and line ends (LF and CR LF) stay.
  package static func escaped(_ text: String) -> String {
    // The controls from U+0080 to U+009F begin with C2.
    guard text.utf8.contains(where: { $0 < 0x20 && $0 != 9 && $0 != 10 || $0 == 0x7F || $0 == 0xC2 }) else {
      return text
    }
    var result = ""
    var rest = text.unicodeScalars[...]
    while let scalar = rest.popFirst() {
      let isLayout = scalar == "\t" || scalar == "\n" || scalar == "\r" && rest.first == "\n"
      if isLayout || scalar.value >= 0x20 && !(0x7F...0x9F).contains(scalar.value) {
        result.unicodeScalars.append(scalar)
      } else {
        result += (scalar.value < 0x10 ? "\\x0" : "\\x") + String(scalar.value, radix: 16)
      }
    }
    return result
  }

  /// Also replaces line ends, so that a text cannot begin another entry of a log.
  package static func escapedLine(_ text: String) -> String {
    var result = ""
    for scalar in escaped(text).unicodeScalars {
      switch scalar {
      case "\n": result += "\\n"
      case "\r": result += "\\r"
      case "\u{2028}", "\u{2029}": result += "\\u" + String(scalar.value, radix: 16)
      default: result.unicodeScalars.append(scalar)
      }
    }
    return result
  }
}
