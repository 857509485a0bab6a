/// Names of a function in SQL, pandas, numpy or kdb+, with the equivalent calls. For hints and `.search`.
package struct ForeignName: Sendable {
  /// In small letters. `.get` is a method: other functions may have that name.
  package let names: [String]
  /// Equivalent calls, such as `size(X)`.
  package let calls: [String]

  /// Whether it may be meant where a query has a name without parentheses, which mostly is that of a column.
  let standsAlone: Bool

  /// - Parameter names: separated by blanks.
  package init(_ names: String, _ calls: String..., standsAlone: Bool = false) {
    self.names = names.lowercased().split(separator: " ").map(String.init)
    self.calls = calls
    self.standsAlone = standsAlone || calls.contains { !$0.contains("(") || $0.hasSuffix("()") }
  }
}
