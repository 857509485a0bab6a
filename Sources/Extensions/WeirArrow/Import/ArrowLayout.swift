import WeirHost
import WeirTables

/// The encoding of an Arrow array without children, as its format string says.
enum ArrowLayout {
  case null
  case bits
  /// Signed integers with the width of their Weir type.
  case signed
  /// Unsigned integers of so many bytes.
  case unsigned(Int)
  case half, float, double
  /// Numbers that become `ArrowField.widerType`.
  case widened(isUnsigned: Bool)
  /// 64-bit counts of a unit of time. They are shifted into `zone`, multiplied by `factor` and divided by `divisor`.
  case time(unitsPerSecond: Int64, zone: TimeZone?, factor: Int64, divisor: Int64)
  /// 64-bit counts of months since January 1970.
  case months
  /// Decimals of so many bytes.
  case decimal(Int)
  case bytes(ArrowBytes.Encoding)

  /// The layout of a field, and the Weir type that holds its values.
  /// - Throws: `.type` when there is no such type.
  static func of(_ field: ArrowField, on disk: any Disk) throws -> (layout: ArrowLayout, type: ElementType, scale: Int)
  {
    if let frequency = field.periodFrequency, field.format == "l" { return try periods(frequency) }
    if field.isWidened, let type = field.widerType, type != .timestamp {
      return (.widened(isUnsigned: field.format == "L"), type, 0)
    }
    let parts = field.format.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let parameter = parts.count > 1 ? String(parts[1]) : ""
    if parts[0] == "d" { return try decimal(parameter) }
    let target: TimeZone? = try field.zone.map { try field.targetZone ?? TimeZone.ofArrow($0, on: disk) }
    let zone: TimeZone? = target?.isUTC == true ? nil : target
    if field.milliseconds != .ifNeeded, let units = timestampUnitsPerSecond[parts[0]] {
      let (factor, divisor) = (max(1000 / units, 1), max(units / 1000, 1))
      return (.time(unitsPerSecond: units, zone: zone, factor: factor, divisor: divisor), .timestamp, 0)
    }
    guard let (layout, type) = plain(parts[0], parameter) ?? temporal(parts[0], zone) else {
      let names = ["+s": "a struct", "+m": "a map", "+u": "a union", "+r": "run-end encoding", "ti": "an interval"]
      let kind = names[String(field.format.prefix(2))] ?? "the Arrow format '\(field.format)'"
      throw KernelError.type("Weir has no type for \(kind); convert or drop the column")
    }
    if type == .blob, field.extensionName == ArrowColumn.uuidExtension { return (layout, .uuid, 0) }
    return (layout, type == .char && field.extensionName == "arrow.bool8" ? .bool : type, 0)
  }

  private static let timestampUnitsPerSecond: [Substring: Int64] = [
    "tss": 1, "tsm": 1000, "tsu": 1_000_000, "tsn": 1_000_000_000,
  ]

  private static func periods(_ frequency: String) throws -> (ArrowLayout, ElementType, Int) {
    switch frequency {
    case "M": return (.months, .month, 0)
    case "D": return (.time(unitsPerSecond: 1, zone: nil, factor: 1, divisor: 1), .date, 0)
    default:
      throw KernelError.type(
        "Weir has no type for periods of the frequency '\(frequency)'; convert the column with `to_timestamp()`")
    }
  }

  private static func plain(_ code: Substring, _ parameter: String) -> (ArrowLayout, ElementType)? {
    switch code {
    case "n": (.null, .double)
    case "b": (.bits, .bool)
    case "c": (.signed, .char)
    case "s": (.signed, .short)
    case "i": (.signed, .int)
    case "l": (.signed, .long)
    case "C": (.unsigned(1), .short)
    case "S": (.unsigned(2), .int)
    case "I": (.unsigned(4), .long)
    case "L": (.unsigned(8), .long)
    case "e": (.half, .float)
    case "f": (.float, .float)
    case "g": (.double, .double)
    case "u", "z": (.bytes(.offsets(width: 4)), code == "u" ? .string : .blob)
    case "U", "Z": (.bytes(.offsets(width: 8)), code == "U" ? .string : .blob)
    case "vu", "vz": (.bytes(.views), code == "vu" ? .string : .blob)
    case "w": UInt16(parameter).map { (.bytes(.fixed(Int($0))), .blob) }
    default: nil
    }
  }

