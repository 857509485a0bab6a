import WeirRuntime
import WeirSyntax
import WeirTables

/// `order by`: an item is meant by its place, name or expression; anything else is computed beside the items.
struct OrderClause {
  /// For each key its index among the columns that are listed, then hidden.
  private let targets: [(item: OrderItem, place: (_ listed: ArraySlice<SeriesColumn>) -> Int?)]
  let expressions: [Expression]
  /// Whether null is the least value where a key has no `nulls first` or `nulls last`.
  private let isNullLeast: Bool

  init(_ statement: SelectStatement, _ source: SeriesSource, _ context: QueryContext) {
    var hidden: [Expression] = []
    let names = statement.items.map { context.name(of: $0) }
    let hasStar = statement.items.contains { $0.expression.isStar }
    let resolved = SeriesNames(source, context)
    targets = statement.order.map { item in
      if let place = item.expression.wholeNumber { return (item, { place > 0 && place <= $0.count ? place - 1 : nil }) }
      if let name = item.expression.seriesName?.seriesText, names.contains(name) {
        return (item, { listed in listed.firstIndex(where: { $0.name == name }) })
      }
      let key = resolved.key(of: item.expression)
      if !hasStar, let place = statement.items.firstIndex(where: { resolved.key(of: $0.expression) == key }) {
        return (item, { _ in place })
      }
      hidden.append(item.expression)
      return (item, { [index = hidden.count - 1] in $0.count + index })
    }
    expressions = hidden
    isNullLeast = !context.owner.legacy.sortsNullsAsGreatest
  }

  /// - Parameter result: with the hidden columns of `expressions` behind the others.
  func keys(_ result: SeriesResult, isPart: Bool = false) throws -> [SortKey] {
    try targets.indices.flatMap { index in
      guard let key = key(index, among: result.columns, hiddenCount: result.hiddenCount) else {
        throw ScriptError(.value, "there is no such column to order by", at: targets[index].item.expression.span)
      }
      let values = result.values[key.place]
      let keys =
        result.columns[key.place].type == .jsonMember ? try VectorExpression.sortKeys(ofMembers: values) : [values]
      return try keys.flatMap {
        try $0.sortKeys(isDescending: key.isDescending, nullsFirst: key.nullsFirst, isPart: isPart)
      }
    }
  }

  /// The index of a column, and its direction.
  typealias Key = (place: Int, isDescending: Bool, nullsFirst: Bool)

  func key(_ index: Int, among columns: [SeriesColumn], hiddenCount: Int) -> Key? {
    guard index < targets.count, let place = targets[index].place(columns.dropLast(hiddenCount)) else { return nil }
    let item = targets[index].item
    return (place, item.isDescending, item.nulls.map { $0 == .first } ?? (item.isDescending != isNullLeast))
  }
}
