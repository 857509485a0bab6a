import WeirTables

/// The answers of golden scripts that may differ when `WEIR_EXECUTION_MODE` is `plain` or `eager`. This is the whole
/// list.
struct ModeExceptions {
  /// Scripts that do not run in one mode, each with the reason.
  private static let skipped: [String: (mode: ExecutionMode, reason: String)] = [
    "databases/block_statistics.dos": (.plain, "a damaged block shows that queries skip it"),
    "planner/joins_from_conditions.dos": (.plain, "the written cross join does not fit into memory"),
    "planner/subqueries_as_tables.dos": (.plain, "an item that fails shows that the planner skips it"),
    "sql/extremes_of_long_columns.dos": (.eager, "it compares the last digits of sums"),
  ]

  /// `explain` and its kin, and the functions of the script that call them.
  private let explaining: [String]

  init(_ script: GoldenScript) {
    let definitions = script.units.flatMap(\.lines).filter { $0.hasPrefix("def ") && $0.contains("explain") }
    explaining = ["explain", "HINT_EXPLAIN"] + definitions.map { $0.dropFirst(4).prefix { $0 != "(" } + "(" }
  }

  static func skips(_ name: String) -> Bool { skipped[name]?.mode == ExecutionMode.current }

  /// Whether an answer that differs from the written one is right in the present mode: the code shows how a query ran,
  /// or it fails at the same location in other words.
  func allow(_ actual: [String], for unit: GoldenScript.Unit) -> Bool {
    guard ExecutionMode.current != .normal else { return false }
    func location(_ line: String) -> Substring { line.hasPrefix("//!") ? line.split(separator: " ")[1] : line[...] }
    if actual.map(location) == unit.answers.map(location) { return true }
    return explaining.contains(where: unit.code.contains) && !actual.contains { $0.hasPrefix("//!") }
  }
}
