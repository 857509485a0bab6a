extension TemporalPattern {
  /// As `format(each:)`, with each distinct day or value written once; nil where the values lie too far apart for that.
  package func formatTabulated(_ values: Vector) throws -> Vector? {
    let showsOnlyDate = elements.allSatisfy { [nil, .year, .month, .monthName, .day].contains($0.part) }
    let isDaily = showsOnlyDate && values.type != .month
    return try values.tabulated(
      step: isDaily ? TemporalConversion.nanosecondsPerDay / values.type.nanosecondsPerUnit : 1, format(each:))
  }

  /// A column of strings; null for null.
  /// - Precondition: the values are temporal.
  /// - Throws: `.memory`, `.interrupted`.
  package func format(each values: Vector) throws -> Vector {
    let (integers, type) = (try values.longs(), values.type)
    let source = integers.pointer(Int64.self)
    defer { withExtendedLifetime(integers) {} }
    let unit = type == .month ? TemporalConversion.nanosecondsPerDay : type.nanosecondsPerUnit
    let (unitsPerDay, isMonth) = (TemporalConversion.nanosecondsPerDay / unit, type == .month)
    let day = FloorDivisor(unitsPerDay)
    let bytesMax = elements.reduce(0) { $0 + ($1.part == nil ? 1 : NumberText.integerBytesMax) }
    return try elements.withUnsafeBufferPointer { elements in
      try StringVector.written(count: values.count, bytesMax: bytesMax) { row, bytes in
        guard !source[row].isNull, let start = bytes.baseAddress else { return 0 }
        let value = isMonth ? TemporalConversion.firstDay(ofMonth: source[row]) : source[row]
        // A time of day lies on the first day.
        let days = day.quotient(value)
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
    case nil: end.put(element.literal)
    case .year: write(width == 2 ? civil.year % 100 : civil.year, width == 1 ? 4 : width, to: &end)
    case .month: write(civil.month, width, to: &end)
    case .monthName: end.put(contentsOf: monthNames[civil.month - 1].prefix(width == 3 ? 3 : .max))
    case .day: write(civil.day, width, to: &end)
    case .hour: write(hour, width, to: &end)
    case .hour12: write(hour % 12 == 0 ? 12 : hour % 12, width, to: &end)
    case .minute: write(Int(clock / 60_000_000_000 % 60), width, to: &end)
    case .second: write(Int(clock / 1_000_000_000 % 60), width, to: &end)
    case .half:
      end.put(UInt8(ascii: hour < 12 ? "A" : "P"))
      end.put(UInt8(ascii: "M"))
    case .millisecond: write(Int(clock / 1_000_000 % 1000), 3, to: &end)
    case .microsecond: write(Int(clock / 1000 % 1_000_000), 6, to: &end)
    case .nanosecond: write(Int(clock % 1_000_000_000), 9, to: &end)
    }
  }

  /// Writes a number with zeros before it, up to `width` bytes.
  @inline(__always)
  private static func write(_ value: Int, _ width: Int, to end: inout UnsafeMutablePointer<UInt8>) {
    guard value < 0 else { return end.put(value.magnitude, width: width) }
    end = written(negative: value, width, at: end)
  }

  /// - Returns: the address after the number.
  private static func written(
    negative value: Int, _ width: Int, at start: UnsafeMutablePointer<UInt8>
  ) -> UnsafeMutablePointer<UInt8> {
    var end = start
    let text = String(value).utf8
    end.put(contentsOf: repeatElement(UInt8(ascii: "0"), count: max(0, width - text.count)))
    end.put(contentsOf: text)
    return end
  }
}
