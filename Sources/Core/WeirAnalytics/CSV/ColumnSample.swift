import WeirTables

/// Collects the forms of the sampled cells of one column.
struct ColumnSample {
  /// Of the cells in the forms that the language itself writes.
  private(set) var kind = CellKind.empty
  /// Whether all cells fit `yyMMdd`. They are dates only where that type is given.
  private(set) var hasOnlySixDigitDates: Bool = true
  /// Of numbers with thousands or fractions that are written otherwise, read with a decimal point.
  private var writtenKind = CellKind.empty
  /// Whether a cell is a number with a decimal comma only.
  private(set) var provesDecimalComma = false
  /// Whether a cell is a number with a decimal point only.
  private(set) var provesDecimalPoint = false
  /// A bit for each length of the whole numbers with blanks before thousands, and bit 0 for any other written number.
  private var spacedLengths: UInt32 = 0
  private(set) var evidence = SampleEvidence()
  private var dates = WrittenDate()
  /// The patterns that fit all strings of a workbook's column.
  private(set) var textDates: WrittenDate = WrittenDate()
  /// How many cells are texts, and the hashes of the distinct ones; nil where nobody asks.
  private var texts: (count: Int, hashes: Set<Int>)?
  private let rules: SampleRules

  init(_ rules: SampleRules) {
    self.rules = rules
    if rules.countsTexts { texts = (0, []) }
  }

  /// A sample without cells, for others of the same column.
  var blank: ColumnSample {
    var rules = rules
    rules.countsTexts = false
    return ColumnSample(rules)
  }

  mutating func add(_ field: TextField) {
    let bytes = field.trimmed
    guard !bytes.isEmpty, !CellWords.isNullMark(bytes) else { return }
    var own = CellKind(bytes)
    // A workbook knows its types: a string stays one, and a number is no date.
    let isString: Bool = rules.isSheet && !rules.hasGivenTypes && field.isQuoted
    let isValue: Bool = own != .text
    if isString { own = .text } else if rules.isSheet, own == .digitDate { own = .integer }
    dates.add(isString ? UnsafeBufferPointer(start: nil, count: 0) : bytes, isStrict: !rules.hasGivenTypes)
    if hasOnlySixDigitDates { hasOnlySixDigitDates = !rules.isSheet && LooseDate.sixDigits(bytes) != nil }
    if isString {
      textDates.add(bytes, isStrict: false)
      evidence.firstString = evidence.firstString ?? .init(field)
      if isValue { evidence.valueAsText = evidence.valueAsText ?? .init(field) }
    }
    if evidence.first == nil { evidence.first = .init(field) }
    if bytes.count < field.count, evidence.padded == nil, !field.isQuoted {
      evidence.padded = .init(field)
    }
    if own == .text, !isString, rules.hasGivenTypes || kind != .text, addWrittenNumber(field) { return }
    if isValue { evidence.valueCount += 1 } else { evidence.stringCount += 1 }
    if own == .text, texts != nil { countText(bytes) }
    if own == .floating, bytes.contains(UInt8(ascii: ".")) {
      if !ColumnSample.mayHoldThousands(bytes) || rules.isSheet && !field.isQuoted {
        provesDecimalPoint = true
      } else if evidence.ambiguous == nil {
        evidence.ambiguous = .init(field)
      }
    }
    if bytes.count > 16, own != .text, evidence.shifted == nil, TemporalKind.isShifted(bytes) {
      evidence.shifted = .init(field)
    }
    kind = kind.joined(own)
    if kind == .text, evidence.stray == nil { evidence.stray = .init(field) }
  }

  /// Adds one cell of each record. A cell in a usual form that fits the kind so far only needs to be counted.
  @inline(never)
  mutating func add(_ cell: Int, of batch: RecordSplitter.Batch, _ format: TextFormat) {
    var day: DayCache = DayCache()
    for record in 0..<batch.count {
      var field: TextField = batch.field(record, cell: cell)
      if format.cleansCells { field = format.cleaned(field) }
      if !rules.isSheet, dates.fitsNoPattern, !hasOnlySixDigitDates, let own = usualKind(field, &day),
        own == kind || kind.joined(own) == kind
      {
        evidence.valueCount &+= 1
      } else {
        add(field)
      }
    }
  }

