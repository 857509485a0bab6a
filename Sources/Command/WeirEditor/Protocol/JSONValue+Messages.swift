import WeirAnalytics
import WeirRuntime

/// Messages are written with Swift's literals. A member whose value is nil is left out.
extension JSONValue: ExpressibleByDictionaryLiteral, ExpressibleByArrayLiteral, ExpressibleByStringLiteral,
  ExpressibleByBooleanLiteral
{
  package init(dictionaryLiteral members: (String, JSONValue?)...) { self = .fields(present: members) }
  package init(arrayLiteral elements: JSONValue...) { self = .array(elements) }
  package init(stringLiteral text: String) { self = .string(text) }
  package init(booleanLiteral value: Bool) { self = .bool(value) }
}

extension JSONValue {
  /// An object of the members that have a value.
  package static func fields(present members: [(String, JSONValue?)]) -> JSONValue {
    .object(members.compactMap { name, value in value.map { Member(name: name, value: $0) } })
  }

  /// The JSON text, without blanks.
  package var serialized: String {
    var writer = JSONWriter()
    write(to: &writer)
    return writer.text
  }

  private func write(to writer: inout JSONWriter) {
    switch self {
    case .null: writer.raw("null")
    case .bool(let value): writer.raw(String(value))
    case .number(let digits): writer.raw(digits)
    case .string(let text): writer.string(text)
    case .array(let elements):
      writer.raw("[")
      writer.commaSeparated(elements.count) { elements[$0].write(to: &$1) }
      writer.raw("]")
    case .object(let members):
      writer.raw("{")
      writer.commaSeparated(members.count) { index, writer in
        writer.string(members[index].name)
        writer.raw(":")
        members[index].value.write(to: &writer)
      }
      writer.raw("}")
    }
  }

  /// A number or string as the id of a request.
  package var requestID: JSONValue? { number != nil || text != nil ? self : nil }

  /// The member at a path of names.
  package func member(at path: String...) -> JSONValue? { path.reduce(self) { $0?.member($1) } }

  package var wholeNumber: Int? { number.flatMap { Int($0) } }

  package var isTrue: Bool { if case .bool(true) = self { true } else { false } }
}
