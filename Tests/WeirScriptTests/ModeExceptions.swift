import WeirTables

/// The answers of golden scripts that may differ when `WEIR_EXECUTION_MODE` is `plain` or `eager`. This is the whole
/// list.
enum ModeExceptions {
  /// The words of code that shows how a query ran. Such a unit runs, but its answer is not compared.
  private static let explaining = ["explain", "HINT_EXPLAIN"]

  /// Scripts whose subject is a shortcut itself, each with the reason.
  private static let scripts: [String: String] = [:]

  static func skips(_ script: String) -> Bool { ExecutionMode.current != .normal && scripts[script] != nil }

  /// Whether an answer that differs from the written one is right in the present mode.
  static func allow(_ actual: [String], for expected: [String], of code: String) -> Bool {
    guard ExecutionMode.current != .normal else { return false }
    return explaining.contains(where: code.contains)
  }
}
