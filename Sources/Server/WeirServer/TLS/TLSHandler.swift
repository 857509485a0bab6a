import CTLS
import NIOCore
import WeirHost

/// Encrypts one channel. It is the first handler, so the others see plain bytes. Their writes wait for the handshake.
final class TLSHandler: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer
  typealias OutboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private let session: OpaquePointer
  private let isServer: Bool
  private let onFailure: (String) -> Void
  private var waiting: [(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)] = []
  private var hasInput = false
  private var isEstablished = false
  private var hasInputEnded = false
  private var hasOutputEnded = false
  private var failure: (any Error)?

  /// The most plain bytes of one record.
  private static let recordBytes = 16 << 10
  /// The first bytes of a record of the handshake, and of an alert.
  private static let recordTypes: [UInt8] = [0x16, 0x15]

  /// - Parameter onFailure: gets the reason why a connection has failed.
  convenience init(server context: TLSContext, onFailure: @escaping (String) -> Void) throws {
    try self.init(context, host: nil, onFailure: onFailure)
  }

  /// A client, which checks that the certificate names `host`. Failures go down the pipeline as errors.
  convenience init(client context: TLSContext, host: String) throws {
    try self.init(context, host: host, onFailure: { _ in })
  }

  private init(_ context: TLSContext, host: String?, onFailure: @escaping (String) -> Void) throws {
    var error = weir_tls_error()
    let session =
      if let host { weir_tls_new_session(context.pointer, host, &error) } else {
        weir_tls_new_session(context.pointer, nil, &error)
      }
    guard let session else { throw KernelError(.io, "TLS: \(error.message)") }
    self.session = session
    self.onFailure = onFailure
    isServer = host == nil
  }

  deinit { weir_tls_free_session(session) }

  // MARK: Input

  func handlerAdded(context: ChannelHandlerContext) { if !isServer { decrypt(context) } }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data)
    guard failure == nil, !hasInputEnded, let first = bytes.readableBytesView.first else { return }
    guard hasInput || Self.recordTypes.contains(first) else { return refusePlainText(bytes, context) }
    hasInput = true
    guard bytes.withUnsafeReadableBytes({ weir_tls_feed(session, $0.baseAddress, Int32($0.count)) }) else {
      return fail("there is no memory for the input", context)
    }
    decrypt(context, expectedBytes: bytes.readableBytes)
  }

  private func decrypt(_ context: ChannelHandlerContext, expectedBytes: Int = 0) {
    var plain = context.channel.allocator.buffer(capacity: expectedBytes)
    var (error, status) = (weir_tls_error(), Int32(1))
    withUnsafeTemporaryAllocation(byteCount: Self.recordBytes, alignment: 1) { record in
      while status > 0 {
        status = weir_tls_read(session, record.baseAddress, Int32(record.count), &error)
        if status > 0 { plain.writeBytes(UnsafeRawBufferPointer(rebasing: record[..<Int(status)])) }
      }
    }
    if weir_tls_output_count(session) > 0, !hasOutputEnded { context.writeAndFlush(output(context), promise: nil) }
    guard status != WEIR_TLS_FAILED.rawValue else { return fail(error.message, context) }
    if !isEstablished, weir_tls_is_established(session) {
      isEstablished = true
      while !waiting.isEmpty {
        let (bytes, promise) = waiting.removeFirst()
        encrypt(bytes, context, promise)
      }
      context.flush()
    }
    if plain.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(plain)) }
    if status == WEIR_TLS_CLOSED.rawValue { endInput(context) }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else { return context.fireUserInboundEventTriggered(event) }
    endInput(context)
  }

  private func endInput(_ context: ChannelHandlerContext) {
    guard !hasInputEnded else { return }
    hasInputEnded = true
    guard isServer, isEstablished, failure == nil else { return context.close(promise: nil) }
    context.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
  }

  func channelInactive(context: ChannelHandlerContext) {
    if !isServer, !isEstablished, failure == nil {
      context.fireErrorCaught(KernelError(.io, "the server closed the connection before the TLS handshake"))
    }
    discardWrites(because: ChannelError.ioOnClosedChannel)
    context.fireChannelInactive()
  }

  // MARK: Failures

  /// Answers in the clear, in the protocol that the client seems to speak.
  private func refusePlainText(_ bytes: ByteBuffer, _ context: ChannelHandlerContext) {
    guard isServer else { return fail("the server answers in plain text, so its port has no TLS", context) }
    let reason = "this port takes only TLS, and the client sent plain text; use https, wss or enableSSL"
    var response = HTTPResponse(status: 400, contentType: HTTPResponse.text, body: Array((reason + "\n").utf8))
    response.closes = true
    let isNative = bytes.readableBytesView.starts(with: "API".utf8)
    let answer = isNative ? NativePort.errorLine(reason) : ByteBuffer(bytes: response.head + response.body)
    context.writeAndFlush(wrapOutboundOut(answer), promise: nil)
    fail(reason, context)
  }

  private func fail(_ reason: String, _ context: ChannelHandlerContext) {
    let error = KernelError(.io, "TLS: \(reason)")
    discardWrites(because: error)
    onFailure(reason)
    guard isServer, !isEstablished else {
      context.fireErrorCaught(error)
      return context.close(promise: nil)
    }
    // Closing at once would reset the connection before the client has read the reason.
    context.channel.closeAfterLinger()
  }

  private func discardWrites(because error: any Error) {
    failure = failure ?? error
    while !waiting.isEmpty { waiting.removeFirst().promise?.fail(error) }
  }

  // MARK: Output

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    let bytes = unwrapOutboundIn(data)
    if isEstablished || failure != nil { encrypt(bytes, context, promise) } else { waiting.append((bytes, promise)) }
  }

  private func encrypt(_ bytes: ByteBuffer, _ context: ChannelHandlerContext, _ promise: EventLoopPromise<Void>?) {
    guard failure == nil, !hasOutputEnded else {
      promise?.fail(failure ?? ChannelError.outputClosed)
      return
    }
    var error = weir_tls_error()
    guard bytes.withUnsafeReadableBytes({ weir_tls_write(session, $0.baseAddress, $0.count, &error) }) else {
      fail(error.message, context)
      return encrypt(bytes, context, promise)
    }
    context.write(output(context), promise: promise)
  }

  private func output(_ context: ChannelHandlerContext) -> NIOAny {
    let count = weir_tls_output_count(session)
    var buffer = context.channel.allocator.buffer(capacity: Int(count))
    buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: Int(count)) {
      Int(weir_tls_take_output(session, $0.baseAddress, count))
    }
    return wrapOutboundOut(buffer)
  }

  func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
    guard mode != .input, isEstablished, failure == nil, !hasOutputEnded else {
      return context.close(mode: mode, promise: promise)
    }
    hasOutputEnded = true
    weir_tls_shut_down(session)
    let notice = context.writeAndFlush(output(context))
    // A full close does not wait for a peer that reads nothing.
    guard mode == .output else { return context.close(mode: mode, promise: promise) }
    notice.whenComplete { [channel = context.channel] _ in channel.close(mode: .output, promise: promise) }
  }
}
