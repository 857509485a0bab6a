import WeirHost
import WeirTables

/// A tuple of scalars and of vectors of one length as rows: the first members of all elements, then the second ones. A
/// scalar stands in each row.
package struct TupleRows {
  /// A column for each row.
  private let matrix: MatrixObject
  /// Scalars before the first vector: what is computed from them alone is the same in each row.
  private let leadingScalars: Int

  /// Nil for a tuple that has no such rows: a columnar one, whose elements are rows already, one with vectors of
  /// different lengths, or with types that have nothing in common.
  package init?(_ tuple: AnyVector) throws {
    guard !tuple.isColumnar, let count = TupleRows.rowCount(tuple) else { return nil }
    var columns: [Vector] = []
    for index in 0..<tuple.count {
      let element = tuple.cell(at: index)
      columns.append(try element.vector ?? Vector.repeating(element, count: count))
    }
    let types = columns.map(\.type)
    guard
      types.allSatisfy({ $0 == types[0] }) || types.allSatisfy(\.isNumeric) || types.allSatisfy(\.isLiteral)
    else { return nil }
    matrix = try MatrixAssembly.transposed(try MatrixAssembly.matrix(ofColumns: columns))
    leadingScalars = (0..<tuple.count).prefix { index in tuple.withCell(index) { $0.isScalar } }.count
  }

  /// The length of the vectors; nil where they differ, or where there is none.
  private static func rowCount(_ tuple: AnyVector) -> Int? {
    var count: Int?
    for index in 0..<tuple.count {
      let element = tuple.cell(at: index)
      if element.isScalar { continue }
      guard let vector = element.vector, vector.storage != .array, vector.storage != .any,
        count == nil || count == vector.count
      else { return nil }
      count = vector.count
    }
    return count
  }

  package var count: Int { matrix.columns }
  package subscript(row: Int) -> Vector { matrix.column(row) }

  /// What `body` gives for each row; where these are vectors with a member for each element, a tuple like the first.
  package func map(_ body: (Vector) throws -> Cell) throws -> Cell { try mapRows { try body(self[$0]) } }

  /// The same for the rows of two tuples side by side.
  /// - Precondition: both have as many rows.
  package func map(with other: TupleRows, _ body: (Vector, Vector) throws -> Cell) throws -> Cell {
    try mapRows { try body(self[$0], other[$0]) }
  }

  private func mapRows(_ body: (_ row: Int) throws -> Cell) throws -> Cell {
    let results = AnyVector(capacity: count)
    for row in 0..<count {
      try Interruption.check(atRow: row)
      results.push(try body(row))
    }
    let vectors = (0..<count).compactMap { results.cell(at: $0).vector }
    if vectors.count == count, let tuple = try tuple(of: vectors) { return .vector(tuple) }
    return .vector(try ResultAssembly.collapsed(results))
  }

  private func tuple(of results: [Vector]) throws -> AnyVector? {
    guard results.allSatisfy({ $0.count == matrix.rows }), !results.isEmpty else { return nil }
    let columns = try MatrixAssembly.transposed(try MatrixAssembly.matrix(ofColumns: results))
    let tuple = AnyVector(capacity: columns.columns)
    for index in 0..<columns.columns {
      let column = columns.column(index)
      tuple.push(index < leadingScalars ? column.cell(at: 0) : .vector(column))
    }
    return tuple
  }
}
