import NIOCore
import WeirHost
import WeirTables
import WeirWire

import struct NIOCore.ByteBuffer

/// Moves the bytes of one connection between its event loop and the worker that serves it.
///
/// The length of a request is not known before its objects are decoded, so the worker pulls the input and waits for
/// it. It has the connection from the first byte of a request until no input is left. Both directions are bounded: a
/// full inbox stops reading, and unsent output stops the worker.
final class NativeTransport: ChannelInboundHandler, WireSource, @unchecked Sendable {
  // `@unchecked`: each group of variables below says what guards it.
  typealias InboundIn = ByteBuffer

  private struct Chunk {
    let bytes: ByteBuffer
    /// Holds the memory of a WebSocket message.
    var budget: RequestBudget?
  }

  let isWebSocket: Bool
  /// The condition for subscribed rows that the address of a WebSocket has as `?filter=`.
  let filter: String?
  private let channel: any Channel
  private let slot: ConnectionSlot
  private let port: NativePort

  // Under the monitor.
  private let monitor = Monitor()
  private var inbox = CircularBuffer<Chunk>()
  private var inboxBytes = 0
  private var unsentBytes = 0
  private var hasWorker = false
  private var hasHeader: Bool
  private var awaitsInput = false
  private var isInsideFrame = false
  private var isPaused = false
  private var dropsInput = false
  private var hasInputEnded = false
  private var isClosed = false
  private var onClose: (() -> Void)?

  // The event loop's.
  private var frames = WebSocketReader()
  private var isClosing = false

  // The worker's.
  private var conversation: NativeConversation?
  private var current: Chunk?
  private var memory: RequestBudget?
  private var isAtRequestStart = false
  private var isInsideMessage = false

  private static let queueBytesMax = 1 << 20
  private static let pingInterval = TimeAmount.seconds(30)
  /// A client that closes only its sending side gets a quick answer. One that has vanished cancels its request.
  private static let halfCloseGrace = TimeAmount.milliseconds(200)
  private static let closed = KernelError(.io, "the connection is closed")

  init(_ channel: any Channel, _ slot: ConnectionSlot, _ port: NativePort, isWebSocket: Bool, filter: String? = nil) {
    self.filter = filter
    (self.channel, self.slot, self.port, self.isWebSocket, hasHeader) = (channel, slot, port, isWebSocket, isWebSocket)
  }

  // MARK: On the event loop

  func handlerAdded(context: ChannelHandlerContext) {
    conversation = NativeConversation(self, ServerClient(channel, slot), port)
    slot.watch { [self] reason in
      // An error line in the middle of an answer would be read as data.
      guard monitor.withLock({ unsentBytes == 0 }) else { return channel.close(promise: nil) }
      closeOutput(
        after: isWebSocket ? WebSocketFraming.closing(code: 1008, reason: reason) : NativePort.errorLine(reason))
    }
    guard isWebSocket else { return }
    let pings = channel.eventLoop.scheduleRepeatedTask(initialDelay: Self.pingInterval, delay: Self.pingInterval) {
      [self] _ in sendControl(WebSocketFraming.frame(.ping, []))
    }
    channel.closeFuture.whenComplete { _ in pings.cancel() }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var bytes = unwrapInboundIn(data)
    guard !isClosing else { return }
    guard isWebSocket else { return receive(Chunk(bytes: bytes)) }
    do throws(WebSocketFailure) {
      while let event = try frames.next(from: &bytes, makeBudget: slot.makeBudget) {
        switch event {
        case .message(let message):
          guard !message.isText else { throw WebSocketFailure(code: 1003, message: "requests are binary messages") }
          receive(Chunk(bytes: ByteBuffer(bytes: message.bytes), budget: message.budget))
        case .ping(let payload): sendControl(WebSocketFraming.frame(.pong, payload))
        case .close:
          closeOutput(after: WebSocketFraming.closing())
          return endConnection()
        }
      }
    } catch {
      // The error line reaches the caller of the request; a reason in the close frame does not.
      if error.code == 1009, monitor.withLock({ !hasWorker }) {
        sendControl(WebSocketFraming.frame(.binary, Array(NativePort.errorLine(error.message).readableBytesView)))
      }
      closeOutput(after: WebSocketFraming.closing(code: error.code, reason: error.message))
      frames = WebSocketReader()
    }
    monitor.withLock {
      isInsideFrame = frames.isInsideMessage
      if unsentBytes == 0 { renewDeadline() }
    }
  }

