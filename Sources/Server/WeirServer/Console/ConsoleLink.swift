import NIOCore
import WeirHost
import WeirRuntime

/// Answers the messages of one page. Each message gets one `ConsoleLink.answer`.
package protocol ConsoleDialogue: Sendable {
  /// Runs on the event loop, so it must not wait.
  func receive(_ message: WebSocketMessage)
  /// Runs on the event loop when the connection has ended, perhaps while requests run.
  func close()
}

/// The WebSocket of one page. Unlike `/ws`, it has several open requests, and sends messages between their answers.
///
/// The methods that a dialogue calls are thread-safe.
package final class ConsoleLink: ChannelInboundHandler, @unchecked Sendable {
  // `@unchecked`: the variables are accessed on the event loop only.
  package typealias InboundIn = ByteBuffer

  package let server: WorkspaceServer
  package let client: ServerClient
  private let channel: any Channel
  private let makeDialogue: @Sendable (ConsoleLink) -> any ConsoleDialogue
  private var dialogue: (any ConsoleDialogue)?
  private var reader = WebSocketReader()
  private var input = ByteBuffer()
  private var frames = CircularBuffer<Frame>()
  /// The messages whose answers are not written yet.
  private var openCount = 0
  private var isWriting = false
  private var isPaused = false
  private var isClosing = false

  /// The channel does not read while so many answers are open, which limits the memory of a client that does not read.
  private static let openMax = 64

  private struct Frame {
    let opcode: WebSocketFraming.Opcode
    let payload: [UInt8]
    let isAnswer: Bool
  }

  init(
    _ server: WorkspaceServer, _ client: ServerClient, _ channel: any Channel,
    _ makeDialogue: @escaping @Sendable (ConsoleLink) -> any ConsoleDialogue
  ) {
    self.server = server
    self.client = client
    self.channel = channel
    self.makeDialogue = makeDialogue
  }

  // MARK: For the dialogue

  /// Sends the answer to a message.
  package func answer(_ text: String) { send(Frame(opcode: .text, payload: Array(text.utf8), isAnswer: true)) }

  /// Sends a message that answers none. The caller limits their number.
  package func push(_ text: String) { send(Frame(opcode: .text, payload: Array(text.utf8), isAnswer: false)) }

  /// Closes the connection after the messages that were sent.
  package func end() { send(Frame(opcode: .close, payload: [], isAnswer: false)) }

  /// Counts a request for `/metrics` and `--log-requests`.
  /// - Parameter start: the monotonic time at which it began.
  package func record(_ action: String, user: String, script: String?, error: String?, since start: Int64) {
    let record = RequestRecord(
      transport: .websocket, action: "console " + action, peer: client.peer, user: user, text: script, error: error)
    server.requests.add(record, since: start)
  }

  private func send(_ frame: Frame) {
    channel.eventLoop.execute {
      self.frames.append(frame)
      self.writeNext()
    }
  }

  // MARK: Events of the channel

  package func handlerAdded(context: ChannelHandlerContext) {
    dialogue = makeDialogue(self)
    client.slot.watch { [self] in close(code: 1008, $0) }
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard !isClosing else { return }
    var bytes = unwrapInboundIn(data)
    if input.readableBytes == 0 { input = bytes } else { input.writeBuffer(&bytes) }
    readMessages()
  }

  package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event as? ChannelEvent == .inputClosed { context.close(promise: nil) }
  }

  package func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  package func handlerRemoved(context: ChannelHandlerContext) { stop() }

  private func readMessages() {
    while !isClosing, openCount < Self.openMax, let event = nextEvent() {
      openCount += 1
      switch event {
      case .message(let message): dialogue?.receive(message)
      case .ping(let payload): send(Frame(opcode: .pong, payload: payload, isAnswer: true))
      case .close: close(code: 1000, "")
      }
    }
    if !isWriting, !isClosing {
      if reader.isInsideMessage { client.slot.noteProgress() } else { client.slot.noteIdle() }
    }
    let mustPause = openCount >= Self.openMax && !isClosing
    guard mustPause != isPaused else { return }
    isPaused = mustPause
    channel.setOption(.autoRead, value: !mustPause).whenFailure { [channel] _ in channel.close(promise: nil) }
  }

  private func nextEvent() -> WebSocketEvent? {
    do { return try reader.next(from: &input, makeBudget: client.slot.makeBudget) } catch {
      close(code: error.code, error.message)
      return nil
    }
  }

  private func writeNext() {
    guard !isClosing else { return frames.removeAll() }
    guard !isWriting, let frame = frames.popFirst() else { return }
    guard frame.opcode != .close else { return close(code: 1000, "") }
    isWriting = true
    let header = WebSocketFraming.header(frame.opcode, length: frame.payload.count)
    let isAnswer = frame.isAnswer
    client.slot.write(head: header, frame.payload, to: channel).whenComplete { [self] result in
      guard case .success = result else { return channel.close(promise: nil) }
      // A new task, so that many frames do not nest their calls.
      channel.eventLoop.execute { self.didWrite(isAnswer: isAnswer) }
    }
  }

  private func didWrite(isAnswer: Bool) {
    isWriting = false
    if isAnswer { openCount -= 1 }
    writeNext()
    readMessages()
  }

  private func close(code: UInt16, _ reason: String) {
    guard !isClosing else { return }
    stop()
    guard !isWriting else { return channel.close(promise: nil) }
    channel.writeAndFlush(WebSocketFraming.closing(code: code, reason: reason)).whenComplete { [channel] _ in
      channel.close(mode: .output, promise: nil)
    }
    channel.closeAfterLinger()
  }

  /// Releases the dialogue, which holds this link.
  private func stop() {
    isClosing = true
    frames.removeAll()
    dialogue.take()?.close()
  }
}
