/// The count, mean and squared distances from the mean of ranges of rows. They can be merged, and keep their digits
/// where the values are large and close (Chan, Golub and LeVeque, "Algorithms for computing the sample variance").
package struct RangeMoments {
  /// LONG: the number of values that are not null.
  package let counts: Vector
  /// DOUBLE: the mean is `origin + offset`, where the origin is one of the values.
  package let origins: Vector
  package let offsets: Vector
  /// DOUBLE: the sum of the squared distances from the mean.
  package let squares: Vector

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
  private static func make(_ ranges: [Range<Int>], _ moments: (Range<Int>) -> Moments) throws -> RangeMoments {
    let result = RangeMoments(
      columns: try [ElementType.long, .double, .double, .double].map { try FixedVector($0, count: ranges.count) })
    let (counts, origins) = (result.counts.pointer(Int64.self), result.origins.pointer(Double.self))
    let (offsets, squares) = (result.offsets.pointer(Double.self), result.squares.pointer(Double.self))
    for (index, range) in ranges.enumerated() {
      (counts[index], origins[index], offsets[index], squares[index]) = moments(range)
    }
    return result
  }

  /// The moments of ranges of a DOUBLE column, each in two passes.
  package static func of(_ column: Vector, _ ranges: [Range<Int>]) throws -> RangeMoments {
    let values = column.pointer(Double.self)
    defer { withExtendedLifetime(column) {} }
    return try make(ranges) { range in
      guard let first = range.first(where: { !values[$0].isMissing }) else { return (0, 0, 0, 0) }
      let origin = values[first]
      let (distances, count) = sum(values, range) { $0 - origin }
      let offset = distances / Double(count)
      return (count, origin, offset, sum(values, range) { ($0 - origin - offset) * ($0 - origin - offset) }.sum)
    }
  }

  /// Adds up a function of the values in two sums, so that an addition does not wait for the one before.
  @inline(__always)
  private static func sum(
    _ values: UnsafeMutablePointer<Double>, _ range: Range<Int>, _ addend: (Double) -> Double
  ) -> (sum: Double, count: Int64) {
    var (sum, other, count) = (0.0, 0.0, Int64(0))
    for row in range where !values[row].isMissing {
      (sum, other) = (other, sum + addend(values[row]))
      count &+= 1
    }
    return (sum + other, count)
  }

  /// Merges the moments in each range of these rows.
  package func merged(_ ranges: [Range<Int>]) throws -> RangeMoments {
    let (counts, origins) = (counts.pointer(Int64.self), origins.pointer(Double.self))
    let (offsets, squares) = (offsets.pointer(Double.self), squares.pointer(Double.self))
    defer { withExtendedLifetime(self) {} }
    return try Self.make(ranges) { range in
      guard let first = range.first(where: { counts[$0] > 0 }) else { return (0, 0, 0, 0) }
      var all: Moments = (counts[first], origins[first], offsets[first], squares[first])
      for row in first + 1..<range.upperBound where counts[row] > 0 {
        let distance = (origins[row] - all.origin) + (offsets[row] - all.offset)
        let share = Double(counts[row]) / Double(all.count + counts[row])
        all.squares += squares[row] + distance * distance * Double(all.count) * share
        all.offset += distance * share
        all.count += counts[row]
      }
      return all
    }
  }
}
