import WeirHost
import WeirRuntime
import WeirTables

/// The windows, pairs or rows of a batch whose metrics have failed. They are dropped, so that one of them does not stop
/// the others, and their first error is thrown after the other results are written.
///
///     try failures.isolating(windows.count) { index in try compute(index.map { [windows[$0]] } ?? windows) }
///     try failures.throwFirst()
package final class MetricFailures {
  /// The index of an item among those that were computed together, and the text of its error.
  package typealias Dropped = (item: Int?, reason: String)

  /// Each failure, for a caller that has set it; nil otherwise.
  package var dropped: [Dropped]?
  /// Each failure with its error, for a caller that has set it; nil otherwise.
  package var log: [(item: Int?, error: any Error)]?
  private var first: ScriptError?
  private var count: Int = 0

  package init() {}

  /// Counts a dropped result.
  /// - Throws: an error that does not come from the values.
  package func note(_ error: any Error, item: Int? = nil) throws {
    guard FailureClass(of: error) == .rejected else { throw error }
    try noteAny(error, item: item)
  }

  /// Counts a result that a receiver has failed on. An error that stops checkpoints takes the place of the first one.
  /// - Throws: an interruption.
  package func noteAny(_ error: any Error, item: Int? = nil) throws {
    let failure: FailureClass = FailureClass(of: error)
    guard failure != .stop(.interruption) else { throw error }
    dropped?.append((item, ScriptError(error, at: .none).text))
    log?.append((item, error))
    if first == nil || failure == .stop(.storage) { first = ScriptError(error, at: .none) }
    count += 1
  }

  /// Computes all items together, and one by one if that fails.
  /// - Parameter compute: gets the index of one item, or nil for all. When it throws, it must have changed nothing.
  @inline(never)
  package func isolating(_ itemCount: Int, _ compute: (Int?) throws -> Void) throws {
    do { return try compute(nil) } catch {
      guard itemCount > 1, FailureClass(of: error) == .rejected else { return try note(error, item: 0) }
    }
    for index in 0..<itemCount {
      try Interruption.check()
      do { try compute(index) } catch { try note(error, item: index) }
    }
  }

  package func removeAll() {
    guard count > 0 else { return }
    first = nil
    count = 0
  }

  package func throwFirst() throws {
    guard count > 0, var error = first else { return }
    let dropped: String = "the engine has dropped \(count) result\(count == 1 ? "" : "s"), and has computed the others"
    error.hint = error.hint.map { "\($0); \(dropped)" } ?? dropped
    throw error
  }
}
