import WeirAnalytics
import WeirRuntime

/// A JSON value that the server sends, written with Swift's literals.
package enum EditorJSON: Sendable {
  /// JSON text, such as the digits of a request's id.
  case raw(String)
  case string(String)
  case array([EditorJSON])
  case object([(String, EditorJSON?)])

  package static let null = EditorJSON.raw("null")

  package static func number(_ value: Int) -> EditorJSON { .raw(String(value)) }

  package var text: String {
    var writer = JSONWriter()
    write(to: &writer)
    return writer.text
  }

  private func write(to writer: inout JSONWriter) {
    switch self {
    case .raw(let text): writer.raw(text)
    case .string(let text): writer.string(text)
    case .array(let elements):
      writer.raw("[")
      writer.commaSeparated(elements.count) { elements[$0].write(to: &$1) }
      writer.raw("]")
    case .object(let members):
      let present = members.filter { $0.1 != nil }
      writer.raw("{")
      writer.commaSeparated(present.count) { index, writer in
        writer.string(present[index].0)
        writer.raw(":")
        present[index].1?.write(to: &writer)
      }
      writer.raw("}")
    }
  }
}

/// A member whose value is nil is left out.
extension EditorJSON: ExpressibleByDictionaryLiteral, ExpressibleByArrayLiteral, ExpressibleByStringLiteral,
  ExpressibleByBooleanLiteral
{
  package init(dictionaryLiteral members: (String, EditorJSON?)...) { self = .object(members) }
  package init(arrayLiteral elements: EditorJSON...) { self = .array(elements) }
  package init(stringLiteral text: String) { self = .string(text) }
  package init(booleanLiteral value: Bool) { self = .raw(value ? "true" : "false") }
}

/// An error response of JSON-RPC.
package struct EditorRequestError: Error {
  package enum Code: Int {
    case parseError = -32700
    case invalidRequest = -32600
    case methodNotFound = -32601
    case invalidParams = -32602
    case serverNotInitialized = -32002
    case unsupportedRevision = -32022
    case requestFailed = -32803
  }

  package let code: Code
  package let message: String
  package var data: EditorJSON?

  package init(_ code: Code, _ message: String) { (self.code, self.message) = (code, message) }
}

extension EditorJSON {
  /// The response of JSON-RPC to a request.
  package static func response(to id: EditorJSON, _ result: Result<EditorJSON, EditorRequestError>) -> EditorJSON {
    switch result {
    case .success(let value): return ["jsonrpc": "2.0", "id": id, "result": value]
    case .failure(let error):
      let details: EditorJSON = [
        "code": .number(error.code.rawValue), "message": .string(error.message), "data": error.data,
      ]
      return ["jsonrpc": "2.0", "id": id, "error": details]
    }
  }
}

extension JSONValue {
  /// A number or string as the id of a request.
  package var requestID: EditorJSON? { number.map(EditorJSON.raw) ?? text.map(EditorJSON.string) }

  /// The member at a path of names.
  package func member(at path: String...) -> JSONValue? { path.reduce(self) { $0?.member($1) } }

  package var wholeNumber: Int? { number.flatMap { Int($0) } }

  package var isTrue: Bool { if case .bool(true) = self { true } else { false } }
}
