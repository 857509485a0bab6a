import WeirHost
import WeirRuntime
import WeirTables

/// A failure that waiting does not cure: the broker rejects the login or the topic, or a certificate is invalid.
struct MQTTRefusal: Error, CustomStringConvertible {
  let description: String
}

/// One network connection to a broker, and the packets that it has received. It is not thread-safe.
///
///     let link = MQTTLink(options, library)
///     defer { link.close(isOrderly: true) }
///     try link.open()
///     try link.logIn { false }
///
/// - Source: MQTT 3.1.1.
final class MQTTLink {
  /// Whether the broker has resumed a stored session (3.2.2.2).
  private(set) var hasSession = false
  /// The return code of SUBACK; nil before it has come.
  private(set) var grant: Int32?
  /// The numbers of UNSUBSCRIBE and UNSUBACK packets.
  private var unsubscribeCount = 0
  private(set) var unsubscribedCount = 0
  private(set) var publishedCount = 0
  /// The number of published messages that are acknowledged, or written with QoS 0. Both happen in order (4.6).
  private(set) var confirmedCount = 0
  /// The number of callbacks so far.
  private(set) var eventCount = 0
  /// Whether the last received message had QoS 1, so that the broker may wait before it sends more.
  private(set) var acknowledgesMessages = false
  /// The received messages that nobody has taken yet.
  var messages = MessageBatch()
  /// The filter that the topic of a received message must match; nil accepts all.
  var filter: [CChar]?
  /// The number of received messages that did not match `filter`.
  var unmatchedCount = 0
  /// The reason why the link cannot be used any more.
  private(set) var failure: (any Error)?

  private let options: MQTTClient.Options
  private let library: MosquittoLibrary
  private var handle: MosquittoLibrary.Handle = nil
  /// The return code of CONNACK; nil before it has come.
  private var loginCode: Int32?
  private var tlsFailure: String?

  static let answerMilliseconds = 10_000
  /// The longest wait of a network thread, after which it checks whether it must end.
  static let stepMilliseconds = 50
  static let silence = KernelError(.io, "it does not answer")
  private static let serverUnavailable: Int32 = 3

  init(_ options: MQTTClient.Options, _ library: MosquittoLibrary) {
    self.options = options
    self.library = library
  }

  // MARK: Connecting

  /// Opens the socket, and sends CONNECT. It may block for minutes.
  func open() throws {
    handle = library.new(options.clientID, !options.keepsSession, Unmanaged.passUnretained(self).toOpaque())
    guard handle != nil else { throw KernelError(.io, "libmosquitto makes no client: \(ForeignSocket.lastFailure)") }
    setCallbacks()
    try library.check(library.setOption(handle, MosquittoLibrary.noDelayOption, 1))
    if let account = options.account {
      let password: String? = account.password.isEmpty ? nil : account.password
      try library.check(library.setAccount(handle, account.user, password))
    }
    if options.address.usesTLS { try configureTLS() }
    let (address, keepAlive) = (options.address, Int32(options.keepAliveSeconds))
    try explainingRefusal { try library.check(library.connect(handle, address.host, Int32(address.port), keepAlive)) }
  }

  /// Waits for CONNACK.
  /// - Throws: `MQTTRefusal`, `.io`.
  func logIn(givesUp: () -> Bool) throws {
    let deadline = Deadline(milliseconds: Self.answerMilliseconds)
    while loginCode == nil {
      guard !deadline.isOver, !givesUp() else { throw Self.silence }
      try socket().wait()
      try explainingRefusal {
        _ = try read(packetsMax: 1)
        try flush()
      }
    }
    // Formatting a line for each message would take longer than reading it.
    library.onLog(handle, nil)
  }

  /// Frees the connection. An orderly end sends DISCONNECT first.
  func close(isOrderly: Bool) {
    failure = failure ?? KernelError(.io, "the connection is closed")
    guard let handle = handle.take() else { return }
    // The socket is closed even if this packet cannot be written.
    if isOrderly { _ = library.disconnect(handle) }
    library.destroy(handle)
  }

  /// Replaces the general error of the library by the reason that a callback has got.
  private func explainingRefusal(_ body: () throws -> Void) throws {
    do { try body() } catch {
      if let tlsFailure { throw MQTTRefusal(description: tlsFailure) }
      guard let loginCode, loginCode != 0 else { throw error }
      let reason = String(cString: library.refusalText(loginCode))
      if loginCode == Self.serverUnavailable { throw KernelError(.io, reason) }
      throw MQTTRefusal(description: reason)
    }
  }

  private static func of(_ context: UnsafeRawPointer) -> MQTTLink {
    let link = Unmanaged<MQTTLink>.fromOpaque(context).takeUnretainedValue()
    link.eventCount &+= 1
    return link
  }

