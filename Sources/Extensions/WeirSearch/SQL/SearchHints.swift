/// The hints that change an answer. The others choose a plan or cut work short; the answer is complete without them.
struct SearchHints: Sendable {
  /// `SCAN_ATTR`: the shards to ask, by their numbers or by keys, and the most rows of each.
  var shards: [Int]?
  var shardKeys: [String]?
  var localLimit: Int?
  /// `SCAN_ATTR(nestTableJoinType='left')`: UNNEST keeps a row whose list is empty.
  var keepsEmptyLists = false
  /// `JOIN_ATTR(defaultValue=…)`: the values of a left join without a match, by the name of their SQL type.
  var defaults: [String: String] = [:]

  /// Adds the hints in the text between `/*+` and `*/`.
  mutating func add(_ text: String) throws {
    guard text.uppercased().split(whereSeparator: { !$0.isLetter }).contains("ATTR") else { return }
    let tokens = try text.withSearchBytes(SearchLexer.tokens).tokens
    for index in tokens.indices.dropFirst().dropLast() where tokens[index].spelling == "=" {
      try set(tokens[index - 1].text, to: tokens[index + 1].text)
    }
  }

  private mutating func set(_ key: String, to value: String) throws {
    let parts = value.split(separator: ",").map(\.withoutOuterSpace)
    func number(_ text: String) throws -> Int {
      guard let number = UInt32(text) else {
        throw SearchFailure("the hint \(key) takes whole numbers, not \(value.cited)")
      }
      return Int(number)
    }
    switch key {
    case "partitionIds": shards = try parts.map(number)
    case "hashValues": shardKeys = parts
    case "localLimit": localLimit = try number(value)
    case "nestTableJoinType": keepsEmptyLists = value == "left"
    case "defaultValue":
      for part in parts {
        guard let colon = part.firstIndex(of: ":") else {
          throw SearchFailure("the hint defaultValue is like 'INTEGER:10,VARCHAR:aa', not \(value.cited)")
        }
        defaults[part[..<colon].uppercased()] = String(part[colon...].dropFirst())
      }
    default: break
    }
  }

  /// The text of the default for a type; nil when the hints have none.
  func defaultText(for type: SearchValueType) -> String? {
    type.isList ? nil : SearchType.sqlNames.first { $0.value.contains(type.element) }.flatMap { defaults[$0.key] }
  }
}

extension SearchType {
  /// The types of SQL, each with the types of columns that it stands for.
  static let sqlNames: KeyValuePairs<String, [SearchType]> = [
    "TINYINT": [.int8, .uint8], "SMALLINT": [.int16, .uint16], "INTEGER": [.int32, .uint32], "INT": [.int32],
    "BIGINT": [.int64, .uint64], "FLOAT": [.float], "DOUBLE": [.double], "VARCHAR": [.string], "CHAR": [.string],
  ]
}
