import NIOCore
import NIOPosix
import Synchronization
import WeirHost
import WeirRuntime
import WeirTables
import WeirWire

/// A TCP connection to a server. An event loop moves the bytes, and the calling task waits for them.
package final class ClientSocket: WireChannel {
  /// Connects `xdb`, `weir remote` and `notify` over TCP.
  package static let connector = SocketConnector(
    server: { address, account in try WireClient(to: address, as: account) { try ClientSocket(to: $0, until: $1) } },
    webSocket: { try WebSocketClient(to: $0, target: $1, as: $2) })

  /// The time that a server may take no bytes of a request, or send none of an answer that it has begun.
  private static let stallSeconds = 60
  /// One loop for all connections, by process id: the child of a fork lacks the thread of its parent's.
  private static let loops = Mutex<[Int: MultiThreadedEventLoopGroup]>([:])

  package var deadline: Deadline
  private let queue = SocketQueue()
  private let connecting: EventLoopFuture<any Channel>
  private let chunk = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 8)

  init(to address: ServerAddress, until deadline: Deadline) throws {
    self.deadline = deadline
    let tls = address.usesTLS ? try TLSContext(trusting: address.authorityFile, on: Host.system.disk) : nil
    BrokenPipe.ignoreForSockets()
    connecting = ClientBootstrap(group: try Self.loop())
      .channelOption(.autoRead, value: false)
      .channelOption(.tcpOption(.tcp_nodelay), value: 1)
      .channelOption(.socketOption(.so_keepalive), value: 1)
      .channelOption(
        .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 1024, initial: 2048, maximum: 256 << 10)
      )
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture { try ListeningPort.shortenKeepAlive(of: channel) }
      }
      .connect(host: address.host, port: address.port)
    // A name may have several addresses; only the one that answers gets the handler.
    connecting.flatMapThrowing { [queue] channel in
      if let tls { try channel.pipeline.syncOperations.addHandler(TLSHandler(client: tls, host: address.host)) }
      try queue.attach(to: channel)
    }.whenFailure { [queue] in queue.fail($0) }
    try wait(stalls: false) { $0.channel != nil }
  }

  /// The loop of all outgoing connections.
  static func loop() throws -> any EventLoop {
    if let known = loops.withLock({ $0[SystemProcess.id] }) { return known.next() }
    try MultiThreadedEventLoopGroup.requireDescriptors()
    return loops.withLock { loops in
      let group = loops[SystemProcess.id] ?? MultiThreadedEventLoopGroup(numberOfThreads: 1)
      loops[SystemProcess.id] = group
      return group.next()
    }
  }

  deinit {
    close()
    chunk.deallocate()
  }

  package func close() { connecting.whenSuccess { $0.close(promise: nil) } }

  /// Closes without waiting for the last bytes to leave.
  func close(after bytes: ByteBuffer) {
    queue.send(bytes)
    close()
  }

  package var isIdle: Bool { queue.monitor.withLock { queue.state.input.isEmpty && queue.state.failure == nil } }

  package func awaitInput() throws { try wait(stalls: false) { !$0.input.isEmpty } }

  package func nextChunk() throws -> UnsafeRawBufferPointer {
    try wait(stalls: true) { !$0.input.isEmpty }
    let count = queue.take(into: chunk)
    return UnsafeRawBufferPointer(rebasing: chunk[..<count])
  }

  package func reserve(_ bytes: Int) throws { try BufferPool.checkRoom(bytes: bytes) }

  package func send(_ bytes: UnsafeRawBufferPointer) throws {
    try wait(stalls: true) { $0.unsentBytes < SocketQueue.bytesMax && $0.failure == nil }
    queue.send(ByteBuffer(bytes: bytes))
  }

  /// - Parameter stalls: whether the limit of a silent peer holds.
  /// - Throws: `.interrupted`; `.io` after a deadline, and when the connection ends first.
  private func wait(stalls: Bool, until isReady: (SocketQueue.State) -> Bool) throws {
    let stall = stalls ? Deadline(milliseconds: Self.stallSeconds * 1000) : .never
    try queue.monitor.withLock {
      while true {
        try Interruption.check()
        guard !deadline.isOver else { throw KernelError(.io, "the server did not answer in time") }
        if isReady(queue.state) { return }
        if let failure = queue.state.failure { throw KernelError(.io, failure) }
        guard !stall.isOver else { throw KernelError(.io, "the server was silent for \(Self.stallSeconds) s") }
        try Interruption.explaining { () throws(WaitFailure) in
          try queue.monitor.waitInterruptibly(for: "a server", until: min(deadline, stall))
        }
      }
    }
  }
}

