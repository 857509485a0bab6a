import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import WeirHost

/// Sends one request, for `hape`, `sql_query`, `weir flink` and `weir datax --remote`.
package enum HTTPClient {
  typealias Reply = (status: Int, headers: HTTPHeaders, body: [UInt8])

  package static func get(host: String, port: Int, path: String, seconds: Int64) throws -> (status: Int, body: String) {
    try post("", host: host, port: port, path: path, timeout: .seconds(seconds), method: .GET)
  }

  /// - Parameter timeout: the time to wait for the answer; nil for as long as the connection lasts.
  static func post(
    _ body: String, host: String, port: Int, path: String, timeout: TimeAmount? = nil, method: HTTPMethod = .POST
  ) throws -> (status: Int, body: String) {
    let (status, bytes) = try send(
      Array(body.utf8), host: host, port: port, path: path, timeout: timeout, method: method)
    return (status, String(decoding: bytes, as: UTF8.self))
  }

  /// - Throws: `.io` when no answer comes.
  static func send(
    _ body: [UInt8], host: String, port: Int, path: String, headers own: [(String, String)] = [],
    timeout: TimeAmount? = nil, method: HTTPMethod = .POST
  ) throws -> (status: Int, body: [UInt8]) {
    let reply = try exchange(body, host: host, port: port, path: path, headers: own, timeout: timeout, method: method)
    return (reply.status, reply.body)
  }

  /// - Parameters:
  ///   - tls: nil for a connection without encryption.
  ///   - isInterruptible: whether the wait ends when the task is asked to stop.
  /// - Throws: `.io` when no answer comes; `.interrupted`.
  static func exchange(
    _ body: [UInt8], host: String, port: Int, path: String, headers own: [(String, String)], timeout: TimeAmount?,
    method: HTTPMethod = .POST, tls: TLSContext? = nil, isInterruptible: Bool = false
  ) throws -> Reply {
    let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    // The outcome of the request is known by then.
    defer { try? loop.syncShutdownGracefully() }
    let answer = loop.next().makePromise(of: Reply.self)
    let authority = host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)"
    let headers = HTTPHeaders(
      [("Host", authority), ("Content-Length", String(body.count)), ("Connection", "close")] + own)
    let head = HTTPRequestHead(version: .http1_1, method: method, uri: path, headers: headers)
    // A name may have several addresses; only the one that answers gets the handlers.
    let begin: @Sendable (any Channel) throws -> Void = { channel in
      if let tls { try channel.pipeline.syncOperations.addHandler(TLSHandler(client: tls, host: host)) }
      try channel.pipeline.syncOperations.addHTTPClientHandlers()
      try channel.pipeline.syncOperations.addHandler(ResponseCollector(answer))
      channel.write(HTTPClientRequestPart.head(head), promise: nil)
      channel.closeFuture.whenComplete { _ in answer.fail(KernelError(.io, "the connection was closed")) }
      channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: body))), promise: nil)
      channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
      if let timeout {
        channel.eventLoop.scheduleTask(in: timeout) { answer.fail(KernelError(.io, "it took too long")) }
      }
    }
    // On the loop, the callback is in place before the connection is, so an early refusal is not missed.
    loop.next().execute {
      ClientBootstrap(group: loop).connect(host: host, port: port).flatMapThrowing(begin).cascadeFailure(to: answer)
    }
    if isInterruptible { try waitInterruptibly(for: answer) }
    do { return try answer.futureResult.wait() } catch {
      let cause = (error as? NIOConnectionError)?.connectionErrors.first?.error ?? error
      let reason = (cause as? IOError).map { HostError("", path: "", code: $0.errnoCode).reason } ?? "\(cause)"
      throw KernelError(.io, "no answer from \(authority): \(reason)")
    }
  }

  private static func waitInterruptibly(for answer: EventLoopPromise<Reply>) throws {
    final class Arrival: Sendable {
      let monitor = Monitor()
      let isDone = Atomic(false)
    }
    let arrival = Arrival()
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

/// Puts the parts of one response together.
private final class ResponseCollector: ChannelInboundHandler {
  typealias InboundIn = HTTPClientResponsePart

  private let answer: EventLoopPromise<HTTPClient.Reply>
  private var status = 0
  private var headers = HTTPHeaders()
  private var body = ByteBuffer()

  private static let bytesMax = 1 << 30

  init(_ answer: EventLoopPromise<HTTPClient.Reply>) { self.answer = answer }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head):
      status = Int(head.status.code)
      headers = head.headers
    case .body where body.readableBytes > Self.bytesMax:
      answer.fail(KernelError(.io, "the answer is larger than 1 GiB"))
    case .body(let part): body.writeImmutableBuffer(part)
    case .end: answer.succeed((status, headers, Array(body.readableBytesView)))
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { answer.fail(error) }
  func channelInactive(context: ChannelHandlerContext) { answer.fail(KernelError(.io, "the connection was closed")) }
}
