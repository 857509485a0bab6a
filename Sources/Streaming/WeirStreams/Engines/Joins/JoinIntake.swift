import WeirHost
import WeirTables

/// A join that takes the messages of both inputs at once, with the results that they give one by one.
protocol TurnTakingJoin: AnyObject {
  /// - Parameters:
  ///   - inputs: the rows of each input; nil for none.
  ///   - turns: the messages, which cover these rows in their order.
  func take(
    _ inputs: [TableSnapshot?], in turns: ArraySlice<JoinedMessages.Message>, at clock: any Clock,
    _ results: EngineResults) throws
}

extension TurnTakingJoin {
  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let turn: JoinedMessages.Message = JoinedMessages.Message(input: input, rows: 0..<rows.rowCount, cause: 0)
    try take(input == 0 ? [rows, nil] : [nil, rows], in: [turn], at: clock, results)
  }
}

/// Puts the rows of one call into the queues of a join by time, turn by turn, and can take them back. Rows that have no
/// time, or come after a later row of their queue, are left out.
///
///     try intake.begin(inputs, in: turns, &groups, &sides)
///     for turn in turns { intake.admit(turn, to: &sides) }
///     intake.commit(&sides)
final class JoinIntake {
  /// The times and the left queues of the rows that the last turn has added.
  private(set) var times: [Int64] = []
  private(set) var queues: [Int] = []
  private var lateRows: (left: [Int], right: [Int]) = ([], [])
  private let tables: JoinTables
  /// Whether all left rows share one queue.
  private let hasOneQueue: Bool
  /// The group of each row in the order of the turns, and the number of rows that have been admitted.
  private var groups: [Int] = []
  private var position: Int = 0
  private var inputTimes: (left: [Int64], right: [Int64]) = ([], [])
  /// The number of the first row of each input among the kept ones.
  private var firstRows: (left: Int, right: Int) = (0, 0)
  private var checksTimes: Bool = true
  /// The queue of each added row.
  private var added: (left: [Int], right: [Int]) = ([], [])
  /// The left queues whose first rows have been released, each with its former first row.
  private var passed: [(place: Int, first: Int)] = []

  init(_ tables: JoinTables, hasOneQueue: Bool) {
    self.tables = tables
    self.hasOneQueue = hasOneQueue
  }

  /// Finds the groups of all rows, and keeps their values.
  /// - Parameter moment: the time of all rows; nil for rows that have their own.
  @inline(never)
  func begin(
    _ inputs: [TableSnapshot?], in turns: ArraySlice<JoinedMessages.Message>, at moment: Int64? = nil,
    _ numbers: inout JoinGroups, _ sides: inout [JoinSide]
  ) throws {
    for side in sides.indices { try sides[side].collectGarbage() }
    groups = try numbers.ids(of: inputs, in: turns)
    (position, checksTimes) = (0, moment == nil)
    (lateRows.left, lateRows.right) = ([], [])
    added.left.removeAll(keepingCapacity: true)
    added.right.removeAll(keepingCapacity: true)
    passed.removeAll(keepingCapacity: true)
    for input in sides.indices {
      sides[input].makeQueues(max(numbers.count, 1))
      guard let rows = inputs[input] else { continue }
      let own: [Int64] =
        try moment.map { Array(repeating: $0, count: rows.rowCount) }
        ?? rows.columns[tables.sides[input].time ?? 0].longs().elements
      let first: Int = try sides[input].keep(rows)
      if input == 0 {
        (inputTimes.left, firstRows.left) = (own, first)
      } else {
        (inputTimes.right, firstRows.right) = (own, first)
      }
    }
  }

  @inline(never)
  func admit(_ turn: JoinedMessages.Message, to sides: inout [JoinSide]) {
    times.removeAll(keepingCapacity: true)
    queues.removeAll(keepingCapacity: true)
    let isLeft: Bool = turn.input == 0
    for row in turn.rows {
      let (group, time): (Int, Int64) = (groups[position], isLeft ? inputTimes.left[row] : inputTimes.right[row])
      position += 1
      let place: Int = isLeft && hasOneQueue ? 0 : group
      guard !checksTimes || !time.isNull && time >= sides[turn.input].lastTime(in: place) else {
        if isLeft { lateRows.left.append(row) } else { lateRows.right.append(row) }
        continue
      }
      sides[turn.input].add(row + (isLeft ? firstRows.left : firstRows.right), of: group, at: time, to: place)
      if isLeft { added.left.append(place) } else { added.right.append(place) }
      times.append(time)
      queues.append(hasOneQueue ? 0 : group)
    }
  }

  /// Releases the left rows before the index in each of some queues.
  func pass(_ ends: [(place: Int, index: Int)], in sides: inout [JoinSide]) {
    for (place, index) in ends {
      let first: Int = sides[0].moveFirst(to: index, in: place)
      if first != index { passed.append((place, first)) }
    }
  }

  func takeBack(_ sides: inout [JoinSide]) {
    for (place, first) in passed.reversed() { _ = sides[0].moveFirst(to: first, in: place) }
    sides[0].takeBack(added.left)
    sides[1].takeBack(added.right)
  }

  /// Ends a call that has succeeded.
  /// - Returns: the number of rows that were left out.
  @inline(never)
  func commit(_ sides: inout [JoinSide]) -> Int {
    for (place, _) in passed { sides[0].shrink(place) }
    return lateRows.left.count + lateRows.right.count
  }

  func addLateRows(of inputs: [TableSnapshot?], to rejected: RejectedRows) throws {
    for (input, rows) in [lateRows.left, lateRows.right].enumerated() {
      try rejected.addLate(inputs[input]?.columns ?? [], at: rows, input: input)
    }
  }
}

extension Array {
  /// Puts the elements from `start` on into the order of their positions, which count from there.
  @inline(never)
  mutating func reorder(from start: Int, by positions: [Int]) {
    replaceSubrange(start..., with: positions.map { self[start + $0] })
  }
}
