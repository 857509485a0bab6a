import WeirHost
import WeirTables

/// Stores the parsed cells of one column, for one piece of the file.
struct ColumnSink {
  enum Kind: UInt8 {
    case skipped, short, int, long, float, double, temporal, symbol, string, other
    /// DOUBLE with decimal commas, whose points stand before thousands.
    case commaDouble
  }

  let kind: Kind
  let column: TextColumn
  /// The first row of the piece, for the kinds of a fixed width; codes of a symbol, references of a string.
  let target: UnsafeMutableRawPointer
  // Of a temporal column, so that no row has to look them up.
  private let nanosecondsPerUnit: Int64
  private let unitsPerDay: Int64
  private let isWide: Bool
  /// Whether the sample had only dates of the form `yyMMdd`.
  private let acceptsSixDigits: Bool
  let hasDate: Bool
  let isPlainTemporal: Bool
  /// The type comes from a sample, so every cell that loses something by it is noted.
  let isSampled: Bool
  /// The first cell that does not fit the type.
  private(set) var misfit: TextField?
  /// The forms of all cells that do not fit, in a sampled column.
  private(set) var misfits: ColumnSample?
  private(set) var losses = CellLossCounts()
  var day = DayCache()
  var symbols: ByteDictionary
  var strings: ByteBuffer
  /// Texts that a dictionary refers to and that do not lie in the file as they are.
  private var kept: [UnsafeMutablePointer<UInt8>] = []
  /// The cells of a column of any other type; for an array vector, the values of all rows.
  private var others: Vector?
  /// For an array vector, 0 and the end of each row among the values.
  private var offsets: [Int] = []

  /// - Parameter target: memory of a vector of `column`, where the first row of the piece goes; unused for the kind
  ///   `other`.
  init(_ column: TextColumn?, target: UnsafeMutableRawPointer) throws {
    kind = column.map(ColumnSink.kind) ?? .skipped
    // Without its sample, so that a copy of the sink retains no strings that threads share.
    var own = column ?? TextColumn(name: "", type: .void, index: 0)
    own.sample = nil
    self.column = own
    self.target = target
    nanosecondsPerUnit = self.column.type.nanosecondsPerUnit
    unitsPerDay = TemporalConversion.nanosecondsPerDay / max(nanosecondsPerUnit, 1)
    isWide = self.column.type.storage == .int64
    hasDate = self.column.type.hasDate
    isPlainTemporal = self.column.pattern == nil && self.column.type != .month
    isSampled = column?.sample != nil
    acceptsSixDigits = column?.sample?.hasOnlySixDigitDates == true
    misfits = column?.sample?.blank
    symbols = ByteDictionary()
    _ = symbols.code(low: 0, high: 0, length: 0)
    strings = ByteBuffer()
    guard kind == .other, let column else { return }
    others = try Vector.empty(column.type, scale: column.scale)
    if column.isArray { offsets = [0] }
  }

  /// The rows of a column of the kind `other`.
  var otherRows: Vector? { others.map { column.isArray ? ArrayVector(offsets: offsets, values: $0) : $0 } }

  func deallocate() {
    symbols.deallocate()
    strings.deallocate()
    for text in kept { text.deallocate() }
  }

  static func kind(_ column: TextColumn) -> Kind {
    if column.isArray { return .other }
    switch column.type {
    case .short: return .short
    case .float: return column.hasDecimalComma ? .other : .float
    case .int: return .int
    case .long: return .long
    case .double: return column.hasDecimalComma ? .commaDouble : .double
    case .symbol: return .symbol
    case .string: return .string
    default: return column.type.isTemporal ? .temporal : .other
    }
  }
}

// MARK: Storing a value that a parser has read

// All are `mutating`: to call one that is not, the compiler makes a copy of the whole sink first. Functions that return
// a Bool say whether the column holds the value; it is null otherwise.
extension ColumnSink {
  @inline(__always)
  mutating func storeInt(_ value: Int64, _ row: Int) -> Bool {
    guard value > Int64(Int32.null), value <= Int64(Int32.max) else {
      target.assumingMemoryBound(to: Int32.self)[row] = .null
      return false
    }
    target.assumingMemoryBound(to: Int32.self)[row] = Int32(truncatingIfNeeded: value)
    return true
  }

