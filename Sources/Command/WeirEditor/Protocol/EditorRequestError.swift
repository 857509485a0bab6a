import WeirAnalytics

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
  package var data: JSONValue?

  package init(_ code: Code, _ message: String) { (self.code, self.message) = (code, message) }
}

extension JSONValue {
  /// The response of JSON-RPC to a request.
  package static func response(to id: JSONValue, _ result: Result<JSONValue, EditorRequestError>) -> JSONValue {
    switch result {
    case .success(let value): return ["jsonrpc": "2.0", "id": id, "result": value]
    case .failure(let error):
      let details: JSONValue = [
        "code": .whole(error.code.rawValue), "message": .string(error.message), "data": error.data,
      ]
      return ["jsonrpc": "2.0", "id": id, "error": details]
    }
  }
}