  private static func temporal(_ code: Substring, _ zone: TimeZone?) -> (ArrowLayout, ElementType)? {
    func time(_ unitsPerSecond: Int64 = 1, factor: Int64 = 1, divisor: Int64 = 1) -> ArrowLayout {
      .time(unitsPerSecond: unitsPerSecond, zone: zone, factor: factor, divisor: divisor)
    }
    switch code {
    case "tdD": return (.signed, .date)
    case "tdm": return (time(divisor: 86_400_000), .date)
    case "tts": return (.signed, .second)
    case "ttm": return (.signed, .time)
    case "ttu": return (time(factor: 1000), .nanotime)
    case "ttn": return (.signed, .nanotime)
    case "tss": return (time(), .datetime)
    case "tsm": return (time(1000), .timestamp)
    case "tsu": return (time(1_000_000, factor: 1000), .nanotimestamp)
    case "tsn": return (time(1_000_000_000), .nanotimestamp)
    case "tDs": return (time(factor: 1_000_000_000), .long)
    case "tDm": return (time(factor: 1_000_000), .long)
    case "tDu": return (time(factor: 1000), .long)
    case "tDn": return (.signed, .long)
    default: return nil
    }
  }

  /// - Parameter parameter: `precision,scale` or `precision,scale,bits`.
  private static func decimal(_ parameter: String) throws -> (ArrowLayout, ElementType, Int) {
    let numbers = parameter.split(separator: ",").compactMap { Int($0) } + [128]
    guard numbers.count >= 3, numbers[1] >= 0, [32, 64, 128, 256].contains(numbers[2]),
      let type = [ElementType.decimal32, .decimal64, .decimal128].first(where: {
        DecimalScale.max($0) >= max(numbers[0], numbers[1])
      })
    else { throw KernelError.type("a decimal has at most 38 digits and no negative scale, got decimal(\(parameter))") }
    return (.decimal(numbers[2] / 8), type, numbers[1])
  }
}

/// The strings or binary values of some rows.
struct ArrowBytes {
  enum Encoding {
    case offsets(width: Int)
    case views
    case fixed(Int)
  }

  private let rows: ArrowRows
  private let encoding: Encoding
  private let first: UnsafeRawPointer?
  private let data: UnsafeRawPointer?

  init(_ rows: ArrowRows, _ encoding: Encoding) {
    (self.rows, self.encoding, first, data) = (rows, encoding, rows.optionalBuffer(1), rows.optionalBuffer(2))
  }

  /// The bytes of a row; none for null.
  /// - Throws: `.value` for a reference outside of the buffers, where their sizes are known.
  func bytes(_ row: Int) throws -> TextBytes {
    guard rows.isValid(row), let first else { return TextBytes(start: nil, count: 0) }
    switch encoding {
    case .fixed(let width): return try ArrowBytes.bytes(first + (rows.start + row) * width, width)
    case .offsets(let width):
      let range = try rows.range(row, offsets: first, width: width)
      return try ArrowBytes.bytes(data.map { $0 + range.lowerBound }, range.count)
    case .views: return try viewed(first + (rows.start + row) * 16)
    }
  }

  /// A view has the length, then up to 12 bytes, or 4 bytes with the index of a buffer and an offset in it.
  private func viewed(_ view: UnsafeRawPointer) throws -> TextBytes {
    func word(_ index: Int) -> Int { Int(view.loadUnaligned(fromByteOffset: index * 4, as: UInt32.self)) }
    let count = word(0)
    guard count > 12 else { return try ArrowBytes.bytes(view + 4, count) }
    // The last buffer has the sizes of the data buffers, which follow the bitmap and the views.
    let last = Int(rows.array.n_buffers) - 1
    guard word(2) + 2 < last,
      try word(3) + count <= rows.buffer(last).loadUnaligned(fromByteOffset: word(2) * 8, as: Int.self)
    else { throw KernelError.invalidArrow("a view points outside of its buffers") }
    return try ArrowBytes.bytes(rows.buffer(word(2) + 2) + word(3), count)
  }

  private static func bytes(_ start: UnsafeRawPointer?, _ count: Int) throws -> TextBytes {
    guard start != nil || count == 0 else { throw KernelError.invalidArrow("a buffer is missing") }
    return TextBytes(start: start?.assumingMemoryBound(to: UInt8.self), count: count)
  }
}