  private func receive(_ chunk: Chunk) {
    let (needsWorker, isFull) = monitor.withLock {
      guard !dropsInput else { return (false, false) }
      hasHeader = hasHeader || chunk.bytes.readableBytesView.contains(UInt8(ascii: "\n"))
      inbox.append(chunk)
      // A small chunk holds a whole receive buffer.
      inboxBytes += chunk.bytes.capacity + 64
      if awaitsInput { monitor.wakeAll() }
      defer { hasWorker = true }
      return (!hasWorker, inboxBytes > Self.queueBytesMax)
    }
    if isFull { updateReading() }
    if needsWorker { startWorker() }
  }

  private func updateReading() {
    let change: Bool? = monitor.withLock {
      guard isPaused != (inboxBytes > Self.queueBytesMax) else { return nil }
      isPaused.toggle()
      return isPaused
    }
    guard let change else { return }
    channel.setOption(.autoRead, value: !change).whenFailure { [channel] _ in channel.close(promise: nil) }
  }

  private func startWorker() {
    do throws(ServerRefusal) { try port.server.resources.run { self.work() } } catch {
      conversation = nil
      closeOutput(after: isWebSocket ? WebSocketFraming.closing(code: 1001) : NativePort.errorLine(error.message))
    }
  }

  private func sendControl(_ frame: ByteBuffer) {
    guard !isClosing, channel.isWritable else { return }
    channel.writeAndFlush(frame, promise: nil)
  }

