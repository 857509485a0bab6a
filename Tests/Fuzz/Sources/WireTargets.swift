import WeirRuntime
import WeirTables
import WeirWire

/// The parsers of DolphinDB's protocol. Any input gives a value or an error, and a value can be shown and sent back.
enum WireTargets {
  private static let limit = 1 << 20

  /// The first byte chooses the byte order and the size of the chunks.
  static func object(_ bytes: [UInt8]) {
    guard let mode = bytes.first else { return }
    let reader = WireReader(WireBytes(Array(bytes.dropFirst()), chunkBytes: Int(mode >> 1) + 1), limit: limit)
    reader.isBigEndian = mode & 1 == 1
    var decoder = WireDecoder(reader) { _, text in .string(text) }
    do { try use(try decoder.next()) } catch { precondition(error is KernelError, "\(error)") }
  }

  static func request(_ bytes: [UInt8]) {
    do {
      let request = try WireRequest(from: WireReader(WireBytes(bytes), limit: limit)) { _, text in .string(text) }
      for argument in request.arguments { try use(argument.cell) }
    } catch { precondition(error is KernelError, "\(error)") }
  }

  /// A value is the same after it was encoded and decoded.
  private static func use(_ value: borrowing Cell) throws {
    _ = try ConsoleDisplay.text(value)
    try WireEncoder.check(value)
    let sent = try WireWriter.collect { try WireEncoder.write(value, to: $0) } ?? []
    var decoder = WireDecoder(WireReader(WireBytes(sent))) { _, text in .string(text) }
    do {
      let (again, first) = (try JSONDisplay.value(try decoder.next()), try JSONDisplay.value(value))
      precondition(again == first, "\(first) came back as \(again)")
    } catch { preconditionFailure("an encoded value does not decode: \(error)") }
  }

  /// Inputs to begin with, by the name of their target.
  static func seeds(of values: [EmbeddedValue]) throws -> [String: [[UInt8]]] {
    let objects = try values.map { value in try WireWriter.collect { try WireEncoder.write(value.cell, to: $0) } ?? [] }
    let bodies = [
      "connect\nlogin\nadmin\n123456\nfalse", "script\nline://3\n1 + 1", "function\nf\n1\n1", "variable\nx\n1\n1",
    ]
    let requests = bodies.map { Array("API2 0 \($0.utf8.count) / 32_1_4_2__8192__client_-1\n\($0)".utf8) + objects[0] }
    return ["wire-object": (objects + compressed).map { [0xFE] + $0 }, "wire-request": requests]
  }

  /// A tensor, and INT vectors of LZ4 and of differences. The encoder makes none.
  private static let compressed: [[UInt8]] = [
    "040a000000000000020000000100000000000000020000000000000002000000000000000100000000000000"
      + "000000000000000002000000000000000700000008000000",
    "1a0125000000010000000001ff01040400000000000003000000ffffffff0d000000c0010000000200000003000000",
    "1a0138000000010000000001ff020c0800000000000006000000ffffffff20000000c02982c98c010080190000000000002"
      + "0ffffffffffef8b050000000000f0ffff",
  ].map { hex in
    let digits = hex.compactMap(\.hexDigitValue)
    return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] * 16 + digits[$0 + 1]) }
  }
}
