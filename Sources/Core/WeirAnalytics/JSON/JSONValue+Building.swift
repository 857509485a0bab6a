extension JSONValue {
  /// An object from a literal: `.fields(["id": .whole(1)])`.
  package static func fields(_ pairs: KeyValuePairs<String, JSONValue>) -> JSONValue {
    .object(pairs.map { Member(name: $0.key, value: $0.value) })
  }

  package static func fields(named pairs: [(String, JSONValue)]) -> JSONValue {
    .object(pairs.map { Member(name: $0.0, value: $0.1) })
  }

  package static func whole(_ value: Int) -> JSONValue { .number(String(value)) }

  /// This object with the members of another one after its own.
  package func merging(_ other: JSONValue) -> JSONValue {
    guard case .object(let first) = self, case .object(let second) = other else { return self }
    return .object(first + second)
  }

  /// The names of an object's members; none for other values.
  package var memberNames: [String] { if case .object(let members) = self { members.map(\.name) } else { [] } }

  /// The text of a string, a number or a truth value.
  package var scalarText: String? {
    if case .bool(let value) = self { return String(value) }
    return text ?? number
  }
}
