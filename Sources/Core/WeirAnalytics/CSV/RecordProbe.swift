import WeirTables

/// The first records of a text under one delimiter, without its comments and empty records. It finds the record at
/// which the table begins.
struct RecordProbe {
  struct Record {
    let start: UnsafePointer<UInt8>
    let cells: Int
    /// The number of cells up to the last one that is not empty.
    let used: Int
    let followsEmptyLine: Bool
    var beginsWithHash: Bool { start.pointee == UInt8(ascii: "#") }
  }

  let format: TextFormat
  private let scanner: FieldScanner
  /// The header or the first row, and the records below it.
  private(set) var records: ArraySlice<Record> = []
  /// Whether titles or comments stand above `records`.
  private(set) var hasTitles: Bool = false
  /// Whether the header lacks a name for the first column, as R writes row names.
  private(set) var hasRowNames: Bool = false

  /// The number of records that are read below the widest one.
  private static let rowsMax: Int = 50

  /// - Precondition: the text ends with a line break, and `TextPieces.marginBytes` may be read after it.
  init(from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>, _ format: TextFormat) {
    self.format = format
    var lenient: TextFormat = format
    lenient.skipsLeadingBlanks = format.trimsCells != false
    scanner = FieldScanner(lenient, limit: end)
    let all: [Record] = read(from: start)
    records = (format.skippedLines == nil ? withoutComments(all) : all)[...]
    if format.hasHeader != false {
      hasRowNames = haveRowNames()
      if format.skippedLines == nil, !hasRowNames { records = records.dropFirst(titleCount()) }
    }
    hasTitles = records.first?.start != all.first?.start
  }

  /// 3 if all records have as many cells as the first one, 2 if none has more, and 1 if some have. It is 0 unless the
  /// delimiter splits the first record and most of the others.
  var fit: Int {
    let rows: ArraySlice<Record> = records.dropFirst()
    guard let width = records.first?.cells, width > 1, 2 * rows.count(where: { $0.cells > 1 }) >= rows.count else {
      return 0
    }
    return rows.allSatisfy { $0.cells == width } ? 3 : hasRowNames || rows.allSatisfy { $0.used <= width } ? 2 : 1
  }

  /// Whether the first record is a header with a blank after each delimiter.
  var hasBlankAfterDelimiters: Bool {
    guard let header = records.first, header.used > 1, !format.delimiter.contains(32) else { return false }
    let cells: [TextField] = fields(of: header)
    return (format.hasHeader ?? cells.contains { $0.count > 0 && !Self.isValue($0) })
      && cells[..<(header.used - 1)].allSatisfy { $0.end[format.delimiter.count] == 32 }
  }

  /// Whether some column has only numbers below the first record.
  var hasNumericColumn: Bool {
    let rows: [[TextField]] = records.dropFirst().map(fields)
    return (0..<(rows.map(\.count).min() ?? 0)).contains { column in
      let kind: CellKind = rows.reduce(CellKind.empty) {
        CellWords.isNullMark($1[column].trimmed) ? $0 : $0.joined(CellKind($1[column].trimmed))
      }
      return kind.isNumber || kind == .digitDate
    }
  }

  /// A later record that is more likely the header than the first one, which is a comment or has another width than
  /// the rows. No rule decides between the two.
  var rivalHeader: Record? {
    let width: Int = Self.usualWidth(records.map(\.cells))
    guard let first = records.first, first.beginsWithHash || first.cells != width,
      let index = records.indices.dropFirst().first(where: { records[$0].cells == width && !records[$0].beginsWithHash }
      ),
      isHeader(index, rows: 1), records[(index + 1)...].allSatisfy(holdsValues)
    else { return nil }
    return records[index]
  }

  /// The first of the last records, if these are most of all and have equally many cells, more than one.
  var startOfEvenRows: Record? {
    guard let width = records.last?.cells, width > 1 else { return nil }
    let even: ArraySlice<Record> = records.suffix(records.reversed().prefix { $0.cells == width }.count)
    return even.count > 1 && 2 * even.count > records.count ? even.first : nil
  }

