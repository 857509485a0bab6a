import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs inner joins in an order that follows from the real sizes of their filtered inputs.
///
/// The inputs are read from the smallest to the largest, and the keys of each filter the later ones. Then the two sets
/// of rows whose join is estimated to be smallest are joined, until one set is left.
struct InnerJoinExecution {
  private let execution: PlanExecution
  private var keys: [JoinKey]
  /// Conditions on several inputs that are not applied yet.
  private var filters: [Predicate]
  private var sets: [Input] = []

  /// A set of rows, with what is known about its keys.
  private final class Input {
    let rows: RowSet
    var keySets: [Int: KeySet] = [:]
    /// The estimated number of distinct keys, by the columns of the keys.
    var distinctCounts: [[Int]: Double] = [:]

    init(_ rows: RowSet) { self.rows = rows }

    func keySet(_ column: Int) -> KeySet {
      let set = keySets[column] ?? KeySet(rows, column: column)
      keySets[column] = set
      return set
    }
  }

  /// The keys between two sets.
  private struct Edge: Hashable, Comparable {
    let first: Int
    let second: Int

    static func < (left: Edge, right: Edge) -> Bool { (left.first, left.second) < (right.first, right.second) }
  }

  /// The number of rows from which distinct keys are estimated.
  private static let sampleRows = 2_048

  init(_ execution: PlanExecution, keys: [JoinKey], filters: [Predicate]) {
    self.execution = execution
    self.keys = keys
    self.filters = filters
  }

  private var frame: Frame { execution.frame }

  mutating func rows(of inputs: [LogicalPlan]) throws -> RowSet {
    let estimates = try inputs.map(execution.rowsEstimate)
    for index in inputs.indices.sorted(by: { estimates[$0] < estimates[$1] }) {
      let input = inputs[index]
      let implied = sets.flatMap { keyFilters(from: $0) { input.columns.contains($0) } }
      sets.append(Input(try execution.rows(input, where: implied)))
    }
    while sets.count > 1 {
      let edge = try cheapestEdge()
      let joined = try join(sets[edge.first], sets[edge.second])
      sets.remove(at: edge.second)
      sets[edge.first] = Input(joined)
    }
    return sets[0].rows
  }

  /// The conditions that a set's keys put on other columns.
  private func keyFilters(from set: Input, on isTarget: (Int) -> Bool) -> [Predicate] {
    keys.flatMap { [($0.left, $0.right), ($0.right, $0.left)] }.compactMap { own, other in
      guard let column = own.column, let target = other.column, isTarget(target), set.rows.has([column]) else {
        return nil
      }
      return Predicate(implied: other, among: set.keySet(column))
    }
  }

  // MARK: Order

  /// The two sets to join next. Without keys, the two smallest.
  private func cheapestEdge() throws -> Edge {
    guard sets.count > 2 else { return Edge(first: 0, second: 1) }
    var owners: [Int: Int] = [:]
    for (index, set) in sets.enumerated() { for member in set.rows.members { owners[member.firstColumn] = index } }
    let starts = owners.keys.sorted()
    let owner = { (value: PlanValue) in starts.last { $0 <= value.columns[0] }.flatMap { owners[$0] } ?? 0 }
    var edges: [Edge: [(first: PlanValue, second: PlanValue)]] = [:]
    for key in keys {
      let (left, right) = (owner(key.left), owner(key.right))
      let edge = Edge(first: min(left, right), second: max(left, right))
      edges[edge, default: []].append(left < right ? (key.left, key.right) : (key.right, key.left))
    }
    let costs = try edges.map { edge, values -> (rows: Double, edge: Edge) in
      let (first, second) = (sets[edge.first], sets[edge.second])
      let distinct = max(try distinctCount(first, values.map(\.first)), try distinctCount(second, values.map(\.second)))
      return (Double(first.rows.rowCount) * Double(second.rows.rowCount) / distinct, edge)
    }
    if let cheapest = costs.min(by: { $0 < $1 }) { return cheapest.edge }
    let smallest = sets.indices.sorted { sets[$0].rows.rowCount < sets[$1].rows.rowCount }.prefix(2).sorted()
    return Edge(first: smallest[0], second: smallest[1])
  }

  /// An estimate of the number of distinct keys, at least 1, from the repetitions in a sample.
  private func distinctCount(_ set: Input, _ values: [PlanValue]) throws -> Double {
    let columns = values.flatMap(\.columns)
    if let known = set.distinctCounts[columns] { return known }
    let sample = try set.rows.sample(InnerJoinExecution.sampleRows)
    // Keys that cannot be grouped are reported by their join.
    let groupCount = try frame.tolerating {
      try RowGrouping.make(keys: try values.map { try sample.vector($0, frame) }, threads: sample.threads).groupCount
    }
    let (all, seen) = (Double(set.rows.rowCount), Double(sample.rowCount))
    let distinct = Double(groupCount ?? sample.rowCount)
    // Among n keys, a sample of s rows has about s² / 2n repetitions.
    let estimate = distinct == seen ? all : max(distinct, min(all, seen * distinct / (2 * (seen - distinct))))
    let count = max(1, seen == all ? distinct : estimate)
    set.distinctCounts[columns] = count
    return count
  }

