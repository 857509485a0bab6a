import CKernels
import WeirHost
import WeirLog
import WeirTables

/// An immutable file of compressed columns, from which any rows can be read without the others.
///
/// Layout: the blocks of the first column, those of the second and so on, each followed by its checksum; the footer
/// with types, lengths and bounds of blocks and the owner's index; the footer's length and checksum; the mark
/// `weirseg1`. With the mark `weirseg2`, the footer also has a `SegmentDictionary` for each column of strings.
/// With `weirseg3`, it has these entries too, and `SegmentSummaries` before the index.
///
/// Other bytes may come before the first block, because a reader finds everything from the end.
///
/// Several threads may read at once.
package final class SegmentFile: Sendable {
  /// Where the bytes are.
  package enum Source: Sendable {
    /// Gives the open file for each read.
    case file(@Sendable () throws -> any OpenFile)
    case memory([UInt8])
  }

  /// The least and greatest value of a block of numbers or timestamps, rounded to doubles. Without any value they are
  /// the wrong way round, and infinite.
  package struct Bounds: Sendable {
    package let least: Double
    package let greatest: Double
    package let hasNull: Bool
  }

  private struct Column {
    let type: ElementType
    let scale: Int
    /// One more than there are blocks.
    let offsets: [Int]
    /// For each block; empty for types without bounds.
    let bounds: [Bounds]
    let dictionary: SegmentDictionary?
  }

  /// Rows of a block. Reading one row decodes so many.
  package static let blockRows = 1024
  private static let mark: FormatMark = "weirseg1"
  private static let markWithDictionaries: FormatMark = "weirseg2"
  private static let markWithSummaries: FormatMark = "weirseg3"
  private static let trailerBytes = 16

  private let source: Source
  private let path: String
  private let columns: [Column]
  package let rowCount: Int
  /// Nil for a file that was written without them.
  package let summaries: SegmentSummaries?
  /// The owner's bytes, and their location for errors.
  package let index: (bytes: [UInt8], place: FilePlace)
  /// The checksum of the footer, which identifies the file.
  package let checksum: UInt32

  package var columnTypes: [ElementType] { columns.map(\.type) }

  /// The memory of the dictionaries.
  package var dictionaryBytes: Int { columns.reduce(0) { $0 + ($1.dictionary?.texts.byteCount ?? 0) } }

  // MARK: Writing

  /// The bytes of a file, in pieces.
  /// - Parameters:
  ///   - columns: of a fixed width, or strings.
  ///   - rows: the rows of the columns that the file has, in its order.
  ///   - borders: the ascending rows of the file at which a stretch has to begin; nil for a file without summaries.
  package static func encode(
    _ columns: [Vector], rows: [Int], borders: [Int]? = nil, index: [UInt8], threads: any Threads
  ) throws -> [[UInt8]] {
    let starts: [Int]? = borders.map { SegmentSummaries.starts(rowCount: rows.count, borders: $0) }
    var encoded = [EncodedBlocks](repeating: EncodedBlocks(), count: columns.count)
    try encoded.withUnsafeMutableBufferPointer { encoded in
      let results = encoded.baseAddress
      try threads.forEachParallel(columns.count) { results?[$0] = try blocks(of: columns[$0], rows, starts) }
    }
    let hasDictionaries = starts != nil || encoded.contains { $0.dictionary != nil }
    var footer = ByteEncoder()
    footer.add(UInt64(rows.count))
    footer.add(UInt32(columns.count))
    for (column, blocks) in zip(columns, encoded) {
      footer.add(column.type.rawValue)
      footer.add(UInt8(column.scale))
      for (start, end) in zip([0] + blocks.ends, blocks.ends) { footer.add(UInt32(end - start)) }
      for bounds in blocks.bounds {
        footer.add(bounds.least.bitPattern)
        footer.add(bounds.greatest.bitPattern)
        footer.add(UInt8(bounds.hasNull ? 1 : 0))
      }
      if hasDictionaries, column.type.storage == .string { footer.add(blocks.dictionary ?? SegmentDictionary.absent) }
    }
    if let starts { SegmentSummaries.encode(starts: starts, columns: encoded.map(\.summaries), into: &footer) }
    footer.add(index)
    var trailer = ByteEncoder()
    trailer.add(UInt32(footer.bytes.count))
    trailer.add(Checksum.of(footer.bytes))
    trailer.add((starts != nil ? markWithSummaries : hasDictionaries ? markWithDictionaries : mark).bytes)
    return encoded.map(\.encoder.bytes) + [footer.bytes + trailer.bytes]
  }

  private struct EncodedBlocks {
    var encoder = ByteEncoder()
    var ends: [Int] = []
    var bounds: [Bounds] = []
    /// The entry of a `SegmentDictionary`.
    var dictionary: [UInt8]?
    /// The entry in `SegmentSummaries`.
    var summaries: [UInt8] = []

    mutating func add(_ values: Vector) throws {
      try ColumnBlock.encode(values, into: &encoder)
      let start = ends.last ?? 0
      let sum = encoder.bytes.withUnsafeBytes { Checksum.of(UnsafeRawBufferPointer(rebasing: $0[start...])) }
      encoder.add(sum)
      ends.append(encoder.bytes.count)
    }
  }

  private static func hasBounds(_ type: ElementType) -> Bool {
    type.isIntegerLike || type.isFloating || type.isTemporal
  }

  private static func bounds(of values: Vector) throws -> Bounds {
    let doubles = try values.doubles()
    let range = withExtendedLifetime(doubles) { weir_range_of_doubles(doubles.pointer(Double.self), doubles.count) }
    return Bounds(least: range.least, greatest: range.greatest, hasNull: range.missing > 0)
  }

  /// - Parameter starts: those of the stretches; nil without summaries.
  private static func blocks(of column: Vector, _ rows: [Int], _ starts: [Int]?) throws -> EncodedBlocks {
    var builder: SummaryBuilder? = starts.map { SummaryBuilder(column.type, starts: $0) }
    if let strings = column as? StringVector {
      builder?.add(strings, rows: rows)
      var coded = EncodedBlocks(summaries: try builder?.encoded() ?? [])
      let dictionary = try SegmentDictionary.encode(strings, rows: rows) { try coded.add($0) }
      coded.dictionary = dictionary
      if dictionary != nil { return coded }
    }
    var blocks = EncodedBlocks()
    try rows.withUnsafeBufferPointer { rows in
      for first in stride(from: 0, to: rows.count, by: blockRows) {
        let own = UnsafeBufferPointer(rebasing: rows[first..<min(first + blockRows, rows.count)])
        let values = try column.gather(own, SerialThreads())
        try blocks.add(values)
        let known: Bounds? = try builder?.add(block: values)
        if hasBounds(column.type) { blocks.bounds.append(try known ?? bounds(of: values)) }
      }
    }
    blocks.summaries = try builder?.encoded() ?? []
    return blocks
  }

  // MARK: Opening

  /// Reads the footer.
  /// - Throws: `.io` for a damaged file, naming it and the byte.
  package init(_ source: Source, path: String) throws {
    (self.source, self.path) = (source, path)
    let size: Int
    switch source {
    case .file(let file): size = try onDisk { try file().size() }
    case .memory(let bytes): size = bytes.count
    }
    let end = size - Self.trailerBytes
    let (length, checksum, version) = try Self.reading(end..<size, of: source, path) { trailer in
      let (length, checksum) = (Int(try trailer.number(UInt32.self)), try trailer.number(UInt32.self))
      let (place, mark) = (trailer.next, try trailer.rest())
      let version: Int =
        mark.elementsEqual(Self.mark.bytes) ? 1 : mark.elementsEqual(Self.markWithDictionaries.bytes) ? 2 : 3
      guard try version < 3 || Self.markWithSummaries.matches(mark, in: path) else {
        throw place.damaged("it does not end as a segment does")
      }
      return (length, checksum, version)
    }
    self.checksum = checksum
    (rowCount, columns, summaries, index) = try Self.reading(end - length..<end, of: source, path) { decoder in
      var (whole, offset) = (decoder, 0)
      guard Checksum.of(try whole.rest()) == checksum else { throw decoder.next.damaged("its checksum differs") }
      let rowCount = try decoder.count()
      let columns = try (0..<decoder.number(UInt32.self)).map { _ in
        let place = decoder.next
        guard let type = ElementType(rawValue: try decoder.number()) else {
          throw place.damaged("there is no such type")
        }
        let scale = Int(try decoder.number(UInt8.self))
        var offsets = [offset]
        for _ in stride(from: 0, to: rowCount, by: Self.blockRows) {
          offset += Int(try decoder.run(4).loadUnaligned(as: UInt32.self))
          offsets.append(offset)
        }
        let bounds = try offsets.dropFirst(Self.hasBounds(type) ? 1 : .max).map { _ in
          let bytes = try decoder.run(17)
          return Bounds(
            least: bytes.loadUnaligned(as: Double.self),
            greatest: bytes.loadUnaligned(fromByteOffset: 8, as: Double.self),
            hasNull: bytes[16] == 1)
        }
        let dictionary = version > 1 && type.storage == .string ? try SegmentDictionary(&decoder) : nil
        return Column(type: type, scale: scale, offsets: offsets, bounds: bounds, dictionary: dictionary)
      }
      let summaries: SegmentSummaries? =
        version < 3
        ? nil : try SegmentSummaries(&decoder, rowCount: rowCount, types: columns.map { ($0.type, $0.scale) })
      let (place, start) = (decoder.next, end - length - offset)
      guard start >= 0 else { throw FilePlace(path).damaged("it is too short for its blocks") }
      let placed = columns.map {
        Column(
          type: $0.type, scale: $0.scale, offsets: $0.offsets.map { $0 + start }, bounds: $0.bounds,
          dictionary: $0.dictionary)
      }
      return (rowCount, placed, summaries, (Array(try decoder.rest()), place))
    }
  }

  private static func reading<Value>(
    _ range: Range<Int>, of source: Source, _ path: String, _ body: (inout ByteDecoder) throws -> Value
  ) throws -> Value {
    let place = FilePlace(path, max(0, range.lowerBound))
    func decode(_ bytes: UnsafeRawBufferPointer) throws -> Value {
      var decoder = ByteDecoder(bytes, at: place)
      return try body(&decoder)
    }
    guard range.lowerBound >= 0 else { throw place.damaged("it is too short for a segment") }
    switch source {
    case .memory(let bytes):
      return try bytes.withUnsafeBytes { try decode(UnsafeRawBufferPointer(rebasing: $0[range])) }
    case .file(let file):
      let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: range.count, alignment: 16)
      defer { buffer.deallocate() }
      let count = try onDisk { try file().read(into: buffer, at: range.lowerBound) }
      guard count == range.count else { throw (place + count).damaged("it ends too early") }
      return try decode(UnsafeRawBufferPointer(buffer))
    }
  }

  // MARK: Reading

  /// Nil for a column of strings, decimals and other types without bounds.
  package func bounds(column: Int, block: Int) -> Bounds? {
    columns[column].bounds.isEmpty ? nil : columns[column].bounds[block]
  }

  /// Some rows of a column.
  /// - Parameters:
  ///   - ranges: ascending.
  ///   - isWidened: whether integers may come as LONG, and FLOAT as DOUBLE, which saves a pass.
  /// - Throws: `.io` for a damaged block.
  package func read(column index: Int, rows ranges: [Range<Int>], isWidened: Bool = false) throws -> Vector {
    let column = columns[index]
    let count = ranges.reduce(0) { $0 + $1.count }
    let storage = column.dictionary == nil ? column.type.storage : .int64
    if storage == .string {
      let (references, arena) = (try FixedVector(.long, count: count), StringArena())
      var target = references.pointer(UInt64.self)
      try forEachBlock(of: column, ranges) { block, count, wanted in
        for rows in wanted {
          var own = block
          try ColumnBlock.decodeStrings(&own, count: count, rows: rows, to: arena, references: target)
          target += rows.count
        }
      }
      return StringVector(column.type, references: references, arena: arena)
    }
    let decoded = ColumnBlock.decodedStorage(of: storage)
    let type = decoded == column.type.storage ? column.type : decoded == .int64 ? .long : .double
    let result = try FixedVector(type, count: count, scale: column.scale)
    let scratch = UnsafeMutableRawPointer.allocate(byteCount: Self.blockRows * decoded.width, alignment: 16)
    defer { scratch.deallocate() }
    var target = result.raw
    try forEachBlock(of: column, ranges) { block, count, wanted in
      let isWhole = wanted.reduce(0) { $0 + $1.count } == count
      try ColumnBlock.decode(&block, storage, count: count, into: isWhole ? target : scratch)
      for rows in wanted {
        if !isWhole {
          target.copyMemory(from: scratch + rows.lowerBound * decoded.width, byteCount: rows.count * decoded.width)
        }
        target += rows.count * decoded.width
      }
    }
    if let dictionary = column.dictionary { return try dictionary.strings(column.type, consuming: result, in: path) }
    return isWidened || type == column.type ? result : try result.cast(to: column.type)
  }

  /// Verifies the checksum of every block, or of those with some rows.
  /// - Throws: `.io` for a damaged block.
  package func verify(rows: Range<Int>? = nil) throws {
    for column in columns {
      try forEachBlock(of: column, [rows ?? 0..<rowCount]) { _, _, _ in try Interruption.check() }
    }
  }

  /// Calls `body` with each block that has wanted rows, its row count, and those rows counted from its start.
  private func forEachBlock(
    of column: Column, _ ranges: [Range<Int>], _ body: (inout ByteDecoder, Int, ArraySlice<Range<Int>>) throws -> Void
  ) throws {
    var (blocks, parts): ([(number: Int, firstPart: Int)], [Range<Int>]) = ([], [])
    for range in ranges {
      var row = range.lowerBound
      while row < range.upperBound {
        let (number, start) = (row / Self.blockRows, row / Self.blockRows * Self.blockRows)
        let end = min(range.upperBound, start + Self.blockRows)
        if blocks.last?.number == number, parts[parts.count - 1].upperBound == row - start {
          parts[parts.count - 1] = parts[parts.count - 1].lowerBound..<end - start
        } else {
          if blocks.last?.number != number { blocks.append((number, parts.count)) }
          parts.append(row - start..<end - start)
        }
        row = end
      }
    }
    var first = 0
    while first < blocks.count {
      // Neighbouring blocks are read by one call of the system.
      var end = first + 1
      while end < blocks.count, end - first < 64, blocks[end].number == blocks[end - 1].number + 1 { end += 1 }
      let bytes = column.offsets[blocks[first].number]..<column.offsets[blocks[end - 1].number + 1]
      try Self.reading(bytes, of: source, path) { decoder in
        for index in first..<end {
          let (number, place) = (blocks[index].number, decoder.next)
          let bytes = try decoder.run(column.offsets[number + 1] - column.offsets[number] - 4)
          guard try Checksum.of(bytes) == decoder.run(4).loadUnaligned(as: UInt32.self) else {
            throw place.damaged("the checksum of a block differs")
          }
          var block = ByteDecoder(bytes, at: place)
          let last = index + 1 < blocks.count ? blocks[index + 1].firstPart : parts.count
          try body(
            &block, min(Self.blockRows, rowCount - number * Self.blockRows), parts[blocks[index].firstPart..<last])
        }
      }
      first = end
    }
  }
}
