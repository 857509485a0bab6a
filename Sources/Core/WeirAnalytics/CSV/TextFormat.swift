import WeirHost
import WeirTables

/// The format of a text file: delimiters and header.
package struct TextFormat: Sendable {
  /// The delimiter of cells: 1 to 8 bytes.
  package internal(set) var delimiter: [UInt8]
  /// Whether the user gave the delimiter. If not, `TextOpening` guesses it.
  var isDelimiterGiven: Bool
  /// Whether a run of spaces and tabs is one delimiter. `delimiter` is then a space.
  var isAligned: Bool = false
  /// The number of lines to skip at the beginning; nil lets `TextOpening` find the titles.
  package var skippedLines: Int?
  /// A name that `iconv` knows; nil for UTF-8.
  package var encoding: String?
  /// Whether bytes that are invalid in the encoding are an error. Otherwise they are kept, with a note.
  package var refusesInvalidBytes: Bool = false
  /// Whether a line of only delimiters is a row of nulls. Otherwise it is skipped.
  package var keepsEmptyRecords: Bool = false
  /// The number of cells at the end of the header that are empty in all records, and so are no columns.
  var emptyLastCells: Int = 0
  /// Whether the first record holds names; nil leaves it to the text, see `TextLoader`.
  package var hasHeader: Bool?
  /// Timestamps with an offset become local times of this zone; nil while the session has none.
  package var zone: TimeZone?
  /// Whether the file is read part by part, so that scanning it must not keep it in memory.
  package var isReadInParts = false
  /// Whether the missing cells of a short record are null. Nil pads them with a warning, unless records are rejected.
  package var nullPadding: Bool? = false
  /// Whether a record that cannot be loaded without loss is skipped and listed.
  package var rejectsRecords: Bool = false
  var padsShortRecords: Bool { nullPadding ?? !rejectsRecords }
  /// The cells that are null in a column of any type, without the blanks around them.
  package var nullMarks: [[UInt8]] = []
  /// Whether strings lose the blanks around them, as other values always do. Nil leaves the leading blanks to
  /// `TextOpening`.
  package var trimsCells: Bool? {
    didSet { skipsLeadingBlanks = trimsCells == true }
  }
  /// Whether the blanks after a delimiter belong to no cell.
  var skipsLeadingBlanks: Bool = false
  var cleansCells: Bool { skipsLeadingBlanks || !nullMarks.isEmpty }
  /// The sheet of a workbook; nil for the first visible one.
  package var sheet: SheetChoice?
  /// Whether the text is a `SheetText`, whose quotes tell strings from values.
  var isSheet: Bool = false
  /// Whether times are written as `ISOTimes`.
  package var hasISOTimes: Bool = false
  /// The delimiter of the values in an array cell.
  package var arrayDelimiter: UInt8 = UInt8(ascii: ",")
  /// Stand around an array cell.
  package var arrayMarkers: (open: UInt8, close: UInt8) = (UInt8(ascii: "\""), UInt8(ascii: "\""))

  /// - Throws: `.value` for a delimiter that is empty, too long, or a byte that has another meaning.
  package init(delimiter: String? = nil) throws {
    isDelimiterGiven = delimiter != nil
    isAligned = delimiter == #"\s+"#
    self.delimiter = isAligned ? [32] : Array((delimiter ?? ",").utf8)
    guard !self.delimiter.isEmpty, self.delimiter.count <= TextFormat.delimiterBytesMax else {
      throw KernelError.value("a delimiter has 1 to \(TextFormat.delimiterBytesMax) bytes, got \(self.delimiter.count)")
    }
    guard !self.delimiter.contains(where: { $0 == 10 || $0 == 13 || $0 == UInt8(ascii: "\"") }) else {
      throw KernelError.value("a delimiter cannot hold a line break or a double quote")
    }
  }

  /// A delimiter is compared as one word.
  static let delimiterBytesMax = 8

  /// Applies `nullMarks`, `trimsCells` and `skipsLeadingBlanks`. A null is an empty cell.
  @inline(never)
  func cleaned(_ field: TextField) -> TextField {
    let bytes: UnsafeBufferPointer<UInt8> = field.trimmed
    guard let start = bytes.baseAddress else { return field }
    if nullMarks.contains(where: { matches(bytes, $0) }) { return TextField(start: start, count: 0, end: field.end) }
    guard trimsCells == true || skipsLeadingBlanks && !field.isQuoted else { return field }
    let count: Int = trimsCells == true ? bytes.count : field.count - (start - field.start)
    return TextField(start: start, count: count, hasDoubledQuotes: field.hasDoubledQuotes, end: field.end)
  }

  /// A mark that is a number also matches with zeros as a fraction: `-200` matches `-200.0`.
  private func matches(_ bytes: UnsafeBufferPointer<UInt8>, _ mark: [UInt8]) -> Bool {
    guard bytes.starts(with: mark) else { return false }
    var rest: Slice<UnsafeBufferPointer<UInt8>> = bytes[mark.count...]
    guard let sign = rest.first else { return true }
    guard mark.withUnsafeBufferPointer({ CellKind($0).isNumber }), !mark.contains(where: { $0 > 57 }) else {
      return false
    }
    if !mark.contains(UInt8(ascii: ".")) {
      // Three zeros may be thousands. Files with semicolons have decimal commas.
      let decimalMark: UInt8 = delimiter[0] == UInt8(ascii: ";") ? UInt8(ascii: ",") : UInt8(ascii: ".")
      guard sign == decimalMark || rest.count != 4 && ".,".utf8.contains(sign) else { return false }
      rest = rest.dropFirst()
    }
    return rest.allSatisfy { $0 == UInt8(ascii: "0") }
  }
}

