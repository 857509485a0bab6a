import CKernels
import WeirAnalytics
import WeirRuntime
import WeirTables

// Norms and distances.
extension StandardCatalog {
  /// The numbers of a vector, or of a scalar as one; nulls stay null.
  package static func numbers(_ call: borrowing Call, _ index: Int) throws -> [Double] {
    let vector = try call.vectorOrScalar(index)
    guard vector.isNumericLike else { throw call.expected(index, "a vector of numbers") }
    return try doubles(vector)
  }

  /// Numbers, or moments as the integers that they are stored as.
  package static func doubles(_ vector: Vector) throws -> [Double] {
    let source = try vector.doubles()
    return withExtendedLifetime(source) {
      Array(UnsafeBufferPointer(start: source.pointer(Double.self), count: source.count))
    }
  }

  private static func pairOfVectors(_ call: borrowing Call) throws -> ([Double], [Double]) {
    let (left, right) = (try numbers(call, 0), try numbers(call, 1))
    guard left.count == right.count else {
      throw KernelError.shape("\(call.name): `X` and `Y` must be of equal length, got \(left.count) and \(right.count)")
    }
    return (left, right)
  }

  static let distances: [Builtin] = [
    Builtin("minkowski(X, Y, p, [weights])") { call in
      let (left, right) = try pairOfVectors(call)
      let weights = call.has(3) && !call[3].isVoid ? try numbers(call, 3) : Array(repeating: 1, count: left.count)
      guard weights.count == left.count else { throw call.invalid(3, "must have \(left.count) elements") }
      guard weights.allSatisfy({ $0 >= 0 }) else { throw call.invalid(3, "must not be negative") }
      let differences = zip(left, right).map { $0.isNull || $1.isNull ? 0 : abs($0 - $1) }
      if call[2].isNull { return .double(zip(differences, weights).reduce(0) { $1.1 > 0 ? max($0, $1.0) : $0 }) }
      let power = try call.double(2)
      guard power > 0 else { throw call.invalid(2, "must be positive") }
      return .double(pow(zip(differences, weights).reduce(0) { $0 + $1.1 * pow($1.0, power) }, 1 / power))
    },
    Builtin("seuclidean(X, Y, Z)") { call in
      let (left, right) = try pairOfVectors(call)
      let variances = try numbers(call, 2)
      guard variances.count == left.count else { throw call.invalid(2, "must have \(left.count) elements") }
      let present = left.indices.filter { !left[$0].isNull && !right[$0].isNull && !variances[$0].isNull }
      return .double(sqrt(present.reduce(0) { $0 + pow(left[$1] - right[$1], 2) / variances[$1] }))
    },
    Builtin("mahalanobis(X, Y, Z)") { call in
      let (left, right) = try pairOfVectors(call)
      let inverse = try DenseMatrix(call[2], call.name)
      guard inverse.isSquare, inverse.rows == left.count else {
        throw call.invalid(2, "must be a matrix of \(left.count) rows and columns")
      }
      if (left + right).contains(where: \.isNull) { return .double(.null) }
      let difference = DenseMatrix(rows: left.count, columns: 1, values: zip(left, right).map { $0 - $1 })
      return .double(sqrt(difference.transposed.multiplied(by: inverse).multiplied(by: difference)[0, 0]))
    },
    Builtin("vectorNorm(x, [ord], [axis], [keepDims])") { call in try vectorNorm(call) },
    Builtin("wsum2(X, Y)", isAggregate: true) { call in
      if let (x, y) = PairAxis.numberLists(call) {
        return .vector(try ValuePairs.measure(x, y) { $0.weightedSumOfSquares })
      }
      return try naming(call.name) {
        try PairAxis.apply(call) { .double(try ValuePairs($0.doubles(), $1.doubles()).weightedSumOfSquares) }
      }
    }.merging(by: .again("wsum2(X, Y)", "sum(part)", columns: 2)),
  ]

  private static func order(_ call: borrowing Call) throws -> VectorNorm.Order {
    guard call.has(1), !call[1].isVoid else { return .standard }
    guard let name = call[1].stringValue else {
      let number = try call.double(1)
      guard number.isFinite else { return number > 0 ? .infinity : .minusInfinity }
      return .number(number)
    }
    switch name {
    case "inf": return .infinity
    case "-inf": return .minusInfinity
    case "nuc": return .nuclear
    case "fro": return .frobenius
    default: throw call.invalid(1, "must be a number, \"inf\", \"-inf\", \"nuc\" or \"fro\"")
    }
  }

  private static func vectorNorm(_ call: borrowing Call) throws -> Cell {
    let order = try order(call)
    let axes = try axes(call)
    let keepsDimensions = try call.bool(3, default: false)
    guard call[0].matrix != nil else {
      guard axes.isEmpty || axes == [0] else { throw call.invalid(2, "must be 0 for a vector") }
      let norm = try VectorNorm.ofVector(try numbers(call, 0).filter { !$0.isNull }, order)
      return keepsDimensions && !axes.isEmpty ? .vector(try FixedVector.ofDoubles([norm])) : .double(norm)
    }
    let matrix = try DenseMatrix(call[0], call.name)
    guard axes.count == 1 else {
      let norm = try VectorNorm.ofMatrix(axes == [1, 0] ? matrix.transposed : matrix, order)
      return keepsDimensions && !axes.isEmpty
        ? try DenseMatrix(rows: 1, columns: 1, values: [norm]).cell() : .double(norm)
    }
    let lines = axes == [0] ? matrix : matrix.transposed
    let norms = try (0..<lines.columns).map { try VectorNorm.ofVector(Array(lines.column($0)), order) }
    guard keepsDimensions else { return .vector(try FixedVector.ofDoubles(norms)) }
    return try DenseMatrix(rows: axes == [0] ? 1 : norms.count, columns: axes == [0] ? norms.count : 1, values: norms)
      .cell()
  }

  /// None, one or both of 0 and 1.
  private static func axes(_ call: borrowing Call) throws -> [Int] {
    guard call.has(2), !call[2].isVoid else { return [] }
    guard let vector = call[2].vector else { return try checkedAxes(call, [try call.int(2)]) }
    return try checkedAxes(call, try (0..<vector.count).map { Int(try vector.cell(at: $0).asInt64()) })
  }

  private static func checkedAxes(_ call: borrowing Call, _ axes: [Int]) throws -> [Int] {
    guard axes.allSatisfy({ $0 == 0 || $0 == 1 }), axes == [0] || axes == [1] || axes == [0, 1] || axes == [1, 0] else {
      throw call.invalid(2, "must be 0, 1 or both")
    }
    return axes
  }
}