  @inline(__always)
  mutating func storeLong(_ value: Int64, _ row: Int) -> Bool {
    target.assumingMemoryBound(to: Int64.self)[row] = value
    return value != .null
  }
  @inline(__always) mutating func storeDouble(_ value: Double, _ row: Int) {
    target.assumingMemoryBound(to: Double.self)[row] = value
  }
  @inline(__always) mutating func storeShort(_ value: Int16, _ row: Int) {
    target.assumingMemoryBound(to: Int16.self)[row] = value
  }
  @inline(__always) mutating func storeFloat(_ value: Float, _ row: Int) {
    target.assumingMemoryBound(to: Float.self)[row] = value
  }
  @inline(__always) mutating func storeCode(_ code: Int32, _ row: Int) {
    target.assumingMemoryBound(to: Int32.self)[row] = code
  }

  /// A moment of nanoseconds after the beginning of a day, cut off at the unit of the type.
  @inline(__always)
  mutating func storeMoment(
    day: Int64, nanoseconds: Int64, _ row: Int, _ start: UnsafePointer<UInt8>, _ end: UnsafePointer<UInt8>
  ) -> Bool {
    // A division by a constant is a multiplication, and most dates have no time.
    let clock: Int64 =
      switch nanosecondsPerUnit {
      case 1: nanoseconds
      case 1_000_000: nanoseconds / 1_000_000
      case 1_000_000_000: nanoseconds / 1_000_000_000
      default: nanoseconds == 0 ? 0 : nanoseconds / nanosecondsPerUnit
      }
    if clock &* nanosecondsPerUnit != nanoseconds {
      if isSampled { return false }
      losses.add(.rounded, start: start, length: end - start)
    }
    guard hasDate else { return storeTemporal(clock, row) }
    let (days, overflow) = day.multipliedReportingOverflow(by: unitsPerDay)
    return storeTemporal(overflow ? .null : days &+ clock, row)
  }

  @inline(__always)
  mutating func storeTemporal(_ value: Int64, _ row: Int) -> Bool {
    isWide ? storeLong(value, row) : storeInt(value, row)
  }

  /// Stores an empty cell. False for the kinds that need `store`.
  @inline(__always)
  mutating func storeNull(_ row: Int) -> Bool {
    switch kind {
    case .int: _ = storeInt(.null, row)
    case .long: _ = storeLong(.null, row)
    case .temporal: _ = storeTemporal(.null, row)
    case .double, .commaDouble: storeDouble(.null, row)
    default: return false
    }
    return true
  }

  /// A text of any bytes.
  mutating func storeBytes(_ bytes: UnsafeBufferPointer<UInt8>, _ row: Int) {
    ForeignBytes.withText(of: bytes) { storeString($0, row) }
  }

  /// - Precondition: the bytes are UTF-8.
  @inline(__always)
  mutating func storeString(_ bytes: UnsafeBufferPointer<UInt8>, _ row: Int) {
    let reference = bytes.isEmpty ? 0 : UInt64(strings.count) << 28 | UInt64(bytes.count)
    target.assumingMemoryBound(to: UInt64.self)[row] = reference
    strings.append(bytes)
  }
}

// MARK: Cells in unusual forms

