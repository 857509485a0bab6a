import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import WeirHost

/// Sends requests to one server, one at a time, and keeps the connection between them.
final class HTTPLink {
  /// A request has got no whole answer.
  struct Failure: Error {
    let error: KernelError
    /// Whether the connection was refused or has ended, so that another one may work.
    let isLostConnection: Bool
  }

  let host: String
  let port: Int
  private let tls: TLSContext?
  private var channel: (any Channel)?

  /// - Parameter tls: nil for a connection without encryption.
  init(host: String, port: Int, tls: TLSContext?) {
    self.host = host
    self.port = port
    self.tls = tls
  }

  deinit { channel?.close(promise: nil) }

  private var authority: String { host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// - Parameters:
  ///   - timeout: the time to wait for the answer; nil for as long as the connection lasts.
  ///   - isRepeatable: whether the request is safe to repeat. Any other one gets a new connection, because the server
  ///     may be closing the kept one.
  ///   - isInterruptible: whether the wait ends when the task is asked to stop.
  /// - Throws: `Failure`, `.interrupted`
  func exchange(
    _ body: [UInt8], path: String, headers own: [(String, String)], timeout: TimeAmount?, method: HTTPMethod = .POST,
    isRepeatable: Bool, isInterruptible: Bool
  ) throws -> HTTPClient.Reply {
    let headers: HTTPHeaders = HTTPHeaders([("Host", authority), ("Content-Length", String(body.count))] + own)
    let head: HTTPRequestHead = HTTPRequestHead(version: .http1_1, method: method, uri: path, headers: headers)
    if isRepeatable, channel?.isActive == true {
      do { return try send(head, body, timeout, isInterruptible) } catch let failure as Failure
        where failure.isLostConnection
      {
        // A server may close an idle connection at any time, so this counts as no attempt.
      }
    }
    channel.take()?.close(promise: nil)
    return try send(head, body, timeout, isInterruptible)
  }

  private func send(
    _ head: HTTPRequestHead, _ body: [UInt8], _ timeout: TimeAmount?, _ isInterruptible: Bool
  ) throws -> HTTPClient.Reply {
    let loop: any EventLoop = try ClientSocket.loop()
    let answer: EventLoopPromise<(HTTPClient.Reply, any Channel)> = loop.makePromise()
    let begin: @Sendable (any Channel) throws -> Void = { channel in
      answer.futureResult.whenFailure { _ in channel.close(promise: nil) }
      guard channel.isActive else { throw ChannelError.eof }
      try channel.pipeline.syncOperations.handler(type: ResponseCollector.self).answer = answer
      channel.write(HTTPClientRequestPart.head(head), promise: nil)
      channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: body))), promise: nil)
      channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
      guard let timeout else { return }
      let alarm: Scheduled<Void> = loop.scheduleTask(in: timeout) { answer.fail(KernelError(.io, "it took too long")) }
      answer.futureResult.whenComplete { _ in alarm.cancel() }
    }
    // On the loop, the callback is in place before the connection is, so an early refusal is not missed.
    loop.execute { [kept = channel.take(), host, port, tls] in
      // A name may have several addresses; only the one that answers gets the handlers.
      let connected: EventLoopFuture<any Channel> =
        kept.map(loop.makeSucceededFuture)
        ?? ClientBootstrap(group: loop).connect(host: host, port: port).flatMapThrowing { channel in
          if let tls { try channel.pipeline.syncOperations.addHandler(TLSHandler(client: tls, host: host)) }
          try channel.pipeline.syncOperations.addHTTPClientHandlers()
          try channel.pipeline.syncOperations.addHandler(ResponseCollector())
          channel.closeFuture.whenComplete { _ in answer.fail(ChannelError.eof) }
          return channel
        }
      connected.flatMapThrowing(begin).cascadeFailure(to: answer)
    }
    if isInterruptible { try Self.waitInterruptibly(for: answer) }
    do {
      let (reply, used): (HTTPClient.Reply, any Channel) = try answer.futureResult.wait()
      channel = used
      return reply
    } catch {
      let cause: any Error = (error as? NIOConnectionError)?.connectionErrors.first?.error ?? error
      let isClosed: Bool = cause is ChannelError || cause as? HTTPParserError == .invalidEOFState
      let reason: String =
        (cause as? IOError).map { HostError("", path: "", code: $0.errnoCode).reason }
        ?? (isClosed ? "the connection was closed" : "\(cause)")
      throw Failure(
        error: KernelError(.io, "no answer from \(authority): \(reason)"),
        isLostConnection: isClosed || cause is IOError)
    }
  }

  private static func waitInterruptibly(for answer: EventLoopPromise<(HTTPClient.Reply, any Channel)>) throws {
    final class Arrival: Sendable {
      let monitor: Monitor = Monitor()
      let isDone: Atomic<Bool> = Atomic(false)
    }
    let arrival: Arrival = Arrival()
    answer.futureResult.whenComplete { _ in
      arrival.isDone.store(true, ordering: .releasing)
      arrival.monitor.withLock { arrival.monitor.wakeAll() }
    }
    // A promise must be completed before its loop ends. This does nothing to one that is.
    defer { answer.fail(Interruption.error) }
    try arrival.monitor.withLock {
      while !arrival.isDone.load(ordering: .acquiring) {
        try Interruption.explaining { () throws(WaitFailure) in
          try arrival.monitor.waitInterruptibly(for: "a server", until: .never)
        }
      }
    }
  }
}

/// Puts the parts of each response together.
private final class ResponseCollector: ChannelInboundHandler {
  typealias InboundIn = HTTPClientResponsePart

  /// Nil between requests.
  var answer: EventLoopPromise<(HTTPClient.Reply, any Channel)>?
  private var head: HTTPResponseHead = HTTPResponseHead(version: .http1_1, status: .ok)
  private var body: ByteBuffer = ByteBuffer()

  private static let bytesMax: Int = 1 << 30

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head): self.head = head
    case .body where body.readableBytes > Self.bytesMax:
      errorCaught(context: context, error: KernelError(.io, "the answer is larger than 1 GiB"))
    case .body(let part): body.writeImmutableBuffer(part)
    case .end:
      answer.take()?.succeed(((Int(head.status.code), head.headers, Array(body.readableBytesView)), context.channel))
      body = ByteBuffer()
      if !head.isKeepAlive { context.close(promise: nil) }
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // TLS reports the end of a connection during its handshake as an error.
    answer.take()?.fail(context.channel.isActive ? error : ChannelError.eof)
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) { answer.take()?.fail(ChannelError.eof) }
}
