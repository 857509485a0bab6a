import WeirAnalytics
import WeirHost
import WeirRuntime

/// Sends the requests of `weir datax --remote`. The module of the servers supplies it.
package protocol TablestoreTransport {
  /// - Throws: `.io` when no answer comes; `.interrupted`.
  func post(
    _ body: [UInt8], to address: ServerAddress, path: String, headers: TablestoreHeaders
  ) throws -> (status: Int, headers: TablestoreHeaders, body: [UInt8])
}

/// The client of a job's `endpoint`: it signs requests, checks the responses, and repeats a request that may succeed
/// later.
struct TablestoreClient {
  let address: ServerAddress
  private let options: ReaderOptions
  private let signer: TablestoreSigner
  private let transport: any TablestoreTransport
  private let clock: any Clock

  /// The errors that DataX's reader does not repeat. It repeats all others.
  private static let finalCodes = [
    "OTSAuthFailed", "OTSConditionCheckFail", "OTSInvalidPK", "OTSObjectAlreadyExist", "OTSObjectNotExist",
    "OTSOutOfColumnCountLimit", "OTSOutOfRowSizeLimit", "OTSParameterInvalid", "OTSRequestBodyTooLarge",
    "OTSTrimmedDataAccess",
  ]

  /// - Throws: `DataxError` for an invalid parameter, and for a host that the session may not reach.
  init(_ options: ReaderOptions, _ transport: any TablestoreTransport, in session: SessionContext) throws {
    let all = options.parameters
    let id = try all["accessId"].requiredText()
    address = try Self.address(in: all["endpoint"])
    signer = TablestoreSigner(accessID: id, secret: try all["accessKey"].requiredText())
    self.options = options
    self.transport = transport
    clock = session.host.clock
    for (name, text) in [("accessId", id), ("instanceName", options.instance)] where !Self.isWord(text[...]) {
      throw all[name].error(.badParameter, "it must be ASCII, without blanks and control characters")
    }
    try all["endpoint"].reporting(as: .badParameter) { try session.requireConnection(to: address) }
  }

  private static func isWord(_ text: Substring) -> Bool { text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F } }

  private static func address(in node: JobNode) throws -> ServerAddress {
    // The error does not show the URL, which may have a password.
    guard let url = ServerURL(try node.requiredText().lowercased(), scheme: "http"), url.user == nil,
      ["", "/"].contains(url.target), isWord(url.server.host[...])
    else { throw node.error(.badParameter, "with --remote it must be http://HOST[:PORT] or https://HOST[:PORT]") }
    return url.server
  }

  /// Sends a request, with the job's retries.
  /// - Returns: the body of the response.
  /// - Throws: `TablestoreError` for a refusal; `.io` after the last retry; `.interrupted`.
  func send(_ operation: TablestoreOperation, _ fill: (inout ProtobufWriter) throws -> Void) throws -> [UInt8] {
    var request = ProtobufWriter()
    try fill(&request)
    var retries = RetryPolicy(retriesMax: options.retriesMax, on: clock)
    while true {
      do { return try exchange(operation, request.bytes) } catch  where Self.isPassing(error) {
        guard try retries.allowsAnother() else {
          throw KernelError(.io, "\(operation.rawValue): \(error), after \(retries.retryCount) retries")
        }
      }
    }
  }

  private static func isPassing(_ error: any Error) -> Bool {
    guard let refusal = error as? TablestoreError else { return (error as? KernelError)?.kind == .io }
    return RetryPolicy.isPassing(status: refusal.status)
      || (refusal.code.hasPrefix("OTS") && !finalCodes.contains(refusal.code))
  }

  private func exchange(_ operation: TablestoreOperation, _ body: [UInt8]) throws -> [UInt8] {
    let path = "/" + operation.rawValue
    var headers = try TablestoreHeaders(for: body, now: clock.wallNanoseconds())
    headers.add("x-ots-apiversion", TablestoreOperation.apiVersion)
    headers.add("x-ots-accesskeyid", signer.accessID)
    headers.add("x-ots-instancename", options.instance)
    headers.add("x-ots-signature", try signer.signature(ofRequest: headers, path: path))
    try Interruption.check()
    let reply = try transport.post(body, to: address, path: path, headers: headers)
    guard reply.status == 200 else { throw Self.refusal(reply.status, reply.body) }
    guard try reply.headers.describes(reply.body) else {
      throw KernelError(.io, "the response of \(address) lacks the checksum of its body")
    }
    guard try reply.headers["authorization"] == signer.authorization(ofResponse: reply.headers, path: path) else {
      try Interruption.check()
      throw KernelError.value("the response of \(address) is not signed with the job's key")
    }
    return reply.body
  }

  private static func refusal(_ status: Int, _ body: [UInt8]) -> TablestoreError {
    do {
      return try TablestoreMessage.reading(body) {
        TablestoreError(status, String(try $0.requiredText(1).prefix(100)), String(($0.text(2) ?? "").prefix(1000)))
      }
    } catch { return TablestoreError(status, "HTTP \(status)", "the response is not one of Tablestore") }
  }
}