  /// Whether the line of a record has two blanks in a row between its cells.
  func hasRunOfBlanks(_ record: Record) -> Bool {
    fields(of: record).dropLast().contains { $0.end[-1] == 32 || $0.end[-1] == 9 }
  }

  func fields(of record: Record) -> [TextField] { scanner.record(at: record.start)?.fields ?? [] }

  /// The most frequent number, and of equally frequent ones the greatest.
  static func usualWidth(_ widths: [Int]) -> Int {
    var counts: [Int: Int] = [:]
    for width in widths { counts[width, default: 0] += 1 }
    return counts.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key ?? 0
  }

  // MARK: Reading

  /// Reads on until it has met a record as wide as the last lines, and `rowsMax` records below the widest one.
  private func read(from start: UnsafePointer<UInt8>) -> [Record] {
    let lastWidth: Int = format.skippedLines == nil ? widthOfLastLines(from: start) : 0
    var (all, fields): ([Record], [TextField]) = ([], [])
    var (widest, below): (Int, Int) = (0, 0)
    var followsEmptyLine: Bool = false
    var position: UnsafePointer<UInt8> = start
    while position < scanner.limit, below < Self.rowsMax || widest < lastWidth {
      let lineEnd: UnsafePointer<UInt8> = ByteScan.nextLine(position, scanner.limit)
      var next: UnsafePointer<UInt8>? = scanner.record(at: position, into: &fields)
      // A quote in a comment opens no cell.
      if position.pointee == UInt8(ascii: "#"), position[1] == 32, next != lineEnd {
        next = lineEnd
        fields = []
      }
      guard let next else { break }
      let record = Record(
        start: position, cells: fields.count, used: fields.usedCount, followsEmptyLine: followsEmptyLine)
      position = next
      followsEmptyLine = record.used == 0 && !record.beginsWithHash && !fields.contains(where: \.isQuoted)
      guard !followsEmptyLine else { continue }
      all.append(record)
      guard !record.beginsWithHash else { continue }
      below = record.used > widest ? 0 : below + 1
      widest = max(widest, record.used)
    }
    return all
  }

  private func widthOfLastLines(from start: UnsafePointer<UInt8>) -> Int {
    var (width, position): (Int, UnsafePointer<UInt8>) = (0, scanner.limit)
    for _ in 0..<8 where position > start {
      repeat { position -= 1 } while position > start && position[-1] != 10
      width = max(width, scanner.record(at: position)?.fields.usedCount ?? 0)
    }
    return width
  }

  // MARK: Comments and titles

  /// A `#` line above the rows is a comment unless it has their width. It is one in any case between the start and
  /// another comment, if a header follows.
  private func withoutComments(_ all: [Record]) -> [Record] {
    let widths: [Int] = all.filter { !$0.beginsWithHash }.map(\.cells)
    guard widths.count < all.count, let widest = widths.max() else { return all }
    let usual: Int = Self.usualWidth(Array(widths.suffix(Self.rowsMax)))
    let first: Int = all.firstIndex { !$0.beginsWithHash && $0.cells == widest } ?? 0
    func isComment(_ record: Record) -> Bool {
      record.beginsWithHash && record.cells != usual && record.cells != widest
    }
    let last: Int = areNames(all[first]) ? all[..<first].lastIndex(where: isComment) ?? 0 : 0
    return all.indices.filter { $0 >= first || !isComment(all[$0]) && !($0 < last && all[$0].beginsWithHash) }
      .map { all[$0] }
  }

  /// The number of records above the last header that is wider than all of them.
  private func titleCount() -> Int {
    // Among aligned columns, a sentence is one cell.
    if format.isAligned, let index = records.firstIndex(where: hasRunOfBlanks), isHeader(index, rows: 1),
      records[index...].allSatisfy({ $0.cells == records[index].cells }),
      !isTable(records[..<index], above: records.count - index - 1)
    {
      return index
    }
    var (count, widest): (Int, Int) = (0, 0)
    for index in records.indices where records[index].used > widest {
      if index > 0, beginsTable(index, titleWidth: widest) { count = index }
      widest = records[index].used
    }
    return count
  }

