import WeirRuntime
import WeirSyntax
import WeirTables

/// A call that counts from the least value of its input, unless the values of its other arguments fix the origin:
/// `transFreq(day, rule)` does for `"2D"`, and does not for `"1D"`.
struct AnchoredCall {
  /// The part of the query that makes the call.
  let expression: Expression
  let declaration: Builtin
  /// Nil for an argument that cannot be evaluated before the query runs.
  let arguments: [Node?]

  /// The query itself reports an argument that fails.
  func isAnchored(_ frame: Frame) throws -> Bool {
    try frame.tolerating {
      declaration.isAnchored(try arguments.map { try $0.map { try KnownArgument(try $0.eval(frame)) } ?? .unknown })
    } ?? true
  }
}
