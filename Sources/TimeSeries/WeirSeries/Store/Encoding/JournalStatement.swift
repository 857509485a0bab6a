import WeirLog
import WeirSyntax
import WeirTables

/// The text of a statement, and everything it depends on beside the databases.
struct JournalStatement {
  var text: String
  /// Nanoseconds since 1970.
  var now: Int64
  /// The name of the session's time zone.
  var zone: String
  /// The database in use; empty for none.
  var database: String
  /// The variables of the script that it names: vectors of one element.
  var variables: [(name: String, value: Vector)]
  /// The format whose syntax and meaning the text has. Format 4 has those of format 3.
  var rules: UInt8 = 2

  static let currentRules = LegacyRules.currentFormat

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(now)
    for word in [text, zone, database] { encoder.add(word) }
    encoder.add(UInt32(variables.count))
    for (name, value) in variables {
      encoder.add(name)
      encoder.add(StoredType(of: value))
      encoder.add(elements: value)
    }
  }

  init(
    text: String, now: Int64, zone: String, database: String, variables: [(name: String, value: Vector)], rules: UInt8
  ) {
    (self.text, self.now, self.zone, self.database, self.variables) = (text, now, zone, database, variables)
    self.rules = rules
  }

  init(_ decoder: inout ByteDecoder) throws {
    now = try decoder.number()
    (text, zone, database) = (try decoder.text(), try decoder.text(), try decoder.text())
    let count = try decoder.number(UInt32.self)
    variables = []
    for _ in 0..<count {
      let name = try decoder.text()
      variables.append((name, try decoder.elements(try decoder.storedType(), count: 1)))
    }
  }
}

/// The form of format 3, with the version of the rules.
extension JournalStatement: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encode(into: &encoder)
    encoder.add(rules)
  }

  init(saved decoder: inout ByteDecoder) throws {
    try self.init(&decoder)
    rules = try decoder.number()
  }
}
