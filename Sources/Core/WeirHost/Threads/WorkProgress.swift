import Synchronization

/// The progress of a long operation, for the progress bar of the prompt. While an operation runs within
/// another one, or beside it, the share of the first is shown and stands still.
package enum WorkProgress {
  private struct State {
    var total = 0
    var done = 0
    /// The number of operations that run.
    var depth = 0
  }

  private static let state = Mutex(State())

  /// Runs `body`, which reports with `add` how many of `total` steps are done.
  package static func counting<Value>(to total: Int, _ body: () throws -> Value) rethrows -> Value {
    state.withLock { if $0.depth == 0 { $0 = State(total: total, depth: 1) } else { $0.depth += 1 } }
    defer { state.withLock { $0.depth -= 1 } }
    return try body()
  }

  package static func add(_ steps: Int) { state.withLock { if $0.depth == 1 { $0.done &+= steps } } }

  /// The finished share, 0 to 1; nil when no operation reports.
  package static var share: Double? {
    state.withLock { $0.depth > 0 && $0.total > 0 ? min(Double($0.done) / Double($0.total), 1) : nil }
  }
}
