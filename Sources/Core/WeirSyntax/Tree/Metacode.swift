/// The content of metacode, between `<` and `>`.
package enum Metacode: Sendable {
  case expression(Expression)
  /// `<sum(qty) as total>`
  case item(SelectItem)
  /// `<[sum(qty) as total, max(price)]>`
  case list([SelectItem])
  /// `<select …>` is `.statement` too, its kind an expression statement with a `.select`.
  case statement(Statement)

  /// An item without a name is just its expression.
  package init(_ item: SelectItem) {
    let hasName = !item.aliases.isEmpty || item.aliasMacro != nil || item.aliasRange != nil
    self = hasName ? .item(item) : .expression(item.expression)
  }
}
