import WeirHost
import WeirTables

/// Reads a text file of records into columns.
///
/// - Where no delimiter is given, the first records tell it; lines above the names are passed over when they are titles
///   (`TextOpening`).
/// - The first record holds the names unless one of its cells begins with a digit and may be a value, or the format
///   says which it is.
/// - Types come from a sample (`TextSample`): BOOL, INT, LONG, DOUBLE, the temporal types, and SYMBOL for every other
///   text.
/// - A cell that does not fit a type which the user gives is null. Where the type comes from the sample, the column
///   gets a wider one that holds the cell, too, and the file is read again.
/// - `NA` and other marks of missing values are null, except among strings.
/// - A record of only delimiters is skipped, and so are unnamed last columns without any value.
/// - A record with more or fewer cells than the first is an error, unless the format pads or rejects it.
package struct TextLoader {
  let input: TextInput
  package var path: String { input.path }
  private(set) var format: TextFormat
  let pieces: [TextPiece]
  /// Keeps the memory of `pieces`.
  let text: TextPieces
  let threads: any Threads
  package private(set) var names: [String]
  /// The cells of the header as they are written; none for a part of a file.
  private(set) var writtenNames: [[UInt8]] = []
  /// The cell because of which a likely header is read as data.
  private(set) var doubtfulName: String?
  private(set) var hasRowNames: Bool = false
  /// The notices and notes about the lines above the table, and about the encoding.
  package private(set) var openingNotices: [String] = []
  private(set) var openingWarnings: [TextWarning] = []
  /// The format as it was given, if the guess of the delimiter is uncertain.
  private var formatBeforeGuess: TextFormat?
  /// Where the first record that is data begins.
  let body: UnsafePointer<UInt8>
  /// Lines before the first piece.
  let linesBefore: Int
  package var hasHeader: Bool { header != nil }
  let header: HeaderRecord?
  /// The columns whose names are neither empty nor values such as `2020`.
  let textNames: Set<Int>
  /// The text is a part of a file, whose other parts have the same types.
  let isPart: Bool
  /// The offset of `body` in the file.
  private let bodyOffset: Int

  /// Cells of a record.
  package var cellCount: Int { names.count }

  /// Whether anything but line breaks follows the header.
  var hasRows: Bool {
    pieces.contains { UnsafeBufferPointer(start: $0.start, count: $0.end - $0.start).contains { $0 != 10 && $0 != 13 } }
  }

  /// - Throws: `.io` when the file is empty, `.value` when its first record never ends.
  package init(_ input: TextInput, _ format: TextFormat, threads: any Threads) throws {
    let (path, file) = (input.path, input.text.file)
    let bytes = file.bytes.bindMemory(to: UInt8.self)
    guard !bytes.isEmpty else { throw KernelError(.io, "'\(path)' is empty") }
    isPart = false
    var format = format
    format.isSheet = input.sheet != nil
    // The skipped rows of a sheet are empty lines already.
    var skippedLines: Int = format.isSheet ? 0 : format.skippedLines ?? 0
    var start = input.text.start
    for _ in 0..<skippedLines {
      guard let lineBreak = bytes[start...].firstIndex(of: 10) else {
        throw KernelError(.io, "'\(path)' has fewer lines than are to be skipped")
      }
      start = lineBreak + 1
    }
    let opening = TextOpening(UnsafeBufferPointer(rebasing: bytes[min(start, bytes.count)...]), format)
    if opening.isUncertain { formatBeforeGuess = format }
    format = opening.format
    if format.isSheet {
      format.delimiter = [UInt8(ascii: ",")]
      format.isAligned = false
      format.keepsEmptyRecords = true
    }
    skippedLines += opening.skippedLines
    file.willReadOnce()
    text = TextPieces(file, start: start + opening.skippedBytes, format, threads: threads)
    self.input = input
    self.format = format
    self.threads = threads
    openingNotices = input.sheet?.notices ?? [opening.notice(path: path)].compactMap { $0 }
    let invalid: TextWarning? = try text.invalidLine.map {
      try input.invalidBytes(inLine: skippedLines + $0 + 1, format)
    }
    openingWarnings = [invalid, opening.warning(path: path)].compactMap { $0 }
    var pieces = text.pieces
    guard let first = pieces.first else { throw KernelError(.io, "'\(path)' is empty") }
    var record = first.start
    while record < first.end, record.pointee == 10 || record.pointee == 13 { record += 1 }
    guard record < first.end else { throw KernelError(.io, "'\(path)' has no records") }
    guard case (var fields, let next)? = FieldScanner(format, first).record(at: record) else {
      throw KernelError.value("'\(path)', line \(skippedLines + 1): a quoted cell is never closed")
    }
    var hasHeader: Bool =
      format.hasHeader
      ?? (opening.hasRowNames && fields.allSatisfy(\.isQuoted)
        || format.isSheet && fields.allSatisfy { $0.count == 0 || $0.isQuoted }
        || TextLoader.areNames(fields, above: next, pieces, format))
    if !hasHeader, format.hasHeader == nil, TextLoader.resemblesHeader(fields, above: next, pieces, format) {
      // DolphinDB's rule, by which such a line is data, is one for text files.
      hasHeader = format.isSheet
      if !hasHeader { doubtfulName = fields.first { !$0.mayBeName }.map { SampleEvidence.Example($0).text } }
    }
    hasRowNames = hasHeader && opening.hasRowNames
    if hasRowNames { fields.insert(TextField(start: record, count: 0, end: record), at: 0) }
    header = hasHeader ? HeaderRecord(from: record, to: next) : nil
    textNames = Set(fields.indices.filter { CellKind(fields[$0].trimmed) == .text })
    names = TextLoader.names(fields, hasHeader: hasHeader)
    writtenNames = hasHeader ? fields.map { Array($0.trimmed) } : []
    linesBefore = skippedLines + ByteScan.count(10, 0, from: first.start, to: hasHeader ? next : record).0
    body = hasHeader ? next : record
    bodyOffset = start + opening.skippedBytes + (body - first.start)
    pieces[0].start = body
    pieces[0].rowsMax -= linesBefore - skippedLines
    self.pieces = pieces
    let named: Int = max(1, fields.lastIndex { !$0.trimmed.isEmpty || $0.isQuoted }.map { $0 + 1 } ?? fields.count)
    if hasHeader, named < fields.count { setCellCount(try usedCellCount(atLeast: named)) }
  }

  /// The number of cells up to the last one that has a value in some record.
  private func usedCellCount(atLeast least: Int) throws -> Int {
    let splitter = RecordSplitter(format, cellCount: cellCount, findsCells: true)
    var (used, fields): (Int, [TextField]) = (least, [])
    for piece in pieces {
      let scanner = FieldScanner(format, piece)
      var (position, kept): (UnsafePointer<UInt8>, UnsafePointer<UInt8>) = (piece.start, piece.start)
      while position < piece.end, used < cellCount {
        try Interruption.check()
        if let batch = splitter?.next(from: position, to: piece.end) {
          let last: Int? = (used..<cellCount).last { cell in
            (0..<batch.count).contains { !batch.field($0, cell: cell).trimmed.isEmpty }
          }
          used = last.map { $0 + 1 } ?? used
          position = batch.end
        } else {
          position = scanner.record(at: position, into: &fields) ?? ByteScan.nextLine(position, piece.end)
          if fields.usedCount <= cellCount { used = max(used, fields.usedCount) }
        }
        guard format.isReadInParts, position - kept > 4 << 20 else { continue }
        text.evict()
        kept = position
      }
    }
    return used
  }

  /// Leaves out empty last cells of the header, or makes them columns again.
  private mutating func setCellCount(_ count: Int) {
    format.emptyLastCells += cellCount - count
    names = ColumnNames.unique((0..<count).map { $0 < names.count ? names[$0] : "col\($0)" }, separator: "_")
    writtenNames = (0..<count).map { $0 < writtenNames.count ? writtenNames[$0] : [] }
  }

  /// A cell that begins with a digit or is a number is a value, unless it is a text, such as `1st`, above a column of
  /// values.
  private static func areNames(
    _ fields: [TextField], above next: UnsafePointer<UInt8>, _ pieces: [TextPiece], _ format: TextFormat
  ) -> Bool {
    let doubtful = fields.indices.filter { !fields[$0].mayBeName }
    if doubtful.isEmpty { return fields.count == 1 || fields.usedCount > 0 }
    func isText(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
      var dates: WrittenDate = WrittenDate()
      dates.add(bytes, isStrict: true)
      return CellKind(bytes) == .text && !bytes.allSatisfy { $0 &- 48 <= 9 } && dates.fitsNoPattern
    }
    guard next < pieces[0].end, doubtful.allSatisfy({ isText(fields[$0].trimmed) }) else { return false }
    let below = TextSample(from: next, pieces, format, columnCount: fields.count, isBrief: true).readings
    return doubtful.allSatisfy { below[$0].type != .symbol }
  }

  /// Reads a part of a file.
  /// - Throws: `.io` when the file has become shorter since it was cut into parts.
  package init(_ part: TextPart, on disk: any Disk, threads: any Threads) throws {
    let input = try part.converted ?? TextInput(disk.map(part.path), path: part.path)
    let file = input.text.file
    guard part.end <= file.bytes.count else { throw DecodedText.shorterError(part.path) }
    isPart = true
    text = TextPieces(file, start: part.start, end: part.end, part.format, threads: threads)
    pieces = text.pieces
    guard let first = pieces.first else { throw KernelError(.io, "'\(part.path)' is empty") }
    (self.input, format, names) = (input, part.format, part.names)
    (body, bodyOffset, linesBefore) = (first.start, part.start, part.linesBefore)
    let bytes = file.bytes.bindMemory(to: UInt8.self).baseAddress
    header = bytes.flatMap { bytes in
      part.header.map { HeaderRecord(from: bytes + $0.lowerBound, to: bytes + $0.upperBound) }
    }
    textNames = part.textNames
    self.threads = threads
  }

  /// The records in parts of about `size` bytes.
  package func parts(of size: Int) -> [TextPart] {
    let starts = text.parts(from: bodyOffset, of: size, threads: threads)
    var lines = linesBefore
    return starts.indices.map { index in
      let end = index + 1 < starts.count ? starts[index + 1].start : text.byteCount
      defer { lines += starts[index].lineCount }
      return TextPart(
        path: path, start: starts[index].start, end: end, linesBefore: lines, names: names,
        header: header.map { bodyOffset - $0.count..<bodyOffset }, textNames: textNames, format: format,
        converted: input.isCopy ? input : nil)
    }
  }

  /// Keeps the empty last cells that a schema has columns for.
  package mutating func expect(cellCount count: Int) {
    if count > cellCount, count <= cellCount + format.emptyLastCells { setCellCount(count) }
  }

  /// A schema of one column that the header lacks stands for whole lines, rather than for an uncertain delimiter.
  package mutating func expect(_ columns: [String]) throws {
    expect(cellCount: columns.count)
    guard var given = formatBeforeGuess, columns.count == 1, index(ofColumn: columns[0]) == nil else { return }
    given.isDelimiterGiven = true
    self = try TextLoader(input, given, threads: threads)
  }

  /// Finds a column by its name, in any case, or by its cell of the header.
  package func index(ofColumn name: String) -> Int? { Self.index(of: name, among: names, writtenNames) }

  static func index(of name: String, among names: [String], _ writtenNames: [[UInt8]]) -> Int? {
    names.firstIndex(of: name) ?? writtenNames.firstIndex(of: Array(name.utf8))
      ?? names.firstIndex { $0.lowercased() == name.lowercased() }
  }

  private static func names(_ fields: [TextField], hasHeader: Bool) -> [String] {
    guard hasHeader else { return fields.indices.map { "col\($0)" } }
    return ColumnNames.unique(
      fields.indices.map { index in
        let name = fields[index].trimmed
        return name.isEmpty
          ? "col\(index)"
          : ColumnNames.legal(
            ForeignBytes.text(fields[index].hasDoubledQuotes ? fields[index].unquotedBytes : Array(name)))
      }, separator: "_")
  }

  /// The columns with the names of the file and the types of a sample.
  package func sniffedColumns() -> [TextColumn] {
    let sample = sample(from: body)
    return names.indices.map { TextColumn(names[$0], sample.columns[$0], sample.marks, index: $0) }
  }

  /// The number of rows, if all records are regular and none repeats the header.
  var regularRowCount: Int? {
    guard let splitter = RecordSplitter(format, cellCount: cellCount, header: header) else { return nil }
    let counts: [Int] = pieces.compactMap(splitter.count)
    return counts.count == pieces.count && !text.hasLostBytes ? counts.reduce(0, +) : nil
  }

  func sample(
    from start: UnsafePointer<UInt8>, isBrief: Bool = false, hasGivenTypes: Bool = false
  ) -> TextSample {
    TextSample(
      from: start, pieces, format, columnCount: cellCount, header: header, isBrief: isBrief,
      hasGivenTypes: hasGivenTypes)
  }

  /// Numbers and dates of given types are written as the text says.
  /// - Throws: `.value` for dates that can be read in two ways.
  package func read(_ columns: [TextColumn]) throws -> [TextColumn] {
    guard columns.contains(where: { !$0.isFormKnown && $0.pattern == nil && ($0.type.isNumber || $0.type.isTemporal) })
    else { return columns }
    var cells: TextSample = sample(from: body, isBrief: true, hasGivenTypes: true)
    var readings = cells.readings
    // Only forms that need a closer look are worth the time.
    if columns.contains(where: { !$0.isAbsent && readings[$0.index].needsMoreThanType }) {
      cells = sample(from: body, hasGivenTypes: true)
      readings = cells.readings
    }
    return try columns.map { column in
      var column = column
      if column.isFormKnown || column.pattern != nil { return column }
      let reading = readings[column.index]
      column.isFormKnown = true
      column.hasDecimalComma = reading.hasDecimalComma
      guard column.type.isTemporal, !column.isArray else { return column }
      guard reading.dateChoices.isEmpty else {
        let choices = reading.dateChoices.map { "\"\($0)\"" }.joined(separator: " or ")
        throw KernelError.value(
          "'\(path)': the dates of `\(names[column.index])` can be read in two ways; add a column `format` to the schema, with \(choices)"
        ).caused(by: .unknownDateFormat)
      }
      column.pattern = reading.pattern
      return column
    }
  }
}
