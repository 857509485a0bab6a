import NIOCore
import WeirSeries
import WeirServer
import WeirWire

/// The parsers of TDengine's port. Errors are expected; crashes are the findings.
enum RestTargets {
  static func lineProtocol(_ bytes: [UInt8]) {
    // The second run finds the series of the first.
    let parser = LineParser()
    let counts = (0..<2).map { _ in (try? parser.parse(bytes, unit: 1000, now: 0))?.pointCount }
    precondition(counts[0] == counts[1])
  }

  /// The first byte is the size of the pieces in which the others arrive.
  static func webSocketFrames(_ bytes: [UInt8]) {
    var (reader, rest) = (WebSocketReader(), bytes.dropFirst())
    let size = Int(bytes.first ?? 0) + 1
    while !rest.isEmpty {
      var input = ByteBuffer(bytes: rest.prefix(size))
      rest = rest.dropFirst(size)
      do { while try reader.next(from: &input, makeBudget: { RequestBudget(bytesMax: 4096) }) != nil {} } catch {
        return
      }
      precondition(input.readableBytes == 0)
    }
  }

  static func restMessages(_ bytes: [UInt8]) {
    for request in [RestSocketRequest(text: bytes), RestSocketRequest(binary: bytes)] { _ = request.answer(timing: 0) }
    _ = QueryString.parameters(of: String(decoding: bytes, as: UTF8.self))
  }
}
