extension RunningFunction {
  /// A function that begins anew where a run of equal elements ends.
  /// - Parameter function: of all columns but the last, which has the elements.
  package static func segmented(_ function: RunningFunction) -> RunningFunction {
    let runs = SegmentRuns()
    let earlier = replaying(lastRows: 1) { columns in
      try columns[0].gather((0..<columns[0].count).map { $0 - 1 })
    }
    return RunningFunction(
      partCount: function.partCount, isAtomic: false,
      step: { columns, rows in
        let segments = columns[columns.count - 1]
        let pairs = try earlier.step([segments], rows)
        try pairs.append(contentsOf: segments)
        let numbers = runs.numbers(rows) { KeyHash.equals(pairs, $0, pairs, $0 + rows.rowCount) }
        let result = try function.step(
          Array(columns.dropLast()), BatchGroups(numbers, groupCount: runs.count))
        for run in runs.takeEnded() { function.remove(run) }
        return result
      },
      remove: { group in
        earlier.remove(group)
        if let run = runs.remove(group) { function.remove(run) }
      },
      encode: { try RunningFunction.joined([[runs.encoded()], earlier.encode(), function.encode()]) },
      decode: { columns in
        let parts = try RunningFunction.split(columns, into: 3)
        try runs.decode(parts[0])
        try earlier.decode(parts[1])
        try function.decode(parts[2])
      })
  }
}

/// The runs that groups are in, numbered so that each has a state of its own.
private final class SegmentRuns {
  /// The run of each group; -1 before its first row.
  private var current: [Int] = []
  private var free: [Int] = []
  private var ended: [Int] = []
  private(set) var count = 0

  /// The run of each row.
  /// - Parameter continues: whether the run of the row before goes on.
  func numbers(_ rows: BatchGroups, _ continues: (_ row: Int) -> Bool) -> [Int] {
    while current.count <= rows.groups.last ?? -1 { current.append(-1) }
    var numbers = [Int](repeating: 0, count: rows.rowCount)
    for (index, group) in rows.groups.enumerated() {
      for place in rows.offsets[index]..<rows.offsets[index + 1] {
        let row = rows.order?[place] ?? place
        if current[group] < 0 {
          current[group] = next()
        } else if !continues(row) {
          ended.append(current[group])
          current[group] = next()
        }
        numbers[row] = current[group]
      }
    }
    return numbers
  }

  private func next() -> Int {
    if let number = free.popLast() { return number }
    count += 1
    return count - 1
  }

  func takeEnded() -> [Int] {
    defer { ended = [] }
    free += ended
    return ended
  }

  /// - Returns: the run that the group was in.
  func remove(_ group: Int) -> Int? {
    guard group < current.count, current[group] >= 0 else { return nil }
    let run = current[group]
    free.append(run)
    current[group] = -1
    return run
  }

  func encoded() throws -> Vector {
    let result = try FixedVector(.long, count: current.count)
    for (group, run) in current.enumerated() { result.pointer(Int64.self)[group] = Int64(run) }
    return result
  }

  func decode(_ columns: [Vector]) throws {
    guard let runs = columns.first, columns.count == 1, runs.type == .long else { throw RunningFunction.damaged }
    current = (0..<runs.count).map { Int(runs.pointer(Int64.self)[$0]) }
    count = (current.max() ?? -1) + 1
    let taken = Set(current)
    free = (0..<count).filter { !taken.contains($0) }
  }
}
