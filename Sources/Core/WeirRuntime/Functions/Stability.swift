/// Whether a call may be evaluated again. The stability of an expression is the greatest of its calls.
package enum Stability: Comparable, Sendable {
  /// The result depends only on the arguments, and the call has no side effects.
  case immutable
  /// The call has no side effects, and has one result in one run of a query: `now()`.
  case stable
  /// The call may have side effects, or another result each time.
  case volatile
}

/// The reason why a function without side effects may give another result for the same arguments.
package enum OutsideInput: Sendable {
  case clock, randomNumbers, storedData
}
