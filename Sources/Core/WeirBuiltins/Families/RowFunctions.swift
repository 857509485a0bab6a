import WeirRuntime
import WeirTables

// Functions of rows: over the columns of a matrix or table, over several vectors side by side, or over the lists of an
// array vector.
extension StandardCatalog {
  static let rowFunctions: [Builtin] = [rowAggregates, rowLogic, rowPairFunctions, rowMoves, rowSelections]
    .flatMap { $0 }.map(\.takingPivot.takingRows)

  static let rowAggregates: [Builtin] = [
    row("rowSum", .sum),
    row("rowSum2", .sumOfSquares),
    row("rowAvg", .average),
    row("rowProd", .product),
    row("rowCount", .count),
    row("rowSize", .size),
    rowExtreme("rowMax", isLargest: true),
    rowExtreme("rowMin", isLargest: false),
    row("rowVar", .variance),
    row("rowVarp", .populationVariance),
    row("rowStd", .standardDeviation),
    row("rowStdp", .populationDeviation),
    Builtin(
      "rowSkew(X, [biased=true])"
    ) { call in .vector(try RowArguments.rows(call, 0).aggregate(.skewness(isBiased: try call.bool(1, default: true))))
    },
    Builtin(
      "rowKurtosis(X, [biased=true])"
    ) { call in .vector(try RowArguments.rows(call, 0).aggregate(.kurtosis(isBiased: try call.bool(1, default: true))))
    },
    rowPlace("rowImax", isLargest: true, isLast: false),
    rowPlace("rowImin", isLargest: false, isLast: false),
    rowPlace("rowImaxLast", isLargest: true, isLast: true),
    rowPlace("rowIminLast", isLargest: false, isLast: true),
  ]

  static let rowLogic: [Builtin] = [
    logic("rowAnd") { trues, count in trues == count },
    logic("rowOr") { trues, _ in trues > 0 },
    logic("rowXor") { trues, _ in trues % 2 == 1 },
  ]

  @inline(never)
  private static func row(_ name: String, _ aggregate: Aggregate) -> Builtin {
    Builtin("\(name)(args...)", rowwiseFrom: 2) { call in
      .vector(try RowArguments.rows(call).aggregate(aggregate, call.session.host.threads))
    }
  }

  @inline(never)
  private static func rowExtreme(_ name: String, isLargest: Bool) -> Builtin {
    Builtin("\(name)(args...)", rowwiseFrom: 2) { call in
      .vector(try RowArguments.rows(call).extremes(isLargest: isLargest, call.session.host.threads))
    }
  }

  @inline(never)
  private static func rowPlace(_ name: String, isLargest: Bool, isLast: Bool) -> Builtin {
    Builtin("\(name)(args...)", rowwiseFrom: 2) { call in
      .vector(try RowArguments.rows(call).extremePlaces(isLargest: isLargest, isLast: isLast))
    }
  }

  @inline(never)
  private static func logic(_ name: String, _ isTrue: @escaping @Sendable (Int, Int) -> Bool) -> Builtin {
    Builtin("\(name)(args...)", rowwiseFrom: 2) { call in
      .vector(try RowArguments.rows(call).truths(isTrue))
    }
  }
}
