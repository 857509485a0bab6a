/// Aggregates that select an element: first and last.
enum PlacesByGroup {
  /// The last row of each group, or the last that has a value; -1 where there is none.
  static func last(_ vector: Vector, _ grouping: RowGrouping, skippingNulls: Bool) -> [Int] {
    scatter(grouping, reversed: false) { skippingNulls && vector.isNull(at: $0) }
  }

  /// The first row of each group that has a value; -1 where there is none.
  static func firstPresent(_ vector: Vector, _ grouping: RowGrouping) -> [Int] {
    scatter(grouping, reversed: true) { vector.isNull(at: $0) }
  }

  /// The row that is visited last wins.
  @inline(__always)
  private static func scatter(_ grouping: RowGrouping, reversed: Bool, isSkipped: (Int) -> Bool) -> [Int] {
    let ids = grouping.ids.pointer(Int32.self)
    let rows = grouping.rowCount
    var places = [Int](repeating: -1, count: grouping.groupCount)
    places.withUnsafeMutableBufferPointer { places in
      var step = 0
      while step < rows {
        let row = reversed ? rows &- 1 &- step : step
        if !isSkipped(row) { places[Int(ids[row])] = row }
        step &+= 1
      }
    }
    return places
  }
}

extension RowGrouping {
  /// The last row of each group; -1 for a group without rows.
  package var lastRows: [Int] { PlacesByGroup.last(ids, self, skippingNulls: false) }
}

/// The same for ranges of rows.
enum PlacesByRange {
  /// What `place` answers for the ends of each range; -1 for an empty range and where that row is not in it.
  @inline(__always)
  static func places(_ ranges: RowRanges, _ place: (_ start: Int, _ end: Int) -> Int) -> [Int] {
    zip(ranges.starts, ranges.ends).map { start, end in
      guard start < end else { return -1 }
      let row = place(start, end)
      return row >= start && row < end ? row : -1
    }
  }

  /// For each row the last one up to it that has a value, or `reversed` the first one from it on; -1 where there is
  /// none.
  static func present(_ vector: Vector, reversed: Bool) -> [Int] {
    var rows = [Int](repeating: -1, count: vector.count)
    var found = -1
    for step in rows.indices {
      let row = reversed ? rows.count - 1 - step : step
      if !vector.isNull(at: row) { found = row }
      rows[row] = found
    }
    return rows
  }
}

extension Aggregate {
  /// The first element, null or not.
  package static let first = Aggregate { columns, _ in
    columns[0].count > 0 ? columns[0].cell(at: 0) : nullElement(columns[0])
  } byGroup: { columns, grouping in
    try columns[0].gather(grouping.firstRows)
  } byRange: { columns, ranges in
    try columns[0].gather(PlacesByRange.places(ranges) { start, _ in start })
  }

  package static let last = Aggregate { columns, _ in
    columns[0].count > 0 ? columns[0].cell(at: columns[0].count - 1) : nullElement(columns[0])
  } byGroup: { columns, grouping in
    try columns[0].gather(PlacesByGroup.last(columns[0], grouping, skippingNulls: false))
  } byRange: { columns, ranges in
    try columns[0].gather(PlacesByRange.places(ranges) { _, end in end - 1 })
  }

  /// The first element that is not null.
  package static let firstPresent = Aggregate { columns, _ in
    let vector = columns[0]
    return (0..<vector.count).first { !vector.isNull(at: $0) }.map { vector.cell(at: $0) } ?? nullElement(vector)
  } byGroup: { columns, grouping in
    try columns[0].gather(PlacesByGroup.firstPresent(columns[0], grouping))
  } byRange: { columns, ranges in
    let next = PlacesByRange.present(columns[0], reversed: true)
    return try columns[0].gather(PlacesByRange.places(ranges) { start, _ in next[start] })
  }

  package static let lastPresent = Aggregate { columns, _ in
    let vector = columns[0]
    return (0..<vector.count).last { !vector.isNull(at: $0) }.map { vector.cell(at: $0) } ?? nullElement(vector)
  } byGroup: { columns, grouping in
    try columns[0].gather(PlacesByGroup.last(columns[0], grouping, skippingNulls: true))
  } byRange: { columns, ranges in
    let last = PlacesByRange.present(columns[0], reversed: false)
    return try columns[0].gather(PlacesByRange.places(ranges) { _, end in last[end - 1] })
  }

  static func nullElement(_ vector: Vector) -> Cell {
    vector.storage == .array ? .void : .null(vector.type, scale: vector.scale)
  }
}
