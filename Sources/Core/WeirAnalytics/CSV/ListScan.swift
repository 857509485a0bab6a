import WeirTables

/// Reads the values in the cell of an array vector straight from its bytes, as `PieceParser` does for plain cells.
///
/// It takes only values that lose nothing. `ColumnSink` converts the others one by one, and counts their losses.
struct ListScan {
  let delimiter: UInt8
  private let type: ElementType
  private let isOn: Bool

  /// - Parameter isTyped: whether the column has the usual notation, without a pattern or decimal commas.
  init(_ type: ElementType, isTyped: Bool, _ delimiter: UInt8) {
    self.type = type
    self.delimiter = delimiter
    // A number would run past a delimiter from `-` to `9`.
    isOn = isTyped && delimiter &- UInt8(ascii: "-") > 12 && Shortcut.largeKernels.isOn
  }

  /// Appends values until one has an unusual form.
  /// - Returns: the start of that value, or the position after `end` when all values have been read.
  func append(
    from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>, to values: Vector, through scratch: inout ByteBuffer
  ) throws -> UnsafePointer<UInt8> {
    guard isOn, start < end, values.storage.isFixedWidth else { return start }
    let width: Int = values.storage.width
    var position: UnsafePointer<UInt8> = start
    scratch.removeAll()
    NumberScan.powersOfTen.withUnsafeBufferPointer { powers in
      guard let powers = powers.baseAddress else { return }
      while position < end, let (bits, next) = value(at: position, end, powers),
        next == end || next < end && next.pointee == delimiter, !NumberScan.isCode(position) || type.isTemporal
      {
        scratch.append(upTo: 8) { bytes in
          UnsafeMutableRawBufferPointer(bytes).storeBytes(of: bits, as: Int64.self)
          return width
        }
        position = next + 1
      }
    }
    guard position > start else { return start }
    let target: UnsafeMutableRawPointer = try unsafeDowncast(values, to: FixedVector.self).extend(scratch.count / width)
    target.copyMemory(from: scratch.base, byteCount: scratch.count)
    return position
  }

  /// The bits of a value in the width of its type, and the end of its text.
  @inline(__always)
  private func value(
    at start: UnsafePointer<UInt8>, _ end: UnsafePointer<UInt8>, _ powers: UnsafePointer<Double>
  ) -> (bits: Int64, end: UnsafePointer<UInt8>)? {
    switch type {
    case .double, .float:
      guard let (number, next) = NumberScan.double(start, powers) else { return nil }
      return (type == .float ? Int64(Float(number).bitPattern) : Int64(bitPattern: number.bitPattern), next)
    case .short, .int, .long:
      let limit: Int64 = type == .long ? .max : type == .int ? Int64(Int32.max) : Int64(Int16.max)
      guard let (number, next) = NumberScan.integer(start), number.magnitude <= limit else { return nil }
      return (number, next)
    default: return type.isTemporal ? time(at: start, end) : nil
    }
  }

  private func time(
    at start: UnsafePointer<UInt8>, _ end: UnsafePointer<UInt8>
  ) -> (bits: Int64, end: UnsafePointer<UInt8>)? {
    var next: UnsafePointer<UInt8> = start
    while next < end, next.pointee != delimiter { next += 1 }
    guard !type.hasDate || next - start >= 10,
      let time = TemporalParser.parse(UnsafeBufferPointer(start: start, count: next - start), as: type, isExact: true),
      time.magnitude <= (type.storage == .int64 ? Int64.max : Int64(Int32.max))
    else { return nil }
    return (time, next)
  }
}
