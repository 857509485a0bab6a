import WeirRuntime
import WeirSyntax

/// A limit of TDengine's server that Weir has only under the setting `portable`.
///
/// A rule refuses only what neither TDengine 3.3 nor 3.4 accepts. Where it cannot know a type or a table, it accepts.
package struct PortabilityRule: Sendable {
  /// The closures give the location of a violation, or whether there is one.
  enum Check: Sendable {
    case statement(@Sendable (Statement, PortabilityCheck) -> SourceSpan?)
    case name(@Sendable (CheckedName) -> Bool)
    case value(@Sendable (Expression, DataType?) -> Bool)
    case query(@Sendable (CheckedQuery) -> SourceSpan?)
    case expression(@Sendable (Expression, CheckedQuery) -> Bool)
    case join(@Sendable (CheckedJoin, CheckedQuery) -> Bool)
    case stream(@Sendable (CreateStreamStatement, CheckedQuery) -> SourceSpan?)
    /// The statement applies the rule itself, when it binds its query.
    case binding
  }

  package let name: String
  /// The limit, as a sentence without a full stop.
  package let limit: String
  let check: Check

  init(_ name: String, _ limit: String, _ check: Check) {
    self.name = name
    self.limit = limit
    self.check = check
  }

  package static let all: [PortabilityRule] = [names, definitions, values, queries, expressions, joins, streams]
    .flatMap(\.self)

  func refusal(at span: SourceSpan) -> ScriptError {
    ScriptError(.unsupported, "TDengine refuses this (rule \(name)): \(limit)", at: span)
  }
}
