import CKernels
import WeirHost
import WeirLog
import WeirTables

/// The footer of a file with one column in blocks, in the encodings of time-series segments: `weircol2`.
///
/// The file has the blocks, the strings of a SYMBOL column, the footer, and the trailer of `ColumnFile`. The footer has
/// type, scale and number of rows, and for each block its end, its checksum and the range of its values.
///
/// A column of strings has the mark `weircol3`. Its blocks have codes, and the sections after them `PackedTexts`.
///
///     let column = try PackedColumn(file, path, identity: identity)
///     let values = try column?.values(in: [0..<PackedColumn.blockRows], of: file, strings: nil)
struct PackedColumn: Sendable {
  /// A block, or the strings of the symbols.
  struct Section: Sendable {
    let end: Int
    let checksum: UInt32
    /// The least and the greatest `OrderKey`, or code of a symbol. All of `Int64` where they are unknown.
    let range: ClosedRange<Int64>
  }

  static let blockRows = 4096
  static let magic: FormatMark = "weircol2"
  static let magicOfTexts: FormatMark = "weircol3"

  let path: String
  let type: ElementType
  let scale: Int
  let count: Int
  /// The blocks, and after them at least one section of strings, which is empty for numbers.
  private let sections: [Section]

  var blocks: ArraySlice<Section> { sections.prefix((count - 1) / PackedColumn.blockRows + 1) }

  /// The type in which the elements of a storage are encoded; nil for those that stay in their memory layout.
  private static func plainType(_ storage: Storage) -> ElementType? {
    switch storage {
    case .int8: .char
    case .int16: .short
    case .int32, .symbol, .string: .int
    case .int64: .long
    case .float: .float
    case .double: .double
    case .wide, .any, .array: nil
    }
  }

  // MARK: Writing

  /// The bytes of a file with a column, and their identity.
  /// - Returns: nil for a short column, a type without an encoding, and values that do not shrink by a quarter.
  static func encoded(_ column: Vector) throws -> (bytes: [UInt8], identity: ColumnFile.Identity)? {
    guard column.count >= blockRows, column.type != .void, let plain = plainType(column.storage) else { return nil }
    let texts = try (column as? StringVector).flatMap { try PackedTexts($0) }
    guard column.storage != .string || texts != nil else { return nil }
    let encoded = try EncodedColumn(texts?.codes ?? column)
    let (width, storedWidth) = (plain.storage.width, column.storage.width)
    var (file, footer) = (ByteEncoder(), ByteEncoder())
    footer.add(column.type.rawValue)
    footer.add(Int16(column.scale))
    footer.add(UInt64(column.count))
    func add(_ bytes: [UInt8], _ range: ClosedRange<Int64>) throws {
      try file.bytes.checkRoom(toAppend: bytes.count)
      file.add(bytes)
      footer.add(UInt64(file.bytes.count))
      footer.add(Checksum.of(bytes))
      footer.add(range.lowerBound)
      footer.add(range.upperBound)
    }
    let decoded = try FixedVector(plain, count: blockRows)
    for first in stride(from: 0, to: column.count, by: blockRows) {
      try Interruption.check()
      let values = try FixedVector(plain, count: min(blockRows, column.count - first))
      encoded.withSection(0) { memory in
        guard let start = memory.baseAddress else { return }
        values.raw.copyMemory(from: start + first * width, byteCount: values.count * width)
      }
      let wide = plain.isFloating ? values : try values.longs()
      var block = ByteEncoder()
      try ColumnBlock.encode(wide, into: &block)
      // A block that does not give its bits back, as for a FLOAT that is no number, keeps the column unpacked.
      try block.bytes.withUnsafeBytes {
        try decode($0, at: FilePlace(""), plain, count: values.count, into: decoded.raw)
      }
      guard withExtendedLifetime((values, decoded), { memcmp(values.raw, decoded.raw, values.count * width) == 0 }),
        (file.bytes.count + block.bytes.count) * 4 <= (first + 4 * blockRows) * storedWidth * 3
      else { return nil }
      try add(block.bytes, plain.isFloating ? range(ofDoubles: try wide.doubles()) : range(of: wide))
    }
    try texts?.forEachSection(add)
    guard file.bytes.count * 4 <= (column.count * storedWidth + (texts?.bytesOfRows ?? 0)) * 3 else { return nil }
    if texts == nil { try add(column.storage == .symbol ? encoded.withSection(1) { Array($0) } : [], .min ... .max) }
    let (trailer, identity) = ColumnFile.closing(footer, with: texts == nil ? magic : magicOfTexts)
    file.add(trailer)
    return (file.bytes, identity)
  }

  private static func range(of integers: Vector) -> ClosedRange<Int64> {
    let range = withExtendedLifetime(integers) { weir_range_of_integers(integers.pointer(Int64.self), integers.count) }
    guard range.missing < integers.count else { return .null ... .null }
    return (range.missing > 0 ? .null : range.least)...range.greatest
  }

