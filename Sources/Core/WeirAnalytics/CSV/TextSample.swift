import WeirTables

/// The records that the types of the columns are read from: all of a small text, of a large one its first records and
/// some from places all over it. Always the same ones, so that a file always gives the same types.
struct TextSample {
  /// Bytes looked at, at the beginning of the text.
  private static let headBytes = 256 << 10
  /// Bytes looked at in each of the other places.
  private static let spotBytes = 8 << 10
  private static let spotsMax = 32

  /// More records than this make it worth knowing whether the texts of a column are distinct.
  private static let fewRecordsMax = 1 << 18

  private(set) var columns: [ColumnSample]
  private let header: HeaderRecord?
  private let format: TextFormat
  private let splitter: RecordSplitter?
  private var sawQuotedLineBreak = false
  private(set) var marks = NumberMarks()

  /// How each column is to be read.
  var readings: [ColumnReading] { columns.map { $0.reading(marks) } }

  /// - Parameters:
  ///   - start: of a record, in the first piece.
  ///   - columnCount: cells of a record.
  ///   - header: is no data where it comes again.
  ///   - isBrief: looks at a few records at the beginning only.
  ///   - hasGivenTypes: the sample is to tell how numbers and dates are written, not the types.
  init(
    from start: UnsafePointer<UInt8>, _ pieces: [TextPiece], _ format: TextFormat, columnCount: Int,
    header: HeaderRecord? = nil, isBrief: Bool = false, hasGivenTypes: Bool = false
  ) {
    self.header = header
    self.format = format
    splitter = RecordSplitter(format, cellCount: columnCount, header: header, findsCells: true)
    let countsTexts = !isBrief && !hasGivenTypes && pieces.reduce(0) { $0 + $1.rowsMax } > TextSample.fewRecordsMax
    let rules = SampleRules(
      delimiter: format.delimiter[0], hasGivenTypes: hasGivenTypes, countsTexts: countsTexts, isSheet: format.isSheet)
    columns = Array(repeating: ColumnSample(rules), count: columnCount)
    if isBrief {
      let end = start + min(pieces[0].end - start, TextSample.spotBytes)
      _ = add(from: start, until: end, FieldScanner(format, pieces[0]))
    } else {
      addAll(from: start, pieces, format)
    }
    noteMarks()
  }

  private mutating func noteMarks() {
    marks.usesDecimalPoints = columns.contains(where: \.provesDecimalPoint)
    marks.usesDecimalCommas = !marks.usesDecimalPoints && columns.contains(where: \.provesDecimalComma)
  }

  /// Adds the sample of another text.
  /// - Parameter indices: the index of each column in the other text, and then those of the columns that are new.
  mutating func add(_ other: TextSample, indices: [Int?]) {
    for case (let index, let otherIndex?) in indices.enumerated() {
      if index < columns.count {
        columns[index].add(other.columns[otherIndex])
      } else {
        columns.append(other.columns[otherIndex])
      }
    }
    noteMarks()
  }

  mutating func locateExamples(in loader: TextLoader) {
    for index in columns.indices { columns[index].locateExamples(in: loader) }
  }

  private mutating func addAll(from start: UnsafePointer<UInt8>, _ pieces: [TextPiece], _ format: TextFormat) {
    var rest = TextSample.headBytes
    for (index, piece) in pieces.enumerated() {
      let scanner = FieldScanner(format, piece)
      var position = index == 0 ? start : piece.start
      if rest > 0 {
        let next = add(from: position, until: position + min(piece.end - position, rest), scanner)
        rest -= next - position
        position = next
      }
      addSpots(from: position, scanner, count: TextSample.spotsMax / pieces.count)
    }
  }

  private mutating func addSpots(from start: UnsafePointer<UInt8>, _ scanner: FieldScanner, count: Int) {
    // Where a quoted cell may hold line breaks, no place in the middle is known to begin a record.
    guard !sawQuotedLineBreak, count > 0 else { return }
    let step = max((scanner.limit - start) / count, TextSample.spotBytes)
    var spot = start
    while spot < scanner.limit {
      let end = spot + min(scanner.limit - spot, TextSample.spotBytes)
      _ = add(from: spot == start ? start : ByteScan.nextLine(spot, end), until: end, scanner, isSpot: true)
      spot += min(step, scanner.limit - spot)
    }
  }

  /// Adds the records that begin before `end`, and returns the start of the next one.
  /// - Parameter isSpot: `start` may lie within a quoted cell, so that a short record may be none.
  private mutating func add(
    from start: UnsafePointer<UInt8>, until end: UnsafePointer<UInt8>, _ scanner: FieldScanner, isSpot: Bool = false
  ) -> UnsafePointer<UInt8> {
    var position = start
    var fields: [TextField] = []
    let format: TextFormat = format
    while position < end {
      if let batch = splitter?.next(from: position, to: end) {
        for index in columns.indices { columns[index].add(index, of: batch, format) }
        position = batch.end
        if ByteScan.count(10, 0, from: batch.start, to: position).0 > batch.count { sawQuotedLineBreak = true }
        continue
      }
      guard let next = scanner.record(at: position, into: &fields) else { break }
      let isShort: Bool = fields.count < columns.count
      let isLoaded: Bool =
        isShort
        ? format.padsShortRecords && !isSpot && (fields.count > 1 || !fields[0].trimmed.isEmpty)
        : !format.rejectsRecords || fields.usedCount <= columns.count
      if isLoaded, header?.end(ofCopyAt: position, limit: scanner.limit) == nil {
        for index in 0..<min(fields.count, columns.count) {
          columns[index].add(format.cleansCells ? format.cleaned(fields[index]) : fields[index])
        }
      }
      if fields.contains(where: { $0.start > position && $0.start[-1] == FieldScanner.quote && $0.bytes.contains(10) })
      {
        sawQuotedLineBreak = true
      }
      position = next
    }
    return position
  }
}
