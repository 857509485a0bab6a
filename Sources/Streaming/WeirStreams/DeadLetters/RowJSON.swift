import WeirRuntime
import WeirStorage
import WeirTables

/// The JSON of a row in a dead-letter table. Any type has a form that keeps its value, unlike in `toStdJson`.
package enum RowJSON {
  /// Ends the name of the member that has the type of a value in a tuple.
  package static let typeSuffix: String = "$type"
  /// Ends the name of the member that has any other value of a tuple, as a `SavedValue` in hexadecimal digits.
  package static let bytesSuffix: String = "$bytes"

  package static func object(_ row: Int, of rows: TableSnapshot) -> String {
    var members: [String] = []
    for (name, column) in zip(rows.names, rows.columns) {
      members.append(string(name) + ":" + (row < column.count ? text(column.cell(at: row)) : "null"))
      guard column.storage == .any, row < column.count else { continue }
      if let type = typeName(of: column.cell(at: row)) {
        members.append(string(name + typeSuffix) + ":" + string(type))
      } else if let digits = digits(of: column.cell(at: row)) {
        members.append(string(name + bytesSuffix) + ":" + string(digits))
      }
    }
    return "{" + members.joined(separator: ",") + "}"
  }

  /// Nil for NULL, and for a value that only a running script can have, such as a function.
  private static func digits(of value: borrowing Cell) -> String? {
    guard !value.isVoid, let bytes = try? SavedValue.encode(value) else { return nil }
    return bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
  }

  /// Reads a member whose name ends with `bytesSuffix`.
  /// - Returns: nil if the digits were edited.
  package static func value(ofDigits text: String) -> EmbeddedValue? {
    let digits: [Int] = text.compactMap(\.hexDigitValue)
    let bytes: [UInt8] = stride(from: 1, to: digits.count, by: 2).map { (low: Int) -> UInt8 in
      let high: Int = digits[low - 1] * 16
      return UInt8(high + digits[low])
    }
    guard bytes.count > SavedValue.headerBytes else { return nil }
    let header: [UInt8] = Array(bytes[..<SavedValue.headerBytes])
    return try? EmbeddedValue(SavedValue.decode(header: header, body: Array(bytes[header.count...]), in: "row", at: 0))
  }

  /// Nil unless it is a scalar or a vector of scalars.
  private static func typeName(of value: borrowing Cell) -> String? {
    let list: Vector? = value.vector
    guard list?.storage.isNested != true, list != nil || value.isScalar else { return nil }
    let type: ElementType = list?.type ?? value.elementType
    guard type.category != .other, type != .void else { return nil }
    return type.name + (type.isDecimal ? "(\(list?.scale ?? value.scale))" : "") + (list == nil ? "" : "[]")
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
    if [.complex, .point].contains(value.elementType), let pair = value.wideValue {
      let parts: [Double] = [WideText.first(pair), WideText.second(pair)]
      return "[" + parts.map { text(.double($0)) }.joined(separator: ",") + "]"
    }
    switch value.elementType.category {
    case .logical: return value.rawInteger != 0 ? "true" : "false"
    case .integral: return String(value.rawInteger)
    case .floating where value.rawDouble.isFinite:
      let number: Double = value.rawDouble
      return value.elementType == .float ? NumberText.shortest(Float(number)) : NumberText.shortest(number)
    case .decimal: return value.text
    case .temporal:
      // Only the years from 0 to 9999 can be parsed.
      let text: String = value.text
      let digitCount: Int = text.utf8.prefix { $0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9") }.count
      return (1...4).contains(digitCount) ? string(text) : "{\"ticks\":\(value.rawInteger)}"
    default: return string(value.text)
    }
  }

  package static func string(_ text: String) -> String { JSONDisplay.string(text) }
}
