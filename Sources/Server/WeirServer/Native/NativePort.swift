import NIOCore
import Synchronization
import WeirHost
import WeirRuntime
import WeirWire

import struct NIOCore.ByteBuffer

/// The port for DolphinDB's clients.
final class NativePort: Sendable {
  let server: WorkspaceServer
  let answers: AnswerLedger
  let jobs: ConsoleJobs
  /// The tokens and sessions of the REST API.
  let tokens: LoginTokens
  let sessions: ScriptSessions<ScriptSession>
  /// The salts of SCRAM are derived from it.
  let secret: [UInt8]
  private let key = Mutex<LoginKey?>(nil)
  private let controller: NativePort?

  /// - Parameter controller: the main port, for the port of a node. A client may repeat a request on any of them.
  init(_ server: WorkspaceServer, beside controller: NativePort? = nil) {
    self.server = server
    self.controller = controller
    answers = controller?.answers ?? AnswerLedger(clock: server.site.host.clock)
    jobs = ConsoleJobs.of(server.site)
    tokens = controller?.tokens ?? LoginTokens(server.site.users)
    sessions = ScriptSessions(clock: server.site.host.clock)
    secret = controller?.secret ?? ScramExchange.randomBytes(server.site.host.entropy)
  }

  /// The key is generated at the first use, which takes about 0.1 s.
  func loginKey() throws -> LoginKey {
    if let controller { return try controller.loginKey() }
    return try key.withLock { key in
      let known = try key ?? LoginKey()
      key = known
      return known
    }
  }

  func accept(_ channel: any Channel) throws {
    let admission = Result { () throws(ServerRefusal) in try server.resources.admit(channel) }
    switch admission {
    case .success(let slot): slot.watch { channel.writeAndFlush(NativePort.errorLine($0), promise: nil) }
    case .failure: channel.closeAfterLinger()
    }
    try channel.pipeline.syncOperations.addHandler(TransportDetector(self, admission))
  }

  /// An error outside of any request, after which the connection closes.
  static func errorLine(_ reason: String) -> ByteBuffer { ByteBuffer(string: "0 0 1\nio error: \(reason)\n") }
}

/// Chooses raw TCP or HTTP by the first bytes of a connection, and then leaves the pipeline.
private final class TransportDetector: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer

  private let port: NativePort
  private let admission: Result<ConnectionSlot, ServerRefusal>
  /// Nil once the connection is refused.
  private var received: ByteBuffer? = ByteBuffer()

  /// The longest method of HTTP that is looked for, `OPTIONS`.
  private static let wordBytesMax = 7

  init(_ port: NativePort, _ admission: Result<ConnectionSlot, ServerRefusal>) {
    (self.port, self.admission) = (port, admission)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard var bytes = received.take() else { return }
    bytes.writeImmutableBuffer(unwrapInboundIn(data))
    let word = bytes.readableBytesView.prefix(Self.wordBytesMax).prefix { 0x41...0x5A ~= $0 || $0 == UInt8(ascii: "2") }
    guard word.count < bytes.readableBytes else { return received = bytes }
    guard bytes.readableBytesView[word.endIndex] == UInt8(ascii: " "), !word.isEmpty else {
      return context.close(promise: nil)
    }
    let (isRaw, channel) = (word.starts(with: "API".utf8), context.channel)
    do {
      let slot = try admission.get()
      if isRaw {
        try channel.pipeline.syncOperations.addHandler(NativeTransport(channel, slot, port, isWebSocket: false))
      } else {
        let scripts = ScriptResponder(port, ServerClient(channel, slot))
        let responder = NativeUpgrade(channel: channel, slot: slot, port: port, scripts: scripts)
        try HTTPConnection.install(on: channel, port.server.resources, slot, responder)
      }
      context.fireChannelRead(NIOAny(bytes))
      channel.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    } catch let refusal as ServerRefusal {
      var response = HTTPResponse(status: refusal.status, body: Array(refusal.message.utf8))
      response.closes = true
      let answer = isRaw ? NativePort.errorLine(refusal.message) : ByteBuffer(bytes: response.head + response.body)
      channel.writeAndFlush(answer, promise: nil)
    } catch { context.close(promise: nil) }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event as? ChannelEvent == .inputClosed { context.close(promise: nil) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}

/// Answers HTTP on the port: it takes WebSockets and the REST API.
private struct NativeUpgrade: HTTPResponder {
  let channel: any Channel
  let slot: ConnectionSlot
  let port: NativePort
  let scripts: ScriptResponder

  func respond(to request: HTTPRequest) -> HTTPResponse { scripts.respond(to: request) }
  func connectionDidClose() { scripts.connectionDidClose() }

  func screen(_ request: HTTPRequest) -> HTTPScreening {
    guard request.asksForWebSocket else { return scripts.screen(request) ?? .answer(HTTPResponse(status: 404)) }
    let offered = request.head.headers[canonicalForm: "sec-websocket-protocol"]
    if let parser = offered.first(where: { ["python", "q", "kdb"].contains($0) }) {
      return .answer(response(for: ServerRefusal(400, NativeConversation.refusal(ofParser: String(parser)))))
    }
    let filter = request.parameters["filter"].flatMap { $0.isEmpty ? nil : $0 }
    return .upgrade(
      headers: offered.contains("streaming") ? [("Sec-WebSocket-Protocol", "streaming")] : [],
      NativeTransport(channel, slot, port, isWebSocket: true, filter: filter))
  }
}
