import WeirHost
import WeirTables

// Operations that the kernels of the engine compute. Those take null for the least value, so the rule of this dialect
// is applied as a mask.
extension VectorExpression {
  /// Arithmetic of two operands that are stored as the result is.
  static func arithmetic(_ operation: BinaryOperation, _ left: Self, _ right: Self, _ type: DataType) -> Self {
    VectorExpression(type, of: [left, right]) { try applying(operation, left, right, $0) }
  }

  /// A comparison of two operands of one form.
  static func condition(_ operation: BinaryOperation, _ left: Self, _ right: Self) -> VectorExpression {
    .condition(of: [left, right]) { try applying(operation, left, right, $0) }
  }

  private static func applying(
    _ operation: BinaryOperation, _ left: Self, _ right: Self, _ batch: RowBatch
  ) throws -> Vector {
    let (first, second) = (try right.known == nil ? left.compact(batch) : left.values(batch), try right.compact(batch))
    let result = try OperatorKernel.apply(operation, first.operand(in: batch), second.operand(in: batch)).elements
    return operation.isComparison ? result.masked(by: [first, second]) : result
  }

  /// `x is null`, `x is not null`
  func nullTest(isNegated: Bool) -> VectorExpression {
    .condition(of: [self]) { batch in
      try Vector.zeros(.bool, count: batch.count).masked(by: [compact(batch)])
        .transformed(to: .bool) { (flag: Int8) -> Int8 in flag.isNull != isNegated ? 1 : 0 }
    }
  }

  /// `x in (…)` for known values of its form, none of them null.
  func isMember(of known: Set<Scalar>) throws -> VectorExpression {
    let keys = try Vector.of(known, type.form)
    let lookup = VectorExpression.scalars([self], .bool) {
      $0[0].isNull ? .null : .integer(known.contains($0[0]) ? 1 : 0)
    }
    let members = try MemberSet(.vector(keys), for: keys.type)
    return .condition(of: [self]) { batch in
      // The general kernel makes an index of the keys in each call.
      guard members != nil || keys.count < batch.count else { return try lookup.flags(batch) }
      let own = try values(batch)
      return try (members?.contains(own) ?? InOperator.contains(.vector(own), in: .vector(keys)).elements)
        .masked(by: [own])
    }
  }

  /// The result of the first condition that holds, else the last result.
  /// - Parameter results: of one type, and one more than there are conditions.
  static func choice(_ conditions: [VectorExpression], _ results: [VectorExpression]) -> VectorExpression {
    func chosen(_ values: [Vector], _ batch: RowBatch) throws -> Vector {
      try zip(conditions, values).reversed().reduce(values[conditions.count]) { otherwise, branch in
        let holds = try branch.0.flags(batch).transformed(to: .bool) { (flag: Int8) -> Int8 in flag & 1 }
        return try Conditional.select(.vector(holds), branch.1.operand(in: batch), otherwise.operand(in: batch))
          .elements
      }
    }
    guard !conditions.isEmpty else { return results[0] }
    return VectorExpression(results[0].type, of: conditions + results) { batch in
      let values = try results.indices.map { branch -> Vector in
        do { return try results[branch].compact(batch) } catch let error as KernelError
          where error.kind == .value || error.kind == .range
        {
          // A bad value is an error only in a row that takes the branch.
          let taken = try chosen(results.indices.map { try FixedVector(words: [Word($0)]) }, batch).words
          return try results[branch].values(of: (0..<batch.count).filter { Int(taken[$0]) == branch }, in: batch)
        }
      }
      guard values[0].storage == .string else { return try chosen(values, batch) }
      // Strings are chosen by their rows, so that each is copied once.
      var end = 0
      let rows = try values.map { own in
        defer { end += own.count }
        return try FixedVector(words: (end..<end + own.count).map { Word($0) })
      }
      return try Vector.concatenated(values).gather(try chosen(rows, batch).words.map { Int($0) })
    }
  }

  /// The values of some rows, and null for the others.
  func values(of rows: [Int], in batch: RowBatch) throws -> Vector {
    var places = [Int](repeating: -1, count: batch.count)
    for (place, row) in rows.enumerated() { places[row] = place }
    let chosen = RowBatch(try batch.columns.map { try $0.gather(rows) }, count: rows.count, now: batch.now)
    return try values(chosen).gather(places)
  }

  /// An expression that names its operands several times, though each is computed once. It may read columns too.
  static func sharing(_ operands: [Self], _ make: ([Self]) throws -> Self) rethrows -> VectorExpression {
    guard operands.contains(where: { $0.known == nil && $0.column == nil }) else { return try make(operands) }
    var shared: [VectorExpression] = []
    let inner = try make(
      operands.map { operand in
        guard operand.known == nil, operand.farTick == nil else { return operand }
        let index = shared.count
        shared.append(operand)
        // The binder asks for the value of a constant without a batch.
        return VectorExpression(operand.type, isConstant: operand.isConstant) { batch in
          batch.columns.isEmpty ? try operand.values(batch) : batch.columns[batch.columns.count - 1 - index]
        }
      })
    let computed = { [shared] (batch: RowBatch) in
      RowBatch(batch.columns + (try shared.map { try $0.values(batch) }).reversed(), count: batch.count, now: batch.now)
    }
    if inner.type == .bool { return .condition(of: operands + [inner]) { try inner.flags(try computed($0)) } }
    return VectorExpression(inner.type, of: operands + [inner]) { try inner.values(try computed($0)) }
  }
}

extension Cell {
  /// The result of a kernel that got a vector.
  var elements: Vector {
    guard let vector else { preconditionFailure("a kernel gives a vector for a vector") }
    return vector
  }
}

extension Vector {
  /// The result of `compact` as an operand of a kernel.
  fileprivate func operand(in batch: RowBatch) -> Cell { count == batch.count ? .vector(self) : cell(at: 0) }

  /// Makes these new flags null where an operand is. An operand with one element stands for all rows.
  fileprivate func masked(by operands: [Vector]) -> Vector {
    let flags = pointer(Int8.self)
    for operand in operands where operand.hasNull {
      for row in 0..<count where operand.isNull(at: min(row, operand.count - 1)) { flags[row] = .null }
    }
    return self
  }
}
