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

  /// Each value combined with all before it; a null repeats the previous result.
  /// - Parameter offsets: the start of each row in `values`, and the end of the last.
  static func running(_ values: Vector, offsets: [Int], _ operation: BinaryOperation) throws -> Vector {
    let result = try values.emptyLike(capacity: values.count)
    for row in 0..<offsets.count - 1 {
      var state = Cell.null(values.type, scale: values.scale)
      for index in offsets[row]..<offsets[row + 1] {
        try Interruption.check(atRow: index)
        let value = values.cell(at: index)
        if state.isNull {
          state = value.copy()
        } else if !value.isNull {
          state = try OperatorKernel.apply(operation, state, value)
        }
        try result.append(state)
      }
    }
    return result
  }
}
