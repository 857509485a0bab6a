import WeirRuntime
import WeirSyntax
import WeirTables

/// The use that a statement makes of a query. Each case follows standard SQL further than the one before it.
///
///     lowerSelect(statement, scope, outer: nil, at: span).read(as: .rows)
package enum ResultUse: Comparable {
  /// A script gets the result.
  case script
  /// A subquery, a member of a set operation, or the rows of an `insert`. Without a matching row it has no rows.
  case rows
  /// As `rows`, for `exists`, to which the number of rows does not matter.
  case existence
  /// An operand or a list. A query of one item also loses the keys that `group by` adds.
  case values
}

extension Node {
  /// Tells a query how its result is used. Other nodes stay as they are.
  @discardableResult
  package func read(as use: ResultUse) -> Node {
    guard let query = ((self as? ComputedColumnsNode)?.query ?? self) as? QueryNode else { return self }
    query.plans.use = max(query.plans.use, use)
    // The set operation compares the keys of its members.
    for other in query.others { other.read(as: min(use, .existence)) }
    return self
  }
}

extension SelectStatement {
  /// The result without the keys that `group by` adds, if the query has one item.
  func onlyItem(of result: QueryResult) -> QueryResult {
    guard hasOneItemOfGroups else { return result }
    var index: Int = result.names.count - 1
    // `cgroup by` shows a selected key among the other keys.
    if grouping.count > 1, let name = items[0].expression.plainName {
      index = result.names.lastIndex { $0.lowercased() == name.lowercased() } ?? index
    }
    return QueryResult(names: [result.names[index]], columns: [result.columns[index]])
  }

  /// The number of columns that the items of a `group by` make; nil without that clause, and beside `*`.
  var groupedItemCount: Int? {
    let query: SelectStatement = sortedMembers ?? self
    guard query.grouping.contains(where: { $0.kind == .group }) || query.items.first?.isAddedKey == true,
      !query.grouping.contains(where: { $0.kind == .pivot }), !query.items.contains(where: \.isStar)
    else { return nil }
    return query.items.drop(while: \.isAddedKey).reduce(0) {
      $0 + ($1.aliases.count > 1 ? $1.aliases.count { !$0.text.isEmpty } : 1)
    }
  }

  package var hasOneItemOfGroups: Bool { groupedItemCount == 1 }
}

extension SelectItem {
  /// The start of the name under which `GroupedWindows` passes a key to its outer query.
  static let addedKeyPrefix: String = "_groupKey"

  /// Whether it is a key that `GroupedWindows` has put before the written items.
  var isAddedKey: Bool {
    if case .quotedColumn(let name) = expression.kind { name.hasPrefix(Self.addedKeyPrefix) } else { false }
  }

  /// Whether it is `*` or `t.*`.
  var isStar: Bool { if case .starOf = expression.kind { true } else { expression.isStar } }
}

extension Subquery {
  /// Tells whether the subquery stands for one value, or is taken whole.
  func read(isValue: Bool) {
    guard let node = query as? QueryNode, !node.statement.isExec || node.statement.hasOneItemOfGroups else { return }
    node.plans.use = isValue ? .values : .rows
  }
}