extension ColumnSink {
  /// Parses a cell that the fast path cannot. A cell that does not fit the type is null and is noted.
  @discardableResult
  mutating func store(_ field: TextField, _ row: Int, _ format: TextFormat) throws -> CellLoss? {
    let field = format.cleansCells ? format.cleaned(field) : field
    let bytes = field.trimmed
    let fits: Bool
    switch kind {
    case .skipped: return nil
    case .short:
      let value = whole(bytes).flatMap { Int16(exactly: $0) } ?? .null
      storeShort(value, row)
      fits = value != .null
    case .float:
      let value = try bytes.isEmpty ? .null(.float) : scalar(field.text)
      storeFloat(value.isNull ? .null : Float(try value.asDouble()), row)
      fits = !value.isNull
    case .int: fits = storeInt(whole(bytes) ?? .null, row)
    case .long: fits = storeLong(whole(bytes) ?? .null, row)
    case .double, .commaDouble:
      let value = double(bytes)
      storeDouble(value ?? .null, row)
      fits = value != nil
    case .temporal:
      // An exact value needs no second parse that looks for a loss.
      if !isSampled, isPlainTemporal, !hasDate || bytes.count >= 10,
        let value = TemporalParser.parse(bytes, as: column.type, isExact: true, zone: format.zone),
        storeTemporal(value, row)
      {
        return nil
      }
      fits = storeTemporal(try temporal(bytes, pattern(of: field, format), format.zone) ?? .null, row)
    case .symbol:
      storeCode(symbolCode(field), row)
      return nil
    case .string:
      storeText(field, row)
      return nil
    case .other where column.isArray: return try storeArray(field, format)
    case .other:
      let value = try scalar(field.text)
      try others?.append(value)
      fits = !value.isNull && !(isSampled && column.type == .bool && CellKind(bytes) != .boolean)
    }
    if bytes.isEmpty || fits && isSampled { return nil }
    if !fits, !CellLoss.isMissing(bytes, as: column.type) { note(field) }
    return try countLoss(of: field, pattern(of: field, format), fits: fits)
  }

  /// The pattern of a cell. A date cell of a workbook has none, whatever the strings of its column look like.
  private func pattern(of field: TextField, _ format: TextFormat) -> TemporalPattern? {
    guard let pattern = column.pattern, format.isSheet, !field.isQuoted else { return column.pattern }
    let kind: CellKind = CellKind(field.trimmed)
    return kind != .digitDate && kind.type.isTemporal ? nil : pattern
  }

  private mutating func countLoss(of field: TextField, _ pattern: TemporalPattern?, fits: Bool) throws -> CellLoss? {
    let loss = try CellLoss(
      field.trimmed, isNull: !fits, as: column.type, scale: column.scale, pattern: pattern,
      decimalComma: column.hasDecimalComma)
    if let loss { losses.add(loss, start: field.start, length: field.count) }
    return loss
  }

  private mutating func note(_ field: TextField) {
    if misfit == nil { misfit = field }
    misfits?.add(field)
  }

  /// A whole number. Where the user gives the type, a fraction is cut off.
  private func whole(_ bytes: UnsafeBufferPointer<UInt8>) -> Int64? {
    if let start = bytes.baseAddress, let (value, end) = NumberScan.integer(start), end == start + bytes.count {
      return isSampled && NumberScan.isCode(start) ? nil : value
    }
    guard let text = number(bytes), !isSampled || !WrittenNumber.hasFraction(text) else { return nil }
    return ColumnSink.wholePart(text)
  }

  /// In a sampled column no whole number is rounded, and no code loses its zeros.
  private func double(_ bytes: UnsafeBufferPointer<UInt8>) -> Double? {
    let form = isSampled ? CellKind(bytes) : .floating
    if isSampled, let start = bytes.baseAddress, NumberScan.isCode(start) { return nil }
    guard form == .text || form.joined(.floating) == .floating else { return nil }
    if kind == .double, form != .text, let value = NumberScan.slowDouble(bytes) { return value }
    return number(bytes).flatMap(ColumnSink.double)
  }

  /// The number in a cell as programs write it. In a sampled column nothing may stand around it, and its point and
  /// commas are those of the column.
  private func number(_ bytes: UnsafeBufferPointer<UInt8>) -> [UInt8]? {
    guard let number = WrittenNumber(bytes, decimalComma: column.hasDecimalComma),
      !isSampled || !number.hasCompany && number.marks != (column.hasDecimalComma ? .decimalPoint : .decimalComma),
      !isSampled || number.marks != .none || number.hasSpaces || CellKind(bytes) != .text
    else { return nil }
    return number.text
  }

  private static func double(_ text: [UInt8]) -> Double? { text.withUnsafeBufferPointer(NumberScan.slowDouble) }

  private static func wholePart(_ text: [UInt8]) -> Int64? {
    let whole = text.prefix { $0 != UInt8(ascii: ".") }
    if !text.contains(UInt8(ascii: "e")) {
      return whole.last.map { $0 &- 48 <= 9 } == true ? Int64(String(decoding: whole, as: UTF8.self)) : 0
    }
    return double(text).flatMap { Int64(exactly: $0.rounded(.towardZero)) }
  }

