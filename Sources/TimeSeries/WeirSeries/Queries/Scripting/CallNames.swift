import WeirRuntime
import WeirSyntax

/// Gives each different script call or subquery of a statement a name, under which a stream can store its result.
///
/// The name is the label of the expression. Further expressions with that label get a number too, in the order in which
/// they are bound.
final class CallNames {
  private var keys: [String: [ExpressionKey]] = [:]

  /// The position of a call among those with its label.
  func number(of call: Expression) -> Int {
    let key = ExpressionKey(written: call)
    let label = call.seriesLabel
    let known = keys[label] ?? []
    if let number = known.firstIndex(of: key) { return number }
    keys[label] = known + [key]
    return known.count
  }

  func name(of call: Expression) -> String {
    let number = number(of: call)
    return call.seriesLabel + (number > 0 ? " #\(number)" : "")
  }
}
