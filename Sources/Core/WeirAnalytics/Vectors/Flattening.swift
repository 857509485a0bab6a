import WeirTables

/// Flattens nested values.
package enum Flattening {
  /// Converts a matrix to a vector, and concatenates a tuple. In a tuple that contains tuples only these are flattened,
  /// by one level. The elements of an innermost tuple that have no common type take its place.
  package static func flattened(_ value: borrowing Cell) throws -> Cell {
    try ValueWalk.check()
    if let matrix = value.matrix { return .vector(matrix.values.sharingHeader()) }
    if let lists = value.vector as? ArrayVector { return .vector(lists.values.sharingHeader()) }
    if let dictionary = value.dictionary { return try flattened(.vector(dictionary.values)) }
    guard let tuple = value.tuple else { return value.copy() }
    let nested = (0..<tuple.count).map { tuple.cell(at: $0).tuple != nil }
    guard nested.contains(true) else { return .vector(try concatenated(tuple)) }
    let result = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count {
      try Interruption.check(atRow: index)
      let element = tuple.cell(at: index)
      let flat = nested[index] ? try flattened(element) : element.copy()
      guard let inner = element.tuple, let mixed = flat.tuple, !FormerKernels.areInUse,
        !(0..<inner.count).contains(where: { inner.cell(at: $0).tuple != nil })
      else {
        result.push(flat)
        continue
      }
      for place in 0..<mixed.count { result.push(mixed.cell(at: place)) }
    }
    return .vector(result)
  }

  /// Concatenates the scalars, vectors and matrices of a tuple; gives a tuple when they have no common type.
  package static func concatenated(_ tuple: AnyVector) throws -> Vector {
    var parts: [Vector] = []
    for index in 0..<tuple.count {
      try Interruption.check(atRow: index)
      guard let part = try part(tuple.cell(at: index)) else { return try cells(tuple) }
      parts.append(part)
    }
    guard let type = commonType(parts) else { return try cells(tuple) }
    let result = try Vector.empty(type.type, capacity: parts.reduce(0) { $0 + $1.count }, scale: type.scale)
    for part in parts { try result.append(contentsOf: part) }
    return result
  }

  private static func part(_ cell: borrowing Cell) throws -> Vector? {
    if let lists = cell.vector as? ArrayVector { return lists.values }
    if let vector = cell.vector { return vector }
    if let matrix = cell.matrix { return matrix.values }
    if let pair = cell.pair { return pair.elements }
    guard cell.isScalar, cell.elementType.category != .other else { return nil }
    return try Vector.repeating(cell, count: 1)
  }

  /// The common type of all vectors; nil when there is none.
  package static func commonType(_ vectors: [Vector]) -> (type: ElementType, scale: Int)? {
    var common: (type: ElementType, scale: Int)?
    for vector in vectors where vector.type != .void {
      guard vector.type != .any else { return nil }
      guard let present = common else {
        common = (vector.type, vector.scale)
        continue
      }
      if present.type == vector.type {
        common = (present.type, max(present.scale, vector.scale))
      } else if present.type.isNumeric, vector.type.isNumeric {
        common = (present.type.rawValue > vector.type.rawValue ? present.type : vector.type, 0)
      } else if present.type.isLiteral, vector.type.isLiteral {
        common = (.string, 0)
      } else {
        return nil
      }
    }
    return common ?? (vectors.isEmpty ? nil : (.void, 0))
  }

  private static func cells(_ tuple: AnyVector) throws -> Vector {
    let result = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count {
      try Interruption.check(atRow: index)
      let cell = tuple.cell(at: index)
      if let vector = cell.vector { try result.append(contentsOf: vector) } else { result.push(cell.copy()) }
    }
    return result
  }

  /// Makes a row for each element of the lists in a table; the other columns repeat their values.
  package static func ungrouped(_ snapshot: TableSnapshot) throws -> TableSnapshot {
    let listed = snapshot.columns.first { isLists($0) }
    guard snapshot.rowCount > 0, let listed else { return snapshot }
    let offsets: [Int] = listOffsets(listed)
    let rows: [Int] = try .build(offsets[snapshot.rowCount]) { rows in
      for row in 0..<snapshot.rowCount {
        try Interruption.check(atRow: row)
        for place in offsets[row]..<offsets[row + 1] { rows[place] = row }
      }
    }
    let columns = try snapshot.columns.map { column in
      guard isLists(column) else { return try column.gather(rows) }
      let values = try listValues(column)
      guard values.count == rows.count else { throw KernelError.shape("the lists of a row differ in length") }
      return values
    }
    return try TableSnapshot(names: snapshot.names, columns: columns)
  }

  private static func isLists(_ column: Vector) -> Bool {
    if column.storage == .array { return true }
    guard let tuple = column as? AnyVector else { return false }
    return tuple.isColumnar || (0..<tuple.count).contains { index in tuple.withCell(index) { $0.vector != nil } }
  }

  /// Where the values of each row begin, and their number. A scalar counts as one value.
  private static func listOffsets(_ column: Vector) -> [Int] {
    if let lists = column as? ArrayVector { return lists.offsets }
    var offsets: [Int] = [0]
    for row in 0..<column.count { offsets.append(offsets[row] + (column.cell(at: row).vector?.count ?? 1)) }
    return offsets
  }

  private static func listValues(_ column: Vector) throws -> Vector {
    if let lists = column as? ArrayVector { return lists.values }
    guard let tuple = column as? AnyVector else { return column }
    return try concatenated(tuple)
  }
}
