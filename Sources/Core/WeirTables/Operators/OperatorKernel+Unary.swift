import WeirHost

extension OperatorKernel {
  /// `-value`.
  /// - Throws: `.type` unless the elements are numbers.
  package static func negate(_ value: borrowing Cell) throws -> Cell { try mapElements(value, "-", negated) }

  /// `!value`: true for 0, null for null, false for everything else.
  /// - Throws: `.type` unless the elements are numbers.
  package static func not(_ value: borrowing Cell) throws -> Cell { try mapElements(value, "!", inverted) }

  /// Applies a kernel of flat vectors to a value of any form, which the result keeps.
  /// - Precondition: the kernel keeps the length.
  package static func mapElements(
    _ value: borrowing Cell, _ name: String, _ body: (Vector) throws -> Vector
  ) throws -> Cell {
    switch value.heapKind {
    case .vector: return .vector(try mapVector(value.unsafeObject(as: Vector.self), name, body))
    case .pair: return .pair(PairObject(try body(value.unsafeObject(as: PairObject.self).elements)))
    case .matrix:
      let matrix = value.unsafeObject(as: MatrixObject.self)
      return .matrix(try matrix.withValues(try body(matrix.values)))
    case .dictionary:
      let dictionary = value.unsafeObject(as: DictionaryObject.self)
      let values = try mapVector(try dictionary.values, name, body)
      return .dictionary(
        try DictionaryObject(keys: try dictionary.keys, values: values, isOrdered: dictionary.isOrdered))
    case .table:
      try value.table?.requireRightToRead()
      let table = value.unsafeObject(as: Table.self)
      return .table(try RetainedRowScope.run { try NonKeyColumns(table).map { try mapVector($1, name, body) } })
    case .set, .function, .code, .instance, .resource:
      throw KernelError.operation("`\(name)` is not defined for a \(value.form)")
    case nil, .string, .wide: return try body(try Vector.repeating(value, count: 1)).cell(at: 0)
    }
  }

  private static func mapVector(_ vector: Vector, _ name: String, _ body: (Vector) throws -> Vector) throws -> Vector {
    if let tuple = vector as? AnyVector {
      try ValueWalk.check()
      let result = AnyVector(capacity: tuple.count)
      if let whole = try joined(tuple) {
        let values = try body(whole)
        var start = 0
        for index in 0..<tuple.count {
          let count = tuple.withCell(index) { $0.vector?.count ?? 0 }
          result.push(.vector(values.slice(start, count)))
          start += count
        }
      } else {
        for index in 0..<tuple.count {
          try Interruption.check(atRow: index)
          result.push(try tuple.withCell(index) { try mapElements($0, name, body) })
        }
      }
      result.isColumnar = tuple.isColumnar
      return result
    }
    if let array = vector as? ArrayVector { return ArrayVector(offsets: array.offsets, values: try body(array.values)) }
    return try body(vector)
  }

  /// Many short vectors of numbers as one, which takes one call of a kernel; nil for other tuples.
  private static func joined(_ tuple: AnyVector) throws -> Vector? {
    guard tuple.count > 16 else { return nil }
    var whole: Vector?
    for index in 0..<tuple.count {
      try Interruption.check(atRow: index)
      guard let vector = tuple.withCell(index, { $0.vector }) as? FixedVector, vector.count < 64 else { return nil }
      let joined = try whole ?? vector.emptyLike(capacity: tuple.count * vector.count)
      guard vector.type == joined.type, vector.scale == joined.scale else { return nil }
      try joined.append(contentsOf: vector)
      whole = joined
    }
    return whole
  }

  private static func negated(_ vector: Vector) throws -> Vector {
    guard vector.type != .void else { return vector }
    guard vector.type.isNumeric || vector.type.isDecimal || vector.type == .complex else {
      throw KernelError.operation("`-` is not defined for a \(vector.type.name)")
    }
    // Subtracting from a zero of the same type keeps type and scale; from a DOUBLE zero it would lose the sign of -0.0,
    // which does not show.
    let zero = try Cell.int(0).castScalar(
      to: vector.type.isNumeric || vector.type.isDecimal ? vector.type : .int, scale: vector.scale)
    return try FlatOperators.apply(.subtract, try FlatOperand(zero), FlatOperand(vector, isScalar: false))
  }

  private static func inverted(_ vector: Vector) throws -> Vector {
    guard vector.type != .void else { return vector }
    if vector.type.isDecimal { return try LogicalOperators.not(try vector.cast(to: .double)) }
    return try LogicalOperators.not(vector)
  }
}