  private static func range(ofDoubles doubles: Vector) -> ClosedRange<Int64> {
    defer { withExtendedLifetime(doubles) {} }
    let values = UnsafeBufferPointer(start: doubles.pointer(Double.self), count: doubles.count)
    let range = weir_range_of_doubles(values.baseAddress, values.count)
    guard range.missing > 0 else { return OrderKey.of(range.least)...OrderKey.of(range.greatest) }
    guard !values.contains(where: { $0.isNaN }) else { return .min ... .max }
    return .null...(range.missing < values.count ? OrderKey.of(range.greatest) : .null)
  }

  // MARK: Reading

  /// Reads the footer of a file.
  /// - Returns: nil for a file in the memory layout, `weircol1`.
  /// - Throws: `.io` for a missing or damaged file, and for a newer format.
  init?(_ file: MappedFile, _ path: String, identity: ColumnFile.Identity?) throws {
    defer { withExtendedLifetime(file) {} }
    guard !file.bytes.suffix(ColumnFile.magic.bytes.count).elementsEqual(ColumnFile.magic.bytes) else { return nil }
    let hasTexts = !file.bytes.suffix(PackedColumn.magic.bytes.count).elementsEqual(PackedColumn.magic.bytes)
    let mark = hasTexts ? PackedColumn.magicOfTexts : PackedColumn.magic
    let (footer, start) = try ColumnFile.footer(of: file.bytes, path, identity, endingIn: mark)
    var decoder = ByteDecoder(footer, at: start)
    let number = try decoder.number(UInt8.self)
    guard let type = ElementType(rawValue: number), PackedColumn.plainType(type.storage) != nil else {
      throw start.newer("the unknown type \(number)")
    }
    guard hasTexts == (type.storage == .string) else { throw start.damaged("its mark is not that of \(type.name)") }
    self.path = path
    self.type = type
    scale = Int(try decoder.number(Int16.self))
    count = try decoder.count()
    var sections: [Section] = []
    while !decoder.isAtEnd {
      let entry = try decoder.run(28)
      let end = entry.loadUnaligned(as: Int.self)
      let least = entry.loadUnaligned(fromByteOffset: 12, as: Int64.self)
      let greatest = entry.loadUnaligned(fromByteOffset: 20, as: Int64.self)
      guard end >= sections.last?.end ?? 0, least <= greatest else {
        throw start.damaged("its blocks are out of order")
      }
      sections.append(
        Section(end: end, checksum: entry.loadUnaligned(fromByteOffset: 8, as: UInt32.self), range: least...greatest))
    }
    let others = sections.count - ((count - 1) / PackedColumn.blockRows + 1)
    guard count > 0, others == 1 || hasTexts && others > 1, sections.last?.end == start.offset else {
      throw start.damaged("its blocks are not those of \(count) rows")
    }
    self.sections = sections
    let codes = hasTexts ? sections.suffix(others).map(\.range) : []
    guard codes.map(\.lowerBound) == ([0] + codes.map(\.upperBound)).dropLast(), codes.last?.upperBound ?? 0 <= count
    else { throw start.damaged("its strings are out of order") }
  }

  /// The bytes of a section.
  /// - Throws: `.io` when their checksum differs.
  private func bytes(_ index: Int, of file: MappedFile) throws -> (bytes: UnsafeRawBufferPointer, place: FilePlace) {
    let (start, section) = (index == 0 ? 0 : sections[index - 1].end, sections[index])
    let place = FilePlace(path, start)
    guard section.end <= file.bytes.count else { throw place.damaged("it is shorter than its footer says") }
    let bytes = UnsafeRawBufferPointer(rebasing: file.bytes[start..<section.end])
    guard Checksum.of(bytes) == section.checksum else {
      throw place.damaged("the checksum of the bytes from there on differs")
    }
    return (bytes, place)
  }

  /// - Throws: `.io` for a section whose checksum differs.
  func verify(_ file: MappedFile) throws {
    for index in sections.indices {
      try Interruption.check()
      _ = try bytes(index, of: file)
    }
  }

  /// The strings that the codes of the column stand for, as a column without rows.
  func strings(_ file: MappedFile) throws -> Vector {
    guard type == .symbol else { return try dictionary(Array(textSections), file).texts.slice(0, 0) }
    let symbols = try SymbolVector(count: 0)
    let (bytes, place) = try bytes(sections.count - 1, of: file)
    try withExtendedLifetime(file) { try SymbolStrings.decode(bytes, at: place, into: symbols.dictionary) }
    return symbols
  }

  /// The indices of the sections of `PackedTexts`.
  var textSections: Range<Int> { blocks.count..<sections.count }

  private func dictionary(_ chosen: [Int], _ file: MappedFile) throws -> TextDictionary {
    let own = try chosen.map { try self.bytes($0, of: file) }
    let count = chosen.reduce(0) { $0 + sections[$1].range.count - 1 }
    return try withExtendedLifetime(file) { try PackedTexts.dictionary(own, count: count) }
  }

