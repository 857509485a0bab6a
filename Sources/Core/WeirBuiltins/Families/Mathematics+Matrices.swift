import WeirAnalytics
import WeirRuntime
import WeirTables

// Decompositions and functions of matrices.
extension StandardCatalog {
  private static func tuple(_ parts: [DenseMatrix]) throws -> AnyVector {
    let result = AnyVector(capacity: parts.count)
    for part in parts { result.push(try part.cell()) }
    return result
  }

  static let decompositions: [Builtin] = [
    Builtin("lu(obj, [permute=false])") { call in
      let decomposition = LUDecomposition(try DenseMatrix.withoutNulls(call[0], call.name))
      if try call.bool(1, default: false) {
        return .vector(try tuple([decomposition.permutedLower, decomposition.upper]))
      }
      let result = AnyVector(capacity: 3)
      result.push(.matrix(try decomposition.permutationMatrix()))
      for factor in [decomposition.lower, decomposition.upper] { result.push(try factor.cell()) }
      return .vector(result)
    },
    Builtin("qr(obj, [mode='full'], [pivoting=false])") { call in try qr(call) },
    Builtin("cholesky(obj, [lower=true])") { call in
      let matrix = try DenseMatrix(call[0], call.name)
      try matrix.requireSquare(call.name)
      let isLower = try call.bool(1, default: true)
      guard let factor = CholeskyDecomposition.lower(isLower ? matrix : matrix.transposed) else {
        throw call.invalid(0, "must be positive definite")
      }
      return try (isLower ? factor : factor.transposed).cell()
    },
    Builtin("svd(obj, [fullMatrices=true], [computeUV=true])") { call in
      let (matrix, isFull) = (try DenseMatrix(call[0], call.name), try call.bool(1, default: true))
      guard try call.bool(2, default: true) else {
        return .vector(try FixedVector.ofDoubles(SingularValues.values(of: matrix)))
      }
      let side = max(matrix.rows, matrix.columns)
      if isFull { try DenseMatrix.checkRoom(side, side, copies: 2) }
      let decomposition = SingularValues(matrix, reduced: !isFull)
      let result = try tuple([decomposition.left])
      result.push(.vector(try FixedVector.ofDoubles(decomposition.values)))
      result.push(try decomposition.right.cell())
      return .vector(result)
    },
    Builtin("eig(A)") { call in
      let matrix = try DenseMatrix(call[0], call.name)
      try matrix.requireSquare(call.name)
      let eigen = SymmetricEigen(matrix)
      let result = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
      try result.set(.string("values"), .vector(try FixedVector.ofDoubles(eigen.values)))
      try result.set(.string("vectors"), try eigen.vectors.cell())
      return .dictionary(result)
    },
    Builtin("schur(obj, [sort])") { call in
      let matrix = try DenseMatrix(call[0], call.name)
      try matrix.requireSquare(call.name)
      var decomposition = try SchurDecomposition(matrix)
      let name = try call.string(1, default: "")
      if name.isEmpty { return .vector(try tuple([decomposition.triangular, decomposition.orthogonal])) }
      guard let selection = SchurDecomposition.Selection(rawValue: name) else {
        throw call.invalid(1, "must be \"lhp\", \"rhp\", \"iuc\" or \"ouc\"")
      }
      let count = decomposition.sort(selection)
      let result = try tuple([decomposition.triangular, decomposition.orthogonal])
      result.push(.int(count))
      return .vector(result)
    },
  ]

  private static func qr(_ call: borrowing Call) throws -> Cell {
    let matrix = try DenseMatrix(call[0], call.name)
    let pivoting = try call.bool(2, default: false)
    let decomposition = QRDecomposition(matrix, pivoting: pivoting)
    let size = min(matrix.rows, matrix.columns)
    let result: AnyVector
    switch try call.string(1, default: "full") {
    case "full":
      try DenseMatrix.checkRoom(matrix.rows, matrix.rows)
      result = try tuple([decomposition.orthogonal(columns: matrix.rows), decomposition.triangular(rows: matrix.rows)])
    case "economic":
      result = try tuple([decomposition.orthogonal(columns: size), decomposition.triangular(rows: size)])
    case "raw":
      result = try tuple([decomposition.packed])
      result.push(.vector(try FixedVector.ofDoubles(decomposition.factors)))
      result.push(try decomposition.triangular(rows: size).cell())
    case "r":
      guard pivoting else { return try decomposition.triangular(rows: matrix.rows).cell() }
      result = try tuple([decomposition.triangular(rows: matrix.rows)])
    default: throw call.invalid(1, "must be \"full\", \"economic\", \"raw\" or \"r\"")
    }
    guard pivoting else { return .vector(result) }
    let order = try Vector.empty(.int, capacity: matrix.columns)
    for column in decomposition.permutation { try order.append(.int(column)) }
    result.push(.vector(order))
    return .vector(result)
  }

  static let matrixFunctions: [Builtin] = [
    Builtin("det(X)") { call in
      .double(try MatrixFunctions.determinant(try DenseMatrix(call[0], call.name)))
    },
    Builtin("inverse(X)", aliases: ["inv"]) { call in
      try MatrixFunctions.inverse(try DenseMatrix(call[0], call.name)).cell()
    },
    Builtin("pinverse(X)", aliases: ["pinv"]) { call in
      try MatrixFunctions.pseudoInverse(try DenseMatrix(call[0], call.name)).cell()
    },
    Builtin("solve(X, Y)") { call in
      let solution = try MatrixFunctions.solve(try DenseMatrix(call[0], call.name), try DenseMatrix(call[1], call.name))
      return call[1].matrix == nil ? .vector(try FixedVector.ofDoubles(solution.values)) : try solution.cell()
    },
    Builtin("matrixRank(A, [tol])") { call in
      .int(MatrixFunctions.rank(try DenseMatrix(call[0], call.name), tolerance: call.has(1) ? try call.double(1) : nil))
    },
    Builtin("gramSchmidt(X, [normalize=false])") { call in
      try MatrixFunctions.orthogonalized(
        try DenseMatrix.withoutNulls(call[0], call.name), normalized: try call.bool(1, default: false)
      ).cell()
    },
    Builtin("tril(X, [k=0])") { call in try triangle(call, isLower: true) },
    Builtin("triu(X, [k=0])") { call in try triangle(call, isLower: false) },
    Builtin("repmat(X, rowRep, colRep)") { call in
      guard let matrix = call[0].matrix else { throw call.expected(0, "a matrix") }
      let (rows, columns) = (try call.int(1), try call.int(2))
      guard rows > 0 else { throw call.invalid(1, "must be positive") }
      guard columns > 0 else { throw call.invalid(2, "must be positive") }
      return .matrix(try MatrixFunctions.repeated(matrix, rows: rows, columns: columns))
    },
  ]

  private static func triangle(_ call: borrowing Call, isLower: Bool) throws -> Cell {
    guard let matrix = call[0].matrix else { throw call.expected(0, "a matrix") }
    return .matrix(try MatrixFunctions.triangle(matrix, k: try call.int(1, default: 0), isLower: isLower))
  }
}
