import WeirHost
import WeirTables

/// Marks the tasks in which an engine infers the types of its metrics.
package final class TrialRun: Sendable {
  private static let current = TaskLocal<TrialRun>(isInherited: true)

  package static var isUnderWay: Bool { current.value != nil }

  /// Runs `body`, in which the functions of metrics print nothing.
  package static func silently<Result: ~Copyable>(_ body: () throws -> Result) rethrows -> Result {
    try current.withValue(TrialRun(), body)
  }
}

extension SessionContext {
  /// Runs `body`, in which no function of a script or of the host program runs: it could have side effects.
  /// - Returns: nil when `body` has tried to call one.
  package func withoutUserFunctions<Result>(_ body: () throws -> Result) throws -> Result? {
    let outer = (state.pointee.refusesUserFunctions, hasRefusedCall, canSpread)
    (state.pointee.refusesUserFunctions, hasRefusedCall, canSpread) = (true, false, false)
    defer { (state.pointee.refusesUserFunctions, hasRefusedCall, canSpread) = outer }
    let result = Swift.Result(catching: body)
    return hasRefusedCall ? nil : try result.get()
  }

  /// Called before a function of a script or of the host program runs.
  /// - Throws: `.unsupported` inside `withoutUserFunctions`.
  @inline(never)
  package func checkUserFunction() throws {
    guard state.pointee.refusesUserFunctions else { return }
    hasRefusedCall = true
    throw KernelError.unsupported("a user's function runs on real rows only")
  }
}
