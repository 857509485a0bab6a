/// Writes strings as the content of XML elements and attributes.
package enum XMLText {
  /// Escapes markup, and drops the control characters that XML cannot hold.
  /// - Source: XML 1.0, sections 2.2 and 3.3.3.
  package static func escaped(_ text: String) -> String {
    var result = ""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "&": result += "&amp;"
      case "<": result += "&lt;"
      case ">": result += "&gt;"
      case "\"": result += "&quot;"
      case "\t", "\n", "\r": result += "&#x\(String(scalar.value, radix: 16));"
      default:
        if scalar.value >= 0x20, scalar.value != 0xFFFE, scalar.value != 0xFFFF { result.unicodeScalars.append(scalar) }
      }
    }
    return result
  }
}
