import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

extension SetOperation {
  /// Applies the operation. The result has the names of `first`, and its types unless a value would change.
  package func apply(to first: inout QueryResult, _ second: QueryResult, _ frame: Frame) throws {
    var own: Range<Int> = first.comparedColumns ?? first.columns.indices
    var other: Range<Int> = second.comparedColumns ?? second.columns.indices
    // One query may select the keys that the other one gets from `group by`.
    if own.count != other.count { first.comparedColumns = nil }
    if kind == .union || own.count != other.count { (own, other) = (first.columns.indices, second.columns.indices) }
    try requireWidth(own.count, other.count)
    try frame.session.checkColumnOrder(Array(second.names[other]), of: self, into: Array(first.names[own]))
    frame.willStore(at: query.span)
    for (left, right) in zip(own, other) {
      first.columns[left] = try first.columns[left].typed(like: second.columns[right]).preceding(second.columns[right])
      if kind == .union { first.columns[left] = try first.columns[left].widened(toHold: second.columns[right]) }
    }
    let count: Int = first.rowCount
    let compared: [Vector]
    if kind == .union {
      let all: Table = first.table(first.names)
      // The table appends in place when nothing else holds its columns.
      first.columns = []
      try all.append(second.columns)
      first.columns = all.snapshot.columns
      compared = first.columns
    } else {
      compared = try zip(own, other).map { try stacked(first.columns[$0], second.columns[$1], name: first.names[$0]) }
    }
    if let kept = try rows(of: compared, first: count, frame.session.host.threads) { try first.gather(kept) }
  }

  func requireWidth(_ own: Int, _ other: Int) throws {
    guard other != own else { return }
    throw ScriptError(
      .shape, "`\(kind.rawValue)` of \(own) and \(other) columns", at: query.span,
      hint: "select the same number of columns in both queries")
  }

  /// Two columns, one below the other, in a type that has the values of both.
  private func stacked(_ first: Vector, _ second: Vector, name: String) throws -> Vector {
    do {
      if let nulls = try second.asNulls(like: first) { return try JoinKeys.stacked(first, nulls) }
      return try JoinKeys.stacked(first.asNulls(like: second) ?? first, second.typed(like: first))
    } catch let error as KernelError where error.kind == .type {
      let types = "\(first.type.name) and \(second.type.name)"
      throw ScriptError(.type, "`\(kind.rawValue)` cannot compare \(types) in column `\(name)`", at: query.span)
    }
  }

  /// Which rows the operation leaves of those of two queries, in their order; nil for all.
  /// - Parameters:
  ///   - columns: the rows of the one query, and behind them those of the other. Nulls are equal.
  ///   - count: how many rows are of the first query.
  package func rows(of columns: [Vector], first count: Int, _ threads: any Threads) throws -> [Int]? {
    if kind == .union, isAll { return nil }
    let grouping = try RowGrouping.make(keys: columns, threads: threads)
    if kind == .union { return grouping.firstRows }
    let groups = grouping.ids.pointer(Int32.self)
    var others = [Int](repeating: 0, count: grouping.groupCount)
    for row in count..<grouping.rowCount { others[Int(groups[row])] += 1 }
    var seen = [Int](repeating: 0, count: grouping.groupCount)
    return withExtendedLifetime(grouping) {
      (0..<count).filter { row in
        let group = Int(groups[row])
        defer { seen[group] += 1 }
        let hasPartner = isAll ? seen[group] < others[group] : others[group] > 0
        return (isAll || seen[group] == 0) && hasPartner == (kind == .intersect)
      }
    }
  }
}

extension Vector {
  /// A column of the type VOID as nulls of the type of `other`; any other column unchanged.
  package func typed(like other: Vector) throws -> Vector {
    try type == .void && other.type != .void ? other.gather([Int](repeating: -1, count: count)) : self
  }
}
