// One letter in single quotes is a CHAR. Where a name or another text is wanted, it stands for that text.
extension Cell {
  /// Whether the value consists of texts or of letters.
  package var isTextual: Bool { elementType.isLiteral || elementType == .char }

  /// Whether the value can name columns. A CHAR that is no letter is a number: `t[1c]` is the second row.
  package var areNames: Bool {
    if isMissing { return false }
    if elementType.isLiteral { return true }
    guard elementType == .char else { return false }
    guard let vector else { return Cell.isLetter(rawInteger) }
    return vector.count > 0 && (0..<vector.count).allSatisfy { Cell.isLetter(vector.cell(at: $0).rawInteger) }
  }

  private static func isLetter(_ code: Int64) -> Bool { (65...90).contains(code) || (97...122).contains(code) }

  /// The text of a string or a letter; nil for all other values.
  package var textValue: String? { stringValue ?? (isScalar && elementType == .char ? text : nil) }

  /// The text of a scalar, or those of a vector; nil for other values.
  package func texts() throws -> [String]? { try textValue.map { [$0] } ?? vector?.literals() }
}
