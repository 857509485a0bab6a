import WeirRuntime
import WeirTables

extension Subquery {
  /// The answers for all keys, once this run has computed them.
  var grouped: GroupedSubquery? {
    get { results?[groupsOf: self] as? GroupedSubquery }
    set { results?[groupsOf: self] = newValue }
  }

  /// - Parameters:
  ///   - constant: computes the expression from the result of an uncorrelated subquery.
  ///   - correlated: computes it for each row of the query around.
  func evaluate(
    _ frame: Frame, constant: (borrowing Cell) throws -> Cell, correlated: (CorrelatedRun) throws -> Vector
  ) throws -> Cell {
    switch try resolution(frame) {
    case .constant(let value): return try constant(value.cell)
    case .correlated(var columns):
      guard let outer else { preconditionFailure("a correlated subquery has no outer row") }
      while true {
        let run = try CorrelatedRun(self, outer, columns: columns, frame)
        if let values = try outer.attempt(with: columns, frame, { try correlated(run) }) { return .vector(values) }
        columns = outer.named.union(columns).sorted()
        results?[self] = .correlated(columns)
      }
    }
  }
}
