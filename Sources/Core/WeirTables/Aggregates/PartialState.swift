import WeirHost

/// The columns that each partition computes for a `MergeForm`.
package enum PartialState: Sendable {
  /// One column for each partial aggregate.
  case aggregates([Aggregate])
  /// The columns of `RangeMoments`.
  case moments

  package var columnCount: Int {
    switch self {
    case .aggregates(let parts): parts.count
    case .moments: RangeMoments.columnCount
    }
  }

  /// The aggregate itself, if its value for a partition is the whole state.
  package var aggregate: Aggregate? {
    guard case .aggregates(let parts) = self, parts.count == 1 else { return nil }
    return parts[0]
  }

  /// Returns the state of all rows, in columns of one element.
  package func whole(_ columns: [Vector], _ threads: any Threads) throws -> [Vector] {
    switch self {
    case .aggregates(let parts): try parts.map { try Vector.repeating(try $0.whole(columns, threads), count: 1) }
    case .moments: try RangeMoments.of(columns[0], by: nil, threads).columns
    }
  }

  /// Returns the state of each group.
  /// - Parameter fallback: computes an aggregate that has no kernel for these types. If it returns nil, so does this.
  package func byGroup(
    _ columns: [Vector], _ grouping: RowGrouping, fallback: (Aggregate) throws -> Vector?
  ) throws -> [Vector]? {
    switch self {
    case .aggregates(let parts):
      let values: [Vector] = try parts.compactMap { try $0.byGroup(columns, grouping) ?? fallback($0) }
      return values.count == parts.count ? values : nil
    case .moments: return try RangeMoments.of(columns[0], by: grouping, grouping.threads).columns
    }
  }
}
