import WeirTables

/// Rows of a query, column by column, in the form in which values are computed with.
struct RowBatch {
  /// Vectors of LONG, DOUBLE or STRING, of `count` elements.
  var columns: [Vector]
  var count: Int
  /// The instant of the statement, in ticks.
  var now: Int64

  init(_ columns: [Vector], count: Int, now: Int64) {
    self.columns = columns
    self.count = count
    self.now = now
  }
}

/// An expression whose names are bound to the columns of a batch.
struct VectorExpression {
  /// What the elements are; they lie in the vector as `type.form` says.
  let type: DataType
  /// Whether it reads no column: all its elements are equal.
  let isConstant: Bool
  /// The value that is written there, or that a variable or query has given; nil for a computed one.
  private(set) var known: Scalar?
  /// The column of the batch that it is; nil for a computed one.
  private(set) var column: Int?
  /// `NULL` as it is written, which takes any type.
  var isNull: Bool { known == .null }
  /// Gives a vector of as many elements as the batch has rows.
  let values: (RowBatch) throws -> Vector

  init(_ type: DataType, isConstant: Bool = false, _ values: @escaping (RowBatch) throws -> Vector) {
    self.type = type
    self.isConstant = isConstant
    self.values = values
  }

  static func constant(_ value: Scalar, _ type: DataType) -> VectorExpression {
    var expression = VectorExpression(type, isConstant: true) { batch in
      try Vector.repeating(value, type.form, count: batch.count)
    }
    expression.known = value
    return expression
  }

  static func column(_ index: Int, _ type: DataType) -> VectorExpression {
    var expression = VectorExpression(type) { $0.columns[index] }
    expression.column = index
    return expression
  }

  /// The value of a constant expression.
  func scalar(now: Int64) throws -> Scalar { Scalar(try values(RowBatch([], count: 1, now: now)), at: 0) }
}

// MARK: Conversions

extension VectorExpression {
  /// The same values in another form: texts as the numbers they begin with, or as times.
  func converted(to type: DataType, _ clock: SeriesClock) -> VectorExpression {
    let (from, to) = (self.type.form, type.form)
    if isNull { return .constant(.null, type) }
    if let converted = convertedFromSession(to: type, clock) { return converted }
    if from == to || (from.stored.element == .long && to.stored.element == .long && to != .boolean) {
      return VectorExpression(type, isConstant: isConstant, values)
    }
    if from.stored.element == .long, to == .real {
      return VectorExpression(type, isConstant: isConstant) { try values($0).cast(to: .double) }
    }
    return VectorExpression(type, isConstant: isConstant) { batch in
      if isConstant {
        return try Vector.repeating(try scalar(now: batch.now).converted(to: to, clock), to, count: batch.count)
      }
      let source = try values(batch)
      return try Vector.of((0..<batch.count).map { Scalar(source, at: $0).converted(to: to, clock) }, to)
    }
  }
}

// MARK: Row by row

extension VectorExpression {
  /// A function of one number. What has no result is null.
  static func real(
    _ operand: VectorExpression, _ type: DataType = .double, _ body: @escaping (Double) -> Double
  ) -> VectorExpression {
    VectorExpression(type, isConstant: operand.isConstant) { batch in
      let source = try operand.values(batch)
      let result = try FixedVector(.double, count: batch.count)
      let (input, output) = (source.pointer(Double.self), result.pointer(Double.self))
      for row in 0..<batch.count { output[row] = input[row].isNull ? .null : body(input[row]).orNull }
      return result
    }
  }

  /// A function of integers, of which null is no argument.
  static func integers(
    _ operands: [VectorExpression], _ type: DataType, _ body: @escaping ([Int64]) -> Int64
  ) -> VectorExpression {
    VectorExpression(type, isConstant: operands.allSatisfy(\.isConstant)) { batch in
      let sources = try operands.map { try $0.values(batch) }
      let result = try FixedVector(.long, count: batch.count)
      let output = result.pointer(Int64.self)
      for row in 0..<batch.count {
        let arguments = sources.map { $0.pointer(Int64.self)[row] }
        output[row] = arguments.contains { $0.isNull } ? .null : body(arguments)
      }
      return result
    }
  }

  /// A function of any values; gives null where it returns `.null`.
  static func scalars(
    _ operands: [VectorExpression], _ type: DataType, _ body: @escaping ([Scalar]) throws -> Scalar
  ) -> VectorExpression {
    let form = type.form
    return VectorExpression(type, isConstant: operands.allSatisfy(\.isConstant)) { batch in
      let sources = try operands.map { try $0.values(batch) }
      return try Vector.of(try (0..<batch.count).map { row in try body(sources.map { Scalar($0, at: row) }) }, form)
    }
  }
}
