import WeirTables

/// The result of a built-in for scalar arguments, computed without a vector. Nodes and typed loops both use it.
///
///     Builtin("signbit(X)") { call in … }.onScalars { call in ScalarForms.signBit(call) }
///
/// A form returns exactly the result of the body, as an inline scalar, and has no side effect. It returns nil wherever
/// the body would fail or warn, for all arguments that it does not know, and when an interruption has cut its work
/// short. The body then computes the call.
package final class ScalarForm: Sendable {
  package typealias Body = @Sendable (borrowing Call) -> RawCell?

  let body: Body
  /// The type of all results. Where it is nil, the compiler of a loop calls the form with sample values to find it.
  let resultType: ElementType?
  /// Whether the form draws one number from the session's generator, which is its only side effect. It gets the
  /// arguments before `count`, and so also computes `rand(x, 1)[0]`. It draws nothing when it returns nil.
  let draws: Bool

  init(resultType: ElementType?, draws: Bool, _ body: @escaping Body) {
    self.draws = draws
    self.body = body
    self.resultType = resultType
  }
}
