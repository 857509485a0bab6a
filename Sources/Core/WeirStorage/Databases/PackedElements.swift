import CKernels
import WeirHost
import WeirLog
import WeirTables

/// Encodes at most `PackedColumn.blockRows` elements of a fixed width, and decodes them in their own width.
///
/// Numbers are one `ColumnBlock`. An element of 16 bytes is cut into two words, and each of them is such a block; or
/// the elements are compressed whole, if that is smaller. A byte before them tells which.
///
///     let elements = PackedElements(.uuid)
///     let block = try elements?.encoded(column.raw, count: 4096, period: 1)
struct PackedElements {
  private enum WideForm: UInt8 { case whole = 1, integerHalves, doubleHalves }

  /// The type in which the elements are encoded.
  let plain: ElementType
  private let hasDoubleHalves: Bool

  /// - Returns: nil for a type without an encoding. Symbols and strings are encoded as their codes.
  init?(_ type: ElementType) {
    switch type.storage {
    case .int8: plain = .char
    case .int16: plain = .short
    case .int32, .symbol, .string: plain = .int
    case .int64: plain = .long
    case .float: plain = .float
    case .double: plain = .double
    case .wide: plain = .int128
    case .any, .array: return nil
    }
    hasDoubleHalves = type == .complex || type == .point
  }

  var width: Int { plain.storage.width }

  // MARK: Encoding

  /// - Parameter period: as for `ColumnBlock.encode`.
  /// - Returns: the block, and the elements in their `ColumnBlock.decodedStorage`. Nil for a block that does not give
  ///   its bits back, as for a FLOAT that is no number.
  func encoded(_ source: UnsafeRawPointer, count: Int, period: Int?) throws -> (bytes: [UInt8], values: Vector)? {
    let own: FixedVector = try FixedVector(plain, count: count)
    own.raw.copyMemory(from: source, byteCount: count * width)
    let values: Vector = plain.isFloating || width == 16 ? own : try own.longs()
    var block: ByteEncoder = ByteEncoder()
    if width == 16 {
      block = try encoded(wide: own, period: period)
    } else {
      try ColumnBlock.encode(values, period: period, into: &block)
    }
    let decoded: FixedVector = try FixedVector(plain, count: count)
    try block.bytes.withUnsafeBytes { try decode($0, at: FilePlace(""), count: count, into: decoded.raw) }
    return withExtendedLifetime(decoded) { memcmp(source, decoded.raw, count * width) == 0 }
      ? (block.bytes, values) : nil
  }

  private func encoded(wide values: FixedVector, period: Int?) throws -> ByteEncoder {
    defer { withExtendedLifetime(values) {} }
    var halves: ByteEncoder = ByteEncoder()
    halves.add((hasDoubleHalves ? WideForm.doubleHalves : .integerHalves).rawValue)
    let half: FixedVector = try FixedVector(hasDoubleHalves ? .double : .long, count: values.count)
    let (source, target) = (values.raw.assumingMemoryBound(to: Int64.self), half.pointer(Int64.self))
    for side in 0..<2 {
      for index in 0..<values.count { target[index] = source[2 &* index &+ side] }
      var part: ByteEncoder = ByteEncoder()
      try ColumnBlock.encode(half, period: period, into: &part)
      halves.add(part: part.bytes)
    }
    // LZ4 is slower, and seldom better than two bytes for an element.
    guard halves.bytes.count > 2 * values.count else { return halves }
    var whole: ByteEncoder = ByteEncoder()
    whole.add(WideForm.whole.rawValue)
    try ColumnBlock.encode(values, into: &whole)
    return whole.bytes.count < halves.bytes.count ? whole : halves
  }

  // MARK: Decoding

  /// - Throws: `.io` for bytes that `encoded` did not return.
  func decode(
    _ bytes: UnsafeRawBufferPointer, at place: FilePlace, count: Int, into target: UnsafeMutableRawPointer
  ) throws {
    var decoder: ByteDecoder = ByteDecoder(bytes, at: place)
    if width == 8 { return try ColumnBlock.decode(&decoder, plain.storage, count: count, into: target) }
    let words: FixedVector = try FixedVector(plain == .float ? .double : .long, count: count)
    defer { withExtendedLifetime(words) {} }
    let source: UnsafeMutablePointer<Int64> = words.pointer(Int64.self)
    guard width < 16 else { return try decodeWide(&decoder, count: count, through: source, into: target) }
    try ColumnBlock.decode(&decoder, plain.storage, count: count, into: source)
    guard plain == .int else {
      let narrow: Vector = try words.cast(to: plain)
      return withExtendedLifetime(narrow) { target.copyMemory(from: narrow.raw, byteCount: count * width) }
    }
    // The sign bit of the word makes a null of a null, and changes no other INT.
    let integers: UnsafeMutablePointer<Int32> = target.assumingMemoryBound(to: Int32.self)
    for index in 0..<count {
      integers[index] = Int32(truncatingIfNeeded: source[index]) | Int32(truncatingIfNeeded: source[index] >> 32) & .min
    }
  }

  private func decodeWide(
    _ decoder: inout ByteDecoder, count: Int, through half: UnsafeMutablePointer<Int64>,
    into target: UnsafeMutableRawPointer
  ) throws {
    let place: FilePlace = decoder.next
    guard let form = WideForm(rawValue: try decoder.run(1)[0]) else {
      throw place.damaged("there is no such kind of block")
    }
    if form == .whole { return try ColumnBlock.decode(&decoder, .wide, count: count, into: target) }
    let words: UnsafeMutablePointer<Int64> = target.assumingMemoryBound(to: Int64.self)
    for side in 0..<2 {
      let (bytes, start) = try decoder.part()
      var part: ByteDecoder = ByteDecoder(bytes, at: start)
      try ColumnBlock.decode(&part, form == .doubleHalves ? .double : .int64, count: count, into: half)
      for index in 0..<count { words[2 &* index &+ side] = half[index] }
    }
  }
}

extension ByteEncoder {
  /// Adds bytes after their length.
  mutating func add(part: [UInt8]) {
    add(UInt32(part.count))
    add(part)
  }
}

extension ByteDecoder {
  /// The bytes of `ByteEncoder.add(part:)`.
  mutating func part() throws -> (bytes: UnsafeRawBufferPointer, place: FilePlace) {
    let count: Int = Int(try run(4).loadUnaligned(as: UInt32.self))
    let place: FilePlace = next
    return (try run(count), place)
  }
}
