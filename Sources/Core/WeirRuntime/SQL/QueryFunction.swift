/// The functions that only queries have: they stand in no catalog, and scripts may define others of their names.
package enum QueryFunction: String, CaseIterable {
  /// A key of `group by`: windows without a gap.
  case interval
  /// The first item of a query with `context by`: a row for each window.
  case roll
  // Before `over`
  case rowNumber = "row_number"
  case denseRank = "dense_rank"
  case percentRank = "percent_rank"
  case cumulativeDistribution = "cume_dist"
  /// Behind `over` ranks count from 1; the built-in of this name counts from 0.
  case rank
  case ntile
  case lead
  case lag
  case firstValue = "first_value"
  case lastValue = "last_value"
  case nthValue = "nth_value"

  /// The counterpart of `Builtin.operandUse`.
  package var operandUse: OperandUse? {
    switch self {
    case .lead, .lag, .firstValue, .lastValue, .nthValue: .choosing
    case .interval, .roll, .rowNumber, .denseRank, .percentRank, .cumulativeDistribution, .rank, .ntile: nil
    }
  }
}
