import WeirAnalytics
import WeirHost
import WeirTables

/// Reads the bytes of a driver as one type. Unlike a cast, it takes only whole values, and counts the others.
struct ForeignDecoder {
  struct Rows {
    private(set) var count: Int = 0
    private(set) var first: Int = 0

    mutating func add(_ row: Int) {
      if count == 0 { first = row }
      count += 1
    }
  }

  let values: ForeignValues
  let layout: ForeignColumn.Layout
  /// The values that have become null in the last vector.
  var lost: Rows = Rows()
  /// The dates such as `0000-00-00`, by which MySQL means a missing one.
  var zeroDates: Rows = Rows()
  /// The times that were finer than its type.
  var truncated: Rows = Rows()

  /// - Parameter scale: used only by decimals.
  mutating func vector(_ type: ElementType, scale: Int) throws -> Vector {
    lost = Rows()
    zeroDates = Rows()
    truncated = Rows()
    let result: Vector
    switch type.category {
    case .literal: return try StringVector.written(type, count: values.count, escapes: true) { $1 += values[$0] }
    case .floating: result = try doubles()
    case .logical, .integral: result = try FixedVector.ofIntegers(type, count: values.count) { integer(at: $0, type) }
    case .temporal: result = try FixedVector.ofIntegers(type, count: values.count) { time(at: $0, type) }
    default:
      result = try Vector.empty(type, capacity: values.count, scale: type.isDecimal ? scale : 0)
      for row in 0..<values.count {
        try Interruption.check(atRow: row)
        try result.append(try ScalarParser.parse(String(decoding: values[row], as: UTF8.self), as: type, scale: scale))
      }
    }
    for row in result.hasNull ? try result.nullRows() : [] where !values[row].isEmpty {
      if type.hasDate, values[row].starts(with: "0000-00-00".utf8) { zeroDates.add(row) } else { lost.add(row) }
    }
    return result
  }

  /// The next type to try for values that `type` has lost.
  func type(widerThan type: ElementType, isGuess: Bool) -> ElementType? {
    switch type {
    case .char where layout != .character, .short, .int: .long
    case .bool where isGuess: .long
    case .long where layout == .text:
      (0..<values.count).allSatisfy { values[$0].isEmpty || Self.isInteger(values[$0]) } ? .decimal128 : .double
    case .datetime, .nanotimestamp: .timestamp
    default: isGuess && (layout == .text || layout == .character) ? .string : nil
    }
  }

  /// The numbers as decimals with the places of the longest fraction, or as strings if no decimal holds them.
  mutating func exactNumbers() throws -> Vector {
    let places: Int = (0..<values.count).reduce(0) { max($0, SignificantDigits(values[$1])?.places ?? 0) }
    do {
      if places <= 38, case let decimals = try vector(.decimal128, scale: places), lost.count == 0 { return decimals }
    } catch let error as KernelError where error.kind == .overflow { return try vector(.string, scale: 0) }
    return try vector(.string, scale: 0)
  }

  /// The exact numbers that have lost digits in a vector of doubles. A DOUBLE keeps any 15 digits.
  func rounded(in doubles: Vector) -> Rows {
    var rows: Rows = Rows()
    let numbers: UnsafeMutablePointer<Double> = doubles.pointer(Double.self)
    for row in 0..<values.count where values[row].count > 15 && !numbers[row].isNull {
      let digits: Slice<TextBytes> = values[row].drop { $0 <= 48 }
      guard digits.count - digits.reversed().prefix(while: { $0 <= 48 }).count > 15 else { continue }
      if "\(numbers[row])".utf8.elementsEqual(values[row]) { continue }
      if SignificantDigits(values[row])?.isKept(by: numbers[row]) == false { rows.add(row) }
    }
    return rows
  }

