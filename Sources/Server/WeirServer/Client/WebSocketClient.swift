import NIOCore
import WeirAnalytics
import WeirHost
import WeirRuntime

import struct NIOCore.ByteBuffer

/// The client side of a WebSocket (RFC 6455), for `notify`.
///
/// The protocol has no acknowledgement. So a ping follows each message, and its pong shows that the message was read.
/// A pong has no time limit: the caller ends the wait with the stop flag of its task.
final class WebSocketClient: WebSocketLink {
  private let socket: ClientSocket
  private var reader = WebSocketReader(readsServer: true)
  private var input = ByteBuffer()

  /// The code 1000.
  private static let normalClosure: [UInt8] = [0x03, 0xE8]
  private static let handshakeMilliseconds = 10_000
  /// The limit of the handshake's answer, and of each message of the receiver.
  private static let inputBytesMax = 1 << 20

  /// - Precondition: `target` has no spaces and no control characters.
  init(to address: ServerAddress, target: String, as account: ServerAccount?) throws {
    func base64(_ bytes: [UInt8]) throws -> String {
      String(decoding: try bytes.withUnsafeBufferPointer(Base64.encoded), as: UTF8.self)
    }
    socket = try ClientSocket(to: address, until: Deadline(milliseconds: Self.handshakeMilliseconds))
    let key = try base64(Self.randomBytes(16))
    var lines = [
      "GET \(target) HTTP/1.1", "Host: \(address)", "Upgrade: websocket", "Connection: Upgrade",
      "Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: \(key)",
    ]
    if let account {
      lines.append("Authorization: Basic \(try base64(Array("\(account.user):\(account.password)".utf8)))")
    }
    try Array((lines.joined(separator: "\r\n") + "\r\n\r\n").utf8).withUnsafeBytes(socket.send)
    let head = try readHead()
    let status = head.first?.split(separator: " ").dropFirst().first.flatMap { Int($0) }
    guard status == 101 else {
      throw KernelError(
        .io, "the receiver answers the handshake with \(status.map { "the status \($0)" } ?? "no HTTP")")
    }
    let proof = try WebSocketFraming.proof(of: key)
    guard head.contains(where: { $0.lowercased().hasPrefix("sec-websocket-accept:") && $0.hasSuffix(proof) }) else {
      throw KernelError(.io, "the receiver's handshake is not that of a WebSocket")
    }
    socket.deadline = .never
  }

  deinit { socket.close(after: ByteBuffer(bytes: Self.frame(.close, Self.normalClosure))) }

  /// The lines before the first empty one.
  private func readHead() throws -> [String] {
    var lines: [String] = []
    while input.writerIndex < Self.inputBytesMax {
      guard let end = input.readableBytesView.firstIndex(of: 0x0A),
        let line = input.readBytes(length: end + 1 - input.readerIndex)
      else {
        input.writeBytes(try socket.nextChunk())
        continue
      }
      guard let last = line.lastIndex(where: { $0 > 0x20 }) else { return lines }
      lines.append(String(decoding: line[...last], as: UTF8.self))
    }
    throw KernelError(.io, "the receiver's handshake is too long")
  }

  func send(_ text: String) throws {
    let mark = Self.randomBytes(8)
    try (Self.frame(.text, Array(text.utf8)) + Self.frame(.ping, mark)).withUnsafeBytes(socket.send)
    while true {
      let event: WebSocketEvent?
      do throws(WebSocketFailure) {
        event = try reader.next(from: &input) { RequestBudget(bytesMax: Self.inputBytesMax) }
      } catch { throw KernelError(.io, "the receiver has sent a wrong frame: \(error.message)") }
      if case .ping(let payload) = event { try Self.frame(.pong, payload).withUnsafeBytes(socket.send) }
      if reader.lastPong == mark { return }
      if case .close = event { throw KernelError(.io, "the receiver has closed the connection") }
      guard event == nil else { continue }
      try socket.awaitInput()
      input = ByteBuffer(bytes: try socket.nextChunk())
    }
  }

  private static func randomBytes(_ count: Int) -> [UInt8] { (0..<count).map { _ in .random(in: 0...255) } }

  /// The frames of a client are masked.
  private static func frame(_ opcode: WebSocketFraming.Opcode, _ payload: [UInt8]) -> [UInt8] {
    var header = WebSocketFraming.header(opcode, length: payload.count)
    header[1] |= 0x80
    let mask = randomBytes(4)
    return header + mask + payload.indices.map { payload[$0] ^ mask[$0 & 3] }
  }
}
