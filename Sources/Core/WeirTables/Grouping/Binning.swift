/// Assigns values to intervals: `digitize`, `bucket`, `volumeBar`.
package enum Binning {
  /// The duration in units of `type`; the longest LONG for one that is longer.
  /// - Throws: `.value` when its length varies (years, months) or is not a whole number of units.
  package static func units(_ duration: Duration, of type: ElementType) throws -> Int64 {
    guard let units = duration.units(of: type), units.isExact else {
      throw KernelError.value(
        "the duration \(duration.description) is not a fixed whole number of \(type.name) units; "
          + "convert the times first, with `month(X)` for months or `nanotimestamp(X)` for a finer unit")
    }
    return units.count
  }

  /// The bin of each value, as `numpy.digitize`: the index of the first boundary above the value (`right`: above or
  /// equal); with descending boundaries, below.
  package static func digits(_ values: Vector, _ boundaries: Vector, right: Bool) throws -> Vector {
    let numbers = try values.doubles()
    let bins = try boundaries.doubles()
    let edges = bins.pointer(Double.self)
    let isDescending = bins.count > 1 && edges[0].comparable > edges[bins.count - 1].comparable
    let result = try FixedVector(.int, count: numbers.count)
    let output = result.pointer(Int32.self)
    for row in 0..<numbers.count {
      try Interruption.check(atRow: row)
      let value = numbers.pointer(Double.self)[row].comparable
      output[row] = Int32(
        truncatingIfNeeded: firstBin(bins.count) { index in
          let edge = edges[index].comparable
          if isDescending { return right ? edge < value : edge <= value }
          return right ? edge >= value : edge > value
        })
    }
    return result
  }

  /// The first index for which `isBeyond`, which is false up to some index and true from there on.
  private static func firstBin(_ count: Int, _ isBeyond: (Int) -> Bool) -> Int {
    var low = 0
    var high = count
    while low < high {
      let middle = (low + high) / 2
      if isBeyond(middle) { high = middle } else { low = middle + 1 }
    }
    return low
  }

  /// Splits `low..<high` into `count` equal buckets and gives the bucket of each value, from 0. Values outside are
  /// null; with `outbound` buckets count from 1, 0 is below and `count + 1` above.
  package static func buckets(
    _ values: Vector, from low: Double, to high: Double, count: Int, outbound: Bool
  ) throws -> Vector {
    let numbers = try values.doubles()
    let width = (high - low) / Double(count)
    let result = try FixedVector(.int, count: numbers.count)
    let output = result.pointer(Int32.self)
    for row in 0..<numbers.count {
      try Interruption.check(atRow: row)
      let value = numbers.pointer(Double.self)[row]
      if value.hasValue, value >= low, value < high {
        output[row] = Int32(min(Int((value - low) / width), count - 1)) + (outbound ? 1 : 0)
      } else {
        output[row] = !outbound ? .null : value.isNull || value < low ? 0 : Int32(count + 1)
      }
    }
    return result
  }

  package enum VolumeLabel: String, Sendable { case seq, left, right }

  /// Groups consecutive elements until their sum reaches `threshold`. The label of a group is its number, or the sum of
  /// all elements before it or up to its end.
  package static func volumeBars(_ values: Vector, threshold: Double, _ label: VolumeLabel) throws -> Vector {
    let numbers = try values.doubles()
    let input = numbers.pointer(Double.self)
    // After minus infinity, the sum would never reach a threshold again.
    func counts(_ volume: Double) -> Bool { volume.hasValue && volume > -.infinity }
    var ends: [Int] = []
    var sum = 0.0
    for row in 0..<numbers.count {
      try Interruption.check(atRow: row)
      if counts(input[row]) { sum += input[row] }
      if threshold > 0 ? sum >= threshold : sum <= threshold {
        ends.append(row + 1)
        sum = 0
      }
    }
    if ends.last ?? 0 < numbers.count { ends.append(numbers.count) }
    let result = try FixedVector(.double, count: numbers.count)
    let output = result.pointer(Double.self)
    var start = 0
    var total = 0.0
    for (number, end) in ends.enumerated() {
      let before = total
      for row in start..<end where counts(input[row]) { total += input[row] }
      let mark =
        switch label {
        case .seq: Double(number)
        case .left: before
        case .right: total
        }
      for row in start..<end { output[row] = mark }
      start = end
    }
    return try result.cast(to: label == .seq ? .int : values.type.isIntegerLike ? .long : .double)
  }
}
