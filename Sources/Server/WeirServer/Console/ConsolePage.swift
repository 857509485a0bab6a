import NIOCore

/// The routes of the console: the page at `/`, its files below `/console/`, and its WebSocket.
package struct ConsolePage: Sendable {
  /// The contents by path.
  private let files: [String: [UInt8]]
  private let makeDialogue: @Sendable (ConsoleLink) -> any ConsoleDialogue

  private static let folder = "/console/"
  private static let socketPath = "/console/socket"
  private static let types = [
    ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml",
  ]

  /// The page runs only its own files, connects only to its own server, turns no string into HTML, and has no frame.
  private static let headers = [
    (
      "Content-Security-Policy",
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
        + "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types chart"
    ),
    ("X-Frame-Options", "DENY"), ("X-Content-Type-Options", "nosniff"), ("Referrer-Policy", "no-referrer"),
    ("Cross-Origin-Opener-Policy", "same-origin"), ("Cross-Origin-Resource-Policy", "same-origin"),
    ("Cache-Control", "no-cache"),
  ]

  /// - Parameters:
  ///   - files: the contents by name; `index.html` is the page.
  ///   - makeDialogue: runs on an event loop, once for each WebSocket.
  package init(files: [String: [UInt8]], makeDialogue: @escaping @Sendable (ConsoleLink) -> any ConsoleDialogue) {
    self.files = Dictionary(uniqueKeysWithValues: files.map { ($0 == "index.html" ? "/" : Self.folder + $0, $1) })
    self.makeDialogue = makeDialogue
  }

  /// - Returns: nil for a path that is not the console's.
  func screen(
    _ request: HTTPRequest, _ client: ServerClient, _ server: WorkspaceServer, _ channel: any Channel
  ) -> HTTPScreening? {
    if request.path == Self.socketPath {
      return .upgrade(headers: [], ConsoleLink(server, client, channel, makeDialogue))
    }
    guard let body = files[request.path] else { return nil }
    guard ["GET", "HEAD"].contains(request.method) else {
      var refusal = HTTPResponse(status: 405, contentType: HTTPResponse.text, body: Array("this path takes GET\n".utf8))
      refusal.headers.append(("Allow", "GET, HEAD"))
      return .answer(refusal)
    }
    let type = Self.types.first { request.path.hasSuffix($0.key) }?.value ?? "text/html"
    var response = HTTPResponse(contentType: type + "; charset=utf-8", body: body)
    response.headers += Self.headers
    // A browser would keep connections that never log in, and the server allows few of those.
    response.closes = server.site.logins.areRequired
    return .answer(response)
  }
}
