import CKernels
import WeirHost
import WeirLog
import WeirTables

/// The footer of a file with one column in blocks of `PackedElements` or `PackedLists`: `weircol4`.
///
/// The file has the blocks, the strings of a SYMBOL column, the footer, and the trailer of `ColumnFile`. The footer has
/// type, scale, number of rows and whether they are lists, and for each block its end, its checksum and the range of
/// its values. The older `weircol2` has no lists and no byte for them, no elements of 16 bytes and no
/// `PatchedIntegers`.
///
/// A column of strings has the mark `weircol3`, and is otherwise like `weircol2`. Its blocks have codes, and the
/// sections after them `PackedTexts`.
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

  /// The verified bytes of a block.
  struct Block {
    let bytes: UnsafeRawBufferPointer
    let place: FilePlace
    let rowCount: Int
  }

  static let blockRows = 4096
  static let magic: FormatMark = "weircol4"
  static let olderMagic: FormatMark = "weircol2"
  static let magicOfTexts: FormatMark = "weircol3"

  let path: String
  let type: ElementType
  let scale: Int
  let count: Int
  private let isList: Bool
  private let elements: PackedElements
  /// The blocks, and after them at least one section of strings, which is empty for numbers.
  private let sections: [Section]

  var blocks: ArraySlice<Section> { sections.prefix((count - 1) / PackedColumn.blockRows + 1) }

  // MARK: Writing

  /// The bytes of a file with a column, and their identity.
  /// - Returns: nil for a short column, a type without an encoding, and values that do not shrink by a quarter.
  static func encoded(_ column: Vector) throws -> (bytes: [UInt8], identity: ColumnFile.Identity)? {
    let lists = column as? ArrayVector
    /// The bytes of the first rows in the memory layout.
    func plainBytes(_ rows: Int) -> Int {
      lists.map { $0.offsets[rows] * column.type.storage.width + rows * 8 } ?? rows * column.storage.width
    }
    guard max(column.count, lists?.offsets[column.count] ?? 0) >= blockRows, column.type != .void,
      lists == nil || column.type.storage.isFixedWidth, let elements = PackedElements(column.type)
    else { return nil }
    let texts = try (column as? StringVector).flatMap { try PackedTexts($0) }
    guard column.storage != .string || texts != nil else { return nil }
    let encoded = lists == nil ? try EncodedColumn(texts?.codes ?? column) : nil
    var (file, footer) = (ByteEncoder(), ByteEncoder())
    footer.add(column.type.rawValue)
    footer.add(Int16(column.scale))
    footer.add(UInt64(column.count))
    if texts == nil { footer.add(UInt8(lists == nil ? 0 : 1)) }
    func add(_ bytes: [UInt8], _ range: ClosedRange<Int64>) throws {
      try file.bytes.checkRoom(toAppend: bytes.count)
      file.add(bytes)
      footer.add(UInt64(file.bytes.count))
      footer.add(Checksum.of(bytes))
      footer.add(range.lowerBound)
      footer.add(range.upperBound)
    }
    func block(_ rows: Range<Int>) throws -> (bytes: [UInt8], range: ClosedRange<Int64>)? {
      if let lists { return try PackedLists.encoded(lists, rows: rows, elements).map { ($0, .min ... .max) } }
      let block = try encoded?.withSection(0) { memory in
        try memory.baseAddress.flatMap {
          try elements.encoded($0 + rows.lowerBound * elements.width, count: rows.count, period: texts == nil ? 1 : nil)
        }
      }
      guard let (bytes, values) = block else { return nil }
      if values.storage == .wide { return (bytes, .min ... .max) }
      return (bytes, values.type.isFloating ? range(ofDoubles: try values.doubles()) : range(of: values))
    }
    for first in stride(from: 0, to: column.count, by: blockRows) {
      try Interruption.check()
      let end = min(first + blockRows, column.count)
      // A column that does not shrink is given up after a few blocks.
      guard let (bytes, range) = try block(first..<end),
        (file.bytes.count + bytes.count) * 4 <= (plainBytes(end) + 3 * blockRows * column.type.storage.width) * 3
      else { return nil }
      try add(bytes, range)
    }
    try texts?.forEachSection(add)
    guard file.bytes.count * 4 <= (plainBytes(column.count) + (texts?.bytesOfRows ?? 0)) * 3 else { return nil }
    if texts == nil {
      let symbols = column.storage == .symbol ? encoded?.withSection(1) { Array($0) } : nil
      try add(symbols ?? [], .min ... .max)
    }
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
    func ends(with mark: FormatMark) -> Bool { file.bytes.suffix(mark.bytes.count).elementsEqual(mark.bytes) }
    guard !ends(with: ColumnFile.magic) else { return nil }
    let (hasTexts, isOlder) = (ends(with: PackedColumn.magicOfTexts), ends(with: PackedColumn.olderMagic))
    let mark = hasTexts ? PackedColumn.magicOfTexts : isOlder ? PackedColumn.olderMagic : PackedColumn.magic
    let (footer, start) = try ColumnFile.footer(of: file.bytes, path, identity, endingIn: mark)
    var decoder = ByteDecoder(footer, at: start)
    let number = try decoder.number(UInt8.self)
    guard let type = ElementType(rawValue: number), let elements = PackedElements(type) else {
      throw start.newer("the unknown type \(number)")
    }
    guard hasTexts == (type.storage == .string) else { throw start.damaged("its mark is not that of \(type.name)") }
    self.path = path
    self.type = type
    scale = Int(try decoder.number(Int16.self))
    count = try decoder.count()
    self.elements = elements
    isList = try !hasTexts && !isOlder && decoder.number(UInt8.self) != 0
    guard !isList || type.storage.isFixedWidth else { throw start.damaged("it has lists of \(type.name)") }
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
    if isList {
      defer { withExtendedLifetime(file) {} }
      var blocks: [Block] = []
      try forEachBlock(in: ranges, of: file) { blocks.append($0) }
      return try PackedLists.decode(blocks, elements, as: type, scale: scale)
    }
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
    let result = try FixedVector(type, count: ranges.reduce(0) { $0 + $1.count }, scale: scale)
    var target = result.raw
    try forEachBlock(in: ranges, of: file) { block in
      try elements.decode(block.bytes, at: block.place, count: block.rowCount, into: target)
      target += block.rowCount * elements.width
    }
    return withExtendedLifetime(file) { result }
  }

  private func forEachBlock(in ranges: [Range<Int>], of file: MappedFile, _ body: (Block) throws -> Void) throws {
    for range in ranges {
      precondition(range.lowerBound % PackedColumn.blockRows == 0 && range.upperBound <= count, "no whole blocks")
      for first in stride(from: range.lowerBound, to: range.upperBound, by: PackedColumn.blockRows) {
        try Interruption.check()
        let (bytes, place) = try bytes(first / PackedColumn.blockRows, of: file)
        let rows = min(PackedColumn.blockRows, count - first)
        precondition(first + rows <= range.upperBound, "no whole blocks")
        try body(Block(bytes: bytes, place: place, rowCount: rows))
      }
    }
  }
}
