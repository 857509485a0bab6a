import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

extension SetOperation {
  /// The columns of two queries, one below the other, in types that have the values of both.
  func comparable(_ own: TableSnapshot, _ other: TableSnapshot, at span: SourceSpan) throws -> [Vector] {
    try own.columns.indices.map { index in
      let (first, second) = (own.columns[index], other.columns[index])
      do { return try JoinKeys.stacked(first, second) } catch let error as KernelError where error.kind == .type {
        let types = "\(first.type.name) and \(second.type.name)"
        throw ScriptError(
          .type, "`\(kind.rawValue)` cannot compare \(types) in column `\(own.names[index])`", at: span)
      }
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
