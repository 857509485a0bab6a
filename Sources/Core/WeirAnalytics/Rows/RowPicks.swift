import WeirTables

/// Selects values within each row.
package enum RowPicks {
  /// The value at one index of each row; null when the row is shorter.
  package static func pick(_ rows: RowValues, _ indices: Vector) throws -> Vector {
    guard indices.count == rows.rowCount else {
      throw KernelError.shape("\(indices.count) indices for \(rows.rowCount) rows")
    }
    let wanted: Vector = try integers(indices)
    defer { withExtendedLifetime(wanted) {} }
    let source = wanted.pointer(Int64.self)
    return try rows.values.gather((0..<rows.rowCount).mapRows { try place(rows, $0, source[$0]) })
  }

  /// The values at several indices of each row; null when the row is shorter.
  package static func pick(_ rows: RowValues, lists indices: RowValues) throws -> ArrayVector {
    guard indices.rowCount == rows.rowCount else {
      throw KernelError.shape("\(indices.rowCount) lists of indices for \(rows.rowCount) rows")
    }
    let wanted: ArrayVector = try indices.lists()
    return try rows.lists().picking(ArrayVector(offsets: wanted.offsets, values: try integers(wanted.values)))
  }

  /// The values of each row where `mask` is true.
  package static func filter(_ rows: RowValues, _ mask: RowValues) throws -> ArrayVector {
    guard mask.rowCount == rows.rowCount else {
      throw KernelError.shape("a mask of \(mask.rowCount) rows for \(rows.rowCount) rows")
    }
    return try rows.lists().filtered(by: try mask.lists())
  }

  /// The indices of the true elements of each row.
  package static func trueIndices(_ mask: RowValues) throws -> ArrayVector {
    let lists: ArrayVector = try mask.lists()
    let offsets: [Int] = lists.offsets
    let flags: Vector = try integers(lists.values)
    defer { withExtendedLifetime(flags) {} }
    let source = flags.pointer(Int64.self)
    var indices: [Int] = []
    let ends: [Int] = try (0..<lists.count).mapRows { row in
      for position in offsets[row]..<offsets[row + 1] where source[position] != 0 && !source[position].isNull {
        indices.append(position &- offsets[row])
      }
      return indices.count
    }
    return ArrayVector(offsets: [0] + ends, values: try ints(indices))
  }

  /// Converts to LONG as `Cell.asInt64` does.
  private static func integers(_ values: Vector) throws -> Vector {
    if values.rowType.isNumeric || values.rowType.isDecimal { return try values.cast(to: .long) }
    return try FixedVector.ofIntegers(.long, count: values.count) { try values.cell(at: $0).asInt64() }
  }

  private static func place(_ rows: RowValues, _ row: Int, _ index: Int64) throws -> Int {
    guard index >= 0, index < rows.width(row) else { return -1 }
    return rows.position(row, Int(index))
  }

  static func ints(_ values: [Int]) throws -> Vector {
    let result = try FixedVector(.int, count: values.count)
    for (index, value) in values.enumerated() { result.pointer(Int32.self)[index] = Int32(truncatingIfNeeded: value) }
    return result
  }
}

/// How the price levels of two order books are aligned.
package enum QuoteAlignment: String, Sendable {
  case bid, allbid, ask, allask

  private var isDescending: Bool { self == .bid || self == .allbid }
  /// Stops where the shorter side ends, instead of taking all that either has.
  private var isBounded: Bool { self == .bid || self == .ask }

  /// For each price the index in both rows, -1 where a row does not have it.
  /// - Parameters: strictly sorted rows, descending for bids and ascending for asks.
  package func align(_ left: ArrayVector, _ right: ArrayVector) throws -> (left: ArrayVector, right: ArrayVector) {
    precondition(left.count == right.count, "both sides have the same rows")
    var first = try PriceLevels(left)
    var second = try PriceLevels(right)
    let lefts = try FixedVector(.int, count: left.values.count + right.values.count)
    let rights = try FixedVector(.int, count: lefts.count)
    var offsets: [Int] = [0]
    offsets.reserveCapacity(left.count + 1)
    for row in 0..<left.count {
      try Interruption.check(atRow: row)
      first.load(row)
      second.load(row)
      let start: Int = offsets[row]
      let targets = (lefts.pointer(Int32.self) + start, rights.pointer(Int32.self) + start)
      offsets.append(start + merge(first.prices, second.prices, into: targets))
    }
    return (
      ArrayVector(offsets: offsets, values: lefts.slice(0, offsets[left.count])),
      ArrayVector(offsets: offsets, values: rights.slice(0, offsets[left.count]))
    )
  }

  /// Writes the indices of one row, and returns their number, which is at most that of all prices.
  private func merge(
    _ x: [Double], _ y: [Double], into targets: (UnsafeMutablePointer<Int32>, UnsafeMutablePointer<Int32>)
  ) -> Int {
    var count: Int = 0
    var (i, j) = (0, 0)
    let bound: Double? = isBounded ? limit(x, y) : nil
    while i < x.count || j < y.count {
      let price = i == x.count ? y[j] : j == y.count ? x[i] : nearer(x[i], y[j])
      if let bound, isDescending ? price < bound : price > bound { break }
      let isLeft = i < x.count && x[i] == price
      let isRight = j < y.count && y[j] == price
      targets.0[count] = isLeft ? Int32(truncatingIfNeeded: i) : -1
      targets.1[count] = isRight ? Int32(truncatingIfNeeded: j) : -1
      count += 1
      if isLeft { i += 1 }
      if isRight { j += 1 }
    }
    return count
  }

  private func nearer(_ x: Double, _ y: Double) -> Double { isDescending ? max(x, y) : min(x, y) }

  /// The last price that both sides reach.
  private func limit(_ x: [Double], _ y: [Double]) -> Double? {
    if isDescending { return x.min().flatMap { low in y.min().map { max(low, $0) } } }
    return x.max().flatMap { high in y.max().map { min(high, $0) } }
  }
}

/// Reads the rows of one side of an order book into a reused array, without their nulls.
private struct PriceLevels {
  private let values: FixedVector
  private let offsets: [Int]
  private(set) var prices: [Double] = []

  init(_ rows: ArrayVector) throws {
    values = try Numbers.doubles(rows.values)
    offsets = rows.offsets
  }

  mutating func load(_ row: Int) {
    prices.removeAll(keepingCapacity: true)
    let source = values.pointer(Double.self)
    for position in offsets[row]..<offsets[row + 1] where !source[position].isNull { prices.append(source[position]) }
  }
}
