import WeirTables

/// What hot loops know of an `AggregateFunction`.
enum AggregateKind: BitwiseCopyable {
  case countRows, count, sum, average, spread, least, greatest, first, last, lastRow, whole
  case deviation, sampleDeviation, variance, sampleVariance
}

/// A function that gives one value for the rows of a window. Null does not count, except for `countRows` and `lastRow`.
package enum AggregateFunction: Hashable {
  case countRows, count, sum, average, spread
  case deviation, sampleDeviation, variance, sampleVariance
  // Those that pick a row
  case least, greatest, first, last, lastRow
  /// What needs all rows when the window is shown.
  case whole(WholeFunction)

  /// - Throws: `.arguments` when the arguments are not those of the function.
  /// - Returns: nil when there is no such aggregate.
  init?(_ name: String, parameters: [Scalar], isStar: Bool) throws {
    if let function = AggregateFunction.plain[name] {
      guard parameters.isEmpty else { throw KernelError.arguments("`\(name)` takes one argument") }
      self = isStar && function == .count ? .countRows : function
      return
    }
    guard let whole = try WholeFunction(name, parameters) else { return nil }
    self = .whole(whole)
  }

  /// The aggregates without parameters, by name.
  static let plain: [String: AggregateFunction] = [
    "count": .count, "sum": .sum, "avg": .average, "stddev": .deviation, "std": .deviation, "stddev_pop": .deviation,
    "stddev_samp": .sampleDeviation, "variance": .variance, "var_pop": .variance, "var_samp": .sampleVariance,
    "spread": .spread, "min": .least, "max": .greatest, "first": .first, "last": .last, "last_row": .lastRow,
  ]

  package static let names = WholeFunction.names.union(plain.keys)

  /// Whether the result is the value of one row, which plain columns beside it are taken from.
  var picksRow: Bool {
    switch self {
    case .least, .greatest, .first, .last, .lastRow: true
    case .whole(let function): function.choosesRows
    default: false
    }
  }

  var kind: AggregateKind {
    switch self {
    case .countRows: .countRows
    case .count: .count
    case .sum: .sum
    case .average: .average
    case .deviation: .deviation
    case .sampleDeviation: .sampleDeviation
    case .variance: .variance
    case .sampleVariance: .sampleVariance
    case .spread: .spread
    case .least: .least
    case .greatest: .greatest
    case .first: .first
    case .last: .last
    case .lastRow: .lastRow
    case .whole: .whole
    }
  }

  /// Digits behind the point of an average of decimals.
  static func averageScale(_ scale: Int) -> Int { max(scale, 6) }

  func resultType(of input: DataType) -> DataType {
    switch self {
    case .countRows, .count: .bigint
    case .sum where input.isDecimal: DataType(input.kind, length: DecimalValue.digitsMax)
    case .sum where input.form == .unsigned: input
    case .average:
      if case .decimal(let scale) = input.kind {
        DataType(.decimal(scale: AggregateFunction.averageScale(scale)), length: DecimalValue.digitsMax)
      } else {
        .double
      }
    case .sum: input.form == .real || input.form == .text ? .double : .bigint
    case .spread, .deviation, .sampleDeviation, .variance, .sampleVariance: .double
    case .least, .greatest, .first, .last, .lastRow: input
    case .whole(let function): function.resultType(of: input)
    }
  }
}
