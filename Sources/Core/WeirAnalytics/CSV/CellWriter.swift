import WeirTables

/// Writes the cells of one column as text.
///
/// It holds no strong references: reference counting would slow down the threads that write a table. Each thread
/// writes with a copy of its own.
/// - Precondition: the column stays alive and unchanged while the writer is used.
struct CellWriter {
  private enum Form: UInt8 {
    case bool, int16, int32, int64, float, double, narrowMoment, wideMoment, symbol, string, exactString, other

    var isNumber: Bool { rawValue <= Form.wideMoment.rawValue }
  }

  private let form: Form
  /// The column of lists whose values have the form.
  private let lists: Unmanaged<ArrayVector>?
  private var moments: MomentWriter
  private let raw: UnsafeMutableRawPointer
  private let column: Unmanaged<Vector>
  private let strings: Unmanaged<StringVector>?
  private let delimiter: UInt8
  private let hasISOTimes: Bool
  /// For a SYMBOL column: the written texts of all codes, concatenated, and the offset of each.
  private var symbolTexts: ByteBuffer?
  private var symbolStarts: UnsafeMutablePointer<Int>?

  /// - Parameters:
  ///   - delimiter: its first byte.
  ///   - keepsStringsExact: also quotes the strings that `ValueRecords` would read as other values.
  init(_ column: Vector, delimiter: UInt8, keepsStringsExact: Bool, hasISOTimes: Bool) {
    self.hasISOTimes = hasISOTimes
    let lists = (column as? ArrayVector).flatMap { CellWriter.form($0.values).isNumber ? $0 : nil }
    let values = lists?.values ?? column
    self.lists = lists.map { .passUnretained($0) }
    form = keepsStringsExact && column.storage == .string ? .exactString : CellWriter.form(values)
    moments = MomentWriter(column.type, hasISOTimes: hasISOTimes)
    raw = values.raw
    self.column = .passUnretained(column)
    strings = (column as? StringVector).map { .passUnretained($0) }
    self.delimiter = delimiter
    if let symbols = column as? SymbolVector, symbols.dictionary.count <= column.count { prepare(symbols.dictionary) }
  }

  func deallocate() {
    symbolTexts?.deallocate()
    symbolStarts?.deallocate()
  }

  private static func form(_ column: Vector) -> Form {
    switch column.storage {
    case .int16: .int16
    case .int32: column.type.isTemporal ? .narrowMoment : column.type == .int ? .int32 : .other
    case .int64: column.type.isTemporal ? .wideMoment : column.type == .long ? .int64 : .other
    case .int8: column.type == .bool ? .bool : .other
    case .float: .float
    case .double: .double
    case .symbol: .symbol
    case .string: .string
    default: .other
    }
  }

  private mutating func prepare(_ dictionary: SymbolDictionary) {
    let count = dictionary.count
    let starts = UnsafeMutablePointer<Int>.allocate(capacity: count + 1)
    var texts = ByteBuffer()
    for code in 0..<count {
      starts[code] = texts.count
      var text = dictionary.text(of: Int32(code))
      text.withUTF8 { append($0, to: &texts) }
    }
    starts[count] = texts.count
    (symbolTexts, symbolStarts) = (texts, starts)
  }

  /// Nothing for a null.
  @inline(__always)
  mutating func append(_ row: Int, to text: inout ByteBuffer) {
    guard let lists else { return appendValue(row, to: &text) }
    appendList(row, of: lists, to: &text)
  }

  @inline(never)
  private mutating func appendList(_ row: Int, of lists: Unmanaged<ArrayVector>, to text: inout ByteBuffer) {
    let range = lists._withUnsafeGuaranteedRef { $0.isNull(at: row) ? 0..<0 : $0.offsets[row]..<$0.offsets[row + 1] }
    if range.isEmpty { return }
    for index in range {
      text.append(byte: index == range.lowerBound ? FieldScanner.quote : UInt8(ascii: ","))
      appendValue(index, to: &text)
    }
    text.append(byte: FieldScanner.quote)
  }

