import WeirAnalytics
import WeirRuntime
import WeirTables

/// Reads the window of a moving function.
enum WindowArguments {
  /// The sum over windows, by the rules of the calling code.
  static func sum(_ call: borrowing Call) -> WindowFunction {
    call.session.legacy.narrowsDecimalSums ? WindowStatistics.narrowSum : WindowStatistics.sum
  }

  /// The extent of a moving window over the rows of argument `data`: a number of rows, or over row labels a length of
  /// time.
  static func moving(_ call: borrowing Call, data: Int, window: Int, minPeriods: Int) throws -> WindowExtent {
    let least = try minimum(call, minPeriods)
    guard call.has(window) else { throw KernelError.arguments("\(call.name): the argument `window` is missing") }
    if let labels = indexLabels(call, data) { return .from(try starts(call, window, labels), minPeriods: least) }
    guard call[window].isScalar, call[window].elementType != .duration else {
      let timed: String = call.session.function(named: "t" + call.name) == nil ? "tmoving" : "t" + call.name
      let hint: String = "for a window of time, use `\(timed)`, which also takes the column of times"
      throw call.expected(
        window, "a number of rows (a DURATION needs an indexed series or matrix)",
        hint: call[window].elementType == .duration ? hint : nil)
    }
    let length = try call.int(window)
    guard length > 0 else { throw call.invalid(window, "must be greater than 0") }
    return .rows(length, minPeriods: least, threads: call.session.host.threads)
  }

  private static func starts(_ call: borrowing Call, _ window: Int, _ labels: Vector) throws -> [Int] {
    guard call[window].isScalar, !call[window].isNull else { throw call.expected(window, "a number or a DURATION") }
    try call.checkSpan(window, of: .vector(labels))
    return try TimeSpan.windowStarts(labels, span: call[window])
  }

  static func minimum(_ call: borrowing Call, _ index: Int) throws -> Int? {
    guard call.has(index), !call[index].isNull else { return nil }
    let least = try call.int(index)
    guard least > 0 else { throw call.invalid(index, "must be greater than 0") }
    return least
  }

  /// The labels along which the windows of an indexed series or matrix are measured.
  private static func indexLabels(_ call: borrowing Call, _ data: Int) -> Vector? {
    guard let matrix = call[data].matrix, matrix.isIndexed, let labels = matrix.rowLabels else { return nil }
    return labels.type.isTemporal || labels.type.isIntegerLike ? labels : nil
  }

  /// The extent of a window of time: `T`, then the data, then the window.
  static func time(_ call: borrowing Call, times: Int = 0, window: Int) throws -> WindowExtent {
    let labels = try call.vectorOrScalar(times)
    guard labels.rowType.isTemporal || labels.rowType.isIntegerLike else {
      throw call.expected(times, "times or integers in ascending order")
    }
    return .from(try starts(call, window, labels))
  }

  /// The length of a window along the times in the first argument.
  static func length(_ call: borrowing Call, _ window: Int) throws -> TimeLength {
    try call.checkSpan(window, of: call[0])
    return try TimeLength(call[window])
  }
}

extension Builtin {
  /// A function of one column over a window of rows: `name(X, window, [minPeriods])`.
  @inline(never)
  static func moving(_ name: String, _ function: WindowFunction) -> Builtin {
    moving("\(name)(X, window, [minPeriods])", minPeriods: 2) { _ in function }
  }

  @inline(never)
  static func moving(_ name: String, _ kernel: @escaping WindowFunction.Whole) -> Builtin {
    moving(name, WindowFunction(ofWindow: kernel))
  }

  /// The same with other parameters behind the column.
  /// - Parameters:
  ///   - isNumeric: columns of a table that are no numbers stay as they are.
  ///   - function: reads the options of the call.
  static func moving(
    _ signature: String, window: Int = 1, minPeriods: Int, isNumeric: Bool = true,
    extent: @escaping @Sendable (borrowing Call, WindowExtent) throws -> WindowExtent = { $1 },
    options function: @escaping @Sendable (borrowing Call) throws -> WindowFunction
  ) -> Builtin {
    Builtin(
      signature, isConcurrent: true,
      running: RunningForm(columns: 0..<1) { call in
        let extent = try extent(call, try WindowArguments.moving(call, data: 0, window: window, minPeriods: minPeriods))
        return try function(call).running([try call.vector(0)], RunningExtent(extent))
      }
    ) { call in
      let extent = try extent(call, try WindowArguments.moving(call, data: 0, window: window, minPeriods: minPeriods))
      let function = try function(call)
      return try SeriesForms.each(call, 0, numericOnly: isNumeric) { .vector(try function($0, extent)) }
    }
  }

