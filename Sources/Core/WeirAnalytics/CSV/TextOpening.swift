import WeirTables

/// Guesses the delimiter and the number of title lines above the column names from the first records.
struct TextOpening {
  private(set) var delimiter: [UInt8]
  /// Bytes and lines above the names: titles, and the line `sep=;` that Excel takes as a hint.
  private(set) var skippedBytes = 0
  private(set) var skippedLines = 0
  /// Whether the records have different numbers of cells, so that the guess is less certain.
  private(set) var isUneven: Bool = false
  /// Whether the header lacks a name for the first column, as R writes row names.
  private(set) var hasRowNames: Bool = false

  private struct Record {
    var start: Int
    var cells: Int
    /// The number of cells that are not empty.
    var filled: Int
    /// The number of cells up to the last one that is not empty.
    var used: Int
    /// Whether each cell may be the name of a column. This and the next are false after the records that may be names
    /// and the one below them.
    var mayBeNames: Bool
    /// Some cell is a number, a date or the like.
    var holdsValues: Bool
  }

  private static let probeBytes = 64 << 10
  private static let recordsMax = 50
  private static let titlesMax = 10
  /// The comma first: where others fit as well, it is the usual one.
  private static let delimiters = [",", "\t", ";", "|"].map { Array($0.utf8) }

  /// - Parameter text: from its first line on.
  init(_ text: UnsafeBufferPointer<UInt8>, _ format: TextFormat) {
    delimiter = format.delimiter
    guard !format.isSheet else { return }
    var end = min(text.count, TextOpening.probeBytes)
    if end < text.count { end = text[..<end].lastIndex(of: 10).map { $0 + 1 } ?? end }
    // The scanner wants a line break at the end, and room behind it.
    let probe = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: end + TextPieces.marginBytes)
    defer { probe.deallocate() }
    probe.initialize(repeating: 10)
    guard let base = probe.baseAddress, let source = text.baseAddress else { return }
    base.update(from: source, count: end)
    let bytes = UnsafeBufferPointer(rebasing: UnsafeBufferPointer(probe)[..<(end + 1)])
    let hint = takeHint(bytes)
    let candidates = format.isDelimiterGiven || hint ? [delimiter] : TextOpening.delimiters
    choose(candidates, bytes, format)
  }

  /// The line `sep=;`.
  private mutating func takeHint(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
    guard bytes.starts(with: "sep=".utf8), let lineBreak = bytes.firstIndex(of: 10) else { return false }
    let sign = bytes[4..<lineBreak].filter { $0 != 13 }
    guard sign.count == 1 else { return false }
    (delimiter, skippedBytes, skippedLines) = (sign, lineBreak + 1, 1)
    return true
  }

  private mutating func choose(_ candidates: [[UInt8]], _ bytes: UnsafeBufferPointer<UInt8>, _ format: TextFormat) {
    let skipsTitles: Bool = format.hasHeader != false
    var best: (delimiter: [UInt8], titles: Int, start: Int)?
    for candidate in candidates where best?.titles != 0 {
      let records = TextOpening.records(bytes, from: skippedBytes, candidate, format)
      guard let titles = TextOpening.titles(in: records), titles == 0 || skipsTitles, titles < best?.titles ?? .max
      else { continue }
      best = (candidate, titles, records[titles].start)
    }
    for candidate in candidates where best == nil {
      let records = TextOpening.records(bytes, from: skippedBytes, candidate, format)
      hasRowNames = skipsTitles && TextOpening.haveRowNames(records)
      guard let titles = hasRowNames ? 0 : TextOpening.titles(inUneven: records, format) else { continue }
      best = (candidate, titles, records[titles].start)
      isUneven = true
    }
    guard let best else { return }
    delimiter = best.delimiter
    guard best.titles > 0 else { return }
    skippedLines += bytes[skippedBytes..<best.start].count { $0 == 10 }
    skippedBytes = best.start
  }

  private static func records(
    _ bytes: UnsafeBufferPointer<UInt8>, from start: Int, _ delimiter: [UInt8], _ format: TextFormat
  ) -> [Record] {
    guard let base = bytes.baseAddress else { return [] }
    let scanner = FieldScanner(delimiter, limit: base + bytes.count, trimsCells: format.trimsCells)
    var records: [Record] = []
    var fields: [TextField] = []
    var position = base + start
    while position < scanner.limit, records.count < recordsMax {
      if position.pointee == 10 || position.pointee == 13 {
        position += 1
        continue
      }
      guard let next = scanner.record(at: position, into: &fields) else { break }
      let isEarly: Bool = records.count <= titlesMax + 1
      records.append(
        Record(
          start: position - base, cells: fields.count, filled: fields.count { !$0.trimmed.isEmpty },
          used: (fields.lastIndex { $0.count > 0 } ?? -1) + 1,
          mayBeNames: isEarly && fields.allSatisfy { $0.trimmed.isEmpty || $0.mayBeName },
          holdsValues: isEarly && fields.contains { !$0.trimmed.isEmpty && CellKind($0.trimmed) != .text }))
      position = next
    }
    return records
  }

  /// How many records above the names are titles, which fill one cell at most. Nil when the records are not cut into
  /// equally many cells.
  private static func titles(in records: [Record]) -> Int? {
    guard let width = records.last?.cells, width > 1 else { return nil }
    let first = (records.lastIndex { $0.cells != width } ?? -1) + 1
    if first == 0 {
      // Spreadsheets fill up the line of a title with empty cells.
      guard width > 2, records[0].filled == 1, let names = records.firstIndex(where: { $0.filled > 1 }),
        areNames(names, in: records)
      else { return 0 }
      return names
    }
    return records[..<first].allSatisfy { $0.filled <= 1 } && areNames(first, in: records) ? first : nil
  }

  /// The number of titles above records that lack their last cells. Nil unless most records have several cells.
  private static func titles(inUneven records: [Record], _ format: TextFormat) -> Int? {
    guard let first = records.firstIndex(where: { $0.cells > 1 }),
      first == 0 || format.hasHeader != false && areNames(first, in: records)
    else { return nil }
    let rest: ArraySlice<Record> = records[(first + 1)...]
    guard format.rejectsRecords || rest.allSatisfy({ $0.used <= records[first].cells }) else { return nil }
    return 2 * rest.count { $0.cells > 1 } >= rest.count ? first : nil
  }

  /// Whether each record has one cell more than the header, and not merely a delimiter at its end.
  private static func haveRowNames(_ records: [Record]) -> Bool {
    guard records.count > 1, records[0].cells > 1, records[0].filled == records[0].cells, !areNames(1, in: records)
    else { return false }
    let width: Int = records[0].cells + 1
    return records[1...].allSatisfy { $0.cells == width } && records.contains { $0.used == width }
  }

  /// Whether a record has a name in each cell, and values below.
  private static func areNames(_ index: Int, in records: [Record]) -> Bool {
    let record = records[index]
    return index <= titlesMax && record.filled == record.cells && record.mayBeNames && index + 1 < records.count
      && records[index + 1].holdsValues
  }
}
