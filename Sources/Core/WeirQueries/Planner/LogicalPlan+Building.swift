import WeirRuntime
import WeirSyntax
import WeirTables

extension LogicalPlan {
  /// The plan of a source as it is written.
  package init(_ source: OpenSource, firstColumn: Int = 0, _ frame: Frame) throws {
    let columns = firstColumn..<firstColumn + source.layout.columns.count
    guard case .join(let written, let terms, let leftSource, let rightSource) = source.kind else {
      self.init(step: .table(source), layout: source.layout, columns: columns)
      return
    }
    let left = try LogicalPlan(leftSource, firstColumn: firstColumn, frame)
    let right = try LogicalPlan(rightSource, firstColumn: left.columns.upperBound, frame)
    var join = Join(source: written, terms: terms, method: written.method)
    if frame.session.plansQueries { try join.analyze(left, right, frame) }
    self.init(step: .join(join, left: left, right: right), layout: source.layout, columns: columns)
  }
}

extension LogicalPlan.Join {
  /// Finds the keys and conditions of the join, and the sides that filters may enter.
  fileprivate mutating func analyze(_ left: LogicalPlan, _ right: LogicalPlan, _ frame: Frame) throws {
    let nullsJoin = frame.session.site.settings.configuration.nullsJoin
    keys = terms.keys.map { key in
      JoinKey(
        left: .column(left.columns.lowerBound + key.left), right: .column(right.columns.lowerBound + key.right),
        matchesNulls: nullsJoin, condition: nil, text: left.layout.names[key.left], span: source.span)
    }
    func predicate(_ filter: JoinFilter, on layout: SourceRows, from firstColumn: Int) throws -> Predicate? {
      let term = try filter.term(on: layout, frame)
      // A term that fails is left to the join as it is written, which reports the error.
      let isMovable = try frame.tolerating { try term.bound.subqueries.isEmpty && term.obstacle(frame) == nil }
      return isMovable == true ? Predicate(term, role: .joinCondition, firstColumn: firstColumn) : nil
    }
    let onLeft = { try predicate($0, on: left.layout, from: left.columns.lowerBound) }
    let onRight = { try predicate($0, on: right.layout, from: right.columns.lowerBound) }
    var found = try terms.left.map(onLeft) + terms.right.map(onRight)
    if !terms.pairs.isEmpty {
      let both = SourceRows.joined(left.layout, right.layout, .none)
      found += try terms.pairs.map { try predicate($0, on: both, from: left.columns.lowerBound) }
    }
    guard !found.contains(where: { $0 == nil }) else { return }
    for key in terms.computedKeys {
      guard let first = try onLeft(key.left), let second = try onRight(key.right), !first.columns.isEmpty,
        !second.columns.isEmpty
      else { return }
      hasComputedKeys = true
      keys.append(
        JoinKey(
          left: first.value, right: second.value, matchesNulls: nullsJoin, condition: nil, text: "computed values",
          span: source.span))
    }
    conditions = found.compactMap(\.self)
    guard !source.mergesKeys else { return }
    admitsLeftFilters = try method != .right && method != .full && !source.readsEarlierLeftRows(frame)
    admitsRightFilters = [.equal, .sortedEqual, .right, .cross].contains(method)
  }
}