  /// The strings of a few rows. Only their blocks of codes and their sections are decoded.
  /// - Parameters:
  ///   - rows: at least one.
  ///   - whole: is told the number of these sections, and may give the whole dictionary to be used instead.
  func strings(at rows: [Int], of file: MappedFile, whole: (Int) throws -> TextDictionary?) throws -> Vector {
    let (size, first) = (PackedColumn.blockRows, blocks.count)
    var isRead = [Bool](repeating: false, count: sections.count)
    for row in rows { isRead[row / size] = true }
    let read = (0..<first).filter { isRead[$0] }
    let all = try numbers(in: read.map { $0 * size..<min(($0 + 1) * size, count) }, of: file, as: .int)
    // For each block the rows before it that are not read; for each section the same of its strings.
    var skipped = [Int](repeating: 0, count: sections.count)
    for (place, block) in read.enumerated() { skipped[block] = (block - place) * size }
    let codes = try FixedVector(.int, count: rows.count)
    let (source, target) = (all.pointer(Int32.self), codes.pointer(Int32.self))
    for (place, row) in rows.enumerated() { target[place] = source[row - skipped[row / size]] }
    withExtendedLifetime(all) {}
    let ends = textSections.map { Int32(clamping: sections[$0].range.upperBound) }
    try require(codes, below: Int(ends[ends.count - 1]) + 1)
    let homes = rows.indices.map { place in first + ends.partitionPoint(where: { $0 < target[place] }) }
    for home in homes { isRead[home] = true }
    let chosen = textSections.filter { isRead[$0] }
    if let dictionary = try whole(chosen.count) { return try dictionary.strings(type, codes: codes) }
    var taken = 0
    for section in chosen {
      skipped[section] = Int(sections[section].range.lowerBound) - taken
      taken += sections[section].range.count - 1
    }
    for place in rows.indices { target[place] -= Int32(skipped[homes[place]]) }
    return try dictionary(chosen, file).strings(type, codes: codes)
  }

  /// Decodes some rows.
  /// - Parameters:
  ///   - ranges: of whole blocks.
  ///   - strings: what `strings(_:)` gives, for symbols and strings.
  /// - Throws: `.io` for a damaged block, `.memory`, `.interrupted`.
  func values(in ranges: [Range<Int>], of file: MappedFile, strings: Vector?) throws -> Vector {
    let values = try numbers(in: ranges, of: file, as: strings == nil ? type : .int)
    if let texts = strings?.textDictionary {
      try require(values, below: texts.count)
      return try texts.strings(type, codes: values)
    }
    guard let symbols = (strings as? SymbolVector)?.dictionary else { return values }
    try require(values, below: symbols.count)
    return SymbolVector(codes: values, dictionary: symbols)
  }

  /// An invalid code would crash the process.
  private func require(_ codes: FixedVector, below bound: Int) throws {
    var (least, greatest): (Int32, Int32) = (0, 0)
    withExtendedLifetime(codes) { weir_extremes_i32(codes.pointer(Int32.self), codes.count, &least, &greatest) }
    guard least >= 0, greatest < bound else {
      throw FilePlace(path).damaged("there is no symbol \(UInt32(bitPattern: least < 0 ? least : greatest))")
    }
  }

  private func numbers(in ranges: [Range<Int>], of file: MappedFile, as type: ElementType) throws -> FixedVector {
    guard let plain = PackedColumn.plainType(type.storage) else { preconditionFailure("the type has been checked") }
    let result = try FixedVector(type, count: ranges.reduce(0) { $0 + $1.count }, scale: scale)
    var target = result.raw
    for range in ranges {
      precondition(range.lowerBound % PackedColumn.blockRows == 0 && range.upperBound <= count, "no whole blocks")
      for first in stride(from: range.lowerBound, to: range.upperBound, by: PackedColumn.blockRows) {
        try Interruption.check()
        let (bytes, place) = try bytes(first / PackedColumn.blockRows, of: file)
        let rows = min(PackedColumn.blockRows, count - first)
        precondition(first + rows <= range.upperBound, "no whole blocks")
        try PackedColumn.decode(bytes, at: place, plain, count: rows, into: target)
        target += rows * plain.storage.width
      }
    }
    return withExtendedLifetime(file) { result }
  }

  /// Writes the elements of a block in their own width.
  private static func decode(
    _ bytes: UnsafeRawBufferPointer, at place: FilePlace, _ plain: ElementType, count: Int,
    into target: UnsafeMutableRawPointer
  ) throws {
    var decoder = ByteDecoder(bytes, at: place)
    guard plain.storage.width < 8 else {
      return try ColumnBlock.decode(&decoder, plain.storage, count: count, into: target)
    }
    let wide = try FixedVector(plain == .float ? .double : .long, count: count)
    try ColumnBlock.decode(&decoder, plain.storage, count: count, into: wide.raw)
    let narrow = try wide.cast(to: plain)
    withExtendedLifetime(narrow) { target.copyMemory(from: narrow.raw, byteCount: count * plain.storage.width) }
  }
}
