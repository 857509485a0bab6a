import CKernels
import WeirHost
import WeirTables

extension ParquetWriter {
  /// The encoded pages of one column in one row group: perhaps a dictionary, and then data pages of version 1.
  ///
  /// - Source: `Encodings.md` and `README.md` ("Nested Encoding") of apache/parquet-format.
  final class Chunk {
    private enum Encoding: Int { case plain = 0, rle = 3, dictionary = 8 }

    /// The header and the body of each page.
    private(set) var pieces: [[UInt8]] = []
    private(set) var storedBytes: Int = 0
    private(set) var uncompressedBytes: Int = 0
    private var dictionaryBytes: Int = 0
    private var statistics = ThriftWriter()
    private let field: Field
    private let codec: ParquetCodec

    /// A level stands for a value, a null element, or a list that is null or empty.
    private var levelCount: Int = 0
    private let levels: Buffer
    /// For a list, 0 is a null list, 1 an empty one, 2 a null element and 3 a value. Otherwise, 1 is a value.
    private let definitions: UnsafeMutablePointer<UInt8>
    /// For a list, 0 begins a row and 1 continues it.
    private let repetitions: UnsafeMutablePointer<UInt8>

    /// A page ends after the row with which its values reach this size. Only zstd gains from larger pages, because it
    /// finds repetitions that are megabytes apart.
    private var pageBytes: Int { codec == .zstd ? 16 << 20 : 1 << 20 }

    /// - Parameter column: has at least one row.
    init(_ column: Vector, as field: Field, codec: ParquetCodec) throws {
      self.field = field
      self.codec = codec
      let lists: ArrayVector? = column as? ArrayVector
      let elements: Vector = lists?.values ?? column
      let capacity: Int = elements.count + column.count
      levels = try Buffer(byteCapacity: lists == nil ? column.count : 3 * capacity)
      definitions = levels.base.assumingMemoryBound(to: UInt8.self)
      repetitions = lists == nil ? definitions : definitions + capacity
      let isPresent: UnsafeMutablePointer<UInt8> = lists == nil ? definitions : repetitions + capacity
      let values = try Values(elements, as: field, isPresent: isPresent)
      levelCount = lists.map { writeLevels(of: $0.offsets, isPresent) } ?? column.count

      let memory = try Buffer(byteCapacity: 4 * values.count + 4)
      defer { withExtendedLifetime(memory) {} }
      let codes: UnsafeMutablePointer<Int32> = memory.base.assumingMemoryBound(to: Int32.self)
      // Packed codes compress worse than plain values, so a dictionary pays only if the values repeat often.
      let countMax: Int = (codec == .none ? ParquetWriter.groupRowsMax : column.count) / 5
      let dictionary: Values? = try values.dictionary(countMax: countMax, codes: codes)
      statistics.add(3, int64: levelCount - values.count)
      (dictionary ?? values).addExtremes(to: &statistics, isDecimal: field.type.isDecimal)
      if let dictionary { try addDictionaryPage(dictionary) }
      var (level, value): (Int, Int) = (0, 0)
      while level < levelCount {
        let end: (level: Int, value: Int) = pageEnd(level, value, of: values, isCoded: dictionary != nil)
        try addDataPage(level..<end.level, value..<end.value, of: values, codes: codes, bits: dictionary?.codeBits)
        (level, value) = end
      }
    }

    /// A row of one null element is the null of an array vector.
    /// - Returns: the number of levels.
    private func writeLevels(of offsets: [Int], _ isPresent: UnsafePointer<UInt8>) -> Int {
      var level: Int = 0
      for row in 0..<offsets.count - 1 {
        let start: Int = offsets[row]
        let count: Int = offsets[row + 1] - start
        for index in 0..<count {
          definitions[level &+ index] = 2 &+ isPresent[start &+ index]
          repetitions[level &+ index] = 1
        }
        repetitions[level] = 0
        if count == 0 { definitions[level] = 1 }
        if count == 1, isPresent[start] == 0 { definitions[level] = 0 }
        level += max(count, 1)
      }
      return level
    }

