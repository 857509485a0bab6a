import WeirRuntime
import WeirSyntax
import WeirTables

/// Groups whose rows were read part by part.
package struct MergedGroups {
  /// One value per group.
  let keys: [Vector]
  /// For each group the first of the partial groups that it was merged from.
  let firstRows: [Int]
  /// One value per group, by the key of the call.
  var aggregates: [ExpressionKey: Vector]

  var groupCount: Int { firstRows.count }

  /// The result of a query without groups.
  func result(of query: QueryExecution) throws -> QueryResult {
    var items: [ItemValue] = []
    let evaluation = GroupEvaluation(self, query, ItemAnalysis())
    for item in try query.items() {
      if item.names.count == 1, let column = aggregates[item.value.key(query.binder)], !(column is AnyVector) {
        items.append(ItemValue(name: item.names[0], content: .scalar(column)))
        continue
      }
      try evaluation.forEachGroup(try evaluation.analysis.split(item.value, query.binder), nil) {
        try ItemValue.spread($1, names: item.names, at: item.value.span, to: &items)
      }
    }
    var result = try QueryResult(items)
    return try query.finish(&result, alignedColumns: nil)
  }
}
