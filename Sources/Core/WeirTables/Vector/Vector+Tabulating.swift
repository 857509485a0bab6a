import WeirHost

extension Vector {
  /// Computes a function once for each step of a narrow range, such as the days of a column of timestamps.
  ///
  ///     try times.tabulated(step: 86_400_000) { try pattern.format(each: $0) } ?? pattern.format(each: times)
  ///
  /// - Parameters:
  ///   - step: the values from one multiple of it up to the next all have the same result.
  ///   - kernel: gets one value of each step, in this vector's type. It is not called with null, which gives null.
  /// - Returns: nil where the steps are not far fewer than the rows, and for elements that are not stored as integers.
  /// - Precondition: `step` is positive.
  package func tabulated(step: Int64 = 1, _ kernel: (Vector) throws -> Vector) throws -> Vector? {
    precondition(step > 0, "a step of \(step)")
    guard count >= 256, storage.isInteger, !type.isDecimal else { return nil }
    let integers = try longs()
    defer { withExtendedLifetime(integers) {} }
    let values = UnsafeBufferPointer(start: integers.pointer(Int64.self), count: count)
    guard let range = Vector.range(of: values, step: UInt64(step), stepsMax: UInt64(count / 8)) else { return nil }
    let divisor = FloorDivisor(step)
    let first = divisor.quotient(range.lowerBound)
    func index(_ value: Int64) -> Int { Int(truncatingIfNeeded: divisor.quotient(value) &- first) }
    let samples = try FixedVector.ofIntegers(type, count: index(range.upperBound) + 1) { index in
      // The first step may begin below all values of the type.
      index == 0 ? range.lowerBound : (first + Int64(index)) * step
    }
    let indices = try FixedVector(.long, count: count)
    let target = indices.pointer(Int.self)
    try Interruption.inChunks(count) { start, end in
      for row in start..<end { target[row] = values[row].isNull ? -1 : index(values[row]) }
    }
    defer { withExtendedLifetime(indices) {} }
    return try kernel(samples).gather(UnsafeBufferPointer(start: target, count: count), SerialThreads())
  }

  /// The least and the greatest value; nil where all are null, and as soon as they lie too far apart.
  private static func range(
    of values: UnsafeBufferPointer<Int64>, step: UInt64, stepsMax: UInt64
  ) -> ClosedRange<Int64>? {
    var (least, greatest) = (Int64.max, Int64.null)
    for start in stride(from: 0, to: values.count, by: 1024) {
      for row in start..<min(start + 1024, values.count) {
        least = min(least, values[row].isNull ? .max : values[row])
        greatest = max(greatest, values[row])
      }
      guard least <= greatest else { continue }
      let (span, isOver) = greatest.subtractingReportingOverflow(least)
      if isOver || UInt64(span) / step > stepsMax { return nil }
    }
    return least <= greatest ? least...greatest : nil
  }
}