/// The bytes between the event loop and the task of a `ClientSocket`. A full queue stops its writer.
private final class SocketQueue: ChannelInboundHandler, @unchecked Sendable {
  // Unchecked: `monitor` guards the state.
  typealias InboundIn = ByteBuffer

  struct State {
    var channel: (any Channel)?
    var input = CircularBuffer<ByteBuffer>()
    var inputBytes = 0
    var unsentBytes = 0
    var isPaused = false
    /// The reason why the connection has ended.
    var failure: String?
  }

  static let bytesMax = 4 << 20

  let monitor = Monitor()
  private(set) var state = State()

  private func change<Value>(_ body: (inout State) -> Value) -> Value {
    monitor.withLock {
      defer { monitor.wakeAll() }
      return body(&state)
    }
  }

  /// Called on the event loop, before the first read.
  func attach(to channel: any Channel) throws {
    try channel.pipeline.syncOperations.addHandler(self)
    channel.closeFuture.whenComplete { _ in
      self.change { ($0.channel, $0.failure) = (nil, $0.failure ?? "the server closed the connection") }
    }
    channel.read()
    change { $0.channel = channel }
  }

  /// Moves bytes of the first buffer to `target`.
  /// - Precondition: the input is not empty.
  func take(into target: UnsafeMutableRawBufferPointer) -> Int {
    let (count, resumed) = change { state -> (Int, (any Channel)?) in
      var buffer = state.input.removeFirst()
      let count = min(buffer.readableBytes, target.count)
      buffer.withUnsafeReadableBytes { target.copyMemory(from: UnsafeRawBufferPointer(rebasing: $0[..<count])) }
      buffer.moveReaderIndex(forwardBy: count)
      if buffer.readableBytes > 0 { state.input.prepend(buffer) }
      state.inputBytes -= count
      guard state.isPaused, state.inputBytes < Self.bytesMax / 2 else { return (count, nil) }
      state.isPaused = false
      return (count, state.channel)
    }
    resumed?.read()
    return count
  }

  func send(_ buffer: ByteBuffer) {
    let channel = change { state in
      state.unsentBytes += buffer.readableBytes
      return state.channel
    }
    channel?.writeAndFlush(buffer).whenComplete { result in
      self.change { $0.unsentBytes -= buffer.readableBytes }
      if case .failure(let error) = result { self.fail(error) }
    }
  }

  func fail(_ error: any Error) {
    let attempt = error as? NIOConnectionError
    let cause = attempt?.connectionErrors.first?.error ?? error
    let reason =
      switch cause {
      case let error as IOError: HostError("", path: "", code: error.errnoCode).reason
      case ChannelError.connectTimeout: "the server did not answer in time"
      case is ChannelError: "the server closed the connection"
      default: attempt == nil ? "\(cause)" : "the name of the host is unknown"
      }
    change { $0.failure = $0.failure ?? reason }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let buffer = unwrapInboundIn(data)
    change { state in
      state.input.append(buffer)
      state.inputBytes += buffer.readableBytes
    }
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    let isPaused = change { state in
      state.isPaused = state.inputBytes >= Self.bytesMax
      return state.isPaused
    }
    if !isPaused { context.read() }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    fail(error)
    context.close(promise: nil)
  }
}
