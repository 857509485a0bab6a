import WeirHost
import WeirTables

extension RunningFunction {
  /// An incremental window function that keeps the rows of the window.
  /// - Parameter whole: the function of whole columns; with a window of time, the first column has the times.
  package static func replaying(
    _ extent: RunningExtent, _ whole: @escaping (_ columns: [Vector], _ extent: WindowExtent) throws -> Vector
  ) throws -> RunningFunction {
    switch extent.kind {
    case .rows(.max): throw KernelError.unsupported("all rows so far would have to be kept")
    case .rows(let length):
      return replaying(
        lastRows: length - 1,
        fromRow: { columns, first in
          try whole(
            columns,
            WindowExtent(
              kind: .rows(length: length), firstRow: max(extent.firstRow, first), least: extent.least,
              threads: SerialThreads()))
        })
    case .time(let length):
      return replaying(
        check: { columns, groups, kept in try checkTimes(columns[0], groups, kept) },
        kept: { columns in
          let starts = try TimeSpan.windowStarts(columns[0], length)
          return starts.last.map { Array($0..<starts.count) } ?? []
        }
      ) { columns in
        let starts = try TimeSpan.windowStarts(columns[0], length)
        return try whole(
          Array(columns.dropFirst()),
          WindowExtent(kind: .from(starts: starts), firstRow: 0, least: extent.least, threads: SerialThreads()))
      }
    }
  }
}

extension RunningFunction {
  /// A function of each element and the one `steps` rows before it.
  /// - Parameters:
  ///   - column: a vector of the type that is to come.
  ///   - whole: the function of a whole column, for elements that are so many rows apart.
  /// - Precondition: `steps` is not negative.
  package static func shifting(
    by steps: Int, like column: Vector, _ whole: @escaping (_ column: Vector, _ steps: Int) throws -> Vector
  ) throws -> RunningFunction {
    guard steps <= EarlierRow.distanceMax,
      let earlier = try elements(EarlierRow(distance: steps, firstRow: steps), like: column)
    else { return replaying(lastRows: steps) { try whole($0[0], steps) } }
    return .composed(of: [earlier]) { columns, rows in
      // Behind the earlier elements stand those of the batch: the distance of each pair is the length of the batch.
      let count = rows.rowCount
      let pairs = try earlier.step(columns, rows)
      try pairs.append(contentsOf: columns[0])
      return try whole(pairs, count).slice(count, count)
    }
  }

  /// The last value that is older by at least a length of time.
  /// - Parameter columns: vectors of the types of the times and the values.
  package static func movedInTime(by length: TimeLength, like columns: [Vector]) throws -> RunningFunction {
    if let function = try WindowScan.before.running(columns, RunningExtent(length)) { return function }
    return replaying(
      check: { columns, groups, kept in try checkTimes(columns[0], groups, kept) },
      kept: { columns in
        // The row before the window is the one that is told.
        let starts = try TimeSpan.windowStarts(columns[0], length)
        return starts.last.map { Array(max($0 - 1, 0)..<starts.count) } ?? []
      }
    ) { try TimeSpan.valuesBefore($0[1], $0[0], length) }
  }

  /// Nulls take the last value before them, at most `limit` in a row.
  /// - Parameter column: a vector of the type that is to come.
  package static func filling(limit: Int?, like column: Vector) throws -> RunningFunction {
    if let function = try elements(NullLimit(limit: limit ?? .max), like: column) { return function }
    return replaying(
      kept: { columns in
        if let limit { return Array(max(columns[0].count - limit - 1, 0)..<columns[0].count) }
        return (0..<columns[0].count).last { !columns[0].isNull(at: $0) }.map { [$0] } ?? []
      }
    ) { try Filling.forward($0[0], limit: limit) }
  }

  /// The value of the previous run of equal values.
  package static func previousState(like column: Vector) throws -> RunningFunction {
    try elements(KeptElement.previousState, like: column)?.replacingReplay(like: [column])
      ?? replaying(kept: { Shifting.rowsOfLastStates($0[0]) }) {
        try Shifting.neighbouringState($0[0], backwards: false)
      }
  }

  /// - Parameter kept: the rows that are remembered of a group, with their times first.
  /// - Throws: `.value` when the times of a group do not ascend, or one is null.
  package static func checkTimes(_ times: Vector, _ groups: BatchGroups, _ kept: (_ group: Int) -> [Vector]?) throws {
    try checkTimes(times, groups) { group in
      guard let times = kept(group)?[0], times.count > 0 else { return .null }
      let moments = try times.longs()
      return withExtendedLifetime(moments) { moments.pointer(Int64.self)[moments.count - 1] }
    }
  }
}

extension TopNKernel {
  package func run(_ columns: [Vector], sorting: Vector, _ extent: WindowExtent) throws -> Vector {
    try run(columns, sorting: sorting) { extent.start($0) }
  }

  /// - Parameter extent: nil for all rows so far.
  package func running(_ extent: RunningExtent?) throws -> RunningFunction {
    if let extent {
      return try .replaying(extent.fromFirstRow) { columns, extent in
        try run(Array(columns.dropLast()), sorting: columns[columns.count - 1], from: extent.firstRow) {
          extent.start($0)
        }
      }
    }
    _ = try takenRows(try FixedVector(.int, count: 0))
    return .replaying(kept: { try takenRows($0[$0.count - 1]) }) {
      try run(Array($0.dropLast()), sorting: $0[$0.count - 1], .cumulative())
    }
  }
}
