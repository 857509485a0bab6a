import WeirAnalytics
import WeirTables

// Equal values of DECIMAL, VARBINARY and GEOMETRY are stored alike, however they were written.
extension DataType {
  /// Whether `normalized` may change a value.
  var hasNormalForm: Bool {
    switch kind {
    case .decimal, .varbinary, .geometry, .json: true
    default: false
    }
  }

  /// A value as a column of the type stores it.
  /// - Throws: `.range` for too many digits, `.value` for text that is no bytes, shape or JSON, or too long.
  func normalized(_ value: Scalar) throws -> Scalar {
    switch (kind, value) {
    case (.decimal, .decimal(let number)): .decimal(try fitting(number))
    case (.varbinary, .text(let text)): .text(try bytes(text))
    case (.json, .text(let text)): try checked(json: text)
    case (.geometry, .text(let text)):
      .text(try ShapeText(text, sizeMax: length).text)
    default: value
    }
  }

  private func checked(json text: String) throws -> Scalar {
    if text.allSatisfy(\.isWhitespace) { return .null }
    switch try JSONParser.document(text) {
    case .null: return .null
    case .object: return .text(text)
    default: throw KernelError.value("`\(text)` is not a JSON object, such as {\"a\": 1}")
    }
  }

  private func fitting(_ number: DecimalValue) throws -> DecimalValue {
    guard number.units.magnitude < DecimalValue.power(length).magnitude else {
      throw KernelError.range("a number has more digits than \(declaration) can hold")
    }
    return number
  }

  /// `\x7F82` for the same in small letters, and for the text with these bytes.
  private func bytes(_ text: String) throws -> String {
    let digits =
      text.lowercased().hasPrefix("\\x")
      ? String(text.dropFirst(2)).uppercased()
      : String(BinaryText.text(of: ForeignBytes.bytes(of: text)).dropFirst(2))
    guard digits.utf8.count % 2 == 0, digits.allSatisfy(\.isHexDigit) else {
      throw KernelError.value("`\(text)` needs two hexadecimal digits for each byte")
    }
    guard digits.utf8.count / 2 <= length else {
      throw KernelError(
        .value, "\(digits.utf8.count / 2) bytes are more than \(declaration) can hold", rule: .valueLength)
    }
    return "\\x" + digits
  }
}