  /// The kind of a cell that proves nothing besides; nil for other cells. Digits that are also a date count as an
  /// integer, because they stand among numbers.
  @inline(__always)
  private mutating func usualKind(_ field: TextField, _ day: inout DayCache) -> CellKind? {
    let start: UnsafePointer<UInt8> = field.start
    let stop: UnsafePointer<UInt8> = start + field.count
    switch kind {
    case .integer, .long, .preciseLong, .floating:
      let digits: UnsafePointer<UInt8> = start.pointee == UInt8(ascii: "-") ? start + 1 : start
      guard !NumberScan.isCode(digits), case (let value, var end)? = NumberScan.integer(digits) else { return nil }
      if end == stop { return value <= Int32.max ? .integer : value < 1 << 53 ? .long : .preciseLong }
      guard provesDecimalPoint, end.pointee == UInt8(ascii: ".") else { return nil }
      repeat { end += 1 } while end.pointee &- 48 <= 9
      guard end == stop else { return nil }
      let mayBeAmbiguous: Bool = field.count > 4 && end[-4] == UInt8(ascii: ".") && value > 0 && value < 1000
      return mayBeAmbiguous && evidence.ambiguous == nil ? nil : .floating
    case .second, .time, .nanotime:
      guard TemporalScan.clock(start)?.end == stop else { return nil }
      return field.count == 8 ? .second : field.count <= 12 ? .time : .nanotime
    case .date, .datetime, .timestamp, .nanotimestamp:
      // All these types hold the days from 1970 to 2037.
      guard let days = TemporalScan.day(start, &day) else { return nil }
      if field.count == 10 { return .date }
      guard 0..<24_837 ~= days, start[10] == UInt8(ascii: "T") || start[10] == 32,
        TemporalScan.clock(start + 11)?.end == stop
      else { return nil }
      return field.count == 19 ? .datetime : field.count <= 23 ? .timestamp : .nanotimestamp
    default: return nil
    }
  }

  /// Merges another sample of the same column.
  mutating func add(_ other: ColumnSample) {
    kind = kind.joined(other.kind)
    evidence.add(other.evidence)
    if kind == .text, evidence.stray == nil { evidence.stray = other.evidence.first }
    spacedLengths |= other.spacedLengths
    writtenKind = writtenKind.joined(other.writtenKind)
    hasOnlySixDigitDates = hasOnlySixDigitDates && other.hasOnlySixDigitDates
    provesDecimalComma = provesDecimalComma || other.provesDecimalComma
    provesDecimalPoint = provesDecimalPoint || other.provesDecimalPoint
    dates.add(other.dates)
    textDates.add(other.textDates)
    if let more = other.texts {
      texts = ((texts?.count ?? 0) + more.count, (texts?.hashes ?? []).union(more.hashes))
    }
  }

  mutating func locateExamples(in loader: TextLoader) { evidence.locate(in: loader) }

  private mutating func countText(_ bytes: UnsafeBufferPointer<UInt8>) {
    var hasher = Hasher()
    hasher.combine(bytes: UnsafeRawBufferPointer(bytes))
    texts?.count += 1
    texts?.hashes.insert(hasher.finalize())
  }

  private mutating func addWrittenNumber(_ field: TextField) -> Bool {
    guard let number = WrittenNumber(field.trimmed, decimalComma: false),
      rules.hasGivenTypes || !number.hasCompany && (number.marks != .none || number.hasSpaces)
    else { return false }
    // Between commas, `1,2` in quotes is an array or a text.
    if number.marks == .decimalComma, !rules.hasGivenTypes, rules.delimiter == UInt8(ascii: ",") { return false }
    let own = number.text.withUnsafeBufferPointer(CellKind.init)
    // With a separator of thousands, digits are no date.
    writtenKind = writtenKind.joined(own == .digitDate ? .integer : own)
    spacedLengths |= number.marks == .none ? 1 << UInt32(min(number.text.count, 31)) : 1
    evidence.valueCount += 1
    if number.marks == .either, evidence.ambiguous == nil { evidence.ambiguous = .init(field) }
    if number.marks == .decimalComma { provesDecimalComma = true }
    if number.marks == .decimalPoint { provesDecimalPoint = true }
    return true
  }

