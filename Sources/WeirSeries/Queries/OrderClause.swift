import WeirRuntime
import WeirSyntax
import WeirTables

/// `order by`: an item is meant by its place, name or text; anything else is computed beside the items.
struct OrderClause {
  private enum Target {
    case place(Int)
    case name(String)
    /// The place among the hidden columns.
    case hidden(Int)
  }

  private let targets: [(target: Target, item: OrderItem)]
  let expressions: [Expression]

  init(_ statement: SelectStatement, _ context: QueryContext) {
    var hidden: [Expression] = []
    let names = statement.items.map { context.name(of: $0) }
    targets = statement.order.map { item in
      if let place = item.expression.wholeNumber { return (.place(place - 1), item) }
      if let name = item.expression.seriesName?.seriesText, names.contains(name) { return (.name(name), item) }
      let text = item.expression.canonicalText
      let hasStar = statement.items.contains { $0.expression.isStar }
      if !hasStar, let place = statement.items.firstIndex(where: { $0.expression.canonicalText == text }) {
        return (.place(place), item)
      }
      hidden.append(item.expression)
      return (.hidden(hidden.count - 1), item)
    }
    expressions = hidden
  }

  /// - Parameter result: with the hidden columns of `expressions` behind the others.
  func keys(_ result: SeriesResult) throws -> [SortKey] {
    try targets.flatMap { target, item in
      guard let key = key(target, item, result.columns, hiddenCount: result.hiddenCount) else {
        throw ScriptError(.value, "there is no such column to order by", at: item.expression.span)
      }
      let values = result.values[key.place]
      let keys =
        result.columns[key.place].type == .jsonMember ? try VectorExpression.sortKeys(ofMembers: values) : [values]
      return try keys.flatMap { try $0.sortKeys(isDescending: key.isDescending, nullsFirst: key.nullsFirst) }
    }
  }

  /// A column of the result, and its direction.
  typealias Key = (place: Int, isDescending: Bool, nullsFirst: Bool)

  func firstKey(among columns: [SeriesColumn], hiddenCount: Int) -> Key? {
    targets.first.flatMap { key($0.target, $0.item, columns, hiddenCount: hiddenCount) }
  }

  private func key(_ target: Target, _ item: OrderItem, _ columns: [SeriesColumn], hiddenCount: Int) -> Key? {
    let listed = columns.count - hiddenCount
    let place: Int? =
      switch target {
      case .place(let place): (0..<listed).contains(place) ? place : nil
      case .name(let name): columns[..<listed].firstIndex { $0.name == name }
      case .hidden(let index): listed + index
      }
    return place.map { ($0, item.isDescending, item.nulls.map { $0 == .first } ?? item.isDescending) }
  }
}

extension Expression {
  /// A number as it is written, without a point.
  var wholeNumber: Int? {
    guard case .constant(.number(let literal)) = kind else { return nil }
    return literal.bigint.flatMap { Int(exactly: $0) }
  }
}