  private func beginsTable(_ index: Int, titleWidth: Int) -> Bool {
    let (header, rows): (Record, ArraySlice<Record>) = (records[index], records[(index + 1)...])
    guard 2 * rows.count(where: { $0.cells >= header.cells || $0.used > titleWidth }) > rows.count,
      !isTable(records[..<index], above: rows.count), !hasUnnamedColumns(upTo: index)
    else { return false }
    if isHeader(index, rows: 3) { return true }
    // Without values below names, a title could be the header of one column, and the header a row.
    guard rows.allSatisfy({ $0.cells == header.cells }), !format.isAligned else { return false }
    if header.followsEmptyLine { return format.hasHeader ?? fields(of: header)[0].mayBeName }
    let isSentence: Bool = fields(of: records[0]).contains { $0.trimmed.contains(32) }
    return areNames(header) && header.used > 2 && rows.count >= index && (isSentence || format.delimiter == [44])
  }

  /// Whether the first record is a header without names for its last columns, in which the record at `index` has
  /// remarks. A spreadsheet pads a title with delimiters in the same way.
  /// - Precondition: a record follows that at `index`.
  private func hasUnnamedColumns(upTo index: Int) -> Bool {
    let (first, wider): (Record, Record) = (records[0], records[index])
    let rows: ArraySlice<Record> = records[(index + 1)...]
    guard first.cells == wider.cells, areNames(first) else { return false }
    // A column whose values begin only below the wider record has its name there.
    let above: [[TextField]] = records[...index].map(fields)
    let isNamedThere: Bool = fields(of: records[index + 1]).prefix(first.used).enumerated().contains { column, cell in
      Self.isValue(cell) && !CellWords.isNullMark(above[index][column].trimmed)
        && !above.contains { column < $0.count && Self.isValue($0[column]) }
    }
    if isNamedThere { return false }
    return 2 * rows.count(where: { $0.used > first.used }) <= rows.count
      || 2 * first.used > wider.used && !wider.followsEmptyLine
  }

  /// Whether narrower records are a table of their own, which is no shorter than the one below.
  private func isTable(_ titles: ArraySlice<Record>, above rowCount: Int) -> Bool {
    let rows: ArraySlice<Record> = titles.dropFirst()
    guard let row = rows.first, rows.count >= min(rowCount, Self.rowsMax), areNames(records[0]),
      rows.allSatisfy({ $0.cells == records[0].cells && holdsValues($0) })
    else { return false }
    return rows.count >= 5 && row.cells > 1 || fields(of: row).prefix(1).contains(where: Self.isValue)
  }

  /// Whether each record has one cell more than the header, and not merely a delimiter at its end.
  private func haveRowNames() -> Bool {
    guard records.count > 1, records[0].cells > 1, !isHeader(1, rows: 1),
      fields(of: records[0]).allSatisfy({ !$0.trimmed.isEmpty })
    else { return false }
    let width: Int = records[0].cells + 1
    return records[1...].allSatisfy { $0.cells == width } && records.contains { $0.used == width }
  }

  /// Whether a record has names, and one of the next `rows` has values.
  private func isHeader(_ index: Int, rows: Int) -> Bool {
    areNames(records[index]) && records[(index + 1)...].prefix(rows).contains(where: holdsValues)
  }

  func areNames(_ record: Record) -> Bool {
    let cells: [TextField] = fields(of: record)
    return cells.allSatisfy(\.mayBeName) && 2 * cells.count(where: { $0.count > 0 }) >= record.used
  }

  private func holdsValues(_ record: Record) -> Bool { fields(of: record).contains(where: Self.isValue) }

  private static func isValue(_ field: TextField) -> Bool {
    !field.trimmed.isEmpty && (!field.mayBeName || CellKind(field.trimmed) != .text)
  }
}
