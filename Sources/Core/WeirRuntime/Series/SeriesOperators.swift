import WeirSyntax
import WeirTables

/// An operator as time-series tables have it.
package enum SeriesOperation: Hashable, Sendable {
  case binary(BinaryOperator)
  /// `x in list`
  case membership
  /// The truth values of the first operand, with null where the second operand is null.
  case nullWhereNull
  /// Nulls in the form and the type of the first operand.
  case nulls
  /// The times that the clocks show at the instants of the first operand.
  case localTime
  /// The reverse. Both leave values that are no timestamps as they are.
  case instant
}

/// The operators of time-series tables as functions, for one query of the script language. See `SeriesOperatorRewrite`.
package final class SeriesOperators {
  /// A query on time-series tables from which the rows come. It tells the precision of their timestamps.
  package let origin: SelectStatement
  private let series: any TimeSeriesStatements
  /// Equal expressions have to call the same function.
  private var functions: [SeriesOperation: BuiltinFunction] = [:]
  private var comparisonFunctions: [String: BuiltinFunction] = [:]

  package init(of origin: SelectStatement, _ series: any TimeSeriesStatements) {
    self.origin = origin
    self.series = series
  }

  /// - Parameter written: the expression of the query that the call computes, or computes a part of.
  package func call(
    _ operation: SeriesOperation, _ left: Expression, _ right: Expression, for written: Expression
  ) -> Expression {
    call(function(operation), [left, right], as: SeriesCall(operation, written: written))
  }

  package func call(_ comparisons: SeriesComparisons, _ operands: [Expression], for written: Expression) -> Expression {
    let key: String = comparisons.key
    let function = comparisonFunctions[key] ?? BuiltinFunction(comparisons.declaration(from: origin, series))
    comparisonFunctions[key] = function
    return call(function, operands, as: SeriesCall(nil, written: written))
  }

  @inline(never)
  private func call(_ function: BuiltinFunction, _ operands: [Expression], as mark: SeriesCall) -> Expression {
    let callee = EmbeddedValue(.function(function))
    callee.seriesCall = mark
    let span: SourceSpan = mark.written.span
    return Expression(
      .call(Expression(.embedded(callee), span: span), operands.map { Argument(value: $0) }), span: span)
  }

  private func function(_ operation: SeriesOperation) -> BuiltinFunction {
    if let known = functions[operation] { return known }
    let name: String =
      switch operation {
      case .binary(let own): own.functionName
      case .membership: "in"
      case .nullWhereNull, .nulls: "mask"
      case .localTime: "localtime"
      case .instant: "gmtime"
      }
    let declaration = Builtin("\(name)(X, Y)") { [series, origin] call in
      try series.compute(operation, call[0], call[1], from: origin, in: call.session)
    }
    let function = BuiltinFunction(declaration.takingRowByRow(0..<(operation == .membership ? 1 : 2)))
    functions[operation] = function
    return function
  }
}

/// Marks a call of one of the `SeriesOperators`.
package final class SeriesCall {
  /// Nil for `SeriesComparisons`.
  fileprivate let operation: SeriesOperation?
  /// The expression of the query, which gives a result column its name.
  let written: Expression

  fileprivate init(_ operation: SeriesOperation?, written: Expression) {
    self.operation = operation
    self.written = written
  }

  /// Whether the call consists of binary operators, so a query may apply it to the results of all groups at once.
  package var isElementwise: Bool {
    switch operation {
    case .binary?, .localTime?, .instant?, nil: true
    case .membership?, .nullWhereNull?, .nulls?: false
    }
  }
}

extension Expression {
  package var seriesCall: SeriesCall? {
    guard case .call(let callee, _) = kind, case .embedded(let value as EmbeddedValue) = callee.kind else { return nil }
    return value.seriesCall
  }

  /// The operator of the script language with the operands of a `SeriesCall`; nil for other expressions.
  package var withScriptOperator: Expression? {
    guard let operation = seriesCall?.operation, let operands = WrittenCall(self)?.positional else { return nil }
    switch operation {
    case .binary(let own): return Expression(.binary(own, operands[0], operands[1]), span: span)
    case .membership:
      return Expression(.infix(operands[0], function: Expression(.name(Name(builtin: "in"))), operands[1]), span: span)
    case .nullWhereNull, .nulls, .localTime, .instant: return nil
    }
  }
}
