import WeirHost
import WeirTables

/// The rows of a matrix, a table, an array vector or a columnar tuple, as arguments of row functions such as `rowSum`.
package struct RowValues {
  private enum Layout {
    /// Stored column by column, with this number of columns.
    case columns(Int)
    /// Stored row by row, with the offset of each row and the end of the last.
    case lists([Int])
  }

  package let values: Vector
  package let rowCount: Int
  private let layout: Layout

  /// The rows of columns of equal length, converted to their widest type.
  /// - Throws: `.shape` when they differ in length, `.type` when there is no common type.
  package init(columns: [Vector]) throws {
    rowCount = columns.first?.count ?? 0
    let rows = rowCount
    guard columns.allSatisfy({ $0.count == rows }) else {
      throw KernelError.shape(
        "the columns differ in length: \(columns.map { String($0.count) }.joined(separator: ", "))")
    }
    layout = .columns(columns.count)
    values = try RowValues.joined(columns)
  }

  /// The rows of an array vector.
  package init(lists: ArrayVector) {
    rowCount = lists.count
    layout = .lists(lists.offsets)
    values = lists.values
  }

  /// The rows of a matrix.
  package init(_ matrix: MatrixObject) {
    rowCount = matrix.rows
    layout = .columns(matrix.columns)
    values = matrix.values
  }

  /// The rows of a columnar tuple, one vector each.
  package init(rows: [Vector]) throws {
    rowCount = rows.count
    layout = .lists(rows.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.count) })
    values = try RowValues.joined(rows)
  }

  private static func joined(_ parts: [Vector]) throws -> Vector {
    guard let first = parts.first else { return try Vector.empty(.double) }
    if parts.count == 1 { return first }
    let widest = parts.filter { $0.type != .void }.reduce(into: first) { widest, part in
      if widest.type == .void
        || part.type.isNumeric && widest.type.isNumeric && part.type.rawValue > widest.type.rawValue
      {
        widest = part
      }
    }
    let count = parts.reduce(0) { $0 + $1.count }
    let result = try emptyForDecimals(parts, capacity: count) ?? widest.emptyLike(capacity: count)
    for part in parts { try result.append(contentsOf: part) }
    return result
  }

  /// Returns an empty vector that keeps the fractions of all parts; nil unless they are numbers with a decimal.
  private static func emptyForDecimals(_ parts: [Vector], capacity: Int) throws -> Vector? {
    let decimals = parts.filter(\.type.isDecimal)
    guard let type = decimals.map(\.type).max(by: { $0.rawValue < $1.rawValue }),
      parts.allSatisfy({ $0.storage != .array && ($0.type.isDecimal || $0.type.isNumeric || $0.type == .void) })
    else { return nil }
    if parts.contains(where: \.type.isFloating) { return try Vector.empty(.double, capacity: capacity) }
    return try Vector.empty(type, capacity: capacity, scale: decimals.map(\.scale).max() ?? 0)
  }

  /// The number of values in a row.
  package func width(_ row: Int) -> Int {
    switch layout {
    case .columns(let count): count
    case .lists(let offsets): offsets[row + 1] - offsets[row]
    }
  }

  /// The number of values in each row of a table or matrix; nil for lists.
  package var commonWidth: Int? { if case .columns(let count) = layout { count } else { nil } }

  /// Returns a LONG for each of `all` that sorts as the value does.
  /// - Parameters:
  ///   - all: the values of all rows, in any order.
  ///   - ignoresNull: whether the key of a null must be null. Otherwise it sorts as in `SortKernel`.
  /// - Returns: nil for types without an order. Also for long rows of values without a key of one word, because their
  ///   keys take a sort of all values.
  func orderKeys(of all: Vector, ignoresNull: Bool = true) throws -> Vector? {
    let type: ElementType = all.rowType
    if all.storage != .wide, type.isNumeric || type.isTemporal || type.isDecimal { return try OrderKey.column(of: all) }
    if type == .decimal128 {
      var fits: Bool = true
      let keys: Vector = try FixedVector.ofIntegers(.long, count: all.count) { index in
        guard let units = DecimalElements.unscaled(all, index) else { return nil }
        fits = fits && units.magnitude <= UInt128(Int64.max)
        return Int64(truncatingIfNeeded: units)
      }
      if fits { return keys }
    }
    guard type.isLiteral || all.storage == .wide && type != .complex && type != .point,
      all.count <= Self.shortWidthMax * rowCount
    else { return nil }
    return try RankKernel.denseRank(all, ascending: true, ignoreNull: ignoresNull, asPercent: false).longs()
  }

  /// Returns the rows as an array vector, which shares the values if they are stored row by row.
  package func lists() throws -> ArrayVector {
    switch layout {
    case .lists(let offsets): return ArrayVector(offsets: offsets, values: values)
    case .columns(let count):
      let flat: Vector = count <= 1 || rowCount == 0 ? values : try values.transposed(rows: rowCount, columns: count)
      return ArrayVector(offsets: (0...rowCount).map { $0 * count }, values: flat)
    }
  }

  /// Whether `values` has the values of each row next to each other, in the order of the rows.
  var isStoredByRows: Bool { commonWidth ?? 1 == 1 }

  /// The positions of a row's values in `values`.
  package func places(_ row: Int) -> [Int] { Array(positions(row)) }

  @inline(__always)
  func positions(_ row: Int) -> StrideTo<Int> {
    switch layout {
    case .columns(let count): stride(from: row, to: row &+ count &* rowCount, by: rowCount)
    case .lists(let offsets): stride(from: offsets[row], to: offsets[row + 1], by: 1)
    }
  }

  /// The position of one value of a row in `values`.
  func position(_ row: Int, _ index: Int) -> Int {
    switch layout {
    case .columns: index * rowCount + row
    case .lists(let offsets): offsets[row] + index
    }
  }

  /// The values of one row.
  package func row(_ row: Int) throws -> Vector {
    switch layout {
    case .columns: try values.gather(places(row))
    case .lists(let offsets): values.slice(offsets[row], offsets[row + 1] - offsets[row])
    }
  }

  /// A grouping of the values by row, so that an aggregate can run over all rows at once.
  package func grouping() throws -> RowGrouping {
    let ids = try FixedVector(.int, count: values.count)
    let target = ids.pointer(Int32.self)
    switch layout {
    case .columns(let count):
      for column in 0..<count {
        for row in 0..<rowCount { target[column * rowCount + row] = Int32(truncatingIfNeeded: row) }
      }
    case .lists(let offsets):
      for row in 0..<rowCount {
        for place in offsets[row]..<offsets[row + 1] { target[place] = Int32(truncatingIfNeeded: row) }
      }
    }
    return RowGrouping(ids: ids, groupCount: rowCount, firstRows: firstPositions)
  }

  /// The position of each row's first value; -1 for an empty row.
  private var firstPositions: [Int] {
    switch layout {
    case .columns(let count): count > 0 ? Array(0..<rowCount) : Array(repeating: -1, count: rowCount)
    case .lists(let offsets): (0..<rowCount).map { offsets[$0] < offsets[$0 + 1] ? offsets[$0] : -1 }
    }
  }

  /// The aggregate of each row.
  package func aggregate(_ aggregate: Aggregate, _ threads: any Threads = SerialThreads()) throws -> Vector {
    if case .lists(let offsets) = layout {
      let ranges = RowRanges(starts: Array(offsets.dropLast()), ends: Array(offsets.dropFirst()), threads: threads)
      if let result = try aggregate.byRange([values], ranges) { return result }
    }
    if let result = try aggregate.byGroup([values], try grouping()) { return result }
    return try mapToScalars { try aggregate.whole([$0], SerialThreads()) }
  }

  /// The largest or smallest value of each row.
  package func extremes(isLargest: Bool, _ threads: any Threads) throws -> Vector {
    guard rowCount > 0, values.storage == .symbol || values.rowType.category == .wide else {
      return try aggregate(isLargest ? .maximum : .minimum, threads)
    }
    let picked: Vector = try RowPicks.pick(self, try extremePlaces(isLargest: isLargest, isLast: false))
    // As in `mapToScalars`, the first scalar decides the type, and only a null scalar is a SYMBOL.
    return picked.storage == .symbol && !picked.isNull(at: 0) ? try picked.cast(to: .string) : picked
  }

  /// The index of the largest or smallest value in each row, as `ExtremePlace` finds it; -1 for a row without a value.
  package func extremePlaces(isLargest: Bool, isLast: Bool) throws -> Vector {
    guard rowCount > 0, let keys = try orderKeys(of: values) else {
      return try mapToScalars { .int(try ExtremePlace.find($0, isLargest: isLargest, isLast: isLast) ?? -1) }
    }
    let result = try FixedVector(.int, count: rowCount)
    let (source, target) = (keys.pointer(Int64.self), result.pointer(Int32.self))
    try Interruption.inChunks(rowCount) { start, end in
      for row in start..<end {
        var (best, found, index): (Int64, Int32, Int32) = (.null, -1, 0)
        for position in positions(row) {
          // Null is the least rank in both directions.
          let rank = isLargest ? source[position] : 0 &- source[position]
          if rank > best || isLast && rank == best && !rank.isNull { (best, found) = (rank, index) }
          index &+= 1
        }
        target[row] = found
      }
    }
    return withExtendedLifetime(keys) { result }
  }

  /// A BOOL for each row, from the number of its true values and of all that are not null; null for a row without any.
  package func truths(_ isTrue: (_ trues: Int, _ count: Int) -> Bool) throws -> Vector {
    guard rowCount > 0 else { return try values.emptyLike(capacity: 0) }
    let (numbers, result) = (try Numbers.doubles(values), try FixedVector(.bool, count: rowCount))
    let (source, target) = (numbers.pointer(Double.self), result.pointer(Int8.self))
    try Interruption.inChunks(rowCount) { start, end in
      for row in start..<end {
        var (trues, count) = (0, 0)
        for position in positions(row) where !source[position].isNull {
          trues &+= source[position] != 0 ? 1 : 0
          count &+= 1
        }
        target[row] = count == 0 ? .null : isTrue(trues, count) ? 1 : 0
      }
    }
    return withExtendedLifetime(numbers) { result }
  }

  /// Calls `body` for each row and gives a vector of its scalar results.
  package func mapToScalars(_ body: (Vector) throws -> Cell) throws -> Vector {
    guard rowCount > 0 else { return try values.emptyLike(capacity: 0) }
    let first = try body(try row(0))
    let result = try Vector.empty(first.elementType, capacity: rowCount, scale: first.scale)
    try result.append(first)
    for index in 1..<max(rowCount, 1) { try result.append(try body(try row(index))) }
    return result
  }
}
