import WeirRuntime
import WeirSyntax
import WeirTables

/// Finds an option of Weir that stands after the script, and that the script has not read: `weir load.sql --home data`.
struct TrailingOptions {
  private let options: [(offset: Int, element: String)]
  /// The indices in `args()[0]` and the like. Any other use of `args` may read all arguments.
  private var readIndices: Set<Int> = []
  private(set) var mayReadAll: Bool = false

  init(_ arguments: [String]) {
    options = arguments.prefix { $0 != "--" }.map { CommandOption.split($0)?[0] ?? $0 }.enumerated()
      .filter { CommandOption.named($0.element) != nil }
  }

  mutating func note(script text: String) {
    guard !options.isEmpty else { return }
    for rest in text.split(separator: "args(", omittingEmptySubsequences: false).dropFirst() {
      if rest.hasPrefix(")["), let index = Int(rest.dropFirst(2).prefix { $0 != "]" }) {
        readIndices.insert(index)
      } else {
        mayReadAll = true
      }
    }
  }

  /// - Parameter hasCalledArgs: whether the script, or one of its modules, has called `args`.
  /// - Throws: when warnings are errors.
  func check(hasCalledArgs: Bool, in session: SessionContext) throws {
    if hasCalledArgs, mayReadAll || readIndices.isEmpty { return }
    for (index, option) in options where !readIndices.contains(index) {
      try session.warn(
        .unusedOption, at: .none, "`\(option)` had no effect, because the words after the script go to `args()`",
        hint: "put Weir's options before the script", subject: option)
    }
  }
}
