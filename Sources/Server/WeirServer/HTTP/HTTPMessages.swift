import NIOCore
import NIOHTTP1
import WeirHost

package struct HTTPRequest: Sendable {
  let head: HTTPRequestHead
  /// The part of the target before `?`, not decoded.
  package let path: String
  /// The part of the target after `?`, not decoded.
  package let query: String
  /// The body, decompressed.
  package internal(set) var body: [UInt8] = []

  init(_ head: HTTPRequestHead) {
    self.head = head
    let parts = head.uri.utf8.split(separator: UInt8(ascii: "?"), maxSplits: 1, omittingEmptySubsequences: false)
    var target = String(decoding: parts[0], as: UTF8.self)
    // The absolute form of RFC 9112, section 3.2.2.
    if let scheme = ["http://", "https://"].first(where: target.lowercased().hasPrefix) {
      target = String(target.dropFirst(scheme.count).drop { $0 != "/" })
    }
    path = target.isEmpty ? "/" : target
    query = parts.count > 1 ? String(decoding: parts[1], as: UTF8.self) : ""
  }

  /// In capitals, such as `POST`.
  package var method: String { head.method.rawValue }

  /// The first value of a header. The case of the name does not count.
  package func header(_ name: String) -> String? { head.headers.first(name: name) }

  /// The decoded parameters of the query string. Of equal names the first counts.
  package var parameters: [String: String] { QueryString.parameters(of: query) }

  package var asksForWebSocket: Bool { head.method == .GET && header("upgrade")?.lowercased() == "websocket" }
}

package struct HTTPResponse: Sendable {
  package var status: Int
  /// Without `Content-Length` and `Connection`. Control characters in values become blanks.
  package var headers: [(String, String)]
  package var body: [UInt8]
  /// Whether the connection closes after this response.
  package var closes = false

  package static let json = "application/json; charset=utf-8"
  package static let text = "text/plain; charset=utf-8"

  package init(status: Int = 200, contentType: String? = nil, body: [UInt8] = []) {
    (self.status, self.body) = (status, body)
    headers = contentType.map { [("Content-Type", $0)] } ?? []
  }

  /// The status line and the headers.
  var head: [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(192)
    bytes += "HTTP/1.1 \(status) \(HTTPResponseStatus(statusCode: status).reasonPhrase)\r\n".utf8
    for (name, value) in headers {
      bytes += name.utf8
      bytes += ": ".utf8
      for byte in value.utf8 { bytes.append(max(byte, 0x20)) }
      bytes += "\r\n".utf8
    }
    if status >= 200, status != 204 { bytes += "Content-Length: \(body.count)\r\n".utf8 }
    bytes += (closes ? "Connection: close\r\n\r\n" : "\r\n").utf8
    return bytes
  }
}

/// The decision about a request whose headers have arrived.
package enum HTTPScreening {
  /// Reads the body and calls `respond`.
  case accept
  /// Calls `respond` without the body, which takes no memory: for a client that has not logged in.
  case ignoreBody
  /// Sends this response, and ignores the body.
  case answer(HTTPResponse)
  /// Answers the handshake of a WebSocket with these additional headers. The handler gets all later bytes.
  case upgrade(headers: [(String, String)], any ChannelHandler)
  /// Lets a worker decide, because the decision takes long. The body waits meanwhile.
  case askWorker(@Sendable () -> HTTPScreening)
}

/// Answers the requests of one connection, one after the other.
package protocol HTTPResponder: Sendable {
  /// Runs on the event loop, so it must not wait.
  func screen(_ request: HTTPRequest) -> HTTPScreening
  /// Runs on a worker thread.
  func respond(to request: HTTPRequest) -> HTTPResponse
  /// The response for a broken limit or a malformed request.
  func response(for refusal: ServerRefusal) -> HTTPResponse
  /// Runs on the event loop when the connection has closed, perhaps while `respond` runs.
  func connectionDidClose()
}

extension HTTPResponder {
  package func screen(_ request: HTTPRequest) -> HTTPScreening { .accept }
  package func respond(to request: HTTPRequest) -> HTTPResponse { HTTPResponse(status: 404) }
  package func connectionDidClose() {}

  package func response(for refusal: ServerRefusal) -> HTTPResponse {
    HTTPResponse(status: refusal.status, contentType: HTTPResponse.text, body: Array((refusal.message + "\n").utf8))
  }
}

/// Decodes the percent encoding of URLs.
package enum QueryString {
  package static func parameters(of query: String) -> [String: String] {
    var parameters: [String: String] = [:]
    for pair in query.utf8.split(separator: UInt8(ascii: "&")).reversed() {
      let parts = pair.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
      parameters[decoded(Substring(parts[0]))] = parts.count > 1 ? decoded(Substring(parts[1])) : ""
    }
    return parameters
  }

  /// Bytes that are not UTF-8 become U+FFFD.
  /// - Parameter plusIsBlank: true for a query string, false for a path.
  package static func decoded(_ text: Substring, plusIsBlank: Bool = true) -> String {
    String(decoding: PercentEncoding.decoded(text, plusIsBlank: plusIsBlank), as: UTF8.self)
  }
}
