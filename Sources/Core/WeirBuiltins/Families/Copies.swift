import WeirRuntime
import WeirTables

// Values that share nothing, or as little as is wanted.
extension StandardCatalog {
  static let copies: [Builtin] = [
    Builtin("copy(obj)") { call in try call[0].independentCopy(isDeep: false) }.onRows(.copying),
    Builtin("deepCopy(obj)") { call in try call[0].independentCopy(isDeep: true) }.onRows(.copying),
    Builtin("tupleSum(X)") { call in
      guard let tuple = call[0].tuple else { throw call.expected(0, "a tuple") }
      return try naming(call.name) { try TupleSum.of(tuple) }
    },
  ]
}

private enum TupleSum {
  /// One value for a tuple of vectors or numbers, a tuple of values for several such tuples.
  static func of(_ tuple: AnyVector) throws -> Cell {
    let sums = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count {
      let part = tuple.cell(at: index)
      guard let parts = part.vector else { throw KernelError.type("each element must be a vector or tuple") }
      sums.push(try total(parts))
    }
    return sums.count == 1 ? sums.cell(at: 0) : .vector(sums)
  }

  private static func total(_ parts: Vector) throws -> Cell {
    guard parts.count > 0 else { return .void }
    var sum = parts.cell(at: 0)
    for index in 1..<max(parts.count, 1) { sum = try OperatorKernel.apply(.add, sum, parts.cell(at: index)) }
    return sum
  }
}