    /// The end of the page that begins at these indices.
    private func pageEnd(_ level: Int, _ value: Int, of values: Values, isCoded: Bool) -> (level: Int, value: Int) {
      let pageBytes: Int = pageBytes
      let fixedSize: Int? = isCoded ? 2 : values.physical == .bytes ? nil : values.plainBytes(0..<1)
      if let fixedSize, (values.count - value) * fixedSize <= pageBytes { return (levelCount, values.count) }
      let isList: Bool = field.isList
      var (level, value, size): (Int, Int, Int) = (level, value, 0)
      while level < levelCount, size < pageBytes || isList && repetitions[level] != 0 {
        if definitions[level] == (isList ? 3 : 1) {
          size &+= fixedSize ?? values.plainBytes(value..<value &+ 1)
          value &+= 1
        }
        level &+= 1
      }
      return (level, value)
    }

    // MARK: Pages

    private func addDictionaryPage(_ dictionary: Values) throws {
      let page = try Buffer(byteCapacity: dictionary.plainBytes(0..<dictionary.count))
      var details = ThriftWriter()
      details.add(1, int32: dictionary.count)
      details.add(2, int32: Encoding.plain.rawValue)
      try add(page, upTo: dictionary.writePlain(0..<dictionary.count, to: page.base), isDictionary: true, details)
      dictionaryBytes = storedBytes
    }

    /// - Parameter bits: the width of `codes`; nil for the plain encoding.
    private func addDataPage(
      _ levels: Range<Int>, _ range: Range<Int>, of values: Values, codes: UnsafePointer<Int32>, bits: Int?
    ) throws {
      guard levels.count <= Int32.max else { throw Self.tooLarge }
      let valueBytes: Int = bits == nil ? values.plainBytes(range) : 3 * range.count
      let page = try Buffer(byteCapacity: valueBytes + 2 * levels.count + 128)
      var end: UnsafeMutableRawPointer = page.base
      if field.isList { end = try write(repetitions, levels, bits: 1, to: end) }
      end = try write(definitions, levels, bits: field.isList ? 2 : 1, to: end)
      if let bits {
        end.storeBytes(of: UInt8(bits), as: UInt8.self)
        end = Self.writeRuns(codes + range.lowerBound, count: range.count, bits: bits, to: end + 1)
      } else {
        end = values.writePlain(range, to: end)
      }
      var details = ThriftWriter()
      details.add(1, int32: levels.count)
      details.add(2, int32: (bits == nil ? Encoding.plain : .dictionary).rawValue)
      details.add(3, int32: Encoding.rle.rawValue)
      details.add(4, int32: Encoding.rle.rawValue)
      try add(page, upTo: end, isDictionary: false, details)
    }

    private static var tooLarge: KernelError { .range("a row is too large for a Parquet page") }

    @inline(never)
    private func add(
      _ page: Buffer, upTo end: UnsafeMutableRawPointer, isDictionary: Bool, _ details: ThriftWriter
    ) throws {
      let plain = UnsafeRawBufferPointer(start: page.base, count: end - page.base)
      guard plain.count <= Int32.max else { throw Self.tooLarge }
      try Interruption.check()
      try BufferPool.checkRoom(bytes: plain.count)
      let body: [UInt8] = try withExtendedLifetime(page) { try codec.compress(plain) }
      guard body.count <= Int32.max else { throw Self.tooLarge }
      var header = ThriftWriter()
      header.add(1, int32: isDictionary ? 2 : 0)
      header.add(2, int32: plain.count)
      header.add(3, int32: body.count)
      header.add(4, int32: Int(Int32(bitPattern: weir_crc32(body, body.count, 0))))
      header.add(isDictionary ? 7 : 5, struct: details)
      let head: [UInt8] = header.bytes
      pieces += [head, body]
      storedBytes += head.count + body.count
      uncompressedBytes += head.count + plain.count
    }

