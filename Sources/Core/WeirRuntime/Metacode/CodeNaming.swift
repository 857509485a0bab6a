import WeirSyntax

/// Default names of metacode columns.
package enum CodeNaming {
  /// `avg_price` for `avg(price)`: the name that a query would give when all names are columns.
  package static func columnName(_ expression: Expression) -> String {
    var collector = NameCollector()
    collector.visit(expression)
    let names = collector.names
    return ColumnNaming(text: { TreePrinter.metacode.text($0) }, isColumn: { names.contains($0) }).name(expression)
  }
}
