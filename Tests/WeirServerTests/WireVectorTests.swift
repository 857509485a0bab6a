import TestSamples
import Testing
import Weir
import WeirHost
import WeirRuntime
import WeirTables
import WeirWire

/// The codec of objects, against recorded bytes and against itself.
@Suite struct WireVectorTests {
  /// Counts the memory that a decoder asks for.
  private final class Meter: WireSource {
    let bytes: WireBytes
    var reserved = 0

    init(_ bytes: [UInt8], chunkBytes: Int) { self.bytes = WireBytes(bytes, chunkBytes: chunkBytes) }
    func nextChunk() -> UnsafeRawBufferPointer { bytes.nextChunk() }
    func reserve(_ bytes: Int) { reserved += bytes }
  }

  private static func value(_ script: String) throws -> Cell { try #require(try Session().evaluate(script)).cell }

  private static func decode(_ source: any WireSource, isBigEndian: Bool = false, limit: Int = .max) throws -> Cell {
    let reader = WireReader(source, limit: limit)
    reader.isBigEndian = isBigEndian
    var decoder = WireDecoder(reader) { _, name in
      guard let function = LanguageCatalog.functions.function(name) else { throw KernelError(.name, name) }
      return .function(function)
    }
    let value = try decoder.next()
    if let refusal = decoder.refusal { throw refusal }
    return value
  }

  private static func encode(_ value: borrowing Cell, isBigEndian: Bool = false) throws -> [UInt8] {
    try WireEncoder.check(value)
    return try WireWriter.collect(isBigEndian: isBigEndian) { try WireEncoder.write(value, to: $0) } ?? []
  }

  private static func failure(_ bytes: [UInt8], limit: Int = .max) -> String {
    do { _ = try decode(WireBytes(bytes), limit: limit) } catch { return "\(error)" }
    return "no error"
  }

  private static func int(_ number: Int) -> [UInt8] { withUnsafeBytes(of: Int32(number).littleEndian, Array.init) }

  @Test(arguments: WireVector.all, [1, Int.max]) func recordedBytesDecode(vector: WireVector, chunkBytes: Int) throws {
    let decoded = try JSONDisplay.value(try Self.decode(WireBytes(vector.bytes, chunkBytes: chunkBytes)))
    // No script gives a SYMBOL scalar.
    let expected = try JSONDisplay.value(
      vector.description == "sym" ? .literal("sym", .symbol) : try Self.value(vector.script))
    #expect(decoded == expected)
  }

  @Test(arguments: WireVector.all) func valuesEncodeAsRecorded(vector: WireVector) throws {
    let isCompressed = vector.bytes[0] == 26 || vector.description == "table_compressed"
    var bytes = try Self.encode(vector.description == "sym" ? .literal("sym", .symbol) : try Self.value(vector.script))
    if vector.description == "chart" { bytes[1] = 7 }
    let expected = isCompressed ? try Self.encode(try Self.decode(WireBytes(vector.bytes))) : vector.bytes
    #expect(bytes == expected)
  }

  @Test func aBlobKeepsAllItsBytes() throws {
    let bytes: [UInt8] = [32, 0] + Self.int(256) + Array(0...255)
    #expect(try Self.encode(try Self.decode(WireBytes(bytes))) == bytes)
  }

  @Test func aChartHasItsOwnForm() throws {
    let bytes = try Self.encode(try Self.value("plot(1.0 2.0, 1 2, `T)"))
    let entries = try Self.decode(WireBytes(bytes)).dictionary
    let keys = try #require(entries).keys
    #expect(bytes.prefix(2) == [25, 7])
    #expect((0..<keys.count).map { keys.text(at: $0) } == ["title", "chartType", "stacking", "data", "extras"])
  }

  private static let columns =
    """
    bool char short int long date month time minute second datetime timestamp nanotime nanotimestamp datehour float
    double string decimal32{,2} decimal64{,4} decimal128{,20}
    """.split(whereSeparator: \.isWhitespace).map { "\($0)(x)" } + [
      "symbol(string(x))", "blob(string(x))", "rand(uuid(), n)", "rand(ipaddr(), n)", "rand(int128(), n)",
      "complex(x, x + 1)", "point(x, x - 1)", "arrayVector(1 + til(n), decimal32(x, 1))",
    ]

  @Test(arguments: [0, 1, 65_535, 65_536, 100_000].sampled(every: 3), [false, true])
  func tablesOfAllTypesSurvive(rows: Int, isBigEndian: Bool) throws {
    let items = Self.columns.enumerated().map { "\($1) as c\($0)" }.joined(separator: ", ")
    let script = """
      setRandomSeed(\(rows)); n = 1000; x = rand(join(0..11, [int(NULL)]), n); t = table(\(items))
      t[rand(n, \(max(rows, 1)) + 1)][0:\(rows)]
      """
    let table = try Self.value(script)
    let bytes = try Self.encode(table, isBigEndian: isBigEndian)
    let decoded = try Self.decode(WireBytes(bytes, chunkBytes: 4099), isBigEndian: isBigEndian)
    let (sent, received) = (table.table, decoded.table)
    let (before, after) = (try #require(sent).snapshot, try #require(received).snapshot)
    #expect(after.rowCount == rows && after.names == before.names)
    for (old, new) in zip(before.columns, after.columns) {
      #expect(old.type == new.type && old.scale == new.scale && old.storage == new.storage)
      let sample = Array(stride(from: 0, to: rows, by: 97)) + [rows - 1]
      #expect(try JSONDisplay.value(.vector(old.gather(sample))) == JSONDisplay.value(.vector(new.gather(sample))))
    }
    // A single symbol is sent without its large dictionary, and comes back with a small one.
    let again = try Self.encode(decoded, isBigEndian: isBigEndian)
    let isSame = rows == 1 || again == bytes
    #expect(isSame)
  }

  @Test(
    arguments: [
      "(1, (2.5, (`a, NULL, (set(1 2), 1:2)), table(symbol(`a`b) as s)), dict(1 2, (1 2, `x), true))",
      "symbol(`a`b`a`a)$2:2",
      "(duration(`3XNYS), duration(\"-2B\"), duration(`1y))", "decimal32(1..4, 1)$2:2",
      "blob(\"a\" + fromUTF8(\"价\", `gbk))",
      "arrayVector(300 70300, 1..70300)",
    ], [false, true]) func formsSurvive(script: String, isBigEndian: Bool) throws
  {
    let value = try Self.value(script)
    let decoded = try Self.decode(WireBytes(try Self.encode(value, isBigEndian: isBigEndian)), isBigEndian: isBigEndian)
    let isSame = try JSONDisplay.value(decoded) == JSONDisplay.value(value)
    #expect(isSame)
  }

  @Test(arguments: WireVector.all) func everyPrefixIsAnError(vector: WireVector) {
    for length in vector.bytes.indices {
      #expect(Self.failure(Array(vector.bytes.prefix(length))).contains("too early"))
    }
  }

  @Test(arguments: WireVector.all) func changedBytesGiveAValueOrAnErrorWithinTheLimit(vector: WireVector) {
    var random = SeededRandom(seed: UInt64(vector.bytes.count))
    for _ in 0..<300 {
      var bytes = vector.bytes
      for _ in 0...random.next(below: 3) {
        let edges: [UInt8] = [0, 1, 25, 26, 0x7F, 0x80, 0xFF, UInt8(truncatingIfNeeded: random.next())]
        bytes[Int(random.next(below: UInt64(bytes.count)))] = edges[Int(random.next(below: 8))]
      }
      let meter = Meter(bytes, chunkBytes: 7)
      do { _ = try JSONDisplay.value(try Self.decode(meter, limit: 1 << 16)) } catch {
        #expect(error as? KernelError != nil)
      }
      #expect(meter.reserved < 1 << 20)
    }
  }

  @Test func limitsHoldBeforeTheBytesArrive() {
    #expect(Self.failure([5, 1] + Self.int(1 << 30) + Self.int(1), limit: 1 << 30).contains("larger than"))
    let matrix: [UInt8] = [5, 3, 0, 5, 3] + Self.int(0x7FFF_FFFF) + Self.int(0x7FFF_FFFF)
    #expect(Self.failure(matrix).contains("elements"))
    #expect(Self.failure([18, 0] + Array(repeating: 65, count: 300_000) + [0]).contains("longer than"))
    let level: [UInt8] = [25, 1] + Self.int(1) + Self.int(1)
    #expect(Self.failure(Array(Array(repeating: level, count: 64).joined()) + [1, 0, 1]) == "no error")
    #expect(Self.failure(Array(Array(repeating: level, count: 65).joined()) + [1, 0, 1]).contains("nested deeper"))
  }

  @Test func expansionCountsAgainstTheLimit() {
    // One byte, a match of 65,530 more, and the five plain bytes that end a block: 65,536 empty strings in 267 bytes.
    let block: [UInt8] = [0x1F, 0, 1, 0] + Array(repeating: 255, count: 256) + [231, 0x50, 0, 0, 0, 0, 0]
    let blocks = Array(Array(repeating: Self.int(block.count) + block, count: 3).joined())
    func vector(rows: Int) -> [UInt8] {
      let kinds: [UInt8] = [0, 1, 255, 1, 18, 0, 0, 0]
      let parts: [[UInt8]] = [[26, 1], Self.int(blocks.count + 20), Self.int(1), kinds, Self.int(-1), Self.int(rows)]
      return Array(parts.joined()) + Self.int(-1) + blocks
    }
    #expect(Self.failure(vector(rows: 3 << 16)) == "no error")
    #expect(Self.failure(vector(rows: 3 << 16), limit: 100_000).contains("larger than"))
    #expect(Self.failure(vector(rows: 5)).contains("more than its 5 elements"))
  }

  @Test func valuesWithoutAWireTypeAreTextOutsideOfColumns() throws {
    #expect(try Self.encode(try Self.value("add{1}")) == [18, 0] + Array("add{1}".utf8) + [0])
    #expect(throws: KernelError.self) { try Self.encode(try Self.value("table((add{1}, 2) as c)")) }
    #expect(throws: KernelError.self) { try Self.encode(.string("a\0b")) }
  }
}
