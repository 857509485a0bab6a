import WeirTables

/// First and last values of windows.
package enum WindowPlaces {
  package static let first = picking(.first, { extent, row in extent.start(row) }, distance: { $0 - 1 })
  package static let last = picking(.last, { _, row in row }, distance: { _ in 0 })

  /// - Parameters:
  ///   - pick: the row that the window of a row gives.
  ///   - distance: how many rows before the last one of a full window that is.
  @inline(__always)
  private static func picking(
    _ scan: WindowScan, _ pick: @escaping @Sendable (WindowExtent, Int) -> Int,
    distance: @escaping @Sendable (_ window: Int) -> Int
  ) -> WindowFunction {
    let whole: WindowFunction.Whole = { values, extent in
      guard case .rows(let length) = extent.kind, length <= values.count, extent.least <= length else {
        return try picked(values, values.count, extent) { pick(extent, $0) }
      }
      // Full windows give consecutive rows.
      let result = try picked(values, length - 1, extent) { pick(extent, $0) }
      try result.append(contentsOf: values.slice(length - 1 - distance(length), values.count - length + 1))
      return result
    }
    return WindowFunction(whole: whole) { columns, extent in
      if case .rows(let length) = extent.kind, extent.least <= length, length <= EarlierRow.distanceMax {
        let rows = EarlierRow(distance: distance(length), firstRow: max(extent.firstRow, extent.least - 1))
        if let function = try RunningFunction.elements(rows, like: columns[0]) { return function }
      }
      return try scan.function(whole).running(columns, extent)
    }
  }

  /// `first` or `last`, where only values that are not null count for the minimum of a window.
  package static func countingValues(_ function: WindowFunction) -> WindowFunction {
    WindowFunction(ofWindow: { values, extent in
      let ends: Vector = try function(values, extent)
      guard values.hasNull else { return ends }
      var countsBefore: [Int] = [0]
      return try ends.gather(
        (0..<values.count).mapRows { row in
          countsBefore.append(countsBefore[row] + (values.isNull(at: row) ? 0 : 1))
          return countsBefore[row + 1] - countsBefore[extent.start(row)] >= extent.least ? row : -1
        })
    })
  }

  /// The results for the first `count` rows.
  @inline(__always)
  private static func picked(
    _ values: Vector, _ count: Int, _ extent: WindowExtent, _ pick: (Int) -> Int
  ) throws -> Vector {
    try values.gather(
      (0..<count).mapRows { row in
        row >= extent.firstRow && row - extent.start(row) + 1 >= extent.least ? pick(row) : -1
      })
  }

  /// The first value of each window that is neither null nor `excluded`.
  package static func firstNot(_ values: Vector, _ excluded: Vector?, _ extent: WindowExtent) throws -> Vector {
    try values.gather(try firstRows(values, excluded, extent))
  }

  /// The last value of each window that is neither null nor `excluded`.
  package static func lastNot(_ values: Vector, _ excluded: Vector?, _ extent: WindowExtent) throws -> Vector {
    try values.gather(try lastRows(values, excluded, extent))
  }

  /// `firstNot` over all rows so far; its incremental form keeps only the found row.
  package static func firstNotSoFar(_ excluded: Vector?) -> WindowFunction {
    WindowFunction(whole: { try firstNot($0, excluded, $1) }) { columns, _ in
      if excluded == nil, let function = try RunningFunction.elements(KeptElement.first, like: columns[0]) {
        return try function.replacingReplay(like: columns)
      }
      return .replaying(kept: { try isWanted($0[0], excluded).firstIndex(of: true).map { [$0] } ?? [] }) {
        try firstNot($0[0], excluded, .cumulative())
      }
    }
  }

  package static func lastNotSoFar(_ excluded: Vector?) -> WindowFunction {
    WindowFunction(whole: { try lastNot($0, excluded, $1) }) { columns, _ in
      if excluded == nil, let function = try RunningFunction.elements(KeptElement.last, like: columns[0]) {
        return try function.replacingReplay(like: columns)
      }
      return .replaying(kept: { try isWanted($0[0], excluded).lastIndex(of: true).map { [$0] } ?? [] }) {
        try lastNot($0[0], excluded, .cumulative())
      }
    }
  }

  /// The position of the first value that is not null, relative to the start of the window; -1 when all are null.
  package static func firstNotIndex(_ values: Vector, _ extent: WindowExtent) throws -> Vector {
    try places(try firstRows(values, nil, extent), extent)
  }

  package static func lastNotIndex(_ values: Vector, _ extent: WindowExtent) throws -> Vector {
    try places(try lastRows(values, nil, extent), extent)
  }

  private static func places(_ rows: [Int], _ extent: WindowExtent) throws -> Vector {
    let result = try FixedVector(.int, count: rows.count)
    let output = result.pointer(Int32.self)
    for (row, found) in rows.enumerated() {
      output[row] =
        found >= 0
        ? Int32(truncatingIfNeeded: found - extent.start(row))
        : found == noneFound && row >= extent.firstRow ? -1 : .null
    }
    return result
  }

  /// A window that is long enough and has no such row; -1 is one that is too short.
  private static let noneFound = -2

  /// - Parameter excluded: a vector of one value; nil for nothing but nulls.
  private static func isWanted(_ values: Vector, _ excluded: Vector?) throws -> [Bool] {
    guard let excluded else { return (0..<values.count).map { !values.isNull(at: $0) } }
    let converted = try Vector.empty(values.type, capacity: 1, scale: values.scale)
    try converted.append(contentsOf: excluded)
    let other = converted.cell(at: 0)
    var wanted: [Bool] = []
    for row in 0..<values.count { wanted.append(!values.isNull(at: row) && !isEqual(values, row, other)) }
    return wanted
  }

  private static func isEqual(_ values: Vector, _ row: Int, _ other: borrowing Cell) -> Bool {
    values.type.isLiteral ? values.text(at: row).hasSameBytes(as: other.text) : KeyHash.equals(values, row, other)
  }

  private static func firstRows(_ values: Vector, _ excluded: Vector?, _ extent: WindowExtent) throws -> [Int] {
    let wanted = try isWanted(values, excluded)
    return rows(wanted, extent) { wanted, from, row in
      var next = from
      while next <= row, !wanted[next] { next += 1 }
      return next
    } choose: { next, row in
      next <= row ? next : noneFound
    }
  }

  private static func lastRows(_ values: Vector, _ excluded: Vector?, _ extent: WindowExtent) throws -> [Int] {
    let wanted = try isWanted(values, excluded)
    var last = noneFound
    return (0..<wanted.count).map { row in
      if wanted[row] { last = row }
      guard isLongEnough(row, extent) else { return -1 }
      return last >= extent.start(row) ? last : noneFound
    }
  }

  private static func isLongEnough(_ row: Int, _ extent: WindowExtent) -> Bool {
    row >= extent.firstRow && row - extent.start(row) + 1 >= extent.least
  }

  private static func rows(
    _ wanted: [Bool], _ extent: WindowExtent, advance: ([Bool], Int, Int) -> Int, choose: (Int, Int) -> Int
  ) -> [Int] {
    var next = 0
    return (0..<wanted.count).map { row in
      next = advance(wanted, max(next, extent.start(row)), row)
      return isLongEnough(row, extent) ? choose(next, row) : -1
    }
  }
}
