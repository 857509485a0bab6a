import WeirAnalytics
import WeirRuntime
import WeirTables

extension JSONValue {
  /// A member whose name is written in snake case or in camel case.
  func setting(_ name: String) -> JSONValue? {
    let words = name.split(separator: "_")
    let camel = String(words[0]) + words.dropFirst().map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined()
    return (member(name) ?? member(camel)).flatMap { $0.isNull ? nil : $0 }
  }

  /// A warning for each member that is not among the `known` names, in snake case or camel case. Empty values pass.
  func ignoredSettings(known: String, includesFalse: Bool = false) -> [String] {
    let plain = { (name: Substring) in name.lowercased().filter { $0 != "_" } }
    let names = Set(known.split(whereSeparator: \.isWhitespace).map(plain))
    return memberNames.filter { name in
      guard !names.contains(plain(name[...])), let value = member(name), !value.isNull else { return false }
      return value.scalarText != "" && (includesFalse || value.scalarText != "false")
    }.map { "\($0.cited) has no effect" }
  }

  /// Parses a file's text.
  /// - Throws: an error with line and column.
  static func parsed(_ text: String, path: String) throws -> JSONValue {
    do { return try JSONParser.document(text, isRelaxed: true) } catch let failure as JSONParser.Failure {
      let lines = text.utf8.prefix(failure.offset).split(separator: 10, omittingEmptySubsequences: false)
      let column = (lines.last?.count { $0 & 0xC0 != 0x80 } ?? 0) + 1
      throw SearchFailure("'\(path)', line \(max(lines.count, 1)), column \(column): invalid JSON: \(failure.reason)")
    }
  }

  /// The JSON text, with one line for each member.
  package func indentedText(_ indent: String = "") -> String {
    let inner = indent + "    "
    func block(_ lines: [String], _ open: String, _ close: String) -> String {
      lines.isEmpty ? open + close : "\(open)\n\(inner)\(lines.joined(separator: ",\n" + inner))\n\(indent)\(close)"
    }
    switch self {
    case .null: return "null"
    case .bool(let value): return String(value)
    case .number(let digits): return digits
    case .string(let text): return JSONDisplay.string(text)
    case .array(let elements): return block(elements.map { $0.indentedText(inner) }, "[", "]")
    case .object(let members):
      return block(members.map { JSONDisplay.string($0.name) + ": " + $0.value.indentedText(inner) }, "{", "}")
    }
  }

  /// A state as the value of a script: objects are dictionaries, numbers LONG.
  func stateCell() throws -> Cell {
    func tuple(_ values: [JSONValue]) throws -> AnyVector {
      let result = AnyVector(capacity: values.count)
      for value in values { result.push(try value.stateCell()) }
      return result
    }
    switch self {
    case .null: return .void
    case .bool(let value): return .bool(value)
    case .number(let digits): return .long(Int(digits) ?? 0)
    case .string(let text): return .string(text)
    case .array(let elements):
      let numbers = elements.compactMap { $0.number.flatMap { Int64($0) } }
      guard numbers.count == elements.count, !numbers.isEmpty else { return .vector(try tuple(elements)) }
      return .vector(try .ofSearchIntegers(numbers))
    case .object(let members):
      let names = try StringVector(members.map(\.name))
      return .dictionary(try DictionaryObject(keys: names, values: try tuple(members.map(\.value)), isOrdered: true))
    }
  }
}
