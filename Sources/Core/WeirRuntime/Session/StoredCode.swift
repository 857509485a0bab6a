import WeirSyntax
import WeirTables

/// The version marks of function views and partition functions. Code without one keeps the reading of format 4.
enum StoredCode {
  /// The last line of a view or of the definitions of a partition function. It is also the first line of an older
  /// function that is stored again, with a newer stream or partition function.
  static func mark(_ rules: LegacyRules) -> String { "// read by the rules of format \(rules.format)\n" }

  /// The rules whose mark passes a test; nil when none does.
  static func rules(whoseMark isFound: (String) -> Bool) -> LegacyRules? {
    (LegacyRules.unmarkedFunctions.format...LegacyRules.currentFormat).lazy.map(LegacyRules.init(format:))
      .first { isFound(mark($0)) }
  }
}

extension SessionContext {
  /// The rules of the running code and of the text that contains `span`.
  package func rules(at span: SourceSpan) -> LegacyRules { legacy.combined(with: sources[span]?.legacy ?? .current) }

  /// Runs a time-series statement by the rules of the code that it stands in.
  package func followingRules<Value: ~Copyable>(at span: SourceSpan, _ body: () throws -> Value) rethrows -> Value {
    try following(rules(at: span), body)
  }

  /// Runs `body` with `rules` as those of the session.
  package func following<Value: ~Copyable>(_ rules: LegacyRules, _ body: () throws -> Value) rethrows -> Value {
    let outer = legacy
    guard rules != outer else { return try body() }
    legacy = rules
    defer { legacy = outer }
    return try body()
  }
}

extension Call {
  /// The rules of the code that makes this call. Unlike `session.legacy`, they also hold in an inlined function.
  package var rules: LegacyRules { session.rules(at: span) }
}

extension FunctionCode {
  /// The body for the inliner and for typed loops, which take no SQL statements.
  var bodyWithoutSQLRules: Action? {
    guard let stored = body as? LegacyBodyAction, stored.rules.concernsOnlySQL else { return body }
    return stored.body
  }
}

/// The body of a function that an earlier release has stored. Built-in functions keep their former meanings in it.
final class LegacyBodyAction: Action, GuardingAction {
  let body: Action
  let rules: LegacyRules

  init(_ body: Action, rules: LegacyRules) {
    self.body = body
    self.rules = rules
    super.init(span: body.span)
  }

  override func run(_ frame: Frame) throws -> Completion { try run(body, frame) }

  func run(_ body: Action, _ frame: Frame) throws -> Completion {
    let session = frame.session
    return try session.following(session.legacy.combined(with: rules)) {
      guard rules.usesFormerKernels, FormerKernels.ofTask.value == nil else { return try body.run(frame) }
      return try FormerKernels.ofTask.withValue(FormerKernels.marker) { try body.run(frame) }
    }
  }
}
