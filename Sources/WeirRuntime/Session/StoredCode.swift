import WeirSyntax

/// The version mark of function views and partition functions. Code without it keeps the reading of format 4.
enum StoredCode {
  /// A line of its own among the definitions.
  static let mark = "// read by the rules of format 5\n"
  /// The first line of a function of format 4 that is stored again, with a newer stream or partition function.
  static let format4Mark = "// read by the rules of format 4\n"
}

extension SessionContext {
  /// Runs a time-series statement by the rules of the code that it stands in.
  func followingRules<Value: ~Copyable>(at span: SourceSpan, _ body: () throws -> Value) rethrows -> Value {
    let outer = legacy
    guard let own = sources[span]?.legacy, outer.combined(with: own) != outer else { return try body() }
    legacy = own
    defer { legacy = outer }
    return try body()
  }
}
