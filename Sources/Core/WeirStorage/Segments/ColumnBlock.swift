import CKernels
import WeirLog
import WeirTables

/// The encoding of some consecutive elements of a column.
///
/// Integers and timestamps are bit-packed. Floating-point numbers with few decimal digits are stored as scaled integers
/// (the idea of ALP, Afroozeh et al. 2023), with exceptions for the others. Everything else is compressed by LZ4.
enum ColumnBlock {
  private enum Kind: UInt8 { case integers = 1, decimals, bytes, compressedBytes }

  private static let powersOfTen: [Double] = [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12]

  /// The type in which `decode` writes the elements of a fixed width.
  static func decodedStorage(of storage: Storage) -> Storage {
    switch storage {
    case .int8, .int16, .int32: .int64
    case .float: .double
    default: storage
    }
  }

  // MARK: Encoding

  /// - Parameter period: allows `PatchedIntegers`, which the format of the file has to know.
  /// - Precondition: at most 65,535 elements, of a fixed width or strings.
  static func encode(_ values: Vector, period: Int? = nil, into encoder: inout ByteEncoder) throws {
    assert(values.count <= UInt16.max, "a block has too many elements")
    if let strings = values as? StringVector { return add(bytes(of: strings), to: &encoder) }
    switch decodedStorage(of: values.storage) {
    case .int64:
      let integers = try values.longs()
      encoder.add(Kind.integers.rawValue)
      withExtendedLifetime(integers) {
        let numbers = UnsafeBufferPointer<Int64>(start: integers.pointer(), count: integers.count)
        PackedIntegers.encode(numbers, period: period, into: &encoder)
      }
    case .double:
      let doubles = try values.doubles()
      withExtendedLifetime(doubles) {
        let numbers = UnsafeBufferPointer<Double>(start: doubles.pointer(), count: doubles.count)
        if !addDecimals(numbers, isFloat: values.storage == .float, period: period, to: &encoder) {
          add(Array(UnsafeRawBufferPointer(numbers)), to: &encoder)
        }
      }
    default:
      add(Array(UnsafeRawBufferPointer(start: values.raw, count: values.count * values.storage.width)), to: &encoder)
    }
  }

  /// The length of each string plus one, 0 for null, and then the bytes of all.
  private static func bytes(of strings: StringVector) -> [UInt8] {
    var encoder = ByteEncoder()
    for row in 0..<strings.count { encoder.add(strings.isNull(at: row) ? 0 : UInt32(strings.bytes(at: row).count + 1)) }
    for row in 0..<strings.count { encoder.add(UnsafeRawBufferPointer(strings.bytes(at: row))) }
    return encoder.bytes
  }

  private static func add(_ bytes: [UInt8], to encoder: inout ByteEncoder) {
    let compressed = bytes.withUnsafeBytes(LZ4Block.compress)
    encoder.add((compressed == nil ? Kind.bytes : .compressedBytes).rawValue)
    encoder.add(UInt32(bytes.count))
    encoder.add(compressed ?? bytes)
  }

  /// - Returns: false, with nothing added, when more than an eighth of the numbers have too many digits.
  private static func addDecimals(
    _ values: UnsafeBufferPointer<Double>, isFloat: Bool, period: Int?, to encoder: inout ByteEncoder
  ) -> Bool {
    // In lists the step is one more than a multiple of their length, so that the sample has all their positions.
    let (step, length) = (values.count / 32, period ?? 1)
    let sample = stride(from: 0, to: values.count, by: length > step ? max(1, step) : step - (step - 1) % length)
    let digits = sample.compactMap { row in
      var (value, units) = (values[row], Int64(0))
      return powersOfTen.firstIndex { weir_numbers_to_units(&value, 1, $0, isFloat, &units) == 0 }
    }
    guard let digits = digits.max() else { return false }
    var exceptionCount = 0
    let integers = [Int64].build(values.count) {
      exceptionCount = weir_numbers_to_units(
        values.baseAddress, values.count, powersOfTen[digits], isFloat, $0.baseAddress)
    }
    guard exceptionCount <= values.count / 8 else { return false }
    let exceptions = exceptionCount == 0 ? [] : values.indices.filter { integers[$0].isNull && values[$0] != .null }
    encoder.add(Kind.decimals.rawValue)
    encoder.add(UInt8(digits))
    integers.withUnsafeBufferPointer { PackedIntegers.encode($0, period: period, into: &encoder) }
    for row in exceptions {
      encoder.add(UInt16(row))
      encoder.add(values[row].bitPattern)
    }
    return true
  }

