import WeirTables

/// Combines the results of several calls into one value.
package enum ResultAssembly {
  /// A typed vector when all elements are scalars with a common type; NULLs take this type. Other tuples are returned
  /// unchanged.
  package static func collapsed(_ tuple: AnyVector) throws -> Vector {
    guard let type = commonScalarType(tuple) else { return tuple }
    let result = try Vector.empty(type.type, capacity: tuple.count, scale: type.scale)
    for index in 0..<tuple.count { try tuple.withCell(index) { try result.append($0) } }
    return result
  }

  /// The common type of all elements, numbers promoted to the widest; nil when an element is not a scalar or there is
  /// no common type.
  package static func commonScalarType(_ tuple: AnyVector) -> (type: ElementType, scale: Int)? {
    var common: (type: ElementType, scale: Int)?
    for index in 0..<tuple.count {
      let own = tuple.withCell(index) { cell -> (type: ElementType, scale: Int, isScalar: Bool) in
        (cell.elementType, cell.scale, cell.isScalar)
      }
      guard own.isScalar, own.type.category != .other else { return nil }
      if own.type == .void { continue }
      guard let present = common else {
        common = (own.type, own.scale)
        continue
      }
      if present.type == own.type, present.scale == own.scale { continue }
      // Decimals of different scales are values of different types.
      if present.type.isDecimal, own.type.isDecimal { return nil }
      guard let promoted = VectorBuilder.common(present.type, own.type) else { return nil }
      common = (promoted, max(present.scale, own.scale))
    }
    return common
  }

  /// Combines columns into a matrix, with the labels of `template` when their number fits.
  package static func matrix(ofColumns columns: AnyVector, like template: MatrixObject) throws -> Cell {
    guard columns.count > 0, let first = columns.cell(at: 0).vector else { return .vector(columns) }
    var parts: [Vector] = []
    for index in 0..<columns.count {
      guard let column = columns.cell(at: index).vector, column.count == first.count else { return .vector(columns) }
      parts.append(column)
    }
    let values = try ColumnBuilder.concatenated(parts)
    let result = try MatrixObject(values: values, rows: first.count, columns: columns.count)
    result.columnLabels = template.columnLabels
    if first.count == template.rows {
      result.rowLabels = template.rowLabels
      result.isIndexed = template.isIndexed
    }
    return .matrix(result)
  }
}