  /// Sends last bytes, and drops input for a while: closing at once would reset the connection before they are read.
  private func closeOutput(after last: ByteBuffer) {
    guard !isClosing else { return }
    isClosing = true
    updateReading()
    channel.writeAndFlush(last).whenComplete { [self] _ in
      guard monitor.withLock({ !hasInputEnded }) else { return channel.close(promise: nil) }
      channel.close(mode: .output, promise: nil)
      channel.closeAfterLinger()
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else { return }
    let isBusy = monitor.withLock {
      hasInputEnded = true
      monitor.wakeAll()
      return !dropsInput && (hasWorker || unsentBytes > 0)
    }
    guard isBusy else { return context.close(promise: nil) }
    let timer = channel.eventLoop.scheduleTask(in: Self.halfCloseGrace) { [channel] in channel.close(promise: nil) }
    channel.closeFuture.whenComplete { _ in timer.cancel() }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  func channelInactive(context: ChannelHandlerContext) { endConnection() }

  private func endConnection() {
    let needsWorker = monitor.withLock {
      (hasInputEnded, isClosed) = (true, true)
      onClose.take()?()
      monitor.wakeAll()
      defer { hasWorker = true }
      return !hasWorker
    }
    // A worker releases the session, whose variables may be large.
    if needsWorker { startWorker() }
  }

  /// The connection has a deadline while the server waits for the client.
  /// - Precondition: the monitor is held.
  private func renewDeadline() {
    guard hasHeader else { return }
    if awaitsInput || isInsideFrame && !isPaused || unsentBytes > 0 { slot.noteProgress() } else { slot.noteIdle() }
  }

  // MARK: On the worker

  private func work() {
    while let conversation {
      if !conversation.hasBufferedInput { current = nil }
      let (hasInput, isOver) = monitor.withLock {
        let hasInput = conversation.hasBufferedInput || !inbox.isEmpty
        // A worker that ends the conversation stays, so that no other one starts.
        hasWorker = hasInput || hasInputEnded
        if unsentBytes == 0 { renewDeadline() }
        return (hasInput, hasInputEnded)
      }
      guard hasInput || isOver else { return }
      isAtRequestStart = true
      let goesOn = hasInput && conversation.serveRequest()
      memory = nil
      if !goesOn { finish() }
    }
  }

  private func finish() {
    dropInput()
    (conversation, current) = (nil, nil)
    channel.eventLoop.execute { [self] in closeOutput(after: isWebSocket ? WebSocketFraming.closing() : ByteBuffer()) }
  }

  var isGone: Bool { monitor.withLock { isClosed } }

  /// Discards all input from now on.
  func dropInput() {
    monitor.withLock { (dropsInput, inbox, inboxBytes) = (true, CircularBuffer(), 0) }
    channel.eventLoop.execute { self.updateReading() }
  }

  /// Runs `body`. If the connection closes meanwhile, `stop` is called, on any thread and before `body` has returned.
  /// - Throws: `.io` when the connection is closed already.
  func stopping<Value: ~Copyable>(onClose stop: @escaping () -> Void, _ body: () throws -> Value) throws -> Value {
    try monitor.withLock {
      guard !isClosed else { throw Self.closed }
      onClose = stop
    }
    defer { monitor.withLock { onClose = nil } }
    return try body()
  }

  func nextChunk() -> UnsafeRawBufferPointer {
    // One WebSocket message is one whole request.
    guard isAtRequestStart || !isWebSocket else { return UnsafeRawBufferPointer(start: nil, count: 0) }
    isAtRequestStart = false
    let resumes = monitor.withLock {
      if inbox.isEmpty {
        awaitsInput = true
        renewDeadline()
        while inbox.isEmpty, !hasInputEnded { monitor.wait() }
        awaitsInput = false
        renewDeadline()
      }
      current = inbox.popFirst()
      inboxBytes -= current.map { $0.bytes.capacity + 64 } ?? 0
      return isPaused && inboxBytes <= Self.queueBytesMax / 2
    }
    if resumes { channel.eventLoop.execute { self.updateReading() } }
    // The bytes stay valid because `current` holds their storage.
    return current?.bytes.withUnsafeReadableBytes { $0 } ?? UnsafeRawBufferPointer(start: nil, count: 0)
  }

  func reserve(_ bytes: Int) throws {
    let budget = memory ?? RequestBudget(bytesMax: .max, port.server.resources)
    memory = budget
    do { try budget.add(bytes) } catch { throw KernelError.memory(error.message) }
  }

  /// Sends a chunk of a message, and waits while the client has much to read.
  /// - Throws: `.io` when the connection is closed.
  func send(_ chunk: UnsafeRawBufferPointer, endsMessage: Bool) throws {
    let opcode: WebSocketFraming.Opcode = isInsideMessage ? .continuation : .binary
    let header = isWebSocket ? WebSocketFraming.header(opcode, length: chunk.count, isFinal: endsMessage) : []
    isInsideMessage = !endsMessage
    let size = header.count + chunk.count
    // A queued write takes memory of its own.
    let cost = size + 256
    try monitor.withLock {
      while unsentBytes > Self.queueBytesMax, !isClosed { monitor.wait() }
      guard !isClosed else { throw Self.closed }
      unsentBytes += cost
      if unsentBytes == cost { renewDeadline() }
    }
    var buffer = channel.allocator.buffer(capacity: size)
    buffer.writeBytes(header)
    buffer.writeBytes(chunk)
    port.server.resources.writeCount.add(1, ordering: .relaxed)
    channel.eventLoop.execute { [self, buffer] in
      guard !isClosing else { return didSend(cost) }
      channel.writeAndFlush(buffer).whenComplete { _ in self.didSend(cost) }
    }
  }

  /// A failed write closes the channel, so its error needs no handling here.
  private func didSend(_ cost: Int) {
    port.server.resources.writeCount.subtract(1, ordering: .relaxed)
    monitor.withLock {
      if unsentBytes > Self.queueBytesMax { monitor.wakeAll() }
      unsentBytes -= cost
      renewDeadline()
    }
  }
}