  // MARK: Decoding

  /// Writes the elements of a block of a fixed width, in their `decodedStorage`.
  /// - Throws: `.io` for bytes that `encode` did not write.
  static func decode(
    _ decoder: inout ByteDecoder, _ storage: Storage, count: Int, into target: UnsafeMutableRawPointer
  ) throws {
    let place = decoder.next
    let (kind, decoded) = (Kind(rawValue: try decoder.run(1)[0]), decodedStorage(of: storage))
    switch kind {
    case .integers where decoded == .int64:
      try PackedIntegers.decodeAny(&decoder, count: count, into: target.assumingMemoryBound(to: Int64.self))
    case .decimals where decoded == .double:
      try decodeDecimals(&decoder, isFloat: storage == .float, count: count, into: target)
    default:
      let bytes = try bytes(&decoder, kind, at: place)
      guard bytes.count == count * decoded.width else { throw place.damaged("a block has another length") }
      target.copyMemory(from: bytes, byteCount: bytes.count)
    }
  }

  private static func decodeDecimals(
    _ decoder: inout ByteDecoder, isFloat: Bool, count: Int, into target: UnsafeMutableRawPointer
  ) throws {
    let place = decoder.next
    let digits = Int(try decoder.run(1)[0])
    guard digits < powersOfTen.count else { throw place.damaged("a block has too many digits") }
    let words = target.assumingMemoryBound(to: Int64.self)
    try PackedIntegers.decodeAny(&decoder, count: count, into: words)
    weir_units_to_numbers(words, count, powersOfTen[digits], isFloat)
    while !decoder.isAtEnd {
      let exception = try decoder.run(10)
      let row = Int(exception.loadUnaligned(as: UInt16.self))
      guard row < count else { throw place.damaged("an exception lies outside of its block") }
      words[row] = exception.loadUnaligned(fromByteOffset: 2, as: Int64.self)
    }
  }

  /// Copies some strings of a block into an arena, and writes their references.
  static func decodeStrings(
    _ decoder: inout ByteDecoder, count: Int, rows: Range<Int>, to arena: StringArena,
    references: UnsafeMutablePointer<UInt64>
  ) throws {
    let place = decoder.next
    try bytes(&decoder, Kind(rawValue: try decoder.number()), at: place).withUnsafeBytes { bytes in
      var strings = ByteDecoder(bytes, at: place)
      let sizes = try strings.run(count * 4)
      /// One more than the length of a string; 0 for null.
      func size(_ row: Int) -> Int { Int(sizes.loadUnaligned(fromByteOffset: row &* 4, as: UInt32.self)) }
      func length(_ rows: Range<Int>) -> Int { rows.reduce(0) { $0 &+ max(0, size($1) &- 1) } }
      _ = try strings.run(length(0..<rows.lowerBound))
      // All strings are copied at once, unless that is more than the arena takes at a time.
      let step = length(rows) <= StringReference.lengthMax ? max(1, rows.count) : 1
      for first in stride(from: rows.lowerBound, to: rows.upperBound, by: step) {
        var offset = try arena.add(try strings.run(length(first..<first + step)).assumingMemoryBound(to: UInt8.self))
          .offset
        for row in first..<first + step {
          let length = size(row) &- 1
          references[row &- rows.lowerBound] =
            length > 0
            ? StringReference(offset: offset, length: length).bits : length == 0 ? StringReference.emptyText.bits : 0
          offset &+= max(0, length)
        }
      }
    }
  }

  private static func bytes(_ decoder: inout ByteDecoder, _ kind: Kind?, at place: FilePlace) throws -> [UInt8] {
    guard kind == .bytes || kind == .compressedBytes else { throw place.damaged("there is no such kind of block") }
    let count = Int(try decoder.number(UInt32.self))
    if kind == .bytes { return Array(try decoder.run(count)) }
    let block = try decoder.rest()
    guard count <= 255 * block.count else { throw place.damaged("a block has another length") }
    return try LZ4Block.decompress(block, count: count, at: place)
  }
}
