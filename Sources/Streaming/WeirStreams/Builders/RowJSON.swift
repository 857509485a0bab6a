import WeirTables

/// JSON from which `parseJsonTable` reads the same values. Any type has a form, unlike in `toStdJson`.
package enum RowJSON {
  static func object(_ row: Int, of rows: TableSnapshot) -> String {
    var members: [String] = []
    for (name, column) in zip(rows.names, rows.columns) {
      members.append(string(name) + ":" + (row < column.count ? text(column.cell(at: row)) : "null"))
    }
    return "{" + members.joined(separator: ",") + "}"
  }

  /// A list inside a list is written as its text, which bounds the recursion.
  @inline(never)
  private static func text(_ value: borrowing Cell, isElement: Bool = false) -> String {
    if let list = value.vector, !isElement {
      return "[" + (0..<list.count).map { text(list.cell(at: $0), isElement: true) }.joined(separator: ",") + "]"
    }
    guard value.isScalar else { return string(value.text) }
    if let text = value.stringValue { return string(text) }
    guard !value.isNull else { return "null" }
    switch value.elementType.category {
    case .logical: return value.rawInteger != 0 ? "true" : "false"
    case .integral: return String(value.rawInteger)
    case .floating where value.rawDouble.isFinite:
      let number: Double = value.rawDouble
      return value.elementType == .float ? NumberText.shortest(Float(number)) : NumberText.shortest(number)
    case .decimal: return value.text
    default: return string(value.text)
    }
  }

  package static func string(_ text: String) -> String {
    var quoted: String = "\""
    for letter in text.unicodeScalars {
      if letter.value < 0x20 {
        quoted += "\\u" + String(0x10000 + letter.value, radix: 16).dropFirst()
        continue
      }
      if letter == "\"" || letter == "\\" { quoted += "\\" }
      quoted.unicodeScalars.append(letter)
    }
    return quoted + "\""
  }
}
