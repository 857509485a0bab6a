import WeirHost
import WeirTables

/// Copies the batches of an Arrow array without children into one vector.
struct ArrowValueReader {
  let layout: ArrowLayout
  private let type: ElementType
  private let scale: Int
  private let isExact: Bool

  /// A larger block would leave much of the arena's last chunk unused.
  private static let blockBytesMax = 1 << 24

  /// - Throws: `.type` when Weir has no such type.
  init(_ field: ArrowField, on disk: any Disk) throws {
    (layout, type, scale) = try ArrowLayout.of(field, on: disk)
    isExact = field.milliseconds == .exact
  }

  func makeVector() throws -> Vector { try .empty(type, scale: scale) }

  func read(_ rows: ArrowRows) throws -> Vector {
    let vector = try makeVector()
    try append(rows, to: vector)
    return vector
  }

  /// - Parameter vector: from `makeVector`. It is of no use after an error.
  /// - Throws: `.range` for a value that the type does not hold.
  func append(_ rows: ArrowRows, to vector: Vector) throws {
    guard rows.count > 0 else { return }
    try vector.reserve(rows.count)
    if let fixed = vector as? FixedVector {
      let firstRow = fixed.count
      return try fill(ArrowTransfer(rows: rows, target: try fixed.extend(rows.count), firstRow: firstRow, type: type))
    }
    guard let strings = vector as? StringVector, case .bytes(let encoding) = layout else { return }
    if type == .string, case .offsets(let width) = encoding, try appendBlock(rows, width: width, to: strings) { return }
    let source = ArrowBytes(rows, encoding)
    for row in 0..<rows.count {
      let bytes = try source.bytes(row)
      if type == .blob {
        try ForeignBytes.withText(of: bytes, strings.appendBytes)
      } else {
        try strings.appendBytes(bytes)
      }
    }
  }

  /// Copies the bytes of all strings at once.
  /// - Returns: false, with nothing done, for rows without bytes or with too many.
  private func appendBlock(_ rows: ArrowRows, width: Int, to strings: StringVector) throws -> Bool {
    guard let offsets = rows.optionalBuffer(1), let data = rows.optionalBuffer(2) else { return false }
    let first = try rows.range(0, offsets: offsets, width: width).lowerBound
    let end = try rows.range(rows.count - 1, offsets: offsets, width: width).upperBound
    guard (1...Self.blockBytesMax).contains(end - first) else { return false }
    try BufferPool.checkRoom(bytes: end - first)
    let block = TextBytes(start: (data + first).assumingMemoryBound(to: UInt8.self), count: end - first)
    let shift = try strings.arena.add(block).offset - first
    let references = try FixedVector(.long, count: rows.count)
    let target = references.pointer(UInt64.self)
    for row in 0..<rows.count {
      let range = try rows.range(row, offsets: offsets, width: width)
      guard range.upperBound <= end else { throw KernelError.invalidArrow("offsets do not ascend") }
      let isNull = range.isEmpty || !rows.isValid(row)
      target[row] = isNull ? 0 : StringReference(offset: range.lowerBound + shift, length: range.count).bits
    }
    try strings.append(contentsOf: StringVector(type, references: references, arena: strings.arena))
    return true
  }

  private func fill(_ transfer: ArrowTransfer) throws {
    switch layout {
    case .null: transfer.target.initializeMemory(as: Double.self, repeating: .null, count: transfer.rows.count)
    case .bits:
      let (bits, rows) = (try transfer.rows.buffer(1).assumingMemoryBound(to: UInt8.self), transfer.rows)
      try transfer.generate(null: Int8.min) { ArrowRows.bit(rows.start &+ $0, of: bits) ? 1 : 0 }
    case .signed: try signed(transfer)
    case .unsigned(1): try transfer.convert(null: Int16.min) { (number: UInt8) in (Int16(number), true) }
    case .unsigned(2): try transfer.convert(null: Int32.min) { (number: UInt16) in (Int32(number), true) }
    case .unsigned(4): try transfer.convert(null: Int64.min) { (number: UInt32) in (Int64(number), true) }
    case .unsigned:
      try transfer.convert(null: Int64.min) { (number: UInt64) in (Int64(bitPattern: number), number >> 63 == 0) }
    case .half: try transfer.convert(null: Float.null) { (bits: UInt16) in (ArrowValueReader.float(half: bits), true) }
    case .float: try transfer.convert(null: Float.null) { (x: Float) in (x == x ? x : .null, x != .null) }
    case .double: try transfer.convert(null: Double.null) { (x: Double) in (x == x ? x : .null, x != .null) }
    case .widened(let isUnsigned): try widened(transfer, isUnsigned: isUnsigned)
    case .time(let unitsPerSecond, let zone, let factor, let divisor):
      try times(transfer, unitsPerSecond, zone, factor, divisor)
    case .months:
      try transfer.convert(null: Int32.min) { (months: Int64) in
        (Int32(truncatingIfNeeded: months &+ 1970 * 12), months.magnitude < 1 << 30)
      }
    case .decimal(let width): try decimals(transfer, width)
    case .bytes(let encoding): try uuids(transfer, ArrowBytes(transfer.rows, encoding))
    }
  }

