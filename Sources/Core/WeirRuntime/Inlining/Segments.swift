import WeirHost
import WeirTables

/// The division of a flat vector into one list for each call. Groups, windows and the rows of an array vector all take
/// this form.
final class Segments {
  /// The first row of each list, followed by the number of rows. They ascend from 0.
  let offsets: [Int]
  private(set) lazy var ranges = RowRanges(separateAt: offsets)
  /// The indices of a shortest and a longest list; one index if all have the same length.
  private(set) lazy var extremes = findExtremes()

  /// - Precondition: there is a list.
  init(_ offsets: [Int]) {
    precondition(offsets.count > 1 && offsets[0] == 0, "no offsets of lists")
    self.offsets = offsets
  }

  var count: Int { offsets.count - 1 }
  var rowCount: Int { offsets[count] }
  subscript(index: Int) -> Range<Int> { offsets[index]..<offsets[index + 1] }

  private func findExtremes() -> [Int] {
    var (shortest, longest) = (0, 0)
    for index in 1..<count {
      if self[index].count < self[shortest].count { shortest = index }
      if self[index].count > self[longest].count { longest = index }
    }
    return shortest == longest ? [shortest] : [shortest, longest]
  }

  func sizes() throws -> Vector {
    let sizes = try FixedVector(.int, count: count)
    for index in 0..<count { sizes.pointer(Int32.self)[index] = Int32(self[index].count) }
    return sizes
  }

  /// - Precondition: no list is empty.
  func grouping() throws -> RowGrouping {
    let ids = try FixedVector(.int, count: rowCount)
    for index in 0..<count {
      (ids.pointer(Int32.self) + offsets[index]).update(repeating: Int32(index), count: self[index].count)
    }
    return RowGrouping(ids: ids, groupCount: count, firstRows: offsets.dropLast())
  }

  /// The segments of ranges that are laid end to end.
  convenience init(joining ranges: [Range<Int>]) {
    var offsets = [Int](repeating: 0, count: ranges.count + 1)
    for index in ranges.indices { offsets[index + 1] = offsets[index] + ranges[index].count }
    self.init(offsets)
  }

  /// Copies ranges of a vector, which may overlap.
  /// - Precondition: the segments were made by joining `ranges`.
  func gather(_ ranges: [Range<Int>], of values: Vector) throws -> Vector {
    guard values is FixedVector else { return try values.gather(Array(ranges.joined())) }
    let result = try FixedVector(values.type, count: rowCount, scale: values.scale)
    let width = values.storage.width
    for (index, range) in ranges.enumerated() {
      precondition(range.lowerBound >= 0 && range.upperBound <= values.count, "a range outside of the vector")
      (result.raw + offsets[index] * width).copyMemory(
        from: values.raw + range.lowerBound * width, byteCount: range.count * width)
    }
    return result
  }

  /// `x[mask]` for each list.
  /// - Precondition: `values` and the BOOL vector `mask` have these segments.
  func filter(_ values: Vector, by mask: Vector) throws -> BatchValue {
    var ends = offsets
    let truths = mask.pointer(Int8.self)
    let rows = [Int](unsafeUninitializedCapacity: rowCount) { rows, length in
      var kept = 0
      for index in 0..<count {
        for row in self[index] {
          rows[kept] = row
          kept &+= truths[row] > 0 ? 1 : 0
        }
        ends[index + 1] = kept
      }
      length = kept
    }
    return .lists(try values.gather(rows), Segments(ends))
  }
}
