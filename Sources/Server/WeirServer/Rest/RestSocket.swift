import NIOCore

/// Serves a WebSocket on one channel: a worker answers one message at a time, and pings are answered meanwhile.
final class RestSocket: ChannelInboundHandler, @unchecked Sendable {
  // `@unchecked`: the variables are accessed on the event loop only.
  typealias InboundIn = ByteBuffer

  private let channel: any Channel
  private let slot: ConnectionSlot
  private let resources: ServerResources
  private let server: WorkspaceServer
  private let dialogue: any SocketDialogue
  private var reader = WebSocketReader()
  private var input = ByteBuffer()
  /// A message that came while another one is answered. The channel does not read until its turn.
  private var waiting: WebSocketMessage?
  private var isAnswering = false
  /// Whether an answer is being written. No other frame may come between its slices.
  private var isWriting = false
  private var pendingPong: [UInt8]?
  private var isPaused = false
  private var isClosing = false

  init(_ port: RestPort, _ client: ServerClient, _ channel: any Channel, _ dialogue: any SocketDialogue) {
    (self.channel, slot, resources) = (channel, client.slot, port.server.resources)
    server = port.server
    self.dialogue = dialogue
  }

  func handlerAdded(context: ChannelHandlerContext) { slot.watch { [self] in close(code: 1008, $0) } }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard !isClosing else { return }
    var bytes = unwrapInboundIn(data)
    if input.readableBytes == 0 { input = bytes } else { input.writeBuffer(&bytes) }
    advance()
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event as? ChannelEvent == .inputClosed { context.close(promise: nil) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  func channelInactive(context: ChannelHandlerContext) {
    (isClosing, waiting) = (true, nil)
    dialogue.close()
  }

  /// Starts the next message, and reads up to the one after it.
  private func advance() {
    while !isClosing {
      if !isAnswering, let message = waiting.take() { answer(message) }
      guard waiting == nil, let event = nextEvent() else { break }
      switch event {
      case .message(let message): waiting = message
      case .ping(let payload): pendingPong = payload
      case .close: close(code: 1000, "")
      }
      sendPong()
    }
    guard !isClosing else { return }
    if !isWriting { if reader.isInsideMessage { slot.noteProgress() } else { slot.noteIdle() } }
    dialogue.noteBacklog(waiting != nil)
    setPaused(waiting != nil)
  }

  private func nextEvent() -> WebSocketEvent? {
    do { return try reader.next(from: &input, makeBudget: slot.makeBudget) } catch {
      close(code: error.code, error.message)
      return nil
    }
  }

  private func setPaused(_ isPaused: Bool) {
    guard isPaused != self.isPaused else { return }
    self.isPaused = isPaused
    channel.setOption(.autoRead, value: !isPaused).whenFailure { [channel] _ in channel.close(promise: nil) }
  }

  /// Answers the last ping. A client that does not read gets no more pongs.
  private func sendPong() {
    guard !isWriting, !isClosing, channel.isWritable, let payload = pendingPong.take() else { return }
    channel.writeAndFlush(WebSocketFraming.frame(.pong, payload), promise: nil)
  }

  private func answer(_ message: WebSocketMessage) {
    isAnswering = true
    dialogue.noteBacklog(false)
    do {
      try resources.run { [self] in
        let reply = dialogue.reply(to: message, server)
        channel.eventLoop.execute { self.send(reply) }
      }
    } catch { close(code: 1001, error.message) }
  }

  private func send(_ reply: (isText: Bool, bytes: [UInt8])?) {
    guard let reply, !isClosing else { return didAnswer() }
    isWriting = true
    let header = WebSocketFraming.header(reply.isText ? .text : .binary, length: reply.bytes.count)
    slot.write(head: header, reply.bytes, to: channel).whenComplete { [self] result in
      guard case .success = result else { return channel.close(promise: nil) }
      isWriting = false
      didAnswer()
    }
  }

  private func didAnswer() {
    isAnswering = false
    if dialogue.session.remote.mustClose { return close(code: 1000, "") }
    sendPong()
    advance()
  }

  private func close(code: UInt16, _ reason: String) {
    guard !isClosing else { return }
    isClosing = true
    dialogue.close()
    guard !isWriting else { return channel.close(promise: nil) }
    setPaused(false)
    channel.writeAndFlush(WebSocketFraming.closing(code: code, reason: reason)).whenComplete { [channel] _ in
      channel.close(mode: .output, promise: nil)
    }
    channel.closeAfterLinger()
  }
}
