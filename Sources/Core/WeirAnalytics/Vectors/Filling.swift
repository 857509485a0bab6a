import WeirTables

/// Replaces nulls.
package enum Filling {
  /// Replaces nulls by the last value before them, at most `limit` consecutive ones.
  package static func forward(_ values: Vector, limit: Int?) throws -> Vector {
    if let lists = values as? ArrayVector { return try forwardRows(lists) }
    return try filled(values, from: .previous, limit: limit)
  }

  /// Replaces nulls by the first value after them, at most `limit` consecutive ones.
  package static func backward(_ values: Vector, limit: Int?) throws -> Vector {
    if let lists = values as? ArrayVector { return try backwardRows(lists) }
    return try filled(values, from: .next, limit: limit)
  }

  private static func filled(_ values: Vector, from source: GapFiller.Source, limit: Int?) throws -> Vector {
    guard values.hasNull else { return values.sharingHeader() }
    let filler = try GapFiller(count: values.count) { values.isNull(at: $0) }
    return try values.gather(filler.rows(from: source, reach: Int64(limit ?? .max)))
  }

  /// An empty row of an array vector takes the last row that is not; a null in a column the last value of the column.
  private static func forwardRows(_ lists: ArrayVector) throws -> Vector {
    let offsets: [Int] = lists.offsets
    let values: Vector = lists.values
    var lastRow: Int?
    let rows: [Int] = try (0..<lists.count).mapRows { row in
      if !lists.isNull(at: row) { lastRow = row }
      return lastRow ?? row
    }
    guard values.hasNull else { return try lists.gather(rows) }
    var lastOfColumn: [Int] = []
    var positions = [Int](repeating: -1, count: values.count)
    for row in 0..<lists.count {
      try Interruption.check(atRow: row)
      for (column, position) in (offsets[row]..<offsets[row + 1]).enumerated() {
        if column == lastOfColumn.count { lastOfColumn.append(-1) }
        if !values.isNull(at: position) { lastOfColumn[column] = position }
        positions[position] = lastOfColumn[column]
      }
    }
    return try ArrayVector(offsets: offsets, values: try values.gather(positions)).gather(rows)
  }

  /// As `forwardRows`, from the last row to the first.
  private static func backwardRows(_ lists: ArrayVector) throws -> Vector {
    let order = Array((0..<lists.count).reversed())
    guard let reversed = try lists.gather(order) as? ArrayVector else { return lists }
    return try forwardRows(reversed).gather(order)
  }

  /// Replaces nulls between two values by linear interpolation; keeps the type.
  package static func linear(_ values: Vector) throws -> Vector {
    guard values.type.isNumeric || values.type.isDecimal else {
      throw KernelError.type("numbers are expected, got a vector of \(values.type.name)")
    }
    if DecimalSums.accepts(values) { return try linearDecimals(values) }
    let numbers = try values.doubles()
    let input = numbers.pointer(Double.self)
    let result = try FixedVector(.double, count: numbers.count)
    let output = result.pointer(Double.self)
    for row in 0..<numbers.count { output[row] = input[row].hasValue ? input[row] : .null }
    try GapFiller(count: numbers.count) { !input[$0].hasValue }.forEachEnclosed { row, before, after in
      output[row] = input[before] + (input[after] - input[before]) / Double(after - before) * Double(row - before)
    }
    return values.type == .double ? result : try result.cast(to: values.type, scale: values.scale)
  }

  /// Interpolates the unscaled integers, and rounds to the nearest.
  private static func linearDecimals(_ values: Vector) throws -> Vector {
    let result = try FixedVector(.decimal128, count: values.count, scale: values.scale)
    let units = result.pointer(Int128.self)
    for row in 0..<values.count { units[row] = DecimalElements.unscaled(values, row) ?? .null }
    try GapFiller(count: values.count) { values.isNull(at: $0) }.forEachEnclosed { row, before, after in
      let (length, left, right) = (Int128(after - before), Int128(after - row), Int128(row - before))
      // The ends are divided first, so that no product overflows.
      let rest = units[before] % length * left + units[after] % length * right
      let rounded = (2 * rest + rest.signum() * length) / (2 * length)
      units[row] = units[before] / length * left + units[after] / length * right + rounded
    }
    return try result.cast(to: values.type, scale: values.scale)
  }

  /// Replaces nulls by a scalar, converted to the type of the values.
  package static func constant(_ values: Vector, _ replacement: borrowing Cell) throws -> Vector {
    guard values.storage != .array else { return try constantRows(values, replacement) }
    guard values.hasNull else { return values.sharingHeader() }
    // Other vectors would share their dictionary or arena with the replacement.
    guard values is FixedVector else {
      let with = try values.emptyLike(capacity: values.count + 1)
      try with.append(contentsOf: values)
      try with.append(replacement)
      return try with.gather((0..<values.count).mapRows { values.isNull(at: $0) ? values.count : $0 })
    }
    let one = try values.emptyLike(capacity: 1)
    try one.append(replacement)
    return try blended(values, one.cell(at: 0))
  }

  /// Replaces the nulls of a vector of fixed width by a scalar or a vector of its own type, without a branch.
  private static func blended(_ values: Vector, _ replacement: borrowing Cell) throws -> Vector {
    guard let result = try Conditional.select(.vector(values.nullFlags()), replacement, .vector(values)).vector else {
      preconditionFailure("a choice by a vector gives a vector")
    }
    return result
  }

  private static func constantRows(_ values: Vector, _ replacement: borrowing Cell) throws -> Vector {
    guard let lists = values as? ArrayVector else { return values }
    return ArrayVector(offsets: lists.offsets, values: try constant(lists.values, replacement))
  }

  /// Replaces nulls by the elements of `replacements` at the same positions.
  /// - Throws: `.shape` when the lengths differ, for array vectors those of any row.
  package static func elementwise(_ values: Vector, _ replacements: Vector) throws -> Vector {
    if let rows = values as? ArrayVector, let others = replacements as? ArrayVector {
      guard rows.offsets == others.offsets else { throw KernelError.shape("the rows of both must have equal lengths") }
      return ArrayVector(offsets: rows.offsets, values: try elementwise(rows.values, others.values))
    }
    guard values.count == replacements.count else {
      throw KernelError.shape("\(replacements.count) replacements for \(values.count) elements")
    }
    guard values.hasNull else { return values.sharingHeader() }
    if values is FixedVector, replacements.isLike(values, count: values.count) {
      return try blended(values, .vector(replacements))
    }
    let with = try values.emptyLike(capacity: values.count * 2)
    try with.append(contentsOf: values)
    try with.append(contentsOf: replacements)
    let count = values.count
    return try with.gather((0..<count).mapRows { values.isNull(at: $0) ? $0 + count : $0 })
  }
}
