import TestSamples
import Testing
import WeirHost
import WeirStorage
import WeirTables

/// Every encoding of a segment gives back the bits that it was given.
@Suite struct SegmentFileTests {
  private static let rowCount = 2 * SegmentFile.blockRows + 77

  private static func column<Element: BitwiseCopyable>(_ type: ElementType, _ value: (Int) -> Element) throws -> Vector
  {
    let column = try FixedVector(type, count: rowCount)
    for row in 0..<rowCount { column.pointer(Element.self)[row] = value(row) }
    return column
  }

  private static func columns(_ random: inout SeededRandom) throws -> [Vector] {
    let bits = random.next(below: 64)
    func number() -> Int64 { Int64(bitPattern: random.next()) >> Int64(bits) }
    func isRare() -> Bool { random.next(below: 40) == 0 }
    let odd = [-0.0, .nan, .infinity, Double.null, 1e300, .leastNonzeroMagnitude, .pi]
    let strings = try StringVector(count: 0)
    for row in 0..<rowCount {
      if isRare() { try strings.appendEmptyText() } else { try strings.appendText(isRare() ? "" : "表\(row % 9)") }
    }
    return [
      try column(.timestamp) { 1_700_000_000_000 + Int64($0 % 700) * 10_000 },
      try column(.nanotimestamp) { Int64($0) * 1_000_000 + number() % 1000 },
      try column(.long) { _ in number() },
      try column(.long) { _ in isRare() ? .null : isRare() ? .max : isRare() ? -.max : number() },
      try column(.int) { _ in isRare() ? Int32.null : Int32(truncatingIfNeeded: number()) },
      try column(.short) { _ in Int16.null },
      try column(.bool) { _ in isRare() ? Int8.null : Int8(number() & 1) },
      try column(.double) { _ in isRare() ? odd[Int(random.next(below: 7))] : Double(number() % 99_999) / 1000 },
      try column(.double) { _ in random.nextUnit() },
      try column(.float) { _ in isRare() ? Float.null : Float(Double(number() % 9999) / 100) },
      strings,
    ]
  }

  private static func bytes(_ column: Vector) -> [[UInt8]?] {
    (0..<column.count).map { row in
      if let strings = column as? StringVector { return strings.isNull(at: row) ? nil : Array(strings.bytes(at: row)) }
      let width = column.storage.width
      return Array(UnsafeRawBufferPointer(start: column.raw + row * width, count: width))
    }
  }

  @Test(arguments: 1...8) func anyRowsComeBack(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    let columns = try Self.columns(&random)
    let pieces = try SegmentFile.encode(
      columns, rows: Array(0..<Self.rowCount), index: [1, 2], threads: SerialThreads())
    let file = try SegmentFile(.memory(Array(pieces.joined())), path: "1.segment")
    #expect(file.rowCount == Self.rowCount && file.index.bytes == [1, 2])
    let cuts = (0..<8).map { _ in Int(random.next(below: UInt64(Self.rowCount))) }.sorted()
    for ranges in [[0..<Self.rowCount], stride(from: 0, to: 8, by: 2).map { cuts[$0]..<cuts[$0 + 1] }] {
      for (index, column) in columns.enumerated() {
        let read = try file.read(column: index, rows: ranges)
        #expect(read.type == column.type)
        #expect(Self.bytes(read) == Self.bytes(try column.gather(Array(ranges.joined()))), "column \(index)")
      }
    }
  }

  /// Strings of `valueCount` values, with nulls and empty texts. New values still appear in the last rows.
  private static func repeatedStrings(_ rowCount: Int, valueCount: Int, _ random: inout SeededRandom) throws -> Vector {
    let strings = try StringVector(count: 0)
    for row in 0..<rowCount {
      let value = random.next(below: UInt64(2 + valueCount * row / rowCount))
      if value == 1 { try strings.appendEmptyText() } else { try strings.appendText(value == 0 ? "" : "表 \(value)") }
    }
    return strings
  }

  @Test(arguments: [(5, "weirseg2"), (2000, "weirseg2"), (20_000, "weirseg1")])
  func repeatedStringsComeBack(valueCount: Int, mark: String) throws {
    var random = SeededRandom(seed: 1)
    let count = 70_000
    let columns = try [valueCount, 1 << 30].map { try Self.repeatedStrings(count, valueCount: $0, &random) }
    let order = Array((0..<count).reversed())
    for rows in [order, Array(0..<count)].sampled(every: 2) {
      let bytes = Array(try SegmentFile.encode(columns, rows: rows, index: [7], threads: SerialThreads()).joined())
      #expect(bytes.suffix(8).elementsEqual(mark.utf8))
      let file = try SegmentFile(.memory(bytes), path: "1.segment")
      #expect(file.index.bytes == [7])
      for ranges in [[0..<count], [3..<9, 1000..<1030, 32_000..<33_000, count - 1..<count]] {
        for (index, column) in columns.enumerated() {
          let expected = try column.gather(ranges.joined().map { rows[$0] })
          #expect(Self.bytes(try file.read(column: index, rows: ranges)) == Self.bytes(expected))
        }
      }
    }
  }

  @Test func aNewerSegmentIsRefused() throws {
    let column = try Self.column(.long) { Int64($0) }
    var bytes = Array(try SegmentFile.encode([column], rows: [0], index: [], threads: SerialThreads()).joined())
    bytes[bytes.count - 1] = UInt8(ascii: "4")
    let error = #expect(throws: KernelError.self) { try SegmentFile(.memory(bytes), path: "1.segment") }
    #expect("\(try #require(error))".contains("newer Weir"))
  }

  @Test func regularTimesAndShortDecimalsAreSmall() throws {
    var random = SeededRandom(seed: 1)
    let columns = [
      try Self.column(.timestamp) { 1_700_000_000_000 + Int64($0) * 10_000 },
      try Self.column(.double) { _ in Double(random.next(below: 1000)) / 100 },
    ]
    let pieces = try SegmentFile.encode(columns, rows: Array(0..<Self.rowCount), index: [], threads: SerialThreads())
    #expect(pieces[0].count < 100)
    #expect(pieces[1].count < Self.rowCount * 11 / 8)
  }
}
