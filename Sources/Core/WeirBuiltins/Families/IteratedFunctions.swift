import WeirAnalytics
import WeirRunning
import WeirRuntime
import WeirTables

// Functions of rows that depend on what they gave for the rows before.
extension StandardCatalog {
  static let iteratedFunctions: [Builtin] = [
    Builtin(
      alongRows: "conditionalIterate(cond, trueValue, falseIterFunc)",
      running: RunningForm(columns: 0..<2) { call in
        .iterating(try earlierResults(call, 2)) { condition, value, _, earlier in
          condition.hasValue && condition != 0 ? value : earlier
        }
      }),
    Builtin(
      alongRows: "stateIterate(X, initial, initialWindow, iterateFunc, combineCoeff)",
      running: RunningForm(columns: 0..<2) { call in
        let window = try call.int(2)
        let weights = try Numbers.array(try call.vector(4))
        guard window > 0 else { throw call.invalid(2, "must be greater than 0") }
        guard weights.count == 2 else { throw call.invalid(4, "must be two numbers") }
        return .iterating(try earlierResults(call, 3)) { value, initial, number, earlier in
          guard number >= window else { return initial }
          return value.hasValue && earlier.hasValue ? (weights[0] * value + weights[1] * earlier).orNull : .null
        }
      }),
    Builtin(
      alongRows: "genericStateIterate(X, initial, window, func)",
      running: RunningForm(columns: 0..<2) { call in
        let window = try call.int(2)
        guard window >= 0 else { throw call.invalid(2, "must not be negative") }
        return try .iterating(
          try call.function(3), initial: try call.vectorOrScalar(1), in: call.session, kept: { _ in max(window, 1) }
        ) { results, columns in
          let row = results.count
          if window == 0 { return row > 0 ? results.cell(at: row - 1) : columns[columns.count - 1].cell(at: 0) }
          return row < window ? nil : .vector(results.slice(row - window, window))
        }
      }),
    Builtin(
      alongRows: "genericTStateIterate(T, X, initial, window, func, [leftClosed=false])",
      running: RunningForm(columns: 0..<3, make: iteratedInTime)),
  ]

  /// For a function of two columns.
  private static func earlierResults(_ call: borrowing Call, _ index: Int) throws -> RunningFunction {
    // `[]` would count as no column.
    for column in 0..<2 where call.columnTuple(column) != nil || (call[column].vector as? AnyVector)?.isEmpty == true {
      throw call.expected(column, "a column of values")
    }
    return try call.function(index).running(over: [try Vector.empty(.double)], in: call.session)
  }

  private static func iteratedInTime(_ call: borrowing Call) throws -> RunningFunction {
    let length = try WindowArguments.length(call, 3)
    let isClosed = try call.bool(5, default: false)
    /// The first row whose time lies in the window that ends with `row`.
    func start(_ times: Vector, _ row: Int, isClosed: Bool) throws -> Int {
      let bound = try TimeSpan.bounds(times.slice(row, 1), length).cell(at: 0).asInt64() - (isClosed ? 1 : 0)
      let moments = try times.longs()
      return withExtendedLifetime(moments) {
        var first = row
        while first > 0, moments.pointer(Int64.self)[first - 1] > bound { first -= 1 }
        return first
      }
    }
    return try .iterating(
      try call.function(4), times: 1, initial: try call.vectorOrScalar(2), in: call.session,
      check: { columns, rows, kept in try RunningFunction.checkTimes(columns[0], rows, kept) },
      // With the row before the window: it tells later rows that the group's first window of time is over.
      kept: { columns in
        let last = columns[0].count - 1
        return last + 1 - max(try start(columns[0], last, isClosed: isClosed) - 1, 0)
      }
    ) { results, columns in
      let row = results.count
      guard row > 0, try start(columns[0], row, isClosed: false) > 0 else { return nil }
      let first = try start(columns[0], row - 1, isClosed: isClosed)
      return .vector(results.slice(first, row - first))
    }
  }
}