  // MARK: One join

  private mutating func join(_ first: Input, _ second: Input) throws -> RowSet {
    let (small, large) = first.rows.rowCount < second.rows.rowCount ? (first, second) : (second, first)
    let isBetween = { (key: JoinKey) in
      [(key.left, key.right), (key.right, key.left)].contains {
        small.rows.has($0.columns) && large.rows.has($1.columns)
      }
    }
    let own = keys.filter(isBetween)
    let labels = "\(large.rows.label) with \(small.rows.label)"
    return try frame.session.step(own.isEmpty ? "cross join \(labels)" : "hash join \(labels)") {
      let probe = try RowFilter.apply(keyFilters(from: small) { large.rows.has([$0]) }, to: large.rows, frame)
      keys.removeAll(where: isBetween)
      let joined = try joinedRows(probe, small.rows, by: own)
      let ready = filters.filter { joined.has($0.columns) }
      filters.removeAll { joined.has($0.columns) }
      let rows = try RowFilter.apply(ready, to: joined, frame)
      frame.session.profile?.add(rows: rows.rowCount)
      return rows
    }
  }

  /// The pairs with equal keys. An equality that cannot be a key goes back to `filters`.
  private mutating func joinedRows(_ probe: RowSet, _ build: RowSet, by own: [JoinKey]) throws -> RowSet {
    let frame = frame
    var used: [(key: JoinKey, probe: Vector, build: Vector)] = []
    for key in own {
      let values = probe.has(key.left.columns) ? (key.left, key.right) : (key.right, key.left)
      let evaluate = { () throws -> (Vector, Vector) in
        do { return (try probe.vector(values.0, frame), try build.vector(values.1, frame)) } catch {
          throw ScriptError(error, at: key.span)
        }
      }
      let vectors = key.condition == nil ? try evaluate() : try frame.tolerating(evaluate)
      if let vectors, vectors.0.type == .date || vectors.1.type == .date,
        DateComparison.hasTimeOfDay(.vector(vectors.0.type == .date ? vectors.1 : vectors.0))
      {
        try frame.session.warn(
          .midnightMatch, at: key.span, "a timestamp with a time of day equals a DATE only at midnight",
          hint: "for the whole day, join on `date(…)` of the timestamp")
      }
      if let vectors, key.condition == nil || JoinKeys.agreeWithEquality(vectors.0, vectors.1) {
        used.append((key, vectors.0, vectors.1))
        if vectors.0.type.isTemporal, vectors.0.type != vectors.1.type { filters += [key.condition].compactMap(\.self) }
      } else if let condition = key.condition {
        filters.append(condition)
      }
    }
    guard let span = used.first?.key.span else { return try allPairs(probe, build) }
    frame.session.profile?.note("rows with equal \(used.map(\.key.text).joined(separator: ", "))")
    do {
      var ids = try JoinKeys(
        left: used.map(\.probe), right: used.map(\.build), leftCount: probe.rowCount, rightCount: build.rowCount,
        threads: probe.threads)
      let strict = used.filter { !$0.key.matchesNulls }
      if !strict.isEmpty { ids.separateNulls(left: strict.map(\.probe), right: strict.map(\.build)) }
      return try RowSet(probe, build, try EquiJoin.pairs(ids, keep: .matched, pairsMax: execution.pairsMax))
    } catch { throw ScriptError(error, at: span) }
  }

  private func allPairs(_ first: RowSet, _ second: RowSet) throws -> RowSet {
    frame.session.profile?.note("each row with each")
    // In the written order, which then needs no sort.
    let isSwapped = first.members[0].firstColumn > second.members[0].firstColumn
    let (left, right) = isSwapped ? (second, first) : (first, second)
    let refusal = KernelError(
      .memory,
      "out of memory: a cross join of `\(left.label)` (\(left.rowCount) rows) and `\(right.label)` "
        + "(\(right.rowCount) rows)",
      hint: "join them by an equality in `on`, or in a `where` condition that does not look at other rows")
    let count = Double(left.rowCount) * Double(right.rowCount)
    guard count <= Double(min(execution.pairsMax, Int(Int32.max))) else { throw refusal }
    do {
      // The pairs, the row numbers of each table, and one column.
      try BufferPool.checkRoom(rowNumbers: Int(count) * (left.members.count + right.members.count + 1))
      return try RowSet(left, right, try EquiJoin.allPairs(left.rowCount, right.rowCount))
    } catch let error as KernelError where error.kind == .memory {
      throw refusal
    }
  }
}
