/// Names of a function in SQL, pandas, numpy or kdb+, with the equivalent calls. For hints and `.search`.
package struct ForeignName: Sendable {
  /// In small letters. `.get` is a method: other functions may have that name.
  package let names: [String]
  /// Equivalent calls, such as `size(X)`.
  package let calls: [String]

  /// Whether it may be meant where a query has a name without parentheses, which mostly is that of a column.
  let standsAlone: Bool

  /// - Parameter line: names and calls, as in `length len | size(X) | strlen(text)`. A last part `ALONE` sets
  ///   `standsAlone`.
  package init(line: Substring) {
    let parts: [String] = (line + " ").split(separator: "|").map { String($0.drop { $0 == " " }.dropLast()) }
    let calls: [String] = parts.dropFirst().filter { $0 != "ALONE" }
    self.names = parts[0].lowercased().split(separator: " ").map(String.init)
    self.calls = calls
    self.standsAlone = parts.last == "ALONE" || calls.contains { !$0.contains("(") || $0.hasSuffix("()") }
  }
}
