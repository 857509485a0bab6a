extension RunningFunction {
  /// A running function computed from others.
  /// - Parameter body: calls `step` of each part exactly once, and refuses no values itself.
  package static func composed(
    of parts: [RunningFunction], partCount: Int? = nil,
    _ body: @escaping (_ columns: [Vector], _ rows: BatchGroups) throws -> Vector
  ) -> RunningFunction {
    RunningFunction(
      partCount: partCount, isAtomic: parts.count == 1 && parts[0].isAtomic && !parts[0].isPlain, step: body,
      isPlain: parts.allSatisfy(\.isPlain),
      remove: { group in for part in parts { part.remove(group) } },
      encode: { try joined(try parts.map { try $0.encode() }) },
      decode: { for (part, columns) in zip(parts, try split($0, into: parts.count)) { try part.decode(columns) } })
  }

  /// The columns of several states one behind the other, after a column that counts them.
  package static func joined(_ states: [[Vector]]) throws -> [Vector] {
    let counts = try FixedVector(.long, count: states.count)
    for (index, columns) in states.enumerated() { counts.pointer(Int64.self)[index] = Int64(columns.count) }
    return [counts] + states.joined()
  }

  /// The states that `joined` put together.
  /// - Throws: `.io` for columns that are not those of `count` states.
  package static func split(_ columns: [Vector], into count: Int) throws -> [[Vector]] {
    guard let counts = columns.first, counts.type == .long, counts.count == count else { throw damaged }
    var next = 1
    let parts = try (0..<count).map { index in
      let length = Int(counts.pointer(Int64.self)[index])
      guard length >= 0, next + length <= columns.count else { throw damaged }
      defer { next += length }
      return Array(columns[next..<next + length])
    }
    guard next == columns.count else { throw damaged }
    return parts
  }

  /// A function with several values per row, each computed by a function of its own.
  package static func tuple(of parts: [RunningFunction]) -> RunningFunction {
    composed(of: parts, partCount: parts.count) { columns, rows in
      AnyVector(vectors: try parts.map { try $0.step(columns, rows) })
    }
  }

  /// A function of one column that starts at the first value of each group: the nulls before it stay null and are not
  /// passed on.
  package static func afterNulls(_ function: RunningFunction) -> RunningFunction {
    // Whether a group had a value.
    var hasBegun: [Bool] = []
    return RunningFunction(
      step: { columns, rows in
        while hasBegun.count <= rows.groups.last ?? -1 { hasBegun.append(false) }
        if rows.groups.allSatisfy({ hasBegun[$0] }) { return try function.step(columns, rows) }
        var ids = [Int](repeating: -1, count: rows.rowCount)
        var begun: [Int] = []
        for (index, group) in rows.groups.enumerated() {
          var isBegun = hasBegun[group]
          for place in rows.offsets[index]..<rows.offsets[index + 1] {
            let row = rows.order?[place] ?? place
            isBegun = isBegun || !columns[0].isNull(at: row)
            if isBegun { ids[row] = group }
          }
          if isBegun { begun.append(group) }
        }
        let taken = ids.indices.filter { ids[$0] >= 0 }
        let values = try function.step(
          [try columns[0].gather(taken)], BatchGroups(taken.map { ids[$0] }, groupCount: hasBegun.count))
        for group in begun { hasBegun[group] = true }
        var places = [Int](repeating: -1, count: ids.count)
        for (place, row) in taken.enumerated() { places[row] = place }
        return try values.gather(places)
      },
      remove: { group in
        if group < hasBegun.count { hasBegun[group] = false }
        function.remove(group)
      },
      encode: {
        let flags = try FixedVector(.bool, count: hasBegun.count)
        for (group, isBegun) in hasBegun.enumerated() { flags.pointer(Int8.self)[group] = isBegun ? 1 : 0 }
        return [flags] + (try function.encode())
      },
      decode: { columns in
        guard let flags = columns.first, flags.type == .bool else { throw damaged }
        try function.decode(Array(columns.dropFirst()))
        hasBegun = (0..<flags.count).map { flags.pointer(Int8.self)[$0] == 1 }
      })
  }
}
