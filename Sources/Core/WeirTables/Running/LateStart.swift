// Functions that begin when no column of a group is only null any more, as those of TA-Lib do.

/// Knows for each group whether they have begun.
private final class StartedGroups {
  /// Whether one row has to have all values; otherwise each column has had one.
  private let wantsWholeRow: Bool
  private var isStarted: [Bool] = []
  /// The columns of each group that have had a value, as bits.
  private var seen: [UInt64] = []

  init(wantsWholeRow: Bool) { self.wantsWholeRow = wantsWholeRow }

  /// For each row whether its group has started.
  func rows(_ columns: [Vector], _ groups: BatchGroups) -> [Bool] {
    var result = [Bool](repeating: false, count: groups.rowCount)
    for (index, group) in groups.groups.enumerated() {
      if group >= isStarted.count {
        let missing = max(group + 1, isStarted.count * 2) - isStarted.count
        isStarted += [Bool](repeating: false, count: missing)
        seen += [UInt64](repeating: 0, count: missing)
      }
      for place in groups.offsets[index]..<groups.offsets[index + 1] {
        let row = groups.row(place)
        if !isStarted[group] {
          if wantsWholeRow { seen[group] = 0 }
          for (place, column) in columns.enumerated() where !column.isNull(at: row) { seen[group] |= 1 << place }
          isStarted[group] = seen[group].nonzeroBitCount == columns.count
        }
        result[row] = isStarted[group]
      }
    }
    return result
  }

  func remove(_ group: Int) { if group < isStarted.count { (isStarted[group], seen[group]) = (false, 0) } }

  func encode() throws -> [Vector] {
    let (flags, bits) = (try FixedVector(.bool, count: isStarted.count), try FixedVector(.long, count: seen.count))
    for group in isStarted.indices {
      flags.pointer(Int8.self)[group] = isStarted[group] ? 1 : 0
      bits.pointer(Int64.self)[group] = Int64(bitPattern: seen[group])
    }
    return [flags, bits]
  }

  func decode(_ columns: [Vector]) throws {
    guard columns.count == 2, columns[0].type == .bool, columns[1].type == .long, columns[0].count == columns[1].count
    else { throw RunningFunction.damaged }
    let (flags, bits) = (columns[0], columns[1])
    isStarted = (0..<flags.count).map { flags.pointer(Int8.self)[$0] == 1 }
    seen = (0..<bits.count).map { UInt64(bitPattern: bits.pointer(Int64.self)[$0]) }
  }
}

extension RunningFunction {
  /// Whether each column has had a value in this row of the group or before.
  package static func started() -> RunningFunction {
    startingLate(StartedGroups(wantsWholeRow: false), partCount: nil) { _, isStarted in
      let result = try FixedVector(.bool, count: isStarted.count)
      for (row, isStarted) in isStarted.enumerated() { result.pointer(Int8.self)[row] = isStarted ? 1 : 0 }
      return result
    }
  }

  /// The columns with nulls before the first row of the group in which none of them has one.
  package static func nullsBeforeFirstWholeRow(columnCount: Int) -> RunningFunction {
    startingLate(StartedGroups(wantsWholeRow: true), partCount: columnCount) { columns, isStarted in
      let places = isStarted.enumerated().map { $1 ? $0 : -1 }
      return AnyVector(vectors: try columns.map { try $0.gather(places) })
    }
  }

  private static func startingLate(
    _ groups: StartedGroups, partCount: Int?,
    _ values: @escaping (_ columns: [Vector], _ isStarted: [Bool]) throws -> Vector
  ) -> RunningFunction {
    RunningFunction(
      partCount: partCount, step: { try values($0, groups.rows($0, $1)) }, remove: { groups.remove($0) },
      encode: { try groups.encode() }, decode: { try groups.decode($0) })
  }

  /// The same function of fewer rows: a further column, the last one, tells which. It is null for the others.
  package func ofChosenRows() -> RunningFunction {
    let chosen = { (columns: [Vector]) in
      (0..<columns[columns.count - 1].count).filter { columns[columns.count - 1].cell(at: $0).isTrue }
    }
    return RunningFunction(
      partCount: partCount, isAtomic: isAtomic,
      step: { [self] columns, groups in
        let (arguments, rows) = (Array(columns.dropLast()), chosen(columns))
        guard rows.count < groups.rowCount else { return try step(arguments, groups) }
        let values = try step(try arguments.map { try $0.gather(rows) }, groups.part(rows))
        var places = [Int](repeating: -1, count: groups.rowCount)
        for (place, row) in rows.enumerated() { places[row] = place }
        guard partCount != nil, let parts = values as? AnyVector else { return try values.gather(places) }
        return AnyVector(
          vectors: try (0..<parts.count).compactMap { try parts.cell(at: $0).vector?.gather(places) })
      },
      check: { [self] columns, groups in
        let rows = chosen(columns)
        try check(try columns.dropLast().map { try $0.gather(rows) }, groups.part(rows))
      }, remove: remove, encode: encode, decode: decode)
  }
}

extension BatchGroups {
  /// The groups of some of the rows, ascending, which get the numbers from 0 on.
  fileprivate func part(_ rows: [Int]) -> BatchGroups {
    var ids = [Int](repeating: 0, count: rowCount)
    for (index, group) in groups.enumerated() {
      for place in offsets[index]..<offsets[index + 1] { ids[row(place)] = group }
    }
    return BatchGroups(rows.map { ids[$0] }, groupCount: (groups.last ?? -1) + 1)
  }
}
