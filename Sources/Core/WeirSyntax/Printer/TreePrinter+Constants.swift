extension TreePrinter {
  package func text(_ constant: Constant) -> String {
    switch constant {
    case .null: "NULL"
    case .bool(let value): value ? "true" : "false"
    case .number(let number): text(number)
    case .string(let string): text(string)
    case .temporal(let literal): literal.text
    case .duration(let duration): "\(duration.count)\(duration.unit)"
    }
  }

  private func text(_ string: StringLiteral) -> String {
    switch string.style {
    // On a time-series table it is the name of a column or tag.
    case .closedWord where fidelity > .label: "`\(string.text)`"
    case .word where isExact: "`\(string.text)"
    case .single where isExact || string.isCharacter: "'\(escaped(string.text, quote: "'"))'"
    default: quoted(string.text)
    }
  }

  /// Constants in a row. Backquoted words follow each other without a blank.
  func row(_ constants: [Constant]) -> String {
    var result: String = ""
    var followsWord: Bool = false
    for constant in constants {
      let isWord: Bool = if case .string(let string) = constant { string.style == .word } else { false }
      result += (result.isEmpty || followsWord && isWord ? "" : " ") + text(constant)
      followsWord = isWord
    }
    return result
  }

  /// As written, because the meaning of a number can depend on its context.
  private func text(_ number: NumberLiteral) -> String { (number.isNegative ? "-" : "") + number.text }

  func quoted(_ text: String) -> String { "\"" + escaped(text, quote: "\"") + "\"" }

  private func escaped(_ text: String, quote: Character) -> String {
    var result = ""
    for character in isExact ? text.unicodeScalars.map(Character.init) : Array(text) {
      switch character {
      case "\n": result += "\\n"
      case "\r": result += "\\r"
      case "\t": result += "\\t"
      case "\\": result += "\\\\"
      case quote: result += "\\" + String(quote)
      default: result.append(character)
      }
    }
    return result
  }
}
