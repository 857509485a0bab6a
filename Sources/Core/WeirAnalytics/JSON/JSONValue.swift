import WeirTables

/// A JSON document as a tree.
package indirect enum JSONValue: Sendable {
  case null
  case bool(Bool)
  /// The digits of the text, so that no LONG loses precision.
  case number(String)
  case string(String)
  case array([JSONValue])
  /// Members in the order of the text; duplicate names are kept.
  case object([Member])

  package struct Member: Sendable {
    package let name: String
    package let value: JSONValue

    package init(name: String, value: JSONValue) { (self.name, self.value) = (name, value) }
  }
}

extension JSONValue {
  /// The last member with this name; nil for other values.
  package func member(_ name: String) -> JSONValue? {
    guard case .object(let members) = self else { return nil }
    return members.last { $0.name == name }?.value
  }

  /// The digits of a number.
  package var number: String? {
    if case .number(let digits) = self { return digits }
    return nil
  }

  package var text: String? {
    if case .string(let text) = self { return text }
    return nil
  }

  package var elements: [JSONValue]? {
    if case .array(let elements) = self { return elements }
    return nil
  }

  package var isNull: Bool {
    if case .null = self { return true }
    return false
  }
}

/// Builds `JSONValue`s.
struct JSONTreeBuilder: JSONBuilder {
  /// The complete documents, then the values of the open arrays and objects.
  private(set) var values: [JSONValue] = []
  private var names: [String] = []

  mutating func addNull() { values.append(.null) }
  mutating func add(_ flag: Bool) { values.append(.bool(flag)) }
  mutating func add(number digits: TextBytes) { values.append(.number(String(decoding: digits, as: UTF8.self))) }
  mutating func add(string bytes: TextBytes) { values.append(.string(String(decoding: bytes, as: UTF8.self))) }
  mutating func add(name bytes: TextBytes) { names.append(String(decoding: bytes, as: UTF8.self)) }

  mutating func endArray(count: Int) {
    let elements = values.suffix(count).map { $0 }
    values.removeLast(count)
    values.append(.array(elements))
  }

  mutating func endObject(count: Int) {
    let members = zip(names.suffix(count), values.suffix(count)).map { JSONValue.Member(name: $0, value: $1) }
    names.removeLast(count)
    values.removeLast(count)
    values.append(.object(members))
  }
}