/// What one column of a text file becomes.
package struct TextColumn: Sendable {
  package var name: String
  package var type: ElementType
  /// Digits behind the point of a DECIMAL.
  package var scale = 0
  /// The cells are lists of `type`.
  package var isArray = false
  /// The pattern of temporal cells; nil for the usual forms.
  package var pattern: TemporalPattern?
  /// Numbers are written as `1.234,5`.
  var hasDecimalComma = false
  /// The cells that told the type; nil where the user gives it.
  ///
  /// A sampled column loses nothing: where other cells do not fit its type, it gets a wider one. Where a user wants
  /// numbers, signs around them are passed over.
  var sample: ColumnSample?
  var marks = NumberMarks()
  /// The type is that of the table that the cells go to; see `prefer`.
  private(set) var isPreferred = false
  /// The files write the column in different ways: with other decimal marks, or with other patterns of dates.
  private(set) var hasMixedMarks: Bool = false
  /// `pattern` and `hasDecimalComma` are those of the whole text.
  var isFormKnown = false
  /// The index of its cells in a record; -1 in a file that lacks the column, where all its values are null.
  package var index: Int
  var isAbsent: Bool { index < 0 }

  package init(name: String, type: ElementType, index: Int) {
    self.name = name
    self.type = type
    self.index = index
  }

  /// The column as its sample says.
  init(_ name: String, _ sample: ColumnSample, _ marks: NumberMarks, index: Int) {
    self.init(name: name, type: .symbol, index: index)
    (self.sample, self.marks, isFormKnown) = (sample, marks, true)
    follow(sample)
  }

  /// The column in a file that has it at this index, or lacks it.
  /// - Parameter readings: the way in which each column of that file is written.
  func located(at index: Int?, readings: [ColumnReading]) -> TextColumn {
    var column: TextColumn = self
    if hasMixedMarks, let index {
      column.hasDecimalComma = readings[index].hasDecimalComma
      column.pattern = readings[index].pattern
    }
    column.index = index ?? -1
    if index == nil { column.isFormKnown = true }
    return column
  }

  /// Reads numbers with the marks of each file, or times with its pattern, until a cell does not fit.
  mutating func mixMarks(as type: ElementType) {
    self.type = type
    hasMixedMarks = true
  }

  /// Adds cells to the sample.
  /// - Returns: whether the column is to be read in another way now.
  mutating func widen(by cells: ColumnSample) -> Bool {
    guard var sample else { return false }
    let before = (type, hasDecimalComma, pattern == nil)
    sample.add(cells)
    self.sample = sample
    follow(sample)
    return (type, hasDecimalComma, pattern == nil) != before
  }

  /// Takes a type that the user has not given but would like, when it holds all cells of the sample.
  package mutating func prefer(_ type: ElementType, scale: Int) {
    guard let sample, sample.fits(type) else { return }
    (self.type, self.scale, pattern, hasDecimalComma) = (type, scale, nil, hasDecimalComma && type == .double)
    isPreferred = true
  }

  /// Whether numbers, times or booleans are read as strings, because the table that they go to has strings.
  package var turnsValuesIntoStrings: Bool {
    isPreferred && type.isLiteral && (hasMixedMarks || sample?.reading(marks).type.isLiteral == false)
  }

  private mutating func follow(_ sample: ColumnSample) {
    let reading = sample.reading(marks)
    isPreferred = false
    hasMixedMarks = false
    (type, pattern, hasDecimalComma) = (reading.type, reading.pattern, reading.hasDecimalComma)
  }
}