  private func setCallbacks() {
    library.onConnect(handle) { _, context, code, flags in
      let link = MQTTLink.of(context)
      link.loginCode = code
      link.hasSession = link.options.keepsSession && flags & 1 != 0
    }
    library.onSubscribe(handle) { _, context, _, _, granted in MQTTLink.of(context).grant = granted?.pointee ?? 0x80 }
    library.onUnsubscribe(handle) { _, context, _ in MQTTLink.of(context).unsubscribedCount += 1 }
    library.onPublish(handle) { _, context, _ in MQTTLink.of(context).confirmedCount += 1 }
    library.onMessage(handle) { _, context, message in
      MQTTLink.of(context).receive(message.assumingMemoryBound(to: MosquittoLibrary.Message.self).pointee)
    }
  }

  private func configureTLS() throws {
    library.onLog(handle) { _, context, level, text in
      let link = Unmanaged<MQTTLink>.fromOpaque(context).takeUnretainedValue()
      if level == MosquittoLibrary.errorLevel { link.tlsFailure = link.tlsFailure ?? String(cString: text) }
    }
    let authorities = options.address.authorityFile
    if authorities == nil { try library.check(library.setOption(handle, MosquittoLibrary.systemCertificatesOption, 1)) }
    // Without a callback, OpenSSL would ask at the terminal for the passphrase of a key.
    let noPassphrase: MosquittoLibrary.KeyCallback = { _, _, _, _ in 0 }
    let folder: String? = authorities == nil ? "/etc/ssl/certs" : nil
    try library.check(
      library.setTLS(handle, authorities, folder, options.certificateFile, options.keyFile, noPassphrase))
  }

  private func receive(_ message: MosquittoLibrary.Message) {
    acknowledgesMessages = message.qos > 0
    if let filter, !library.matches(message.topic, filter: filter) {
      unmatchedCount += 1
      return
    }
    var length = 0
    while message.topic[length] != 0 { length += 1 }
    messages.add(
      topic: TextBytes(start: message.topic, count: length),
      payload: TextBytes(start: message.payload, count: Int(message.byteCount)))
  }

  // MARK: Moving bytes

  /// The socket as a value, so that a thread can wait for it without the lock of its link.
  struct Socket {
    fileprivate let descriptor: Int32
    fileprivate let wantsWrite: Bool

    func wait() { ForeignSocket.wait(descriptor, writes: wantsWrite, milliseconds: MQTTLink.stepMilliseconds) }
  }

  func socket() throws -> Socket {
    if let failure { throw failure }
    let socket = Socket(descriptor: library.socket(handle), wantsWrite: library.wantsWrite(handle))
    guard socket.descriptor >= 0 else { throw Self.silence }
    return socket
  }

  /// From now on only `flush` writes packets, so that it decides when the messages that were read are acknowledged.
  func holdPackets() throws { try library.check(library.setThreaded(handle, true)) }

  /// Reads packets without blocking. The library sends an acknowledgement for each message that it reads.
  /// - Parameter bytesMax: the size of `messages` at which it stops.
  /// - Returns: true when the socket had no further packet; false when a limit was reached first.
  func read(packetsMax: Int = .max, bytesMax: Int = .max) throws -> Bool {
    let first = eventCount
    var seen = first
    while seen &- first < packetsMax, messages.byteCount < bytesMax {
      try library.check(library.read(handle, 1))
      guard eventCount != seen else { return true }
      seen = eventCount
    }
    return false
  }

  func flush() throws { if library.wantsWrite(handle) { try library.check(library.write(handle, 1)) } }

  /// Sends PINGREQ when it is due, and fails when PINGRESP is overdue.
  /// - Precondition: `read` has just emptied the socket. Otherwise the answer may only be waiting there.
  func keepAlive() throws { try library.check(library.keepAlive(handle)) }

  // MARK: Sending packets

  func subscribe(to topic: String, qos: Int) throws {
    try library.check(library.subscribe(handle, nil, topic, Int32(qos)))
  }

  /// - Returns: the value that `unsubscribedCount` reaches with the answer.
  func unsubscribe(from topic: String) throws -> Int {
    try library.check(library.unsubscribe(handle, nil, topic))
    unsubscribeCount += 1
    return unsubscribeCount
  }

  /// Sends a message. An error of the network is not thrown, but sets `failure`.
  /// - Returns: the value that `confirmedCount` reaches when this message is confirmed.
  /// - Throws: `.io` for a message that cannot be sent over any connection.
  func publish(_ payload: [UInt8], to topic: String, qos: Int) throws -> Int {
    precondition(failure == nil, "the link has failed")
    let code = library.publish(handle, nil, topic, Int32(clamping: payload.count), payload, Int32(qos), false)
    do { try library.check(code) } catch {
      guard MosquittoLibrary.networkErrors.contains(code) else { throw error }
      failure = error
    }
    publishedCount += 1
    return publishedCount
  }
}