  /// The numbers that have more decimal places than a vector of decimals. The last digits of a DOUBLE do not count, so
  /// the result of 0.1 + 0.2 fits into 0.30.
  func rounded(inDecimals decimals: Vector) throws -> Rows {
    var rows: Rows = Rows()
    for row in 0..<values.count {
      // Most values need no parsing, because they have no exponent, and only zeros after the last kept place.
      let tail: Slice<TextBytes> = values[row].drop { $0 != UInt8(ascii: ".") && $0 | 0x20 != UInt8(ascii: "e") }
      guard tail.dropFirst(decimals.scale + 1).contains(where: { $0 != 48 }) || tail.contains(where: { $0 > 57 }),
        !decimals.isNull(at: row), let digits = SignificantDigits(values[row]), digits.places > decimals.scale
      else { continue }
      let nearest: Double = Double(String(decoding: values[row], as: UTF8.self)) ?? 0
      let error: Double = abs(try decimals.cell(at: row).asDouble() - nearest)
      if error > 2 * nearest.ulp || !digits.isKept(by: nearest) { rows.add(row) }
    }
    return rows
  }

  func example(_ row: Int) -> String {
    switch layout {
    case .timestamp:
      let fields: TimestampFields = load(row)
      let date: String = Cell.integer(Int64(fields.date.daysSinceEpoch), .date).text
      return "\(date)T\(Cell.integer(fields.clock, .nanotime).text)"
    case .double: return "\(load(row) as Double)"
    case .bits: return "\(bits(at: row))"
    case .text, .binary, .character: return Loss.quoted(ForeignBytes.text(values[row]))
    }
  }

  private func load<Value: BitwiseCopyable>(_ row: Int) -> Value {
    UnsafeRawBufferPointer(values[row]).loadUnaligned(as: Value.self)
  }

  private func bits(at row: Int) -> UInt64 { values[row].reduce(0) { $0 << 8 | UInt64($1) } }

  private static func isInteger(_ bytes: TextBytes) -> Bool {
    bytes.indices.allSatisfy { bytes[$0] &- 48 <= 9 || $0 == 0 && bytes[0] == UInt8(ascii: "-") }
  }

  private func integer(at row: Int, _ type: ElementType) -> Int64? {
    let bytes: TextBytes = values[row]
    guard !bytes.isEmpty else { return nil }
    if layout == .bits { return Int64(exactly: bits(at: row)) }
    if layout == .character { return bytes.count == 1 ? Int64(Int8(bitPattern: bytes[0])) : nil }
    guard type == .bool else { return Self.isInteger(bytes) ? ScalarParser.leadingInteger(bytes) : nil }
    if bytes.count == 1, bytes[0] &- 48 <= 1 { return Int64(bytes[0] & 1) }
    return Bool(String(decoding: bytes, as: UTF8.self).lowercased()).map { $0 ? 1 : 0 }
  }

  private func doubles() throws -> Vector {
    let result: FixedVector = try FixedVector(.double, count: values.count)
    let target: UnsafeMutablePointer<Double> = result.pointer(Double.self)
    let powers: [Double] = NumberScan.powersOfTen
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      let bytes: TextBytes = values[row]
      target[row] = .null
      guard let start = bytes.baseAddress, !bytes.isEmpty else { continue }
      if layout == .double {
        target[row] = load(row)
      } else if let (value, end) = NumberScan.double(start, powers), end == start + bytes.count {
        target[row] = value
      } else if let value = NumberScan.slowDouble(bytes) {
        target[row] = value
      }
    }
    return result
  }

  private mutating func time(at row: Int, _ type: ElementType) -> Int64? {
    let bytes: TextBytes = values[row]
    guard !bytes.isEmpty else { return nil }
    guard layout == .timestamp else {
      if let exact = TemporalParser.parse(bytes, as: type, isExact: true) { return exact }
      guard let value = TemporalParser.parse(bytes, as: type), !value.isNull else { return nil }
      // Midnight is no loss for a date, and neither is the first day for a month.
      let start: Int64 = type == .month ? TemporalConversion.firstDay(ofMonth: value) : value
      if type != .date && type != .month || TemporalParser.parse(bytes, as: .timestamp) != start * 86_400_000 {
        truncated.add(row)
      }
      return value
    }
    let fields: TimestampFields = load(row)
    guard fields.date.isValid else { return nil }
    let unit: Int64 = type.nanosecondsPerUnit
    if fields.clock % unit != 0 || type.isTimeOfDay { truncated.add(row) }
    let day: Int128 = type.isTimeOfDay ? 0 : Int128(fields.date.daysSinceEpoch)
    return Int64(exactly: day &* Int128(TemporalConversion.nanosecondsPerDay / unit) &+ Int128(fields.clock / unit))
  }
}