  /// A function of two columns over a window of rows: `name(X, Y, window, [minPeriods])`.
  @inline(never)
  static func movingPair(_ signature: String, _ function: WindowPairFunction) -> Builtin {
    Builtin(
      signature, isConcurrent: true,
      running: RunningForm(columns: 0..<2) { call in
        let extent = try WindowArguments.moving(call, data: 1, window: 2, minPeriods: 3)
        return try function.running([try call.vector(0), try call.vector(1)], RunningExtent(extent))
      }
    ) { call in
      let extent = try WindowArguments.moving(call, data: call[0].matrix == nil ? 1 : 0, window: 2, minPeriods: 3)
      return try SeriesForms.eachPair(call, 0, 1) { .vector(try function($0, $1, extent)) }
    }
  }

  /// A function of one column over a window of time: `name(T, X, window)`.
  @inline(never)
  static func timed(_ name: String, _ function: WindowFunction) -> Builtin {
    timed("\(name)(T, X, window)") { _ in function }
  }

  @inline(never)
  static func timed(_ name: String, _ kernel: @escaping WindowFunction.Whole) -> Builtin {
    timed(name, WindowFunction(ofWindow: kernel))
  }

  /// The same with other parameters behind the column.
  /// - Parameters:
  ///   - isNumeric: columns of a table that are no numbers stay as they are.
  ///   - function: reads the options of the call.
  @inline(never)
  static func timed(
    _ signature: String, window: Int = 2, isNumeric: Bool = true,
    options function: @escaping @Sendable (borrowing Call) throws -> WindowFunction
  ) -> Builtin {
    Builtin(
      signature, isConcurrent: true,
      running: RunningForm(columns: 0..<2) { call in
        try function(call).running(
          [try call.vector(0), try call.vector(1)], RunningExtent(try WindowArguments.length(call, window)))
      }
    ) { call in
      let extent = try WindowArguments.time(call, window: window)
      let function = try function(call)
      return try SeriesForms.each(call, 1, numericOnly: isNumeric) {
        .vector(try function(try checked(call, $0), extent))
      }
    }
  }

  /// A function of two columns over a window of time: `name(T, X, Y, window)`.
  @inline(never)
  static func timedPair(_ signature: String, _ function: WindowPairFunction) -> Builtin {
    Builtin(
      signature, isConcurrent: true,
      running: RunningForm(columns: 0..<3) { call in
        try function.running(
          try (0..<3).map { try call.vector($0) }, RunningExtent(try WindowArguments.length(call, 3)))
      }
    ) { call in
      let extent = try WindowArguments.time(call, window: 3)
      return try SeriesForms.eachPair(call, 1, 2) { .vector(try function(try checked(call, $0), $1, extent)) }
    }
  }

  /// The column, which must be as long as the times are.
  static func checked(_ call: borrowing Call, _ column: Vector) throws -> Vector {
    guard column.count == RowSelection.count(call[0]) else {
      throw KernelError.shape("\(call.name): `T` has \(RowSelection.count(call[0])) elements, the data \(column.count)")
    }
    return column
  }

  /// A function of one column over all rows so far: `name(X)`.
  @inline(never)
  static func cumulative(_ name: String, _ function: WindowFunction) -> Builtin {
    cumulative("\(name)(X)") { _ in function }
  }

  /// The same with other parameters behind the column.
  /// - Parameters:
  ///   - isNumeric: columns of a table that are no numbers stay as they are.
  ///   - function: reads the options of the call.
  @inline(never)
  static func cumulative(
    _ signature: String, isNumeric: Bool = true,
    options function: @escaping @Sendable (borrowing Call) throws -> WindowFunction
  ) -> Builtin {
    Builtin(
      signature, isConcurrent: true,
      running: RunningForm(columns: 0..<1) { call in
        try function(call).running([try call.vector(0)], RunningExtent(.cumulative()))
      }
    ) { call in
      let function = try function(call)
      return try SeriesForms.each(call, 0, numericOnly: isNumeric) {
        .vector(try function($0, .cumulative(call.session.host.threads)))
      }
    }
  }

  /// A function of two columns over all rows so far.
  @inline(never)
  static func cumulativePair(_ signature: String, _ function: WindowPairFunction) -> Builtin {
    Builtin(
      signature, isConcurrent: true,
      running: RunningForm(columns: 0..<2) { call in
        try function.running([try call.vector(0), try call.vector(1)], RunningExtent(.cumulative()))
      }
    ) { call in
      try SeriesForms.eachPair(call, 0, 1) { .vector(try function($0, $1, .cumulative(call.session.host.threads))) }
    }
  }
}
