import WeirHost
import WeirLog
import WeirTables

/// A column of strings as codes, and sections with its distinct strings in the order of their first rows.
///
/// A section has the length of some records of a `TextDictionary`, and these records: compressed by LZ4 if they are
/// shorter than that. Its range in the footer has the code before its first one, and its last code.
struct PackedTexts {
  /// INT; 0 for null.
  let codes: FixedVector
  /// The bytes of the strings of all rows.
  let bytesOfRows: Int
  /// The first row of each code but 0.
  let firstRows: [Int]
  private let texts: StringVector

  private static let sectionBytes = 128 << 10
  /// A scan decodes a dictionary whole. Larger ones stay in the memory layout, which is mapped.
  private static let bytesMax = 128 << 20

  /// Nil for a column whose distinct strings are too long.
  init?(_ column: StringVector, bytesMax: Int = PackedTexts.bytesMax) throws {
    let grouping = try RowGrouping.make(keys: [column], threads: SerialThreads())
    let nullGroup = Int32(grouping.firstRows.firstIndex { column.bytes(at: $0).isEmpty } ?? grouping.groupCount)
    let firstRows = grouping.firstRows.filter { !column.bytes(at: $0).isEmpty }
    guard firstRows.reduce(0, { $0 + TextDictionary.headerBytes + column.bytes(at: $1).count }) <= bytesMax,
      let texts = try column.gather(firstRows) as? StringVector
    else { return nil }
    (self.texts, self.firstRows) = (texts, firstRows)
    codes = try FixedVector(.int, count: column.count)
    let (ids, target) = (grouping.ids.pointer(Int32.self), codes.pointer(Int32.self))
    var bytes = 0
    for row in 0..<column.count {
      target[row] = ids[row] == nullGroup ? 0 : ids[row] < nullGroup ? ids[row] &+ 1 : ids[row]
      bytes &+= column.bytes(at: row).count
    }
    bytesOfRows = bytes
    withExtendedLifetime(grouping) {}
  }

  private func writeRecords(_ rows: Range<Int>, to start: UnsafeMutableRawPointer) {
    var record = start
    for row in rows {
      let text = texts.bytes(at: row)
      record.storeBytes(of: UInt32(text.count), as: UInt32.self)
      text.copy(to: (record + TextDictionary.headerBytes).assumingMemoryBound(to: UInt8.self))
      record += TextDictionary.headerBytes + text.count
    }
  }

  /// Returns the column with a `TextDictionary`, as it would be read from a file.
  func column(_ type: ElementType) throws -> Vector? {
    let byteCount = (0..<texts.count).reduce(0) { $0 + TextDictionary.headerBytes + texts.bytes(at: $1).count }
    let dictionary = try TextDictionary(count: texts.count + 1, byteCount: byteCount) { bytes in
      if let start = bytes.baseAddress { writeRecords(0..<texts.count, to: start) }
    }
    return try dictionary?.strings(type, codes: codes)
  }

  /// Hands on at least one section, with the range that its entry in the footer has.
  func forEachSection(_ take: ([UInt8], ClosedRange<Int64>) throws -> Void) throws {
    var next = 0
    repeat {
      try Interruption.check()
      var (end, byteCount) = (next, 0)
      while end < texts.count, byteCount < Self.sectionBytes {
        byteCount += TextDictionary.headerBytes + texts.bytes(at: end).count
        end += 1
      }
      try take(section(next..<end), Int64(next)...Int64(end))
      next = end
    } while next < texts.count
  }

  /// The section with some of the strings, which count from 0.
  func section(_ strings: Range<Int>) -> [UInt8] {
    let byteCount = strings.reduce(0) { $0 + TextDictionary.headerBytes + texts.bytes(at: $1).count }
    let records = [UInt8](unsafeUninitializedCapacity: byteCount) { buffer, count in
      guard let start = UnsafeMutableRawPointer(buffer.baseAddress) else { return }
      writeRecords(strings, to: start)
      count = byteCount
    }
    var section = ByteEncoder()
    section.add(UInt32(byteCount))
    section.add(records.withUnsafeBytes(LZ4Block.compress) ?? records)
    return section.bytes
  }

  /// The strings of at least one section, with codes from 1.
  /// - Throws: `.io` for bytes that `forEachSection` did not give.
  static func dictionary(
    _ sections: [(bytes: UnsafeRawBufferPointer, place: FilePlace)], count: Int
  ) throws -> TextDictionary {
    let parts = try sections.map { bytes, place in
      var decoder = ByteDecoder(bytes, at: place)
      return (length: Int(try decoder.number(UInt32.self)), records: try decoder.rest(), place: place)
    }
    let length = parts.reduce(0) { $0 + $1.length }
    let damage = sections[0].place.damaged("its strings are not those of a dictionary")
    guard length <= bytesMax else { throw damage }
    let dictionary = try TextDictionary(count: count + 1, byteCount: length) { bytes in
      var start = 0
      for part in parts {
        try Interruption.check()
        let target = UnsafeMutableRawBufferPointer(rebasing: bytes[start..<start + part.length])
        start += part.length
        if part.records.count == part.length {
          target.copyMemory(from: part.records)
        } else if LZ4Block.decompress(part.records, into: target) != part.length {
          throw part.place.damaged("its compressed bytes are no block")
        }
      }
    }
    guard let dictionary else { throw damage }
    return dictionary
  }
}
