import WeirTables

/// An expression in which the calls of script functions are replaced by their bodies. Threads share it.
indirect enum InlinedTerm {
  case constant(HeldValue)
  case variable(slot: Int)
  case operation(BatchOperation, [InlinedTerm])
  /// `if` and `?:`. The operation computes `?:` for conditions that are vectors.
  case choice(InlinedTerm, then: InlinedTerm, otherwise: InlinedTerm, BatchOperation?)
  /// `&&` and `||`, whose right side is skipped where the left one is `decisive`. It is nil in an item of a query,
  /// where a scalar on the left has another meaning.
  case logical(BatchOperation, InlinedTerm, InlinedTerm, decisive: Bool?)
  case sequence([InlinedStatement], result: InlinedTerm)
  /// A body with its own variables, and the first value of each of them.
  case call(variables: [InlinedTerm?], body: InlinedTerm)
  /// The interpreter has to run a call that gets here, as at `throw`.
  case exit(InliningObstacle)
}

/// A statement that does not return.
enum InlinedStatement {
  case assignment(slot: Int, InlinedTerm)
  case branch(InlinedTerm, then: [InlinedStatement], otherwise: [InlinedStatement])
}

/// The reason why a function is not inlined. The interpreter then runs its calls.
struct InliningObstacle: Error {
  let reason: String

  init(_ reason: String) { self.reason = reason }
}
