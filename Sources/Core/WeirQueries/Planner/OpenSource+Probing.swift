import WeirRuntime
import WeirTables

// Joins of few rows with keyed tables. The index finds their partners, so they need no planner, which would read the
// whole keyed table.
extension OpenSource {
  /// The joined rows in their written order; nil unless every join probes an index.
  func probedRows(_ frame: Frame) throws -> SourceRows? {
    guard case .join = kind, probingRowCount != nil else { return nil }
    return try joinedRows(frame)
  }

  /// The most rows that the source may have.
  private var probingRowCount: Int? {
    switch kind {
    case .rows(let rows): return rows.rowCount
    case .join(let join, let terms, let left, let right):
      guard terms.hasOnlyKeys, join.window == nil, let first = left.probingRowCount, let second = right.probingRowCount
      else { return nil }
      if right.isProbed(by: first, at: terms.keys.map(\.right), join.method.probesRight) { return first }
      return left.isProbed(by: second, at: terms.keys.map(\.left), join.method == .equal) ? second : nil
    default: return nil
    }
  }

  private func isProbed(by rowCount: Int, at columns: [Int], _ isAllowed: Bool) -> Bool {
    guard isAllowed, case .rows(let rows) = kind else { return false }
    return rows.keyOrder(of: columns, probedBy: rowCount) != nil
  }

  private func joinedRows(_ frame: Frame) throws -> SourceRows {
    switch kind {
    case .rows(let rows): return rows
    case .join(let join, let terms, let left, let right):
      let (first, second): (SourceRows, SourceRows) = (try left.joinedRows(frame), try right.joinedRows(frame))
      return try frame.session.step("index join \(left.name ?? "rows") with \(right.name ?? "rows")") {
        do {
          let rows: SourceRows = try join.joined(first, second, terms, frame)
          frame.session.profile?.add(rows: rows.rowCount)
          return rows
        } catch { throw ScriptError(error, at: span) }
      }
    default: preconditionFailure("only tables in memory are probed")
    }
  }

  /// The parts of a join of one row with a keyed table, whose key columns are written out.
  var singleRowJoin: (rows: SourceRows, joined: (SingleRowQuery.Lookup, SourceRows))? {
    guard case .join(let join, let terms, let left, let right) = kind, join.method.probesRight, join.hasFixedKeys,
      terms.hasOnlyKeys, case .rows(let row) = left.kind, row.rowCount == 1, case .rows(let table) = right.kind,
      case .table(let node, _) = join.right, let order = table.keyOrder(of: terms.keys.map(\.right), probedBy: 1)
    else { return nil }
    let lookup = SingleRowQuery.Lookup(
      table: node, columns: order.map { terms.keys[$0].left }, keepsUnmatched: join.method != .equal)
    return (row, (lookup, table))
  }
}

extension JoinMethod {
  var probesRight: Bool { self == .equal || self == .left || self == .leftFirst }
}

extension SourceRows {
  /// For each column of the table's key, its position among `columns`; nil unless they are the whole key, and probing
  /// the index so often costs less than reading the table.
  func keyOrder(of columns: [Int], probedBy probeCount: Int) -> [Int]? {
    guard let snapshot = keyed?.snapshot, let places = try? snapshot.key?.indices(in: snapshot),
      places.count == columns.count, parts.count == 1, parts[0] == nil, Shortcut.keyLookups.isOn,
      probeCount <= max(1, rowCount / ExecutionMode.size(2, eager: 1))
    else { return nil }
    let order: [Int] = places.compactMap(columns.firstIndex)
    return order.count == places.count ? order : nil
  }
}

extension TableJoin {
  /// The pairs of an equi-join, by the index of one side; nil if neither has a useful one.
  func probedPairs() throws -> JoinedRows? {
    guard computedKeys.isEmpty, leftMask == nil, rightMask == nil else { return nil }
    if method.probesRight, let found = try rows(of: right, keys.map(\.right), for: left, keys.map(\.left)) {
      guard method == .equal, found.contains(-1) else { return JoinedRows(left: nil, right: found) }
      return JoinedRows(left: found.indices.filter { found[$0] >= 0 }, right: found.filter { $0 >= 0 })
    }
    guard method == .equal, let found = try rows(of: left, keys.map(\.left), for: right, keys.map(\.right)) else {
      return nil
    }
    let order: [Int] = found.indices.filter { found[$0] >= 0 }.sortedInline { (found[$0], $0) < (found[$1], $1) }
    return JoinedRows(left: order.map { found[$0] }, right: order)
  }

  private func rows(of table: SourceRows, _ places: [Int], for probes: SourceRows, _ columns: [Int]) throws -> [Int]? {
    guard let keyed = table.keyed, let order = table.keyOrder(of: places, probedBy: probes.rowCount) else { return nil }
    let values: [Vector] = try order.map { try probes.column(columns[$0]) }
    if values.contains(where: \.hasNull), session.site.settings.configuration.nullsJoin { return nil }
    return try keyed.table.row(ofEach: values, at: order.map { places[$0] }, in: keyed.snapshot)
  }
}
