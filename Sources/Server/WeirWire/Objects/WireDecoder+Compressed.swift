import WeirHost
import WeirLog
import WeirTables

extension WireDecoder {
  /// Reads a compressed vector: a header, and blocks that expand to the body of a plain vector.
  mutating func compressedVector() throws -> Vector {
    let size = try reader.count()
    _ = try reader.count()
    let (isLittleEndian, method, code) = try reader.withBytes(6) { ($0[1] & 1 == 1, $0[3], $0[4]) }
    let scale = try checkedScale(Int(try reader.number(Int16.self)), code)
    _ = try reader.number(Int32.self)
    let count = try reader.count()
    _ = try reader.number(Int32.self)
    guard size >= CompressedBlocks.countedHeaderBytes, !isExpanding else {
      throw reader.malformed("a compressed vector has an invalid header")
    }
    try reader.expect(size - CompressedBlocks.countedHeaderBytes)
    let blocks = CompressedBlocks(
      reader, try compression(method, code, count, isBigEndian: !isLittleEndian),
      bytes: size - CompressedBlocks.countedHeaderBytes)
    let outer = reader
    reader = WireReader(blocks, within: outer)
    reader.isBigEndian = method == 1 && !isLittleEndian
    isExpanding = true
    defer { (reader, isExpanding) = (outer, false) }
    let vector = try elements(code, count: count, scale: scale)
    guard !reader.hasBufferedBytes, try blocks.nextChunk().isEmpty else {
      throw outer.malformed("a compressed vector has more than its \(count) elements")
    }
    return vector
  }

  private func compression(
    _ method: UInt8, _ code: UInt8, _ count: Int, isBigEndian: Bool
  ) throws -> CompressedBlocks.Method {
    if method == 1 { return .lz4 }
    guard method == 2, let storage = ElementType(rawValue: code)?.storage, storage.isInteger, storage != .int8 else {
      throw KernelError.unsupported("Unsupported compression method \(method) for data type \(code)")
    }
    return .delta(DeltaOfDelta(width: storage.width, rowsLeft: count, isBigEndian: isBigEndian))
  }
}

/// Expands the blocks of a compressed vector one at a time.
private final class CompressedBlocks: WireSource {
  enum Method {
    case lz4
    case delta(DeltaOfDelta)
  }

  /// The part of the header that its size field includes.
  static let countedHeaderBytes = 20
  private static let expandedBytesMax = 65_536
  /// More than any method makes of the largest block.
  private static let blockBytesMax = 4 * expandedBytesMax

  private let reader: WireReader
  private var method: Method
  private var bytesLeft: Int
  private let expanded = UnsafeMutableRawBufferPointer.allocate(byteCount: expandedBytesMax, alignment: 8)

  init(_ reader: WireReader, _ method: Method, bytes: Int) {
    (self.reader, self.method, bytesLeft) = (reader, method, bytes)
  }

  deinit { expanded.deallocate() }

  func reserve(_ bytes: Int) throws { try reader.reserve(bytes) }

  func nextChunk() throws -> UnsafeRawBufferPointer {
    while bytesLeft > 0 {
      // The top bit is a mark, which the vendor's clients clear too.
      let length = Int(try reader.number(Int32.self) & Int32.max)
      guard length <= min(bytesLeft - 4, CompressedBlocks.blockBytesMax) else {
        throw reader.malformed("a compressed block of \(length) bytes is too long")
      }
      bytesLeft -= 4 + length
      guard let count = try reader.withBytes(length, { expand(UnsafeRawBufferPointer($0)) }) else {
        throw reader.malformed("a compressed block is invalid, or expands to more than 64 KiB")
      }
      try reader.charge(max(0, count - length))
      if count > 0 { return UnsafeRawBufferPointer(rebasing: expanded[..<count]) }
    }
    return UnsafeRawBufferPointer(start: nil, count: 0)
  }

