import CTLS
import NIOCore
import NIOHTTP1
import Synchronization
import WeirHost
import WeirRuntime
import WeirTables
import WeirWide

/// The port on which Tablestore's clients reach the wide tables of a server.
package final class TablestorePort: Sendable {
  private let listener: ListeningPort
  fileprivate let gate: TablestoreGate
  private let requestCount = Atomic(0)

  /// Reads the access keys. A signature needs the secret itself, so the file cannot hold hashes.
  /// - Throws: `.io` for a file that is invalid, or open to other users.
  package static func gate(keyFile path: String, on disk: any Disk) throws -> TablestoreGate {
    let text = try disk.text(of: path)
    guard weir_is_private_file(try disk.canonical(path)) else {
      throw KernelError(.io, "--tablestore-keys: other users have access to '\(path)'", hint: "run chmod 600 on it")
    }
    do { return try TablestoreGate(keys: text) } catch {
      throw KernelError(.io, "--tablestore-keys: '\(path)': \(error)")
    }
  }

  package init(_ listener: ListeningPort, _ gate: TablestoreGate) {
    self.listener = listener
    self.gate = gate
  }

  package var endpoint: String { listener.endpoint }

  /// Begins to accept connections.
  package func serve(_ server: WorkspaceServer) throws {
    try listener.serveHTTP(after: { try server.encrypt($0) }, checksKeys: true) { [self] channel, slot in
      TablestoreResponder(self, server, slot.map { ServerClient(channel, $0) })
    }
  }

  fileprivate func nextRequestID(at now: Int64) -> String {
    "\(String(now, radix: 16))-\(requestCount.add(1, ordering: .relaxed).newValue)"
  }
}

/// Answers the requests of one connection. A request is authenticated by its headers, before its body takes memory.
private final class TablestoreResponder: HTTPResponder {
  /// The request whose headers have arrived.
  private struct Exchange {
    var path = ""
    var start: Int64
    var headers = TablestoreHeaders()
    /// Nil until the request is authenticated.
    var signer: TablestoreSigner?

    var operation: TablestoreOperation? { TablestoreOperation(rawValue: String(path.dropFirst())) }
  }

  private let port: TablestorePort
  private let server: WorkspaceServer
  /// Nil for a connection that is refused.
  private let client: ServerClient?
  private let current = Mutex<Exchange?>(nil)
  private let session = Mutex<RemoteSession?>(nil)

  /// Twice the data that a request may have, which leaves room for its encoding.
  private static let bodyBytesMax = 8 << 20
  private static let tooLarge = "OTSRequestBodyTooLarge"

  init(_ port: TablestorePort, _ server: WorkspaceServer, _ client: ServerClient?) {
    self.port = port
    self.server = server
    self.client = client
    client?.slot.limitProgress(toSeconds: 5)
  }

  func screen(_ request: HTTPRequest) -> HTTPScreening {
    let headers = TablestoreHeaders(request.head.headers.map { ($0.name, $0.value) })
    var exchange = Exchange(path: request.path, start: server.requests.now, headers: headers)
    do {
      guard request.method == "POST" else {
        throw TablestoreError(405, "OTSMethodNotAllowed", "Only POST method for requests is supported.")
      }
      exchange.signer = try port.gate.admit(headers, path: request.path, now: server.site.host.clock.wallNanoseconds())
      client?.slot.noteLogin()
      try Self.check(exchange)
    } catch { return .answer(response(.failure(error), to: exchange)) }
    current.withLock { [exchange] in $0 = exchange }
    return .accept
  }

  private static func check(_ exchange: Exchange) throws {
    let headers = exchange.headers
    guard exchange.operation != nil else {
      throw TablestoreError.invalid("Unsupported operation: '\(exchange.path.dropFirst().prefix(100))'.")
    }
    guard headers["x-ots-apiversion"] == TablestoreOperation.apiVersion else {
      throw TablestoreError.notBuilt("other versions of the API than \(TablestoreOperation.apiVersion)")
    }
    guard headers["content-encoding"] == nil, headers["x-ots-request-compress-type"] == nil else {
      throw TablestoreError.notBuilt("compressed requests")
    }
    guard headers["transfer-encoding"] == nil else {
      throw TablestoreError.invalid("Missing header: 'Content-Length'.")
    }
    guard Int(headers["content-length"] ?? "0") ?? .max <= bodyBytesMax else {
      throw TablestoreError(413, tooLarge, "The size of POST data is too large.")
    }
  }

  func respond(to request: HTTPRequest) -> HTTPResponse {
    guard let exchange = current.withLock({ $0.take() }), let operation = exchange.operation, let client else {
      return response(for: .stopping)
    }
    let session = session.withLock { session in
      let made = session ?? server.makeSession(for: client, output: SilentOutput())
      session = made
      return made
    }
    let result = Result {
      try TablestoreGate.check(request.body, exchange.headers)
      return try session.perform { context in
        // An access key belongs to no account, and has the administrator's rights to wide tables.
        try Principal(Identity(), judgedBy: context.principal.policy).takingOverTask {
          try TablestoreCall.answer(
            operation, request.body, instance: exchange.headers["x-ots-instancename"] ?? "", in: context)
        }
      }
    }
    return response(result, to: exchange)
  }

  func response(for refusal: ServerRefusal) -> HTTPResponse {
    let code = [403: "OTSAuthFailed", 413: Self.tooLarge, 503: "OTSServerUnavailable"][refusal.status]
    let error = TablestoreError(refusal.status, code ?? "OTSParameterInvalid", refusal.message)
    return response(.failure(error), to: current.withLock { $0.take() } ?? Exchange(start: server.requests.now))
  }

  func connectionDidClose() { session.withLock { $0 }?.close() }

  /// Signs and counts a response.
  private func response(_ result: Result<[UInt8], any Error>, to exchange: Exchange) -> HTTPResponse {
    var response = HTTPResponse()
    var record = RequestRecord(
      transport: .tablestore, action: exchange.operation?.rawValue ?? "other", peer: client?.peer)
    do { response.body = try result.get() } catch {
      let failure = TablestoreError(error)
      response = HTTPResponse(status: failure.status, body: failure.encoded)
      record.error = failure.code
    }
    let now = server.site.host.clock.wallNanoseconds()
    do {
      response.headers = try TablestoreGate.headers(
        ofResponse: response.body, path: exchange.path, signer: exchange.signer, requestID: port.nextRequestID(at: now),
        now: now
      ).pairs
    } catch { response = HTTPResponse(status: 500, body: TablestoreError(error).encoded) }
    record.status = response.status
    server.requests.add(record, since: exchange.start)
    return response
  }
}
