import WeirTables

extension Vector {
  /// Keeps the rows with these numbers and removes the others.
  /// - Precondition: all of them exist.
  package final func keep(_ kept: [Int]) throws {
    become(try remaining(kept))
  }

  /// Replaces the elements by those of `source`, converted to this vector's type: all or none.
  /// - Throws: `.type` when one cannot be converted.
  package final func takeOver(_ source: Vector) throws {
    let elements = try emptyLike(capacity: source.count)
    try elements.append(contentsOf: source)
    become(elements)
  }
}
