import WeirRuntime
import WeirSyntax
import WeirTables

// Bounds that follow from the conditions of a query, for sources that can skip rows by them.
extension ColumnBound {
  /// - Returns: nil for a test that says nothing about the column's values.
  static func of(_ test: PartitionPruning.Test, _ shape: TableSnapshot) throws -> ColumnBound? {
    let column = test.target.column
    guard test.target.function == nil else { return try ofPeriod(test.target, test.test, shape.columns[column]) }
    switch test.test {
    case .equal(let values), .isIn(let values): return ColumnBound(column: column, .among(values))
    case .range(let low, let high, _): return ColumnBound(column: column, .between(low: low, high: high))
    case .partition, .sample: return nil
    }
  }

  /// The timestamps that `date(ts)` or `month(ts)` can pass a test with; nil for other functions.
  private static func ofPeriod(
    _ target: ColumnTests.Target, _ test: ColumnTests.Test, _ column: Vector
  ) throws -> ColumnBound? {
    guard let period = ["date": ElementType.date, "month": .month][target.function?.name ?? ""], column.type.hasDate,
      column.storage.isInteger
    else { return nil }
    let (low, high): (Vector?, Vector?)
    switch test {
    case .equal(let values), .isIn(let values): (low, high) = (values, values)
    case .range(let first, let last, _): (low, high) = (first, last)
    case .partition, .sample: return nil
    }
    /// The start of a period, in the column's type; nil where that type cannot hold it.
    func start(_ periods: Vector?, _ choose: ([Int64]) -> Int64?) throws -> Vector? {
      guard let periods, periods.type == period, periods.storage.isInteger, !periods.hasNull,
        let chosen = choose((0..<periods.count).map { periods.cell(at: $0).rawInteger })
      else { return nil }
      let time = try FixedVector.ofIntegers(period, count: 1) { _ in chosen }.cast(to: column.type)
      return time.hasNull ? nil : time
    }
    let (first, end) = (try start(low) { $0.min() }, try start(high) { $0.max().map { $0 + 1 } })
    return first == nil && end == nil ? nil : ColumnBound(column: target.column, .between(low: first, high: end))
  }

  /// The strings that `column like "AB%"` can hold for, in the order of their bytes; nil for any other condition.
  static func ofPrefix(_ condition: Expression, _ binder: QueryBinder, _ shape: TableSnapshot) throws -> ColumnBound? {
    guard let call = PlainCall(condition), call.name == "like", binder.elementTest(call) != nil,
      let column = binder.column(call.arguments[0]), shape.columns[column].type.isLiteral,
      case .constant(.string(let pattern)) = call.arguments[1].kind
    else { return nil }
    let prefix = Array(pattern.text.utf8.prefix { $0 < 0x7F && !"%?".utf8.contains($0) })
    guard let last = prefix.last else { return nil }
    let ends = try StringVector([prefix, prefix.dropLast() + [last + 1]].map { String(decoding: $0, as: UTF8.self) })
    return ColumnBound(column: column, .between(low: ends.slice(0, 1), high: ends.slice(1, 1)))
  }
}

extension PartitionView {
  /// Hands the tests to a source that can skip rows by them.
  /// - Parameter others: gives further bounds.
  package func narrowed(
    by tests: [PartitionPruning.Test], and others: () throws -> [ColumnBound] = { [] }
  ) throws -> any PartitionView {
    guard takesBounds, Shortcut.pruning.isOn else { return self }
    return try narrowed(to: try tests.compactMap { try ColumnBound.of($0, shape) } + others())
  }
}
