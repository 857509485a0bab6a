import NIOCore
import NIOPosix
import Synchronization
import WeirHost

/// A listening TCP port. Clients wait in the backlog until it serves. `ServerResources.shutDown` closes it.
package final class ListeningPort: Sendable {
  package typealias Acceptor = @Sendable (any Channel) throws -> Void

  package let port: Int
  /// As in `127.0.0.1:6041` and `[::1]:6041`.
  package let endpoint: String
  private let channel: any Channel
  private let resources: ServerResources
  private let acceptor = AcceptorBox()

  private final class AcceptorBox: Sendable {
    let value = Mutex<Callback<any Channel, Result<Void, any Error>>?>(nil)
  }

  /// - Parameters:
  ///   - address: a numeric address.
  ///   - port: 0 for a free one.
  /// - Throws: `HostError`, such as for a port in use.
  package init(address: String = "127.0.0.1", port: Int, _ resources: ServerResources) throws {
    let host = address.utf8.contains(UInt8(ascii: ":")) ? "[\(address)]" : address
    let bootstrap = ServerBootstrap(group: resources.loops)
      .serverChannelOption(.backlog, value: 1024)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelOption(.autoRead, value: false)
      .serverChannelInitializer { $0.pipeline.addHandler(AcceptPause()) }
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelOption(.socketOption(.so_keepalive), value: 1)
      .childChannelOption(.allowRemoteHalfClosure, value: true)
      .childChannelOption(
        .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 1024, initial: 2048, maximum: 256 << 10)
      )
      .childChannelInitializer { [acceptor] channel in
        channel.eventLoop.makeCompletedFuture {
          try Self.shortenKeepAlive(of: channel)
          try acceptor.value.withLock { $0 }?(channel).get()
        }
      }
    do { channel = try bootstrap.bind(to: SocketAddress(ipAddress: address, port: port)).wait() } catch let error
      as IOError
    {
      throw HostError("listen on \(host):\(port)", path: "", code: error.errnoCode)
    }
    resources.add(listener: channel)
    self.resources = resources
    self.port = channel.localAddress?.port ?? port
    endpoint = "\(host):\(self.port)"
  }

  /// Probes a silent peer after 30 seconds, three times, 5 seconds apart.
  static func shortenKeepAlive(of channel: any Channel) throws {
    #if os(Linux)
      // `TCP_KEEPIDLE`, `TCP_KEEPINTVL` and `TCP_KEEPCNT`.
      for (name, value): (Int32, Int) in [(4, 30), (5, 5), (6, 3)] {
        try channel.syncOptions?.setOption(.tcpOption(NIOBSDSocket.Option(rawValue: name)), value: numericCast(value))
      }
    #endif
  }

  /// Begins to accept connections.
  /// - Parameter accept: adds the handlers of a new channel, on its event loop.
  package func serve(_ accept: @escaping Acceptor) throws {
    acceptor.value.withLock { $0 = Callback { channel in Result { try accept(channel) } } }
    try channel.setOption(.autoRead, value: true).wait()
  }

  /// Returns when the port refuses connections. Not for an event loop.
  func close() {
    channel.close(promise: nil)
    // This future never fails.
    try? channel.closeFuture.wait()
  }

  /// Begins to serve HTTP, with a responder for each connection.
  /// - Parameters:
  ///   - prepare: adds the handlers that come before those of HTTP.
  ///   - checksKeys: as for `ServerResources.admit`.
  ///   - makeResponder: gets no slot for a connection that is refused.
  package func serveHTTP(
    after prepare: Acceptor? = nil, checksKeys: Bool = false,
    _ makeResponder: @escaping @Sendable (any Channel, ConnectionSlot?) -> any HTTPResponder
  ) throws {
    try serve { [resources] channel in
      try prepare?(channel)
      let slot: ConnectionSlot
      do throws(ServerRefusal) { slot = try resources.admit(channel, checksKeys: checksKeys) } catch {
        var response = makeResponder(channel, nil).response(for: error)
        response.closes = true
        channel.eventLoop.execute { [response] in
          channel.writeAndFlush(ByteBuffer(bytes: response.head + response.body), promise: nil)
        }
        return channel.closeAfterLinger()
      }
      try HTTPConnection.install(on: channel, resources, slot, makeResponder(channel, slot))
    }
  }

  /// Begins to serve HTTP with one function, which runs on worker threads.
  package func serveHTTP(answering handler: @escaping @Sendable (HTTPRequest) -> HTTPResponse) throws {
    try serveHTTP(after: nil) { _, _ in FunctionResponder(handler: handler) }
  }

  private struct FunctionResponder: HTTPResponder {
    let handler: @Sendable (HTTPRequest) -> HTTPResponse

    func respond(to request: HTTPRequest) -> HTTPResponse { handler(request) }
  }
}
