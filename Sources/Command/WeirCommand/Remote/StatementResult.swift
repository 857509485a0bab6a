import WeirRuntime
import WeirSyntax
import WeirTables
import WeirWire

/// The value and the prints of one statement, here or on a server.
struct StatementResult: Sendable {
  var value = EmbeddedValue(.nothing)
  var prints: [String] = []

  /// Compares this result of Weir with that of a server: the prints, then the value.
  func comparisons(
    with other: StatementResult, of request: ScriptRequest, in session: SessionContext
  ) throws -> [(name: String, comparison: ResultComparison)] {
    var comparisons: [(name: String, comparison: ResultComparison)] = []
    var name = "line \(request.firstLine)"
    if !prints.isEmpty || !other.prints.isEmpty {
      let lines = try ResultComparison(expected: printedLines(), actual: other.printedLines(), isOrdered: true)
      comparisons.append(("\(name), printed", lines))
    }
    // Servers describe databases, engines and files in their own words.
    let isHandle = value.cell.heapKind == .resource && !(value.cell.object is any ChartRepresentable)
    guard !isHandle, !(value.cell.isNothing && other.value.cell.isNothing) else { return comparisons }
    var query: SelectStatement?
    if case .expression(let expression) = request.statement.kind {
      if case .name(let variable) = expression.kind { name = variable.text }
      if case .select(let select) = expression.kind { query = select }
    }
    let expected = try WireReply.received(value.cell, in: session)
    return comparisons + [(name, try Self.compare(expected, other.value.cell, from: query))]
  }

  private func printedLines() throws -> Cell {
    .vector(
      try StringVector(prints.flatMap { $0.split(separator: "\n", omittingEmptySubsequences: false) }.map(String.init)))
  }

  private static func compare(
    _ expected: borrowing Cell, _ actual: borrowing Cell, from query: SelectStatement?
  ) throws -> ResultComparison {
    guard let query else {
      return try ResultComparison(expected: expected, actual: actual, isOrdered: expected.table == nil)
    }
    let isOrdered = !query.order.isEmpty && query.setOperations.isEmpty
    let comparison = try ResultComparison(expected: expected, actual: actual, isOrdered: isOrdered)
    guard isOrdered, !comparison.isEqual, comparison.mismatch == nil, let own = expected.table?.snapshot,
      let other = actual.table?.snapshot
    else { return comparison }
    // Rows that tie in all sort keys may come in any order.
    for item in query.order {
      guard case .name(let name) = item.expression.kind, let index = own.columnIndex(name.text),
        try ResultComparison(
          expected: .vector(own.columns[index]), actual: .vector(other.columns[index]), isOrdered: true
        ).isEqual
      else { return comparison }
    }
    return try ResultComparison(expected: own, actual: other, isOrdered: false)
  }
}
