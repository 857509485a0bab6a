/// A function of queries on time-series tables. A call of a name that is not declared here goes to the
/// script language.
package struct SeriesFunctionDeclaration: Sendable {
  package let signature: String
  package let aliases: [String]

  package var name: String { String(signature.prefix { $0 != "(" }) }

  /// The functions whose value for a row depends on that row alone.
  package static let rowByRow = numbers + strings + times + shapes
  package static let all = rowByRow + system + aggregates + sequences
  static let names = Set(all.flatMap { [$0.name] + $0.aliases })

  init(_ signature: String, aliases: [String] = []) {
    self.signature = signature
    self.aliases = aliases
  }
}
