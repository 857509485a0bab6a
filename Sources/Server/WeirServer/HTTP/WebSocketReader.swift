import NIOCore
import WeirAnalytics

import struct NIOCore.ByteBuffer

package struct WebSocketMessage: Sendable {
  package let isText: Bool
  package var bytes: [UInt8] = []
  /// Holds the memory of the message.
  package let budget: RequestBudget
}

package enum WebSocketEvent: Sendable {
  case message(WebSocketMessage)
  case ping([UInt8])
  case close
}

/// A violation of the protocol or of a limit. The connection closes with the code.
package struct WebSocketFailure: Error {
  package let code: UInt16
  package let message: String
}

/// Decodes the frames of a client, or of a server (RFC 6455, section 5).
///
/// The decoder of swift-nio buffers a whole frame under a fixed limit. This one asks the budget of the message first.
package struct WebSocketReader {
  private struct Frame {
    let opcode: WebSocketFraming.Opcode
    let isFinal: Bool
    let mask: [UInt8]
    let length: Int
    var received = 0
  }

  private var header: [UInt8] = []
  private var frame: Frame?
  /// The data message whose frames are arriving. Control frames may come between them.
  private var message: WebSocketMessage?
  private var control: [UInt8] = []
  private let readsServer: Bool
  /// The payload of the last pong.
  private(set) var lastPong: [UInt8] = []

  package init(readsServer: Bool = false) { self.readsServer = readsServer }

  /// Whether a part of a frame or message has been read.
  package var isInsideMessage: Bool { !header.isEmpty || frame != nil || message != nil }

  /// Consumes bytes up to the end of the next event.
  /// - Returns: nil when all bytes are consumed and more are needed.
  package mutating func next(
    from input: inout ByteBuffer, makeBudget: () -> RequestBudget
  ) throws(WebSocketFailure) -> WebSocketEvent? {
    while true {
      if frame == nil { frame = try readHeader(from: &input, makeBudget) }
      guard var current = frame else { return nil }
      try readPayload(of: &current, from: &input)
      frame = current.received < current.length ? current : nil
      guard frame == nil else { return nil }
      switch current.opcode {
      case .ping: return .ping(control)
      case .close:
        guard control.count != 1 else { throw Self.violation("a close frame has half a code") }
        return .close
      case .pong: lastPong = control
      case .continuation, .text, .binary:
        guard current.isFinal, let whole = message.take() else { continue }
        guard !whole.isText || String(validating: whole.bytes, as: UTF8.self) != nil else {
          throw WebSocketFailure(code: 1007, message: "a text message is not UTF-8")
        }
        return .message(whole)
      }
    }
  }

  private var headerLength: Int {
    guard header.count >= 2 else { return 2 }
    let extended = header[1] & 0x7F == 127 ? 8 : header[1] & 0x7F == 126 ? 2 : 0
    return 2 + extended + (header[1] & 0x80 == 0 ? 0 : 4)
  }

  private mutating func readHeader(
    from input: inout ByteBuffer, _ makeBudget: () -> RequestBudget
  ) throws(WebSocketFailure) -> Frame? {
    while header.count < headerLength {
      guard let byte = input.readInteger(as: UInt8.self) else { return nil }
      header.append(byte)
    }
    defer { header.removeAll(keepingCapacity: true) }
    guard (header[1] & 0x80 == 0) == readsServer else {
      throw Self.violation("the frames of \(readsServer ? "a server must not" : "a client must") be masked")
    }
    if readsServer { header += [0, 0, 0, 0] }
    guard let opcode = WebSocketFraming.Opcode(rawValue: header[0] & 0x7F) else {
      throw Self.violation("a frame has an unknown opcode or a reserved bit")
    }
    let digits = header.count > 6 ? header[2..<header.count - 4] : [header[1] & 0x7F]
    let length = Int(clamping: digits.reduce(UInt64(0)) { $0 << 8 | UInt64($1) })
    let frame = Frame(opcode: opcode, isFinal: header[0] & 0x80 != 0, mask: Array(header.suffix(4)), length: length)
    guard !opcode.isControl else {
      guard frame.isFinal, length <= 125 else { throw Self.violation("a control frame is too long or fragmented") }
      control = []
      return frame
    }
    guard (opcode == .continuation) == (message != nil) else { throw Self.violation("fragments are out of order") }
    if message == nil { message = WebSocketMessage(isText: opcode == .text, budget: makeBudget()) }
    do { try message?.budget.check(length) } catch { throw WebSocketFailure(code: 1009, message: error.message) }
    // A header may lie, so it reserves only so much.
    if opcode != .continuation { message?.bytes.reserveCapacity(min(length, 1 << 20)) }
    return frame
  }

  private mutating func readPayload(of frame: inout Frame, from input: inout ByteBuffer) throws(WebSocketFailure) {
    let count = min(frame.length - frame.received, input.readableBytes)
    if !frame.opcode.isControl {
      do { try message?.budget.add(count) } catch { throw WebSocketFailure(code: 1009, message: error.message) }
    }
    input.withUnsafeReadableBytes { readable in
      let masked = UnsafeRawBufferPointer(rebasing: readable[..<count])
      if frame.opcode.isControl {
        Self.append(masked, of: frame, to: &control)
      } else if var whole = message.take() {
        Self.append(masked, of: frame, to: &whole.bytes)
        message = whole
      }
    }
    input.moveReaderIndex(forwardBy: count)
    frame.received += count
  }

  private static func append(_ masked: UnsafeRawBufferPointer, of frame: Frame, to bytes: inout [UInt8]) {
    let start = bytes.count
    bytes.append(contentsOf: masked)
    let mask = (0..<8).reduce(UInt64(0)) { $0 | UInt64(frame.mask[(frame.received + $1) & 3]) << (8 * UInt64($1)) }
    bytes.withUnsafeMutableBytes { bytes in
      var index = start
      while index + 8 <= bytes.count {
        let word = bytes.loadUnaligned(fromByteOffset: index, as: UInt64.self) ^ mask.littleEndian
        bytes.storeBytes(of: word, toByteOffset: index, as: UInt64.self)
        index += 8
      }
      for rest in index..<bytes.count { bytes[rest] ^= UInt8(truncatingIfNeeded: mask >> UInt64(8 * (rest - index))) }
    }
  }

  private static func violation(_ text: String) -> WebSocketFailure { WebSocketFailure(code: 1002, message: text) }
}

