import WeirHost

/// The mergeable state of a variance, for each of several ranges or groups of rows. Partitions, scans and time-series
/// windows all merge these. They keep their digits where the values are large and close (Chan, Golub and LeVeque,
/// "Algorithms for computing the sample variance").
package struct RangeMoments {
  /// LONG: the number of values that are not null.
  package let counts: Vector
  /// DOUBLE: the mean is `origin + offset`, where the origin is one of the values.
  package let origins: Vector
  package let offsets: Vector
  /// DOUBLE: the sum of the squared distances from the mean.
  package let squares: Vector

  static let columnCount: Int = 4
  package var columns: [Vector] { [counts, origins, offsets, squares] }

  /// - Parameter columns: as `columns` gives them.
  package init(columns: [Vector]) {
    counts = columns[0]
    origins = columns[1]
    offsets = columns[2]
    squares = columns[3]
  }

  private typealias Moments = (count: Int64, origin: Double, offset: Double, squares: Double)

  @inline(__always)
  private static func make<Part>(_ parts: [Part], _ moments: (Part) -> Moments) throws -> RangeMoments {
    let result = RangeMoments(
      columns: try [ElementType.long, .double, .double, .double].map { try FixedVector($0, count: parts.count) })
    let (counts, origins) = (result.counts.pointer(Int64.self), result.origins.pointer(Double.self))
    let (offsets, squares) = (result.offsets.pointer(Double.self), result.squares.pointer(Double.self))
    for (index, part) in parts.enumerated() {
      (counts[index], origins[index], offsets[index], squares[index]) = moments(part)
    }
    return result
  }

  /// The moments of ranges of a DOUBLE column, each in two passes.
  package static func of(_ column: Vector, _ ranges: [Range<Int>]) throws -> RangeMoments {
    let values = column.pointer(Double.self)
    defer { withExtendedLifetime(column) {} }
    return try make(ranges) { range in
      guard let first = range.first(where: { !values[$0].isNull }) else { return (0, 0, 0, 0) }
      let origin = values[first]
      let (distances, count) = sum(values, range) { $0 - origin }
      let offset = distances / Double(count)
      return (count, origin, offset, sum(values, range) { ($0 - origin - offset) * ($0 - origin - offset) }.sum)
    }
  }

  /// The moments of each group of numbers, or of all rows without `grouping`, in one pass.
  static func of(_ column: Vector, by grouping: RowGrouping?, _ threads: any Threads) throws -> RangeMoments {
    let values: FixedVector = try Numbers.doubles(column)
    defer { withExtendedLifetime(values) {} }
    let rows = DoubleRows(values: values.pointer(Double.self))
    let sums: [SecondMoment] =
      grouping.map { Reduction.byGroup(rows, $0, SecondMoment.self) }
      ?? [Reduction.whole(rows, count: values.count, threads: threads, SecondMoment.self)]
    return try make(sums) { (own: SecondMoment) -> Moments in
      guard own.count > 0 else { return (0, 0, 0, 0) }
      return (Int64(own.count), own.origin, own.sum / own.count, own.scatter)
    }
  }

  /// Adds up a function of the values in two sums, so that an addition does not wait for the one before.
  @inline(__always)
  private static func sum(
    _ values: UnsafeMutablePointer<Double>, _ range: Range<Int>, _ addend: (Double) -> Double
  ) -> (sum: Double, count: Int64) {
    var (sum, other, count) = (0.0, 0.0, Int64(0))
    for row in range where !values[row].isNull {
      (sum, other) = (other, sum + addend(values[row]))
      count &+= 1
    }
    return (sum + other, count)
  }

  /// Merges the moments in each range of these rows.
  package func merged(_ ranges: [Range<Int>]) throws -> RangeMoments {
    try Self.make(ranges) { range in
      var all: Moments = (0, 0, 0, 0)
      for row in range { merge(row, into: &all) }
      return all
    }
  }

  /// Merges the moments in each group of these rows, and returns a statistic of each group.
  func merged(by grouping: RowGrouping, _ statistic: (SecondMoment) -> Double) throws -> Vector {
    var groups = [Moments](repeating: (0, 0, 0, 0), count: grouping.groupCount)
    let ids = grouping.ids.pointer(Int32.self)
    for row in 0..<grouping.rowCount { merge(row, into: &groups[Int(ids[row])]) }
    return try Aggregate.finished(groups) { all in
      var aroundMean = SecondMoment()
      aroundMean.count = Double(all.count)
      aroundMean.squares = all.squares
      return statistic(aroundMean)
    }
  }

  @inline(__always)
  private func merge(_ row: Int, into all: inout Moments) {
    let count: Int64 = counts.pointer(Int64.self)[row]
    guard count > 0 else { return }
    let (origin, offset) = (origins.pointer(Double.self)[row], offsets.pointer(Double.self)[row])
    // The NaN of an infinite value becomes null on its way between processes.
    let stored: Double = squares.pointer(Double.self)[row]
    let own: Double = stored.isNull ? .nan : stored
    guard all.count > 0 else {
      all = (count, origin, offset, own)
      return
    }
    let distance: Double = (origin - all.origin) + (offset - all.offset)
    let share: Double = Double(count) / Double(all.count + count)
    all.squares += own + distance * distance * Double(all.count) * share
    all.offset += distance * share
    all.count += count
  }
}
