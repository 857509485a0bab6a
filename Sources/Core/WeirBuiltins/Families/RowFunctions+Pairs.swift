import WeirAnalytics
import WeirRuntime
import WeirTables

// Functions of the rows of two arguments.
extension StandardCatalog {
  static let rowPairFunctions: [Builtin] = [
    rowPair("rowWavg(X, Y)", .weightedAverage),
    rowPair("rowWsum(X, Y)", .weightedSum),
    rowPair("rowCorr(X, Y)", .correlation),
    rowPair("rowCovar(X, Y)", .covariance),
    rowPair("rowCovarp(X, Y)", .populationCovariance),
    rowPair("rowBeta(Y, X)", .slope),
    rowPair("rowEuclidean(X, Y)", .euclideanDistance).takingRowByRow(0...1),
    rowPair("rowTanimoto(X, Y)", .tanimotoDistance).takingRowByRow(0...1),
    rowPair("rowDot(X, Y)", .weightedSum).takingRowByRow(0...1),
    Builtin("rowCumwsum(X, Y)") { call in try runningProducts(call) },
  ]

  @inline(never)
  private static func rowPair(_ signature: String, _ aggregate: Aggregate) -> Builtin {
    Builtin(signature) { call in
      .vector(try RowArguments.pairs(call).aggregate(aggregate, call.session.host.threads))
    }
  }

  private static func runningProducts(_ call: borrowing Call) throws -> Cell {
    let pairs = try RowArguments.pairs(call)
    if let row = pairs.firstUnequalRow {
      throw KernelError.shape("rowCumwsum: row \(row) has a different length in `X` and `Y`")
    }
    let (x, y, ends) = try pairs.doubles()
    let products = try OperatorKernel.apply(.multiply, .vector(x), .vector(y)).vector ?? x
    let sums: Vector = try RunningRows.values(of: ArrayVector(offsets: [0] + ends, values: products), .add)
    return try RowArguments.assembled(sums, ends: ends, like: call[0])
  }
}
