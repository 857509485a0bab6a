import NIOCore
import NIOHTTP1
import NIOPosix
import WeirHost

/// Sends one request, for `hape`, `sql_query` and `weir flink`.
package enum HTTPClient {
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
    let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    // The outcome of the request is known by then.
    defer { try? loop.syncShutdownGracefully() }
    let answer = loop.next().makePromise(of: (status: Int, body: [UInt8]).self)
    let authority = host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)"
    let bootstrap = ClientBootstrap(group: loop).channelInitializer { channel in
      channel.eventLoop.makeCompletedFuture {
        try channel.pipeline.syncOperations.addHTTPClientHandlers()
        try channel.pipeline.syncOperations.addHandler(ResponseCollector(answer))
      }
    }
    let headers = HTTPHeaders(
      [("Host", authority), ("Content-Length", String(body.count)), ("Connection", "close")] + own)
    let head = HTTPRequestHead(version: .http1_1, method: method, uri: path, headers: headers)
    bootstrap.connect(host: host, port: port).map { channel in
      channel.write(HTTPClientRequestPart.head(head), promise: nil)
      channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: body))), promise: nil)
      channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
      if let timeout {
        channel.eventLoop.scheduleTask(in: timeout) { answer.fail(KernelError(.io, "it took too long")) }
      }
    }.cascadeFailure(to: answer)
    do { return try answer.futureResult.wait() } catch {
      let cause = (error as? NIOConnectionError)?.connectionErrors.first?.error ?? error
      let reason = (cause as? IOError).map { HostError("", path: "", code: $0.errnoCode).reason } ?? "\(cause)"
      throw KernelError(.io, "no answer from \(authority): \(reason)")
    }
  }
}

/// Puts the parts of one response together.
private final class ResponseCollector: ChannelInboundHandler {
  typealias InboundIn = HTTPClientResponsePart

  private let answer: EventLoopPromise<(status: Int, body: [UInt8])>
  private var status = 0
  private var body = ByteBuffer()

  private static let bytesMax = 1 << 30

  init(_ answer: EventLoopPromise<(status: Int, body: [UInt8])>) { self.answer = answer }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head): status = Int(head.status.code)
    case .body where body.readableBytes > Self.bytesMax:
      answer.fail(KernelError(.io, "the answer is larger than 1 GiB"))
    case .body(let part): body.writeImmutableBuffer(part)
    case .end: answer.succeed((status, Array(body.readableBytesView)))
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { answer.fail(error) }
  func channelInactive(context: ChannelHandlerContext) { answer.fail(KernelError(.io, "the connection was closed")) }
}
