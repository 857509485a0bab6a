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
    guard !readsFormat4Text, sources[span]?.isOfFormat4 == true else { return try body() }
    readsFormat4Text = true
    defer { readsFormat4Text = false }
    return try body()
  }
}