    /// Writes levels after their size, and returns the end.
    @inline(never)
    private func write(
      _ levels: UnsafePointer<UInt8>, _ range: Range<Int>, bits: Int, to target: UnsafeMutableRawPointer
    ) throws -> UnsafeMutableRawPointer {
      let memory = try Buffer(byteCapacity: 4 * range.count)
      defer { withExtendedLifetime(memory) {} }
      let numbers: UnsafeMutablePointer<Int32> = memory.base.assumingMemoryBound(to: Int32.self)
      for index in 0..<range.count { numbers[index] = Int32(levels[range.lowerBound &+ index]) }
      let end: UnsafeMutableRawPointer = Self.writeRuns(numbers, count: range.count, bits: bits, to: target + 4)
      target.storeBytes(of: UInt32(end - target - 4), as: UInt32.self)
      return end
    }

    /// Writes runs of one repeated number, and between them packed groups of eight numbers. Returns the end, and may
    /// change eight bytes after it.
    @inline(never)
    private static func writeRuns(
      _ numbers: UnsafePointer<Int32>, count: Int, bits: Int, to target: UnsafeMutableRawPointer
    ) -> UnsafeMutableRawPointer {
      precondition((1...16).contains(bits), "four numbers fit into a word")
      var out: UnsafeMutableRawPointer = target
      func put(header: Int) {
        var rest: Int = header
        repeat {
          out.storeBytes(of: UInt8(truncatingIfNeeded: rest >= 0x80 ? rest | 0x80 : rest), as: UInt8.self)
          out += 1
          rest >>= 7
        } while rest > 0
      }
      // A shorter run takes more bytes than its packed numbers.
      let runMin: Int = max(8, 32 / bits)
      var start: Int = 0
      while start < count {
        var (runStart, runEnd): (Int, Int) = (start, start)
        while runStart < count {
          runEnd = runStart &+ 1
          while runEnd < count, numbers[runEnd] == numbers[runStart] { runEnd &+= 1 }
          if runEnd &- runStart >= runMin || runEnd == count && runStart == start { break }
          runStart &+= 8
        }
        if runStart > start {
          put(header: (runStart - start) / 8 * 2 + 1)
          pack(numbers + start, count: min(runStart, count) - start, bits: bits, to: out)
          out += (runStart - start) / 8 * bits
        }
        guard runStart < count else { break }
        put(header: (runEnd - runStart) * 2)
        out.storeBytes(of: numbers[runStart], as: Int32.self)
        out += (bits + 7) / 8
        start = runEnd
      }
      return out
    }

    /// Packs numbers from the lowest bit on, and pads the last group of eight with zeros.
    private static func pack(_ numbers: UnsafePointer<Int32>, count: Int, bits: Int, to target: UnsafeMutableRawPointer)
    {
      var out: UnsafeMutableRawPointer = target
      var (word, filled): (UInt64, Int) = (0, 0)
      for index in Swift.stride(from: 0, to: (count + 7) & ~7, by: 2) {
        let first = UInt64(truncatingIfNeeded: index < count ? numbers[index] : 0)
        let second = UInt64(truncatingIfNeeded: index &+ 1 < count ? numbers[index &+ 1] : 0)
        word |= (first | second &<< UInt64(truncatingIfNeeded: bits)) &<< UInt64(truncatingIfNeeded: filled)
        filled &+= 2 &* bits
        out.storeBytes(of: word, as: UInt64.self)
        out += filled >> 3
        word &>>= UInt64(truncatingIfNeeded: filled & ~7)
        filled &= 7
      }
    }

    // MARK: Metadata

    /// The `ColumnChunk` for the footer.
    /// - Parameter offset: the position of the first page in the file.
    func metadata(at offset: Int) -> ThriftWriter {
      let encodings: [Encoding] = dictionaryBytes > 0 ? [.plain, .rle, .dictionary] : [.plain, .rle]
      var details = ThriftWriter()
      details.add(1, int32: field.physical.rawValue)
      details.add(2, int32s: encodings.map(\.rawValue))
      details.add(3, strings: field.path)
      details.add(4, int32: Int(codec.rawValue))
      details.add(5, int64: levelCount)
      details.add(6, int64: uncompressedBytes)
      details.add(7, int64: storedBytes)
      details.add(9, int64: offset + dictionaryBytes)
      if dictionaryBytes > 0 { details.add(11, int64: offset) }
      details.add(12, struct: statistics)
      var chunk = ThriftWriter()
      chunk.add(2, int64: 0)
      chunk.add(3, struct: details)
      return chunk
    }
  }
}
