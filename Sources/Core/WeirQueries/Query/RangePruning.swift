import WeirHost
import WeirRuntime
import WeirTables

/// Leaves out the partitions whose least and greatest values of a column exclude a test, as the statistics of a Parquet
/// file do.
struct RangePruning {
  let view: any PartitionView
  let session: SessionContext

  /// The longest list of `in` whose values are compared one by one.
  private static let listMax = 1000

  /// The partitions that may have rows for all tests, ascending.
  func partitions(_ tests: [PartitionPruning.Test]) throws -> [Int] {
    var left = view.all
    for test in tests {
      guard let ranges = try view.valueRanges(of: test.target.column) else { continue }
      // The query reports a comparison that fails.
      guard let mask = try? mask(test, ranges.low, ranges.high) else { continue }
      left = left.filter { mask[$0] }
    }
    return left
  }

  /// Those of some partitions whose `extremes` admit all tests.
  func narrow(_ partitions: [Int], by tests: [PartitionPruning.Test]) throws -> [Int] {
    var left: [Int] = partitions
    for test in tests where left.count > 1 && Shortcut.pruning.isOn && !matchesMidnight(test) {
      guard let ranges = try view.extremes(of: test.target.column, in: left) else { continue }
      // The query reports a comparison that fails.
      guard let mask = try? mask(test, ranges.low, ranges.high) else { continue }
      left = left.indices.filter { mask[$0] }.map { left[$0] }
    }
    return left
  }

  /// Whether a test equates timestamps with dates. Its note comes from the rows that do not match.
  private func matchesMidnight(_ test: PartitionPruning.Test) -> Bool {
    guard test.target.function == nil, DateComparison.timestamps.contains(view.shape.columns[test.target.column].type)
    else { return false }
    return switch test.test {
    case .equal(let given), .isIn(let given): given.type == .date
    default: false
    }
  }

  /// Nil for a test that says nothing about ranges.
  private func mask(_ test: PartitionPruning.Test, _ least: Vector, _ greatest: Vector) throws -> [Bool]? {
    var (low, high) = (least, greatest)
    if let function = test.target.function {
      // Only the rows of the query warn about values that do not fit.
      func applied(to ends: Vector) throws -> Vector? {
        try TrialRun.silently { try FunctionCall.apply(function, session, .vector(ends)).vector }
      }
      guard function.declaration.ascendsOver == least.type.temporalLine,
        let first = try applied(to: least), let last = try applied(to: greatest)
      else { return nil }
      // A time too late for the type of the result becomes null, which is less than the result for any other.
      if last.hasNull, (0..<last.count).contains(where: { last.isNull(at: $0) && !greatest.isNull(at: $0) }) {
        return nil
      }
      (low, high) = (first, last)
    }
    let isKey = test.target.function == nil && KeyComparisons.isKey(view.shape.columns[test.target.column])
    let comparable = { (values: Vector) in isKey ? try KeyComparisons.numbers(values) : values }
    switch test.test {
    case .equal(let given), .isIn(let given):
      let values = try comparable(given)
      guard values.count <= Self.listMax else { return nil }
      var mask = [Bool](repeating: false, count: low.count)
      for index in 0..<values.count {
        let value = values.slice(index, 1)
        mask = zip(mask, try overlaps(low, high, from: value, to: value, isOpen: false)).map { $0 || $1 }
      }
      return mask
    case .range(let first, let last, let isOpen):
      return try overlaps(low, high, from: first.map(comparable), to: last.map(comparable), isOpen: isOpen)
    case .partition, .sample: return nil
    }
  }

  private func overlaps(
    _ low: Vector, _ high: Vector, from first: Vector?, to last: Vector?, isOpen: Bool
  ) throws
    -> [Bool]
  {
    let reachesFirst = try holds(high, isAbove: true, first, isOpen: isOpen)
    return zip(reachesFirst, try holds(low, isAbove: false, last, isOpen: isOpen)).map { $0 && $1 }
  }

  /// True also where an end is unknown, for a limit of another kind, whose order may differ, and for a null, whose
  /// order a setting decides.
  private func holds(_ ends: Vector, isAbove: Bool, _ limit: Vector?, isOpen: Bool) throws -> [Bool] {
    guard let limit, !limit.hasNull, Self.haveOneOrder(ends.type, limit.type) else {
      return Array(repeating: true, count: ends.count)
    }
    let answers =
      isAbove
      ? try OperatorKernel.apply(isOpen ? .greater : .greaterOrEqual, .vector(ends), limit.cell(at: 0))
      : try OperatorKernel.apply(isOpen ? .less : .lessOrEqual, .vector(ends), limit.cell(at: 0))
    let mask = try SelectionVector.mask(answers, count: ends.count)
    return (0..<ends.count).map { mask[$0] || ends.isNull(at: $0) }
  }

  private static func haveOneOrder(_ left: ElementType, _ right: ElementType) -> Bool {
    left.isLiteral && right.isLiteral || left.isNumeric && right.isNumeric
      || left.temporalLine != nil && left.temporalLine == right.temporalLine
  }
}
