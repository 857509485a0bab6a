import WeirRuntime

/// A function of queries on time-series tables. A call of a name that is not declared here goes to the
/// script language.
package struct SeriesFunctionDeclaration: Sendable {
  package let signature: String
  package let aliases: [String]
  package let stability: Stability
  /// The aggregate of the script language that computes the same, if it has another name.
  let scriptName: String?

  package var name: String { String(signature.prefix { $0 != "(" }) }

  /// The functions whose value for a row depends on that row alone.
  package static let rowByRow = numbers + strings + times + shapes
  package static let all = rowByRow + system + aggregates + sequences
  static let names = Set(all.flatMap { [$0.name] + $0.aliases })
  /// The names of the volatile functions.
  static let volatileNames = Set(all.filter { $0.stability == .volatile }.flatMap { [$0.name] + $0.aliases })
  /// The `scriptName` for each name and alias that has one.
  static let scriptNames: [String: String] = aggregates.reduce(into: [:]) { names, function in
    for name in [function.name] + function.aliases { names[name] = function.scriptName }
  }

  /// The hint for a call with a wrong number of arguments.
  static func usage(of name: String) -> String? {
    all.first { $0.name == name || $0.aliases.contains(name) }.map { "usage: `\($0.signature)`" }
  }

  init(_ signature: String, aliases: [String] = [], stability: Stability = .immutable, scriptName: String? = nil) {
    self.scriptName = scriptName
    self.stability = stability
    self.signature = signature
    self.aliases = aliases
  }
}