  /// Whether a number with a point, such as `1.234`, could also be a whole one: `d.ddd`, `dd.ddd` or `ddd.ddd`.
  static func mayHoldThousands(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
    let digits = bytes.first == UInt8(ascii: "-") ? bytes[1...] : bytes[...]
    return 5...7 ~= digits.count && digits[digits.endIndex - 4] == UInt8(ascii: ".")
      && digits.first != UInt8(ascii: "0")
      && digits.allSatisfy { $0 &- 48 <= 9 || $0 == UInt8(ascii: ".") }
  }

  private var isNumeric: Bool { kind.isNumber || kind == .empty || kind == .digitDate }

  /// Whether a type holds all cells as they are: texts hold any, and digits that are a date are a number as well.
  func fits(_ type: ElementType) -> Bool {
    if type == .string || type == .symbol || kind == .empty && writtenKind == .empty { return true }
    if kind == .floating, writtenKind == .empty, type == .double { return true }
    if hasOnlySixDigitDates, type == .date { return true }
    return kind == .digitDate && [.int, .long, .double].contains(type)
  }

  /// SYMBOL, but STRING where nearly each text occurs once: there a dictionary would only cost time.
  private var textType: ElementType {
    guard let texts, texts.count >= 1000, texts.hashes.count * 10 >= texts.count * 9 else { return .symbol }
    return .string
  }

  /// How the column is to be read.
  func reading(_ marks: NumberMarks) -> ColumnReading {
    let hasDecimalComma = !provesDecimalPoint && (provesDecimalComma || marks.usesDecimalCommas)
    if kind == .text {
      return ColumnReading(
        type: textType, hasDecimalComma: hasDecimalComma, pattern: dates.pattern, dateChoices: dates.choices)
    }
    // Semicolons stand between cells where commas stand before fractions.
    let isClear =
      evidence.ambiguous == nil || provesDecimalPoint || marks.usesDecimalPoints || rules.delimiter != UInt8(ascii: ";")
    if marks.areMixed, evidence.ambiguous != nil { return ColumnReading(type: .symbol) }
    guard isClear || hasDecimalComma else { return ColumnReading(type: .symbol) }
    if writtenKind == .empty {
      return ColumnReading(type: kind.type, hasDecimalComma: kind.isNumber && hasDecimalComma)
    }
    guard isNumeric, !provesDecimalComma || !provesDecimalPoint else { return ColumnReading(type: .symbol) }
    let joined = kind.joined(writtenKind)
    if spacedLengths & 1 == 0, joined != .floating {
      // Groups of digits that all have one length, such as `555 123 456`, may be codes.
      let mayBeCodes = kind == .empty && spacedLengths.nonzeroBitCount == 1
      return ColumnReading(type: mayBeCodes ? .symbol : joined.type, hasDecimalComma: hasDecimalComma)
    }
    return ColumnReading(type: hasDecimalComma ? .double : joined.type, hasDecimalComma: hasDecimalComma)
  }
}

/// What a sample looks for.
struct SampleRules {
  /// Of cells; its first byte.
  let delimiter: UInt8
  /// The user gives the types, so that signs around numbers are passed over.
  var hasGivenTypes = false
  var countsTexts = false
  var isSheet: Bool = false
}

/// How the numbers of a text are written, as all its columns together tell.
struct NumberMarks {
  /// Some numbers have a decimal comma for certain, and none a decimal point.
  var usesDecimalCommas = false
  /// Some numbers have a decimal point for certain.
  var usesDecimalPoints = false
  /// Some files have decimal commas and others have not, so that no file tells the marks of another.
  var areMixed: Bool = false
}

/// How the cells of a column are to be read, as far as a sample tells.
struct ColumnReading {
  var type: ElementType
  var hasDecimalComma = false
  /// How dates are written; nil for the forms of the language itself.
  var pattern: TemporalPattern?
  /// The patterns of dates that could be read in several orders.
  var dateChoices: [String] = []

  var needsMoreThanType: Bool { hasDecimalComma || pattern != nil || !dateChoices.isEmpty }

  init(type: ElementType, hasDecimalComma: Bool = false, pattern: TemporalPattern? = nil, dateChoices: [String] = []) {
    self.type = pattern?.type ?? type
    self.hasDecimalComma = hasDecimalComma
    self.pattern = pattern
    self.dateChoices = dateChoices
  }
}