  private func signed(_ transfer: ArrowTransfer) throws {
    switch type.storage {
    case .int8 where type == .bool: try transfer.convert(null: Int8.min) { (flag: Int8) in (flag == 0 ? 0 : 1, true) }
    case .int8: try transfer.convert(null: Int8.min) { (number: Int8) in (number, number != .min) }
    case .int16: try transfer.convert(null: Int16.min) { (number: Int16) in (number, number != .min) }
    case .int32: try transfer.convert(null: Int32.min) { (number: Int32) in (number, number != .min) }
    default: try transfer.convert(null: Int64.min) { (number: Int64) in (number, number != .min) }
    }
  }

  private func widened(_ transfer: ArrowTransfer, isUnsigned: Bool) throws {
    switch type {
    case .short: try transfer.convert(null: Int16.min) { (number: Int8) in (Int16(number), true) }
    case .int: try transfer.convert(null: Int32.min) { (number: Int16) in (Int32(number), true) }
    case .long: try transfer.convert(null: Int64.min) { (number: Int32) in (Int64(number), true) }
    case .double: try transfer.convert(null: Double.null) { (x: Float) in (x == x ? Double(x) : .null, true) }
    default:
      try transfer.convert(null: type.nullWide) { (number: Int64) in
        (Wide(isUnsigned ? Int128(UInt64(bitPattern: number)) : Int128(number)), true)
      }
    }
  }

  private func times(
    _ transfer: ArrowTransfer, _ unitsPerSecond: Int64, _ zone: TimeZone?, _ factor: Int64, _ divisor: Int64
  ) throws {
    if zone == nil, factor == 1, divisor == 1, type.storage == .int64 { return try signed(transfer) }
    @inline(__always) func local(_ time: Int64) -> (value: Int64, fits: Bool) {
      let offset = zone?.importedOffset(at: time, unitsPerSecond: unitsPerSecond) ?? 0
      let shifted = time.addingReportingOverflow(offset &* unitsPerSecond)
      let scaled = shifted.partialValue.multipliedReportingOverflow(by: factor)
      return (scaled.partialValue, !shifted.overflow && !scaled.overflow && scaled.partialValue != .min)
    }
    guard type.storage == .int32 || divisor > 1 else {
      return try transfer.convert(null: Int64.min) { (time: Int64) in local(time) }
    }
    guard type.storage == .int32 else {
      return try transfer.convert(null: Int64.min) { (time: Int64) in
        let (value, fits) = local(time)
        // The end of the year 9999 is often written with all digits.
        let mayBeCut = !isExact || divisor == 1000 && value.multipliedReportingOverflow(by: 1000).overflow
        return (TemporalConversion.floorDivide(value, divisor), fits && (mayBeCut || value % divisor == 0))
      }
    }
    try transfer.convert(null: Int32.min) { (time: Int64) in
      let (value, fits) = local(time)
      let units = TemporalConversion.floorDivide(value, divisor)
      return (Int32(truncatingIfNeeded: units), fits && units.magnitude <= Int32.max)
    }
  }

