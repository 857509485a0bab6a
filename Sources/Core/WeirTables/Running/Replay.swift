/// The rows of each group on which the values of later rows depend.
package final class RememberedRows {
  /// By group number; nil for one without rows.
  private var columns: [[Vector]?] = []

  package init() {}

  package subscript(group: Int) -> [Vector]? { group < columns.count ? columns[group] : nil }

  var groups: Range<Int> { columns.indices }

  package func set(_ group: Int, _ rows: [Vector]?) {
    while columns.count <= group { columns.append(nil) }
    columns[group] = rows
  }

  /// The numbers of the groups, how many rows each has, and their columns one group behind the other.
  package func encode() throws -> [Vector] {
    let groups = columns.indices.filter { columns[$0] != nil }
    let heads = try FixedVector(.long, count: groups.count * 2)
    var joined: [Vector] = []
    for (place, group) in groups.enumerated() {
      guard let rows = columns[group] else { continue }
      heads.pointer(Int64.self)[place * 2] = Int64(group)
      heads.pointer(Int64.self)[place * 2 + 1] = Int64(rows[0].count)
      if joined.isEmpty { joined = try rows.map { try $0.emptyLike(capacity: $0.count * groups.count) } }
      for (column, part) in zip(joined, rows) { try column.append(contentsOf: part) }
    }
    return [heads] + joined
  }

  package func decode(_ encoded: [Vector]) throws {
    guard let heads = encoded.first as? FixedVector, heads.type == .long, heads.count % 2 == 0 else {
      throw RunningFunction.damaged
    }
    columns = []
    var start = 0
    for place in 0..<heads.count / 2 {
      let (group, count) = (Int(heads.pointer(Int64.self)[place * 2]), Int(heads.pointer(Int64.self)[place * 2 + 1]))
      guard group >= columns.count, count >= 0, encoded.dropFirst().allSatisfy({ start + count <= $0.count }) else {
        throw RunningFunction.damaged
      }
      set(group, encoded.dropFirst().map { $0.slice(start, count) })
      start += count
    }
  }
}

extension RunningFunction {
  /// A running function made from a function of whole columns: keeps the rows that later values depend on, and computes
  /// these again together with each batch.
  /// - Parameters:
  ///   - whole: the function of whole columns.
  ///   - kept: of given rows those that later values depend on, ascending.
  package static func replaying(
    check: @escaping (_ columns: [Vector], _ rows: BatchGroups, _ kept: (_ group: Int) -> [Vector]?) throws -> Void = {
      _, _, _ in
    },
    kept: @escaping (_ columns: [Vector]) throws -> [Int], _ whole: @escaping (_ columns: [Vector]) throws -> Vector
  ) -> RunningFunction {
    replaying(check: check, kept: kept, fromRow: { columns, _ in try whole(columns) })
  }

  /// The same.
  /// - Parameter fromRow: the function of a whole column, whose values before row `first` are not used.
  package static func replaying(
    check: @escaping (_ columns: [Vector], _ rows: BatchGroups, _ kept: (_ group: Int) -> [Vector]?) throws -> Void = {
      _, _, _ in
    },
    kept: @escaping (_ columns: [Vector]) throws -> [Int],
    fromRow whole: @escaping (_ columns: [Vector], _ first: Int) throws -> Vector
  ) -> RunningFunction {
    let remembered = RememberedRows()
    return RunningFunction(
      step: { columns, groups in
        guard groups.rowCount > 0 else { return try whole(columns, 0) }
        var next: [[Vector]] = []
        var parts: [Vector] = []
        for (index, group) in groups.groups.enumerated() {
          var rows = try columns.map { try groups.part(index, of: $0) }
          let before = remembered[group]
          if let before {
            guard before.count == rows.count else { throw misfit }
            rows = try zip(before, rows).map { try $0.followed(by: $1) }
          }
          let skipped = before?[0].count ?? 0
          parts.append(try whole(rows, skipped).slice(skipped, rows[0].count - skipped))
          let keptRows = try kept(rows)
          next.append(try rows.map { try $0.gather(keptRows) })
        }
        let result = try joined(parts, rowCount: groups.rowCount)
        for (group, rows) in zip(groups.groups, next) { remembered.set(group, rows) }
        return try groups.inRowOrder(result)
      },
      check: { columns, groups in try check(columns, groups) { remembered[$0] } }, remove: { remembered.set($0, nil) },
      encode: { try remembered.encode() }, decode: { try remembered.decode($0) })
  }

  /// This function in the place of one that was `replaying`: it takes the rows that such a function has saved.
  /// - Parameter samples: vectors of the types that are to come.
  package func replacingReplay(like samples: [Vector]) throws -> RunningFunction {
    let empty = try encode()
    return RunningFunction(
      step: step, rowStep: rowStep, check: check, isPlain: isPlain, remove: remove, encode: encode,
      decode: { [self] columns in
        guard columns.first?.type == .long else { return try decode(columns) }
        let remembered = RememberedRows()
        try remembered.decode(columns)
        try decode(empty)
        for group in remembered.groups {
          guard let rows = remembered[group] else { continue }
          guard rows.map(\.type) == samples.map(\.type) else { throw Self.misfit }
          _ = try step(rows, BatchGroups(rowCount: rows[0].count, group: group))
        }
      })
  }

  private static func joined(_ parts: [Vector], rowCount: Int) throws -> Vector {
    guard parts.count > 1 else { return parts[0] }
    let result = try parts[0].emptyLike(capacity: rowCount)
    for part in parts { try result.append(contentsOf: part) }
    return result
  }

  /// The same for a value that depends on its row and a fixed number of rows before it.
  package static func replaying(
    lastRows count: Int, _ whole: @escaping (_ columns: [Vector]) throws -> Vector
  ) -> RunningFunction {
    replaying(lastRows: count, fromRow: { columns, _ in try whole(columns) })
  }

  package static func replaying(
    lastRows count: Int, fromRow whole: @escaping (_ columns: [Vector], _ first: Int) throws -> Vector
  ) -> RunningFunction {
    replaying(kept: { Array(max(0, $0[0].count - count)..<$0[0].count) }, fromRow: whole)
  }
}

extension Vector {
  /// The elements of both, in the type of this vector.
  package func followed(by other: Vector) throws -> Vector {
    let joined = try emptyLike(capacity: count + other.count)
    try joined.append(contentsOf: self)
    try joined.append(contentsOf: other)
    return joined
  }
}
