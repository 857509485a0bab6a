import WeirSyntax
import WeirTables

/// Comparisons that share operands. One call of `SeriesOperators` computes them all, so it evaluates each operand once.
package struct SeriesComparisons {
  /// The raw value is the name of the call in a plan.
  package enum Form: String {
    /// `x between a and b`
    case range = "inRange"
    /// `a < x < b`
    case chain = "inOrder"
    /// `case x when a … when b`. The result is the number of branches before the first match.
    case branches = "firstMatch"
  }

  package let form: Form
  /// The operator before each operand but the first.
  let operators: [BinaryOperator]
  /// For each operand, whether it is a literal null. The script language compares those.
  package var isLiteralNull: [Bool] = []

  package init(_ form: Form, _ operators: [BinaryOperator]) {
    self.form = form
    self.operators = operators
  }

  /// A string that is the same for equal comparisons.
  var key: String { "\(form.rawValue) \(operators.map(\.rawValue)) \(isLiteralNull)" }

  func declaration(from origin: SelectStatement, _ series: any TimeSeriesStatements) -> Builtin {
    Builtin(form.rawValue + "(X, args...)") { call in
      var result: Cell = form == .branches ? .int(0) : .bool(true)
      for index in operators.indices.reversed() {
        let left: Int = form == .chain ? index : 0
        let right: Int = index + 1
        let holds: Cell
        if isLiteralNull[left] || isLiteralNull[right], let kernel = OperatorFunctions.kernel(operators[index]) {
          holds = try OperatorKernel.apply(call.session.configured(kernel), call[left], call[right])
        } else {
          holds = try series.compute(.binary(operators[index]), call[left], call[right], from: origin, in: call.session)
        }
        if form == .branches {
          // A match resets the count. False and null add one to it.
          let misses: Cell = try OperatorKernel.apply(.notEqual, holds, .bool(true))
          result = try OperatorKernel.apply(.multiply, misses, try OperatorKernel.apply(.add, result, .int(1)))
        } else {
          result = try series.compute(.binary(.and), holds, result, from: origin, in: call.session)
        }
      }
      return result
    }.takingRowByRow(0...)
  }
}
