import WeirSyntax
import WeirTables

extension HigherOrder {
  /// `function(x[i], y[j])` for every pair. Scalar results form a matrix with a row per element of `x`, others a tuple
  /// of tuples.
  /// - Parameter y: `x` when it is omitted.
  package static func cross(
    _ function: Function, _ x: borrowing Cell, _ y: borrowing Cell, _ session: SessionContext
  ) throws -> Cell {
    let left = try Elements(x)
    let right = y.isMissing ? left : try Elements(y)
    let rows = left.count ?? 1
    let columns = right.count ?? 1
    let slab = ArgumentSlab(count: 2)
    var all = VectorBuilder()
    for row in 0..<rows {
      for column in 0..<columns {
        slab[0] = try left.cell(at: row)
        slab[1] = try right.cell(at: column)
        try all.add(try session.call(function, slab.cells, count: 2))
      }
    }
    let results = try all.finish()
    guard results.storage == .any else { return try crossMatrix(results, left, right, rows: rows, columns: columns) }
    return .vector(AnyVector(vectors: (0..<rows).map { results.slice($0 * columns, columns) }))
  }

  /// Results that came row by row, as the columns of a matrix.
  private static func crossMatrix(
    _ results: Vector, _ left: Elements, _ right: Elements, rows: Int, columns: Int
  ) throws -> Cell {
    let order = (0..<rows * columns).map { ($0 % max(rows, 1)) * columns + $0 / max(rows, 1) }
    let matrix = try MatrixObject(values: try results.gather(order), rows: rows, columns: columns)
    if let labels = try left.labels, labels.count == rows { matrix.rowLabels = labels }
    if let labels = try right.labels, labels.count == columns { matrix.columnLabels = labels }
    return .matrix(matrix)
  }

  /// Calls the function for every row of a matrix, table, tuple, array vector or columnar tuple, or for the rows of two
  /// of them side by side.
  package static func byRow(
    _ function: Function, _ x: borrowing Cell, _ y: borrowing Cell, _ session: SessionContext
  ) throws -> Cell {
    let (frame, threads) = (try TwoDimensional(x, "byRow"), session.host.threads)
    let results = try inlined(function, rowsOf: x, y, session) ?? alongAxis(
      function, frame.rows(threads), try other(y, "byRow") { try $0.rows(threads) }, session)
    return try frame.assemble(rowResults: results, threads)
  }

  /// Calls the function for every column. For an array vector or columnar tuple, a column has the values at one
  /// position of all rows.
  package static func byColumn(
    _ function: Function, _ x: borrowing Cell, _ y: borrowing Cell, _ session: SessionContext
  ) throws -> Cell {
    let frame = try TwoDimensional(x, "byColumn")
    let results = try alongAxis(function, frame.columns(), try other(y, "byColumn") { try $0.columns() }, session)
    return try frame.assemble(columnResults: results)
  }

  /// The second argument, split like the first; a value without rows and columns is passed to every call.
  private static func other(
    _ y: borrowing Cell, _ name: String, _ parts: (TwoDimensional) throws -> [Vector]
  ) throws -> Elements? {
    if y.isMissing { return nil }
    guard TwoDimensional.accepts(y) else { return try Elements(.vector(try Vector.repeating(y, count: 1))) }
    return try Elements(.vector(AnyVector(vectors: try parts(TwoDimensional(y, name)))))
  }

  private static func alongAxis(
    _ function: Function, _ parts: [Vector], _ other: Elements?, _ session: SessionContext
  ) throws -> Vector {
    let count = other == nil ? 1 : 2
    if let places = other?.count, places != parts.count, places != 1 {
      throw KernelError.shape("\(function.name): \(parts.count) and \(places) rows or columns do not go together")
    }
    var results = VectorBuilder(capacity: parts.count)
    if function.isConcurrent, other.map({ $0.count == parts.count }) ?? true {
      let all = [try Elements(.vector(AnyVector(vectors: parts)))] + (other.map { [$0] } ?? [])
      if let calls = try ConcurrentCalls.make(function, all, count: parts.count, session) {
        for place in parts.indices { try results.add(calls.take(place)) }
        return try results.finishColumn()
      }
    }
    let slab = ArgumentSlab(count: count)
    for (place, part) in parts.enumerated() {
      slab[0] = .vector(part)
      if let other { slab[1] = try other.cell(at: other.count == 1 ? 0 : place) }
      try results.add(try session.call(function, slab.cells, count: count))
    }
    return try results.finishColumn()
  }
}
