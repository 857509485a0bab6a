import WeirSyntax
import WeirTables

extension TypeName {
  /// The element type: `INT`, `DECIMAL64(2)`, or one of standard SQL, such as `BIGINT`, `VARCHAR(20)` and `DECIMAL(10,
  /// 2)`. Nil for an unknown one.
  var elementType: (type: ElementType, scale: Int)? {
    guard words.count == 1 else { return nil }
    let name = words[0].uppercased()
    let sizes = parameters.compactMap { Int($0) }
    // A CHAR with a size is a text, without one a character.
    if name == "CHAR", !sizes.isEmpty { return (.string, 0) }
    if let type = ElementType(named: name) { return (type, type.isDecimal ? sizes.first ?? 0 : 0) }
    if name == "DECIMAL" || name == "NUMERIC" {
      return (TypeName.decimal(digits: sizes.first ?? 18), sizes.count > 1 ? sizes[1] : 0)
    }
    return TypeName.standardTypes[name].map { ($0, 0) }
  }

  /// The narrowest type for so many digits.
  private static func decimal(digits: Int) -> ElementType {
    digits <= 9 ? .decimal32 : digits <= 18 ? .decimal64 : .decimal128
  }

  private static let standardTypes: [String: ElementType] = [
    "BOOLEAN": .bool, "TINYINT": .char, "SMALLINT": .short, "INTEGER": .int, "BIGINT": .long, "REAL": .float,
    "VARCHAR": .string, "TEXT": .string,
  ]
}
