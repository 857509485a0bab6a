extension RunningFunction {
  /// A function whose values depend on its own earlier results.
  /// - Parameters:
  ///   - model: a vector of the type of the results.
  ///   - kept: how many of the last rows, with their results, the values of later rows depend on.
  ///   - value: of the row behind `results`. Both vectors begin with the oldest row that was kept.
  package static func recurring(
    like model: Vector,
    check: @escaping (_ columns: [Vector], _ rows: BatchGroups, _ kept: (_ group: Int) -> [Vector]?) throws -> Void = {
      _, _, _ in
    },
    kept: @escaping (_ columns: [Vector]) throws -> Int,
    _ value: @escaping (_ results: Vector, _ columns: [Vector]) throws -> Cell
  ) -> RunningFunction {
    let remembered = RememberedRows()
    return RunningFunction(
      step: { columns, groups in
        guard groups.rowCount > 0 else { return try model.emptyLike(capacity: 0) }
        var next: [[Vector]] = []
        let all = try model.emptyLike(capacity: groups.rowCount)
        for (index, group) in groups.groups.enumerated() {
          var rows = try columns.map { try groups.part(index, of: $0) }
          let results = try model.emptyLike(capacity: rows[0].count)
          if let before = remembered[group] {
            guard before.count == rows.count + 1 else { throw misfit }
            rows = try zip(before, rows).map { try $0.followed(by: $1) }
            try results.append(contentsOf: before[columns.count])
          }
          let skipped = results.count
          while results.count < rows[0].count { try results.append(value(results, rows)) }
          try all.append(contentsOf: results.slice(skipped, results.count - skipped))
          let first = max(results.count - (try kept(rows)), 0)
          next.append(try (rows + [results]).map { try $0.gather(Array(first..<results.count)) })
        }
        for (group, rows) in zip(groups.groups, next) { remembered.set(group, rows) }
        return try groups.inRowOrder(all)
      },
      check: { columns, groups in try check(columns, groups) { remembered[$0] } },
      remove: { remembered.set($0, nil) }, encode: { try remembered.encode() }, decode: { try remembered.decode($0) })
  }

  /// A function of two columns, and of what another function gives for its own earlier results. Numbers, DOUBLE.
  /// - Parameters:
  ///   - earlier: goes along the results.
  ///   - value: of a row with these elements. `number` counts the rows of its group, `earlier` is the value for the
  ///     row before.
  package static func iterating(
    _ earlier: RunningFunction,
    _ value: @escaping (_ first: Double, _ second: Double, _ number: Int, _ earlier: Double) -> Double
  ) -> RunningFunction {
    let last = LastResults()
    return RunningFunction(
      isAtomic: false,
      step: { columns, rows in
        let (firsts, seconds) = (try columns[0].doubles(), try columns[1].doubles())
        let result = try FixedVector(.double, count: rows.rowCount)
        last.makeRoom(for: rows.groups.last ?? -1)
        var active = Array(rows.groups.indices)
        var round = 0
        // One row of each group at a time: a row needs the result of the one before.
        while !active.isEmpty {
          let results = try FixedVector(.double, count: active.count)
          for (place, index) in active.enumerated() {
            let row = rows.row(rows.offsets[index] + round)
            let group = rows.groups[index]
            let next = value(
              firsts.pointer(Double.self)[row], seconds.pointer(Double.self)[row], last.counts[group],
              last.values[group])
            result.pointer(Double.self)[row] = next
            results.pointer(Double.self)[place] = next
          }
          let groups = active.map { rows.groups[$0] }
          let values = try earlier.step([results], BatchGroups(groups, groupCount: last.counts.count)).doubles()
          for (place, group) in groups.enumerated() {
            last.values[group] = values.pointer(Double.self)[place]
            last.counts[group] += 1
          }
          round += 1
          active.removeAll { rows.offsets[$0 + 1] - rows.offsets[$0] <= round }
        }
        return withExtendedLifetime((firsts, seconds)) { result }
      },
      remove: { group in
        earlier.remove(group)
        last.remove(group)
      }, encode: { try joined([try last.encode(), try earlier.encode()]) },
      decode: { columns in
        let parts = try split(columns, into: 2)
        try last.decode(parts[0])
        try earlier.decode(parts[1])
      })
  }
}

/// For each group how many rows it had, and what a function gives for its results so far.
private final class LastResults {
  var counts: [Int] = []
  var values: [Double] = []

  func makeRoom(for group: Int) {
    while counts.count <= group {
      counts.append(0)
      values.append(.null)
    }
  }

  func remove(_ group: Int) { if group < counts.count { (counts[group], values[group]) = (0, .null) } }

  func encode() throws -> [Vector] {
    let encoded = try FixedVector(.long, count: counts.count)
    for (group, count) in counts.enumerated() { encoded.pointer(Int64.self)[group] = Int64(count) }
    return [encoded, try FixedVector.ofDoubles(values)]
  }

  func decode(_ columns: [Vector]) throws {
    guard columns.count == 2, columns[0].type == .long, columns[1].type == .double, columns[0].count == columns[1].count
    else { throw RunningFunction.damaged }
    let (counted, last) = (columns[0], columns[1])
    counts = (0..<counted.count).map { Int(counted.pointer(Int64.self)[$0]) }
    values = (0..<last.count).map { last.pointer(Double.self)[$0] }
  }
}