  @inline(__always)
  private mutating func appendValue(_ row: Int, to text: inout ByteBuffer) {
    switch form {
    case .bool: appendBool(raw.assumingMemoryBound(to: Int8.self)[row], to: &text)
    case .int16: appendInteger(raw.assumingMemoryBound(to: Int16.self)[row], to: &text)
    case .int32: appendInteger(raw.assumingMemoryBound(to: Int32.self)[row], to: &text)
    case .int64: appendInteger(raw.assumingMemoryBound(to: Int64.self)[row], to: &text)
    case .float: appendFloat(raw.assumingMemoryBound(to: Float.self)[row], to: &text)
    case .double: appendDouble(raw.assumingMemoryBound(to: Double.self)[row], to: &text)
    case .narrowMoment: appendMoment(raw.assumingMemoryBound(to: Int32.self)[row], to: &text)
    case .wideMoment: appendMoment(raw.assumingMemoryBound(to: Int64.self)[row], to: &text)
    case .symbol: appendSymbol(Int(raw.assumingMemoryBound(to: Int32.self)[row]), row, to: &text)
    case .string: strings?._withUnsafeGuaranteedRef { append($0.bytes(at: row), to: &text) }
    case .exactString: strings?._withUnsafeGuaranteedRef { appendExact($0, row, to: &text) }
    case .other: appendRare(row, to: &text)
    }
  }

  @inline(__always)
  private func appendInteger<Integer: VectorElement & FixedWidthInteger>(_ value: Integer, to text: inout ByteBuffer) {
    if !value.isNull { text.append(upTo: NumberText.integerBytesMax) { NumberText.write(Int64(value), to: $0) } }
  }

  @inline(__always)
  private mutating func appendMoment<Integer: VectorElement & FixedWidthInteger>(
    _ value: Integer, to text: inout ByteBuffer
  ) {
    if !value.isNull { text.append(upTo: TemporalText.bytesMax) { moments.write(Int64(value), to: $0) } }
  }

  private func appendFloat(_ value: Float, to text: inout ByteBuffer) {
    if value.isNull { return }
    // No two decimals of up to six digits are the same float, so one that reads back to the value is the shortest.
    let power: Double = abs(value) < 100 ? 1e4 : 1e2
    let units: Double = abs(value) < 10_000 ? Double(Int(Double(value) * power + (value < 0 ? -0.5 : 0.5))) : 0
    guard abs(units) >= 10, Float(units / power) == value else { return text.append(NumberText.shortest(value)) }
    appendDouble(units / power, to: &text)
  }

  private func appendBool(_ value: Int8, to text: inout ByteBuffer) {
    if !value.isNull { text.append(value == 0 ? "false" : "true") }
  }

  @inline(__always)
  private func appendDouble(_ value: Double, to text: inout ByteBuffer) {
    if !value.isNull { text.append(upTo: NumberText.doubleBytesMax) { NumberText.write(value, to: $0) } }
  }

  private func appendSymbol(_ code: Int, _ row: Int, to text: inout ByteBuffer) {
    guard let symbolTexts, let symbolStarts else { return appendRare(row, to: &text) }
    text.append(
      UnsafeBufferPointer(
        start: symbolTexts.base + symbolStarts[code], count: symbolStarts[code + 1] - symbolStarts[code]))
  }

  private func appendExact(_ strings: StringVector, _ row: Int, to text: inout ByteBuffer) {
    if strings.isNull(at: row) { return }
    let own = strings.bytes(at: row)
    guard ValueRecords.needsQuotes(own) else { return append(own, to: &text) }
    ForeignBytes.withBytes(of: own) { text.appendQuoted($0) }
  }

  private func appendRare(_ row: Int, to text: inout ByteBuffer) {
    column._withUnsafeGuaranteedRef { column in
      if column.isNull(at: row) { return }
      guard let values = (column as? ArrayVector)?.row(row) else {
        var own = column.text(at: row)
        return own.withUTF8 { append($0, to: &text) }
      }
      text.append("\"")
      let elements = (0..<values.count).map {
        (hasISOTimes ? ISOTimes.text(values.cell(at: $0)) : nil) ?? values.text(at: $0)
      }
      text.append(elements.joined(separator: ","))
      text.append("\"")
    }
  }

  /// Writes a text, in quotes where `appendField` needs them.
  private func append(_ own: TextBytes, to text: inout ByteBuffer) {
    ForeignBytes.withBytes(of: own) { text.appendField($0, delimiter: delimiter) }
  }
}
