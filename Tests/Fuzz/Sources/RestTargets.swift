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
    for request in [RestSocketRequest(text: bytes), RestSocketRequest(binary: bytes)] {
      _ = request.answer(timing: 0)
      _ = try? request.statement()
      _ = try? request.parameters()
    }
    _ = QueryString.parameters(of: String(decoding: bytes, as: UTF8.self))
  }

  /// The blocks of `stmt2` and `stmt`, the places of `?` in a statement, and shapes in well-known binary.
  static func parameters(_ bytes: [UInt8]) {
    let length = withUnsafeBytes(of: UInt32(bytes.count + 4).littleEndian, Array.init)
    let blocks = [
      try? (length + bytes).withUnsafeBytes(ParameterBlock.init(stmt2:)),
      try? (length + bytes).withUnsafeBytes(ParameterBlock.init(stmt2Columns:)),
      try? bytes.withUnsafeBytes(ParameterBlock.init(block:)),
    ]
    for case let block? in blocks {
      precondition(block.columns.allSatisfy { $0.count == block.rowCounts.reduce(0, +) })
    }
    let text = String(decoding: bytes, as: UTF8.self)
    precondition(PreparedStatement.split(text).joined(separator: "?").utf8.elementsEqual(text.utf8))
    _ = try? ShapeBinary.text(of: bytes)
  }

  static func openTSDB(_ bytes: [UInt8]) {
    _ = try? OpenTSDBParser.batch(telnet: bytes, now: 0)
    _ = try? OpenTSDBParser.batch(json: bytes, now: 0)
  }

  /// Snappy, and the messages of remote write and remote read.
  static func prometheus(_ bytes: [UInt8]) {
    _ = try? Snappy.decompress(bytes) { _ in }
    precondition((try? Snappy.decompress(Snappy.compress(bytes)) { _ in }) == bytes)
    _ = try? PrometheusWrite.batch(bytes)
    _ = try? PrometheusRead(bytes)
  }

  /// Valid inputs of the targets above, by their names.
  static var seeds: [String: [[UInt8]]] {
    func words(_ numbers: UInt8...) -> [UInt8] { numbers.flatMap { [$0, 0, 0, 0] } }
    let stmt2 = words(1, 0, 1, 0, 0, 28, 22, 22, 4, 1) + [0, 0] + words(4, 7)
    let block = words(1, 0, 1, 1, 0, 0, 0) + [8] + words(9, 3, 0) + [1, 0, 97]
    let point: [UInt8] = [1] + words(1, 0, 0, 0, 0)
    let json = #"[{"metric":"m","timestamp":1714550400,"value":{"value":1,"type":"i8"},"tags":{"a":"b","c":2}}]"#
    let write: [UInt8] = [10, 21, 10, 6, 10, 1, 97, 18, 1, 98, 18, 11, 9, 0, 0, 0, 0, 0, 0, 240, 63, 16, 5]
    return [
      "parameters": [stmt2, block, point, Array("select '?' from `a?` where v = ? -- ?".utf8)],
      "opentsdb": [Array("put sys.cpu 1714550400 4.5f32 host=a\n".utf8), Array(json.utf8)],
      "prometheus": [write, [6, 0, 97, 5, 1]],
    ]
  }
}
