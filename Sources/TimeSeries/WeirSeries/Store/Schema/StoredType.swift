import WeirTables

/// What the elements of a column are.
struct StoredType: Hashable {
  let element: ElementType
  /// Digits behind the point of a decimal.
  var scale = 0

  init(_ element: ElementType, scale: Int = 0) { (self.element, self.scale) = (element, scale) }

  init(of column: Vector) { self.init(column.type, scale: column.scale) }

  func empty(capacity: Int = 0) throws -> Vector { try Vector.empty(element, capacity: capacity, scale: scale) }

  func nulls(count: Int) throws -> Vector { try Vector.nulls(element, count: count, scale: scale) }
}