  private func temporal(
    _ bytes: UnsafeBufferPointer<UInt8>, _ pattern: TemporalPattern?, _ zone: TimeZone?
  ) throws -> Int64? {
    guard !bytes.isEmpty else { return nil }
    if let pattern {
      let value: Int64? = pattern.parse(bytes, isStrict: isSampled)
      return try value.map { try TemporalConversion.convert($0, from: pattern.type, to: column.type) }
    }
    if let value = TemporalParser.parse(bytes, as: column.type, isExact: isSampled, zone: zone) { return value }
    if !isSampled, let time = DigitTime(bytes, for: column.type) { return try time.value(as: column.type) }
    if !isSampled, hasDate, let text = LooseDate.nextMidnight(bytes) {
      return try text.withUnsafeBufferPointer { try temporal($0, nil, zone) }
    }
    guard hasDate, !isSampled || column.type == .date && acceptsSixDigits, let day = LooseDate.sixDigits(bytes) else {
      return nil
    }
    return try TemporalConversion.convert(day, from: .date, to: column.type)
  }

  private mutating func symbolCode(_ field: TextField) -> Int32 {
    guard field.hasDoubledQuotes else { return symbols.code(field.bytes) }
    let bytes = field.unquotedBytes
    let copy = UnsafeMutablePointer<UInt8>.allocate(capacity: max(bytes.count, 1))
    copy.initialize(from: bytes, count: bytes.count)
    let known = symbols.count
    let code = symbols.code(UnsafeBufferPointer(start: copy, count: bytes.count))
    if symbols.count > known { kept.append(copy) } else { copy.deallocate() }
    return code
  }

  private mutating func storeText(_ field: TextField, _ row: Int) {
    guard field.hasDoubledQuotes else { return storeBytes(field.bytes, row) }
    let bytes = field.unquotedBytes
    bytes.withUnsafeBufferPointer { storeBytes($0, row) }
  }

  private mutating func storeArray(_ field: TextField, _ format: TextFormat) throws -> CellLoss? {
    guard let values = others else { return nil }
    var (position, end) = (field.start, field.start + field.count)
    // Other programs put quotes around a cell with markers, because it has the delimiter in it.
    if field.count >= 2, field.isQuoted, format.arrayMarkers.open != FieldScanner.quote,
      (position.pointee, end[-1]) == format.arrayMarkers
    {
      (position, end) = (position + 1, end - 1)
    }
    let scan = ListScan(column.type, isTyped: isPlainTemporal && !column.hasDecimalComma, format.arrayDelimiter)
    var loss: CellLoss?
    // An empty cell is a row of one null, as the language has it.
    while true {
      position = try scan.append(from: position, to: end, to: values, through: &strings)
      if position > end { break }
      let part = UnsafeBufferPointer(start: position, count: end - position).prefix { $0 != scan.delimiter }
      let element = TextField(start: position, count: part.count, end: field.end)
      let value = try scalar(element.text)
      try values.append(value)
      loss = try countLoss(of: element, column.pattern, fits: !value.isNull) ?? loss
      position += part.count + 1
    }
    offsets.append(values.count)
    return loss
  }

  private func scalar(_ text: String) throws -> Cell {
    let trimmed = text.utf8.drop { $0 == 32 || $0 == 9 }
    guard column.type.isNumber else {
      return try ScalarParser.parse(String(Substring(trimmed)), as: column.type, scale: column.scale)
    }
    guard let written = Array(trimmed).withUnsafeBufferPointer({ number($0) }) else {
      return .null(column.type, scale: column.scale)
    }
    guard column.type.category == .integral else {
      return try ScalarParser.parse(String(decoding: written, as: UTF8.self), as: column.type, scale: column.scale)
    }
    let whole = ColumnSink.wholePart(written)
    return whole.map {
      Cell.wrapped($0, to: column.type.storage) == $0 ? .integer($0, column.type) : .null(column.type)
    } ?? .null(column.type)
  }
}

extension ElementType {
  /// Whether its texts are numbers. A CHAR may be any letter.
  var isNumber: Bool { isNumeric && category != .logical && self != .char || isDecimal }
}
