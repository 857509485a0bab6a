import WeirRuntime
import WeirSeries
import WeirSyntax

/// A `ServerLimit`, and how to find its violations.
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

  package let limit: ServerLimit
  let check: Check

  init(_ limit: ServerLimit, _ check: Check) {
    self.limit = limit
    self.check = check
  }

  /// - Parameter text: the limit, as a sentence without a full stop.
  init(_ name: String, _ text: String, _ check: Check) { self.init(ServerLimit(name, text), check) }

  package static let all: [PortabilityRule] = [names, definitions, values, queries, expressions, joins, streams]
    .flatMap(\.self)

  package static var `extension`: LanguageExtension {
    Extension(hooks: [
      .refusals { statement, session, readsTables in
        PortabilityCheck(session, tablesOf: readsTables ? SeriesSite.of(session) : nil).refusals(of: statement)
      }
    ])
  }
}
