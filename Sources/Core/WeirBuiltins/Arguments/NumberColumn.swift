import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Columns as plain numbers.
package enum NumberColumn {
  /// - Throws: `.type` for a column of texts and the like.
  package static func values(_ column: Vector, _ name: String, _ function: String) throws -> [Double] {
    guard column.type.isNumeric || column.type.isDecimal || column.type == .void else {
      throw KernelError.type("\(function): the column `\(name)` must hold numbers, not \(column.type.name)")
    }
    let numbers = try ElementMath.doubles(column, function)
    return UnsafeBufferPointer(start: numbers.pointer(Double.self), count: numbers.count).map { $0.isNaN ? .null : $0 }
  }

  /// A matrix from all columns of a table, from the vectors of a tuple, or a matrix itself.
  package static func matrix(_ call: borrowing Call, _ index: Int) throws -> DenseMatrix {
    if let tuple = call[index].tuple { return try matrix(tuple, call.name) }
    guard let table = call[index].table?.snapshot else {
      guard call[index].matrix != nil || call[index].vector != nil else { throw call.expected(index, "a table") }
      return try DenseMatrix(call[index], call.name)
    }
    let columns = try zip(table.columns, table.names).map { try values($0, $1, call.name) }
    return DenseMatrix(rows: table.rowCount, columns: columns.count, values: Array(columns.joined()))
  }

  private static func matrix(_ tuple: AnyVector, _ function: String) throws -> DenseMatrix {
    let columns = try (0..<tuple.count).map { place in
      guard let column = tuple.cell(at: place).vector else {
        throw KernelError.type("\(function): the tuple must hold vectors")
      }
      return try values(column, String(place), function)
    }
    let rows = columns.first?.count ?? 0
    guard columns.allSatisfy({ $0.count == rows }) else {
      throw KernelError.shape("\(function): the vectors must be equally long")
    }
    return DenseMatrix(rows: rows, columns: columns.count, values: Array(columns.joined()))
  }
}

extension Call {
  /// A number of things: at least 1.
  package func positiveInt(_ index: Int, default fallback: Int) throws -> Int {
    let value = try int(index, default: fallback)
    guard value > 0 else { throw invalid(index, "must be greater than 0, got \(value)") }
    return value
  }
}

extension DictionaryObject {
  package func set(_ name: String, _ value: consuming Cell) throws { try set(.string(name), value) }
}
