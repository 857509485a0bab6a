extension TemporalPattern {
  /// A column of strings; null for null.
  /// - Precondition: the values are temporal.
  /// - Throws: `.memory`, `.interrupted`.
  package func format(each values: Vector) throws -> Vector {
    let (integers, type) = (try values.longs(), values.type)
    let source = integers.pointer(Int64.self)
    defer { withExtendedLifetime(integers) {} }
    let unit = type == .month ? TemporalConversion.nanosecondsPerDay : type.nanosecondsPerUnit
    let (unitsPerDay, isMonth) = (TemporalConversion.nanosecondsPerDay / unit, type == .month)
    let bytesMax = elements.reduce(0) { $0 + ($1.part == nil ? 1 : NumberText.integerBytesMax) }
    return try elements.withUnsafeBufferPointer { elements in
      try StringVector.written(count: values.count, bytesMax: bytesMax) { row, bytes in
        guard !source[row].isNull, let start = bytes.baseAddress else { return 0 }
        let value = isMonth ? TemporalConversion.firstDay(ofMonth: source[row]) : source[row]
        // A time of day lies on the first day.
        let days = unitsPerDay == 1 ? value : TemporalConversion.floorDivide(value, unitsPerDay)
        let (civil, clock) = (CivilDate(daysSinceEpoch: Int(days)), (value &- days &* unitsPerDay) &* unit)
        var end = start
        for element in elements { TemporalPattern.write(element, civil, clock, to: &end) }
        return end - start
      }
    }
  }

  @inline(__always)
  private static func write(
    _ element: Element, _ civil: CivilDate, _ clock: Int64, to end: inout UnsafeMutablePointer<UInt8>
  ) {
    let (hour, width) = (Int(clock / 3_600_000_000_000), element.width)
    switch element.part {
    case nil: write(element.literal, to: &end)
    case .year: write(width == 2 ? civil.year % 100 : civil.year, width == 1 ? 4 : width, to: &end)
    case .month: write(civil.month, width, to: &end)
    case .monthName: for byte in monthNames[civil.month - 1] { write(byte, to: &end) }
    case .day: write(civil.day, width, to: &end)
    case .hour: write(hour, width, to: &end)
    case .hour12: write(hour % 12 == 0 ? 12 : hour % 12, width, to: &end)
    case .minute: write(Int(clock / 60_000_000_000 % 60), width, to: &end)
    case .second: write(Int(clock / 1_000_000_000 % 60), width, to: &end)
    case .half:
      write(UInt8(ascii: hour < 12 ? "A" : "P"), to: &end)
      write(UInt8(ascii: "M"), to: &end)
    case .millisecond: write(Int(clock / 1_000_000 % 1000), 3, to: &end)
    case .microsecond: write(Int(clock / 1000 % 1_000_000), 6, to: &end)
    case .nanosecond: write(Int(clock % 1_000_000_000), 9, to: &end)
    }
  }

  @inline(__always)
  private static func write(_ byte: UInt8, to end: inout UnsafeMutablePointer<UInt8>) {
    end.pointee = byte
    end += 1
  }

  /// Writes a number with zeros before it, up to `width` bytes.
  @inline(__always)
  private static func write(_ value: Int, _ width: Int, to end: inout UnsafeMutablePointer<UInt8>) {
    if width == 2, value >= 0, value < 100 { return write(twoDigits: value, to: &end) }
    if width == 4, value >= 0, value < 10_000 {
      write(twoDigits: value / 100, to: &end)
      return write(twoDigits: value % 100, to: &end)
    }
    end = written(value, width, at: end)
  }

  @inline(__always)
  private static func write(twoDigits value: Int, to end: inout UnsafeMutablePointer<UInt8>) {
    let number = UInt8(truncatingIfNeeded: value)
    write(48 &+ number / 10, to: &end)
    write(48 &+ number % 10, to: &end)
  }

  /// Writes a number of any width.
  /// - Returns: the address after it.
  private static func written(
    _ value: Int, _ width: Int, at start: UnsafeMutablePointer<UInt8>
  ) -> UnsafeMutablePointer<UInt8> {
    var end = start
    var (rest, offset) = (value.magnitude, width)
    while offset > 0 {
      offset &-= 1
      end[offset] = 48 &+ UInt8(truncatingIfNeeded: rest % 10)
      rest /= 10
    }
    guard rest > 0 || value < 0 else { return end + width }
    let text = String(value).utf8
    for _ in 0..<max(0, width - text.count) { write(UInt8(ascii: "0"), to: &end) }
    for byte in text { write(byte, to: &end) }
    return end
  }
}