  private func decimals(_ transfer: ArrowTransfer, _ width: Int) throws {
    let first = try transfer.rows.buffer(1) + transfer.rows.start * width
    let limit = DecimalScale.power(DecimalScale.max(type))
    // The precision is at most 38 digits, so the low half of 256 bits holds the number.
    func unscaled(_ row: Int) throws -> Int128 {
      let address = first + row * width
      let number =
        switch width {
        case 4: Int128(address.loadUnaligned(as: Int32.self))
        case 8: Int128(address.loadUnaligned(as: Int64.self))
        default: Int128(address.loadUnaligned(as: Wide.self))
        }
      guard number != .min, type == .decimal128 || number.magnitude < limit else { throw transfer.misfit(row, number) }
      return number
    }
    switch type {
    case .decimal32: try transfer.generate(null: Int32.min) { Int32(truncatingIfNeeded: try unscaled($0)) }
    case .decimal64: try transfer.generate(null: Int64.min) { Int64(truncatingIfNeeded: try unscaled($0)) }
    default: try transfer.generate(null: type.nullWide) { Wide(try unscaled($0)) }
    }
  }

  private func uuids(_ transfer: ArrowTransfer, _ source: ArrowBytes) throws {
    try transfer.generate(null: type.nullWide) { row in
      let bytes = UnsafeRawBufferPointer(try source.bytes(row))
      guard bytes.count == 16 else { throw KernelError.invalidArrow("a UUID has \(bytes.count) bytes") }
      let words = bytes.loadUnaligned(as: Wide.self)
      return Wide(low: UInt64(bigEndian: words.high), high: UInt64(bigEndian: words.low))
    }
  }

  /// Converts IEEE 754 binary16: a sign, 5 bits of exponent and 10 of fraction.
  private static func float(half bits: UInt16) -> Float {
    let (exponent, fraction) = (Int(bits >> 10 & 31), Float(bits & 1023))
    let sign: FloatingPointSign = bits >> 15 == 1 ? .minus : .plus
    guard exponent < 31 else { return fraction != 0 ? .null : sign == .minus ? -.infinity : .infinity }
    return Float(sign: sign, exponent: max(exponent, 1) - 25, significand: exponent == 0 ? fraction : fraction + 1024)
  }
}

/// The copy of some rows into the memory of a vector of fixed width.
private struct ArrowTransfer {
  let rows: ArrowRows
  let target: UnsafeMutableRawPointer
  /// The number of earlier rows, for errors.
  let firstRow: Int
  let type: ElementType

  @inline(__always)
  func generate<Target: BitwiseCopyable>(null: Target, _ value: (_ row: Int) throws -> Target) throws {
    let target = target.assumingMemoryBound(to: Target.self)
    for row in 0..<rows.count { target[row] = rows.isValid(row) ? try value(row) : null }
  }

  /// Converts the elements of the first data buffer.
  @inline(__always)
  func convert<Source: BitwiseCopyable, Target: BitwiseCopyable>(
    null: Target, _ convert: (Source) -> (value: Target, fits: Bool)
  ) throws {
    let first = try rows.buffer(1) + rows.start * MemoryLayout<Source>.stride
    @inline(__always) func element(_ row: Int) -> Source {
      (first + row &* MemoryLayout<Source>.stride).loadUnaligned(as: Source.self)
    }
    if rows.validity == nil {
      // No branch, so that the loop is vectorised. The loop below finds the row that does not fit.
      let target = target.assumingMemoryBound(to: Target.self)
      var misfits = 0
      for row in 0..<rows.count {
        let (value, fits) = convert(element(row))
        target[row] = value
        misfits |= fits ? 0 : 1
      }
      if misfits == 0 { return }
    }
    try generate(null: null) { row in
      let (value, fits) = convert(element(row))
      guard fits else { throw misfit(row, element(row)) }
      return value
    }
  }

  @inline(never)
  func misfit(_ row: Int, _ value: Any) -> KernelError {
    let number = "\(value)"
    let reason =
      switch type {
      case .nanotimestamp: "is outside the years 1677 to 2262 of NANOTIMESTAMP; convert the column to milliseconds"
      case .timestamp where (value as? Int64)?.magnitude ?? .max < 1 << 62:
        "has microseconds, but other values lie beyond the years 1677 to 2262; convert the column to milliseconds"
      case .datetime: "is outside the years 1901 to 2038 of DATETIME; convert the column to milliseconds"
      case .double: "is the null of DOUBLE"
      case _ where type.isNumeric && number.first == "-": "is not above the null of \(type.name); use a wider type"
      default: "is out of the range of \(type.name)"
      }
    return .range("the value \(number) in row \(firstRow + row) \(reason)")
  }
}
