import WeirLog

// The entry of a segment in the manifest has its number of rows, and a list of columns with their files. Consecutive
// columns in one compact file share an item of that list. The extremes of its time columns come before the list.
extension DatabaseSegment {
  /// The mark after the list of a delta. The number of its replacing rows follows.
  private static let deltaMark: FormatMark = "weirdlt1"
  /// The mark of a delta that deletes rows. The numbers of its replacing and its deleted rows follow.
  private static let deletingMark: FormatMark = "weirdlt2"
  /// Set in the number of a compact file. The number of the item's columns follows its identity.
  private static let compactBit: UInt64 = 1 << 63
  /// Set in the number of items if the segment has extremes. Their number follows, and then they do.
  private static let extremesBit: UInt32 = 1 << 31

  func encode(into encoder: inout ByteEncoder) {
    var items: [(first: Int, count: Int, file: PartitionFile)] = []
    for column in files.keys.sorted() {
      guard let file = files[column]?.stored else { continue }
      if let last = items.last, last.file === file, last.first + last.count == column {
        items[items.count - 1].count += 1
      } else {
        items.append((column, 1, file))
      }
    }
    encoder.add(UInt64(rowCount))
    encoder.add(UInt32(items.count) | (extremes.isEmpty ? 0 : Self.extremesBit))
    if !extremes.isEmpty { encoder.add(UInt8(extremes.count)) }
    for column in extremes { column.encode(into: &encoder) }
    for (first, count, file) in items {
      encoder.add(UInt32(first))
      encoder.add(UInt64(file.number) | (file.isCompact ? Self.compactBit : 0))
      encoder.add(file.identity)
      if file.isCompact { encoder.add(UInt32(count)) }
    }
    guard isDelta else { return }
    encoder.add(deletedCount > 0 ? Self.deletingMark.bytes : Self.deltaMark.bytes)
    encoder.add(UInt64(replacingCount))
    if deletedCount > 0 { encoder.add(UInt64(deletedCount)) }
  }

  /// - Parameter folder: nil to check the entry and read its counts, which leaves `files` empty.
  /// - Throws: `.io` for bytes that are no entry.
  static func decode(_ decoder: inout ByteDecoder, in folder: PartitionFolder?) throws -> DatabaseSegment {
    var segment: DatabaseSegment = DatabaseSegment(rowCount: try decoder.count(), files: [:])
    var known: [UInt64: PartitionFile] = [:]
    var isDelta: Bool = false
    let itemCount: UInt32 = try decoder.number()
    if itemCount & extremesBit != 0 {
      for _ in 0..<(try decoder.number(UInt8.self)) { segment.extremes.append(try TimeExtremes(&decoder)) }
    }
    for _ in 0..<(itemCount & ~extremesBit) {
      let first: Int = Int(try decoder.number(UInt32.self))
      let word: UInt64 = try decoder.number()
      let identity: ColumnFile.Identity = try decoder.number()
      let isCompact: Bool = word & compactBit != 0
      let columns: Range<Int> = first..<first + (isCompact ? Int(try decoder.number(UInt32.self)) : 1)
      isDelta = isDelta || columns.contains(slotsColumn)
      guard let folder else { continue }
      let file: PartitionFile =
        known[word]
        ?? PartitionFile(
          number: Int(word & ~compactBit), identity: identity, column: isCompact ? nil : first, in: folder)
      if isCompact { known[word] = file }
      for column in columns { segment.files[column] = DatabaseFile(column: column, in: file, isKept: true) }
    }
    guard isDelta else { return segment }
    let place: FilePlace = decoder.next
    let mark: UnsafeRawBufferPointer = try decoder.run(deltaMark.bytes.count)
    let deletes: Bool = try deletingMark.matches(mark, in: place.path)
    guard deletes || mark.elementsEqual(deltaMark.bytes) else { throw place.newer("an unknown kind of segment") }
    segment.replacingCount = try decoder.count()
    if deletes { segment.deletedCount = try decoder.count() }
    guard segment.replacingCount <= segment.rowCount, (deletes ? segment.deletedCount : segment.replacingCount) > 0
    else {
      throw place.damaged("a segment of \(segment.rowCount) rows replaces \(segment.replacingCount)")
    }
    return segment
  }
}
