import NIOCore
import NIOHTTP1
import WeirHost
import WeirWire

import struct NIOCore.ByteBuffer

/// Serves HTTP/1.1 on one channel: it checks and collects a request, lets a worker answer it, and goes on to the next.
package final class HTTPConnection: ChannelInboundHandler, RemovableChannelHandler, @unchecked Sendable {
  // `@unchecked`: the variables are accessed on the event loop only.
  package typealias InboundIn = HTTPServerRequestPart

  private enum Phase {
    case idle
    case reading(HTTPScreening)
    /// A worker has the request, or its response is being written.
    case answering
    case closing
  }

  private enum Input {
    case part(HTTPServerRequestPart)
    case malformed(ServerRefusal)
    case end
  }

  private let channel: any Channel
  private let resources: ServerResources
  private let slot: ConnectionSlot
  private let responder: any HTTPResponder
  private let gate = HTTPInputGate()
  private let decoder: ByteToMessageHandler<HTTPRequestDecoder>
  private var phase = Phase.idle
  private var request: HTTPRequest?
  private var budget: RequestBudget?
  /// Input that came while a request was answered. The channel does not read more until it is used.
  private var pipelined = CircularBuffer<Input>()
  private var isPaused = false
  private var hasInputEnded = false

  /// Appends the handlers to the channel's pipeline. Called on the event loop.
  package static func install(
    on channel: any Channel, _ resources: ServerResources, _ slot: ConnectionSlot, _ responder: any HTTPResponder
  ) throws {
    let connection = HTTPConnection(channel, resources, slot, responder)
    try channel.pipeline.syncOperations.addHandlers(connection.gate, connection.decoder, connection)
    slot.watch { connection.timeOut($0) }
  }

  private init(
    _ channel: any Channel, _ resources: ServerResources, _ slot: ConnectionSlot, _ responder: any HTTPResponder
  ) {
    (self.channel, self.resources, self.slot, self.responder) = (channel, resources, slot, responder)
    var limits = NIOHTTPDecoderLimitConfiguration()
    (limits.maxHeaderFieldSize, limits.maxHeaderListSize) = (resources.limits.headerBytes, resources.limits.headerBytes)
    // The decoder skips some bytes, such as empty lines, without counting them.
    decoder = ByteToMessageHandler(
      HTTPRequestDecoder(leftOverBytesStrategy: .forwardBytes, limitConfiguration: limits), maximumBufferSize: 4 << 20)
  }

  // MARK: Events of the channel

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) { receive(.part(unwrapInboundIn(data))) }

  package func errorCaught(context: ChannelHandlerContext, error: any Error) {
    guard let error = error as? HTTPParserError else { return context.close(promise: nil) }
    let tooLarge = ServerRefusal(431, "the headers are too large: the limit is \(resources.limits.headerBytes) bytes")
    receive(.malformed(error == .headerOverflow ? tooLarge : ServerRefusal(400, "the request is not HTTP: \(error)")))
  }

  package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else { return }
    hasInputEnded = true
    // A client that has closed only its sending side gets a quick answer. One that has vanished cancels its request.
    channel.closeAfterLinger()
    if case .closing = phase { return context.close(promise: nil) }
    receive(.end)
  }

  package func channelInactive(context: ChannelHandlerContext) {
    (phase, request, budget) = (.closing, nil, nil)
    responder.connectionDidClose()
  }

  private func timeOut(_ reason: String) {
    switch phase {
    case .idle, .reading: refuse(ServerRefusal(400, reason))
    case .answering, .closing: channel.close(promise: nil)
    }
  }

  // MARK: Requests

  private func receive(_ input: Input) {
    do throws(ServerRefusal) {
      switch (phase, input) {
      case (.closing, _): return
      case (.answering, _):
        pipelined.append(input)
        setPaused(true)
      case (_, .end): channel.close(promise: nil)
      case (_, .malformed(let refusal)): throw refusal
      case (_, .part(.head(let head))): try begin(HTTPRequest(head))
      case (.reading(let screening), .part(.body(let bytes))): try add(bytes, screening)
      case (.reading(let screening), .part(.end)): try answer(screening)
      case (.idle, .part): return
      }
    } catch { refuse(error) }
  }

  private func setPaused(_ isPaused: Bool) {
    guard isPaused != self.isPaused else { return }
    self.isPaused = isPaused
    channel.setOption(.autoRead, value: !isPaused).whenFailure { [channel] _ in channel.close(promise: nil) }
  }

  private func begin(_ request: HTTPRequest) throws(ServerRefusal) {
    self.request = request
    gate.idleSlot = nil
    slot.noteProgress()
    try resources.browsers.check(origins: request.head.headers["origin"], hosts: request.head.headers["host"])
    let isPreflight = request.head.method == .OPTIONS && request.header("origin") != nil
    try begin(request, isPreflight ? .answer(Self.preflight(request)) : responder.screen(request))
  }

  private func begin(_ request: HTTPRequest, _ screening: HTTPScreening) throws(ServerRefusal) {
    if case .askWorker(let decide) = screening { return try askWorker(decide) }
    phase = .reading(screening)
    guard request.head.headers[canonicalForm: "transfer-encoding"].allSatisfy({ $0.lowercased() == "chunked" }) else {
      throw ServerRefusal(501, "the only Transfer-Encoding is chunked")
    }
    let declared = request.header("content-length").map { Int($0) ?? .max }
    let expectsContinue = request.header("expect")?.lowercased() == "100-continue"
    guard case .accept = screening else {
      let isLarge = declared ?? 0 > ServerLimits.requestBytesBeforeLogin || request.header("transfer-encoding") != nil
      if expectsContinue || isLarge { try answer(screening, closes: true) }
      return
    }
    budget = slot.makeBudget()
    try budget?.check(declared ?? 0)
    self.request?.body.reserveCapacity(min(declared ?? 0, 1 << 20))
    if expectsContinue { channel.writeAndFlush(ByteBuffer(bytes: HTTPResponse(status: 100).head), promise: nil) }
  }

  private func askWorker(_ decide: @escaping @Sendable () -> HTTPScreening) throws(ServerRefusal) {
    phase = .answering
    try resources.run { [self] in
      // The worker does not use the value after it has passed it on.
      nonisolated(unsafe) let screening = decide()
      channel.eventLoop.execute { self.resume(with: screening) }
    }
  }

  private func resume(with screening: HTTPScreening) {
    guard case .answering = phase, let request else { return }
    slot.noteProgress()
    do { try begin(request, screening) } catch { refuse(error) }
    if case .reading = phase { receivePipelined() }
  }

  private func add(_ bytes: ByteBuffer, _ screening: HTTPScreening) throws(ServerRefusal) {
    slot.noteProgress()
    guard case .accept = screening else { return }
    try budget?.add(bytes.readableBytes)
    bytes.withUnsafeReadableBytes { request?.body.append(contentsOf: $0) }
  }

  private func answer(_ screening: HTTPScreening, closes: Bool = false) throws(ServerRefusal) {
    guard let whole = request else { return }
    request?.body = []
    phase = .answering
    if closes { gate.dropsInput = true }
    slot.noteIdle()
    switch screening {
    case .answer(let response): send(response, closes: closes)
    case .upgrade(let headers, let handler):
      guard !closes else { throw ServerRefusal(400, "the handshake of a WebSocket has no body") }
      try upgrade(whole, headers, handler)
    case .askWorker: preconditionFailure("a body is read only after the worker's decision")
    case .accept, .ignoreBody:
      try resources.run { [self] in
        let response = respond(to: whole)
        channel.eventLoop.execute { self.send(response, closes: closes) }
      }
    }
  }

  /// Runs on a worker thread.
  private func respond(to request: HTTPRequest) -> HTTPResponse {
    let encoding = request.body.isEmpty ? nil : request.header("content-encoding")?.lowercased()
    guard let encoding, encoding != "identity" else { return responder.respond(to: request) }
    var (plain, budget) = (request, slot.makeBudget())
    plain.body = []
    do {
      switch encoding {
      case "snappy": plain.body = try Snappy.decompress(request.body) { try budget.add($0) }
      case "gzip":
        try request.body.withUnsafeBytes { bytes in
          try GzipStream(compressing: false).decompress(bytes, path: "the body") {
            try budget.add($0.count)
            plain.body.append(contentsOf: $0)
          }
        }
      default: throw ServerRefusal(400, "the Content-Encoding is gzip or snappy")
      }
    } catch {
      var response = responder.response(for: error as? ServerRefusal ?? ServerRefusal(400, "\(error)"))
      response.closes = true
      return response
    }
    return withExtendedLifetime(budget) { responder.respond(to: plain) }
  }

  // MARK: Responses

  private func refuse(_ refusal: ServerRefusal) {
    phase = .answering
    send(responder.response(for: refusal), closes: true)
  }

  private func send(_ response: HTTPResponse, closes: Bool) {
    guard case .answering = phase else { return }
    var response = response
    // The decoder stops at a request for any other protocol, such as HTTP/2.
    let keepsAlive = request?.head.isKeepAlive == true && request?.header("upgrade") == nil
    response.closes = response.closes || closes || !keepsAlive || resources.isStopping
    if !response.closes, request?.head.version == .http1_0 { response.headers.append(("Connection", "keep-alive")) }
    if let origin = request?.header("origin"), resources.browsers.allows(origin: origin) {
      response.headers += [("Access-Control-Allow-Origin", origin), ("Vary", "Origin")]
    }
    let (body, isLast) = (request?.head.method == .HEAD ? [] : response.body, response.closes)
    (request, budget) = (nil, nil)
    if isLast { stopReading() }
    slot.write(head: response.head, body, to: channel).whenComplete { [self] result in
      guard case .success = result else { return channel.close(promise: nil) }
      if isLast { linger() } else { awaitNextRequest() }
    }
  }

  private func stopReading() {
    (phase, gate.dropsInput) = (.closing, true)
    pipelined.removeAll()
    setPaused(false)
  }

  private func linger() {
    guard !hasInputEnded else { return channel.close(promise: nil) }
    channel.close(mode: .output, promise: nil)
    channel.closeAfterLinger()
  }

  private func awaitNextRequest() {
    guard case .answering = phase else { return }
    guard pipelined.isEmpty else {
      // A new task, so that many pipelined requests do not nest their calls.
      return channel.eventLoop.execute { self.resume() }
    }
    resume()
  }

  private func resume() {
    guard case .answering = phase else { return }
    (phase, gate.idleSlot) = (.idle, slot)
    slot.noteIdle()
    receivePipelined()
  }

  private func receivePipelined() {
    while let input = pipelined.popFirst() {
      receive(input)
      if case .answering = phase, !pipelined.isEmpty { return }
    }
    setPaused(false)
  }

  private static func preflight(_ request: HTTPRequest) -> HTTPResponse {
    var response = HTTPResponse(status: 204)
    response.headers = [
      ("Access-Control-Allow-Methods", "GET, POST"),
      ("Access-Control-Allow-Headers", request.header("access-control-request-headers") ?? "Authorization"),
    ]
    return response
  }

  // MARK: WebSocket

  /// Answers the handshake of RFC 6455, section 4.2.2, and leaves the channel to `handler`.
  private func upgrade(
    _ request: HTTPRequest, _ headers: [(String, String)], _ handler: any ChannelHandler
  ) throws(ServerRefusal) {
    guard request.asksForWebSocket, request.header("sec-websocket-version") == "13",
      request.head.headers[canonicalForm: "connection"].contains(where: { $0.lowercased() == "upgrade" }),
      let key = request.header("sec-websocket-key")
    else { throw ServerRefusal(400, "the handshake of a WebSocket of version 13 is expected") }
    do {
      let proof = try WebSocketFraming.proof(of: key)
      var response = HTTPResponse(status: 101)
      response.headers =
        [("Upgrade", "websocket"), ("Connection", "Upgrade"), ("Sec-WebSocket-Accept", proof)] + headers
      channel.writeAndFlush(ByteBuffer(bytes: response.head), promise: nil)
      slot.watch { [channel] _ in channel.close(promise: nil) }
      setPaused(false)
      let pipeline = channel.pipeline.syncOperations
      try pipeline.addHandler(handler)
      pipeline.removeHandler(self, promise: nil)
      pipeline.removeHandler(gate, promise: nil)
      pipeline.removeHandler(decoder, promise: nil)
      if hasInputEnded { channel.close(promise: nil) }
    } catch { channel.close(promise: nil) }
  }
}

/// Sees the bytes before the decoder, which reports nothing until it has all headers.
private final class HTTPInputGate: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer

  var dropsInput = false
  /// The slot of a connection between two requests. The first byte of the next one starts its deadline.
  var idleSlot: ConnectionSlot?

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    idleSlot.take()?.noteProgress()
    if !dropsInput { context.fireChannelRead(data) }
  }
}