/// Encodes the frames of a server, which are not masked.
package enum WebSocketFraming {
  package enum Opcode: UInt8, Sendable {
    case continuation, text, binary
    case close = 8
    case ping, pong

    var isControl: Bool { rawValue >= Opcode.close.rawValue }
  }

  /// The value of `Sec-WebSocket-Accept` for the key of a handshake.
  static func proof(of key: String) throws -> String {
    let digest = SecureHash.sha1.digest(Array((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").utf8))
    return String(decoding: try digest.withUnsafeBufferPointer(Base64.encoded), as: UTF8.self)
  }

  package static func header(_ opcode: Opcode, length: Int, isFinal: Bool = true) -> [UInt8] {
    let first = opcode.rawValue | (isFinal ? 0x80 : 0)
    guard length > 125 else { return [first, UInt8(length)] }
    let digits = length > 0xFFFF ? 8 : 2
    return [first, digits == 8 ? 127 : 126]
      + (0..<digits).reversed().map { UInt8(truncatingIfNeeded: length >> (8 * $0)) }
  }

  package static func frame(_ opcode: Opcode, _ payload: [UInt8]) -> ByteBuffer {
    ByteBuffer(bytes: header(opcode, length: payload.count) + payload)
  }

  /// - Parameter reason: cut to the size of a control frame; only its ASCII characters are sent.
  package static func closing(code: UInt16 = 1000, reason: String = "") -> ByteBuffer {
    frame(.close, [UInt8(code >> 8), UInt8(code & 0xFF)] + reason.utf8.filter { $0 < 0x80 }.prefix(123))
  }
}
