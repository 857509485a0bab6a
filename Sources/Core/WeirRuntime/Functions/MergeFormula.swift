/// The merging of an aggregate, written in the script language: the aggregates that each part computes, and the value
/// for all parts.
///
///     MergeFormula(2, [("best", "max(X)"), ("element", "atImax(X, Y)")], merged: "atImax(best, element)")
///
/// The columns of the call are `X`, `Y` and `W`. In `merged`, each partial aggregate is a vector in the order of the
/// parts.
package final class MergeFormula: Sendable {
  package let columnCount: Int
  package let partials: [(name: String, call: String)]
  /// The number of leading partial aggregates that the others may name. Each row has the value of its group then.
  package let originCount: Int
  package let merged: String
  /// The defaults of the scalars that may follow the columns, which the formulas call `option` and `option2`.
  package let options: [String]

  /// - Parameter partials: each is one call of an aggregate, and has a value also for no rows.
  package init(
    _ columnCount: Int, _ partials: [(name: String, call: String)], originCount: Int = 0, merged: String,
    options: [String] = []
  ) {
    self.columnCount = columnCount
    self.partials = partials
    self.originCount = originCount
    self.merged = merged
    self.options = options
  }

  package func takes(_ argumentCount: Int) -> Bool { (0...options.count).contains(argumentCount - columnCount) }
}
