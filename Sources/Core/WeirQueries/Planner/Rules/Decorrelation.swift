import WeirRuntime
import WeirSyntax
import WeirTables

/// Turns a subquery that is correlated by equalities into a join: the distinct outer rows become one more table, and
/// the conditions of the subquery join it with the subquery's own tables.
///
/// Source: Neumann and Kemper, "Unnesting Arbitrary Queries". The keys of the outer rows filter the inner tables.
struct Decorrelation {
  /// The rows that pass the subquery's conditions, for some of the outer rows.
  struct Matches {
    let query: OpenQuery
    /// The number of conditions that are applied.
    let conditionCount: Int
    fileprivate let found: RowSet

    /// The rows, and for each the index of its outer row among those that were asked for.
    func rows(in order: NeededOrder) throws -> (rows: SourceRows, owners: [Int]) {
      let rows = order == .none ? found : try found.inWrittenOrder(query.frame)
      return (try rows.sourceRows(query.source.layout, in: .none, query.frame), Matches.owners(rows))
    }

    /// The indices of the outer rows that have a match, perhaps with repetitions.
    var owners: [Int] { Matches.owners(found) }

    /// Whether no clause but the items and groups remains.
    var isFiltered: Bool { conditionCount == query.node.statement.conditions.count }

    private static func owners(_ rows: RowSet) -> [Int] { rows.members.last?.rows ?? Array(0..<rows.rowCount) }
  }

  private let query: OpenQuery
  private let outer: OuterRow

  /// Nil for a subquery that has to run row by row.
  init?(_ node: Node, _ outer: OuterRow, _ frame: Frame) throws {
    guard frame.session.plansQueries, let node = node as? QueryNode, node.canBeJoined, let source = node.source,
      let query = try outer.withoutRow(frame, { try OpenQuery(node, source, frame) })
    else { return nil }
    self.query = query
    self.outer = outer
  }

  /// The matches of some outer rows.
  /// - Parameter outerColumns: the values of these rows, by the index of the column in the outer query.
  /// - Returns: nil when the subquery has to run row by row.
  /// - Throws: `.memory` when the join is much larger than its tables; fewer outer rows may fit.
  func matches(of outerColumns: [Int: Vector], rowCount: Int) throws -> Matches? {
    let (frame, layout) = (query.frame, query.source.layout)
    let first = layout.columns.count
    let conditions = query.shape.plan.termsJoiningOuter
    return try query.node.running {
      guard let split = try outer.withoutRow(frame, { try SplitConditions(conditions, frame) }) else { return nil }
      for column in split.predicates.flatMap(\.columns) where column >= first {
        try outer.require(column - first, at: query.node.span)
      }
      let matches = try outer.withoutRow(frame) { () -> Matches? in
        let table = outerTable(outerColumns, rowCount)
        let inputs = [try LogicalPlan(query.source, frame), try LogicalPlan(table, firstColumn: first, frame)]
        let plan = try LogicalPlan(
          step: .innerJoin(inputs, keys: []), layout: layout, columns: 0..<inputs[1].columns.upperBound
        ).rewritten(where: split.predicates, reading: try query.reads(nil), frame)
        guard case .innerJoin(_, let keys) = plan.step,
          keys.contains(where: { ($0.left.columns + $0.right.columns).contains { $0 >= first } })
        else { return nil }
        let pairsMax = max(Decorrelation.pairsMin, 2 * (query.source.tableRowsMax + rowCount))
        // This join is no step of the query around.
        let attempt = frame.session.attempt.take()
        defer { frame.session.attempt = attempt }
        let found = try PlanExecution(frame, pairsMax: rowCount > 1 ? pairsMax : .max).rows(plan)
        return split.hasFailed ? nil : Matches(query: query, conditionCount: split.movedCount, found: found)
      }
      return matches ?? nil
    }
  }

  /// The size up to which a join is never divided.
  private static let pairsMin = 1 << 22

  private func outerTable(_ vectors: [Int: Vector], _ rowCount: Int) -> OpenSource {
    let names = outer.columns.names
    let columns = (0..<max(names.count, (vectors.keys.max() ?? 0) + 1)).map { index in
      vectors[index].map { SourceColumn(vector: $0, part: 0) } ?? .uncomputed("")
    }
    let rows = SourceRows(names: columns.map { _ in "" }, columns: columns, parts: [nil], rowCount: rowCount)
    return OpenSource(rows, name: "the outer rows", span: query.node.span)
  }
}

extension OuterRow {
  /// The result of a step that is done once for all outer rows; nil when it needs a single row, or fails. The run row
  /// by row then reports the error.
  func withoutRow<Value>(_ frame: Frame, _ body: () throws -> Value) throws -> Value? {
    try frame.tolerating { try attempt(with: [], frame, body) } ?? nil
  }
}
