import WeirHost
import WeirLog
import WeirTables

/// The distinct strings of a segment's column that has few. The blocks of the column then have codes: 0 for null, and
/// a null code for an empty text.
///
/// Layout in the footer: the number of strings without null, the length of a section of `PackedTexts`, and that
/// section. A column without a dictionary has only the number 0.
struct SegmentDictionary {
  let texts: TextDictionary

  /// A dictionary stays in memory with the index of its segment.
  private static let bytesMax = 128 << 10
  /// The rows for each string, on average. Opening a segment then costs little beside reading one of its columns.
  private static let repeatsMin = 16
  /// The rows whose codes are found at a time, which bounds the memory of a flush.
  private static let chunkRows = 32 * SegmentFile.blockRows

  // MARK: Writing

  /// Finds the dictionary of some rows.
  /// - Parameter take: gets the codes of each block as LONG. They are of no use when the result is nil.
  /// - Returns: the entry of the footer; nil unless the strings are few and repeat often.
  static func encode(
    _ column: StringVector, rows: [Int], take: (Vector) throws -> Void
  ) throws -> [UInt8]? {
    guard rows.count >= 4 * SegmentFile.blockRows else { return nil }
    var (known, packed): ([Int], PackedTexts?) = ([], nil)
    for first in stride(from: 0, to: rows.count, by: chunkRows) {
      // Codes follow the first rows, so the known strings keep theirs by coming first.
      let own = known + rows[first..<min(first + chunkRows, rows.count)]
      guard let strings = try column.gather(own) as? StringVector,
        let found = try PackedTexts(strings, bytesMax: bytesMax), repeatsMin * found.firstRows.count <= rows.count
      else { return nil }
      let codes = try found.codes.longs()
      let (references, target) = (strings.pointer(UInt64.self), codes.pointer(Int64.self))
      withExtendedLifetime(strings) {
        for row in own.indices where target[row] == 0 && references[row] != 0 { target[row] = .null }
      }
      for start in stride(from: known.count, to: own.count, by: SegmentFile.blockRows) {
        try take(codes.slice(start, min(SegmentFile.blockRows, own.count - start)))
      }
      (known, packed) = (found.firstRows.map { own[$0] }, found)
    }
    guard let packed, !known.isEmpty else { return nil }
    var entry = ByteEncoder()
    entry.add(UInt32(known.count))
    let section = packed.section(0..<known.count)
    entry.add(UInt32(section.count))
    entry.add(section)
    return entry.bytes
  }

  /// The entry of a column without a dictionary.
  static let absent: [UInt8] = [0, 0, 0, 0]

  // MARK: Reading

  /// Reads an entry of the footer.
  /// - Returns: nil for a column without a dictionary.
  /// - Throws: `.io` for bytes that `encode` did not give.
  init?(_ decoder: inout ByteDecoder) throws {
    let (place, count) = (decoder.next, Int(try decoder.number(UInt32.self)))
    guard count > 0 else { return nil }
    guard count <= Self.bytesMax else { throw place.damaged("a dictionary has too many strings") }
    let length = Int(try decoder.number(UInt32.self))
    texts = try PackedTexts.dictionary([(try decoder.run(length), place)], count: count)
  }

  /// The strings of some codes, which become their references.
  /// - Throws: `.io` for a code that the dictionary lacks.
  func strings(_ type: ElementType, consuming codes: FixedVector, in path: String) throws -> Vector {
    let all = texts.texts
    let (references, count, target) = (all.pointer(Int64.self), UInt64(all.count), codes.pointer(Int64.self))
    for row in 0..<codes.count {
      let code = target[row]
      if UInt64(bitPattern: code) < count {
        target[row] = references[Int(code)]
      } else {
        guard code.isNull else { throw FilePlace(path).damaged("there is no string \(code)") }
        target[row] = Int64(StringReference.emptyText.bits)
      }
    }
    return withExtendedLifetime(all) { StringVector(type, references: codes, arena: all.arena) }
  }
}