  /// - Returns: the number of bytes; nil for an invalid block.
  private func expand(_ block: UnsafeRawBufferPointer) -> Int? {
    switch method {
    case .lz4: return LZ4Block.decompress(block, into: expanded)
    case .delta(var decoder):
      defer { method = .delta(decoder) }
      return decoder.expand(block, into: expanded)
    }
  }
}

/// Decodes integers that are stored as changes of their differences, in a stream of bits.
private struct DeltaOfDelta {
  /// The bytes of an element: 2, 4 or 8.
  let width: Int
  var rowsLeft: Int
  let isBigEndian: Bool

  /// The bits of a change, by the number of one-bits in its prefix.
  private static let changeBits = [0, 7, 9, 16, 32, 64]
  private static let nullPrefix = 6

  /// - Returns: the number of bytes written; nil for a block that ends inside of a value.
  mutating func expand(_ block: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) -> Int? {
    var bits = WordBits(block, isBigEndian: isBigEndian)
    let (null, rowsMax, width) = (Int64.min >> (64 - 8 * width), min(rowsLeft, target.count / width), width)
    var (value, delta, valueCount, rows) = (Int64(0), Int64(0), 0, 0)
    while rows < rowsMax, !bits.isAtEndMark {
      var isNull = false
      if valueCount < 2 {
        // The first value and the first difference are stored whole.
        isNull = bits.read(1) == 0
        if !isNull { (delta, valueCount) = (DeltaOfDelta.unzigzag(bits.read(8 * width)), valueCount + 1) }
      } else {
        var ones = 0
        while ones < DeltaOfDelta.nullPrefix, bits.read(1) == 1 { ones += 1 }
        isNull = ones == DeltaOfDelta.nullPrefix
        if !isNull, ones > 0 { delta &+= DeltaOfDelta.unzigzag(bits.read(DeltaOfDelta.changeBits[ones]) &+ 1) }
      }
      guard !bits.isOverrun else { return nil }
      if !isNull { value &+= delta }
      let element = isNull ? null : value
      switch width {
      case 2: target.storeBytes(of: Int16(truncatingIfNeeded: element), toByteOffset: rows * 2, as: Int16.self)
      case 4: target.storeBytes(of: Int32(truncatingIfNeeded: element), toByteOffset: rows * 4, as: Int32.self)
      default: target.storeBytes(of: element, toByteOffset: rows * 8, as: Int64.self)
      }
      rows += 1
    }
    rowsLeft -= rows
    return rows * width
  }

  private static func unzigzag(_ bits: UInt64) -> Int64 { Int64(bitPattern: bits >> 1) ^ -Int64(bits & 1) }
}

/// Reads bits from 64-bit words, the most significant bit first. Bits after the end read as zero.
private struct WordBits {
  private let block: UnsafeRawBufferPointer
  private let isBigEndian: Bool
  private var position = 0

  init(_ block: UnsafeRawBufferPointer, isBigEndian: Bool) { (self.block, self.isBigEndian) = (block, isBigEndian) }

  private var bitsLeft: Int { block.count / 8 * 64 - position }
  var isOverrun: Bool { bitsLeft < 0 }

  /// Whether only the end mark is left: `111110`, 64 one-bits and zeros.
  var isAtEndMark: Bool {
    guard bitsLeft < 3 * 64 else { return false }
    var rest = self
    return rest.read(6) == 0b111110 && rest.read(64) == .max && rest.read(64) == 0
  }

  /// - Precondition: `count` is from 1 to 64.
  mutating func read(_ count: Int) -> UInt64 {
    let (index, offset) = (position >> 6, position & 63)
    position += count
    var bits = word(index) << offset
    if offset + count > 64 { bits |= word(index + 1) >> (64 - offset) }
    return bits >> (64 - count)
  }

  private func word(_ index: Int) -> UInt64 {
    guard index < block.count / 8 else { return 0 }
    let word = block.loadUnaligned(fromByteOffset: index * 8, as: UInt64.self)
    return isBigEndian ? word.byteSwapped : word
  }
}
