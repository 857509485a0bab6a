import WeirAnalytics
import WeirRuntime
import WeirTables

// Functions over the first rows of each window, sorted by another column: m- by rows, tm- by time, cum- over all rows
// so far.
extension StandardCatalog {
  static let topNWindows: [Builtin] = [topNMoving, topNTimed, topNCumulative].flatMap { $0 }

  /// The aggregates of the three series, each with the middle of its name.
  private static let ofOne: [TopNEntry] = [
    TopNEntry("sum", .sum),
    TopNEntry("avg", .average),
    TopNEntry("std", .standardDeviation),
    TopNEntry("stdp", .populationDeviation),
    TopNEntry("var", .variance),
    TopNEntry("varp", .populationVariance),
  ]

  private static let ofTwo: [TopNEntry] = [
    TopNEntry("corr", .correlation),
    TopNEntry("covar", .covariance),
    TopNEntry("covarp", .populationCovariance),
    TopNEntry("wsum", .weightedSum),
    TopNEntry("beta", .slope),
  ]

  private static let topNMoving: [Builtin] =
    ofOne.map {
      $0.builtin(
        "m\($0.name)TopN", "X, S, window, top, [ascending=true], [tiesMethod='oldest']", .oldest,
        TopNCall(columns: 1, sorting: 1, options: 4))
    }
    + ofTwo.map {
      $0.builtin(
        "m\($0.name)TopN", "X, Y, S, window, top, [ascending=true], [tiesMethod='oldest']", .oldest,
        TopNCall(columns: 2, sorting: 2, options: 5))
    }
    + shapes("m", "X, S, window, top", TopNCall(columns: 1, sorting: 1, options: 5))
    + [
      TopNCall(columns: 1, sorting: 1, window: 3, options: 6).builtin(
        "mpercentileTopN(X, S, percent, window, top, [interpolation='linear'], [ascending=true], [tiesMethod='oldest'])",
        .oldest
      ) { call in
        let percent = try call.double(2)
        guard percent >= 0, percent <= 100 else { throw call.invalid(2, "must lie between 0 and 100") }
        return .quantile(percent / 100, try call.choice(5, default: .linear))
      }
    ]

  private static let topNTimed: [Builtin] =
    ofOne.map {
      $0.builtin(
        "tm\($0.name)TopN", "T, X, S, window, top, [ascending=true], [tiesMethod='latest']", .latest,
        TopNCall(first: 1, columns: 1, sorting: 2, options: 5))
    }
    + ofTwo.map {
      $0.builtin(
        "tm\($0.name)TopN", "T, X, Y, S, window, top, [ascending=true], [tiesMethod='latest']", .latest,
        TopNCall(first: 1, columns: 2, sorting: 3, options: 6))
    }
    + shapes("tm", "T, X, S, window, top", TopNCall(first: 1, columns: 1, sorting: 2, options: 6))

  private static let topNCumulative: [Builtin] =
    ofOne.map {
      $0.builtin(
        "cum\($0.name)TopN", "X, S, top, [ascending=true], [tiesMethod='latest']", .latest,
        TopNCall(columns: 1, sorting: 1, window: nil, options: 3))
    }
    + ofTwo.map {
      $0.builtin(
        "cum\($0.name)TopN", "X, Y, S, top, [ascending=true], [tiesMethod='latest']", .latest,
        TopNCall(columns: 2, sorting: 2, window: nil, options: 4))
    }
    + shapes("cum", "X, S, top", TopNCall(columns: 1, sorting: 1, window: nil, options: 4))

  /// Skewness and kurtosis, which take `biased` before the other options.
  private static func shapes(_ series: String, _ parameters: String, _ shape: TopNCall) -> [Builtin] {
    let signature = "(\(parameters), [biased=true], [ascending=true], [tiesMethod='latest'])"
    return [
      shape.builtin("\(series)skewTopN\(signature)", .latest) { call in
        .skewness(isBiased: try call.bool(shape.options - 1, default: true))
      },
      shape.builtin("\(series)kurtosisTopN\(signature)", .latest) { call in
        .kurtosis(isBiased: try call.bool(shape.options - 1, default: true))
      },
    ]
  }
}

/// One aggregate of the family.
private struct TopNEntry {
  let name: String
  let aggregate: TopNAggregate

  init(_ name: String, _ aggregate: TopNAggregate) {
    self.name = name
    self.aggregate = aggregate
  }

  func builtin(_ name: String, _ parameters: String, _ ties: TopNTies, _ shape: TopNCall) -> Builtin {
    shape.builtin("\(name)(\(parameters))", ties) { [aggregate] _ in aggregate }
  }
}

/// Where the parameters of a function of this family stand.
struct TopNCall: Sendable {
  /// The data columns: `columns` of them from `first`; before them, when `first` is 1, the times.
  let first: Int
  let columns: Int
  let sorting: Int
  /// Nil for all rows so far.
  let window: Int?
  let top: Int
  /// `ascending`, and behind it the ties method.
  let options: Int

  /// - Parameters: `window` stands behind the sorting column unless it is said to be elsewhere.
  init(first: Int = 0, columns: Int, sorting: Int, options: Int) {
    self.init(first: first, columns: columns, sorting: sorting, window: sorting + 1, options: options)
  }

  init(first: Int = 0, columns: Int, sorting: Int, window: Int?, options: Int) {
    self.first = first
    self.columns = columns
    self.sorting = sorting
    self.window = window
    top = (window ?? sorting) + 1
    self.options = options
  }

  /// - Parameter aggregate: gives the aggregate of the selected rows, from the arguments of the call.
  func builtin(
    _ signature: String, _ ties: TopNTies, _ aggregate: @escaping @Sendable (borrowing Call) throws -> TopNAggregate
  ) -> Builtin {
    Builtin(
      signature,
      running: RunningForm(columns: 0..<(sorting + 1)) { call in
        try self.running(call, try self.kernel(call, ties, try aggregate(call)))
      }
    ) { call in try self.run(call, try self.kernel(call, ties, try aggregate(call))) }
  }

  private func kernel(_ call: borrowing Call, _ defaultTies: TopNTies, _ aggregate: TopNAggregate) throws -> TopNKernel
  {
    let staysDouble = call.session.legacy.narrowsDecimalSums && call[first].elementType.isDecimal
    return TopNKernel(
      isCumulative: window == nil, ascending: try call.bool(options, default: true), size: try size(call),
      ties: try call.choice(options + 1, default: defaultTies),
      aggregate, isSum: call.name.hasSuffix("sumTopN") && columns == 1 && !staysDouble)
  }

  private func run(_ call: borrowing Call, _ kernel: TopNKernel) throws -> Cell {
    let extent = try extent(call)
    return try TopNColumns(call, data: first..<(first + columns), sorting: sorting).map { columns, sorting in
      if first == 1 { _ = try Builtin.checked(call, columns[0]) }
      return try kernel.run(columns, sorting: sorting, extent)
    }
  }

  private func running(_ call: borrowing Call, _ kernel: TopNKernel) throws -> RunningFunction {
    guard let window else { return try kernel.running(nil) }
    return try kernel.running(
      first == 1 ? RunningExtent(try WindowArguments.length(call, window)) : RunningExtent(try extent(call)))
  }

  private func size(_ call: borrowing Call) throws -> TopNSize {
    if call.has(top), call[top].elementType.isFloating {
      let share = try call.double(top)
      if share > 0, share < 1 { return .share(share) }
    }
    let rows = try call.int(top)
    guard rows >= 1 else { throw call.invalid(top, "must be at least 1, or a share between 0 and 1") }
    return .rows(rows)
  }

  private func extent(_ call: borrowing Call) throws -> WindowExtent {
    guard let window else { return .cumulative() }
    if first == 1 { return try WindowArguments.time(call, window: window) }
    let length = try call.int(window)
    guard length >= 1 else { throw call.invalid(window, "must be at least 1") }
    return .rows(length)
  }
}

/// The data and sorting arguments of a call column by column: those of matrices and tables, with a vector beside each.
private struct TopNColumns: ~Copyable {
  private let call: Call
  private let data: Range<Int>
  private let sorting: Int

  init(_ call: borrowing Call, data: Range<Int>, sorting: Int) throws {
    self.call = Call(call, arguments: call.arguments)
    self.data = data
    self.sorting = sorting
    guard call.has(sorting) else { throw KernelError.arguments("\(call.name): the sorting column is missing") }
  }

  private var indices: [Int] { Array(data) + [sorting] }

  func map(_ body: ([Vector], Vector) throws -> Vector) throws -> Cell {
    for index in indices {
      if let matrix = call[index].matrix {
        let columns = AnyVector(vectors: try results(matrix.columns, body))
        return try ResultAssembly.matrix(ofColumns: columns, like: matrix)
      }
      if let table = call[index].table {
        return .table(try NonKeyColumns(table).map { column, _ in try result(column, body) })
      }
    }
    if let tuple = call[data.lowerBound].tuple,
      (0..<tuple.count).contains(where: { index in tuple.withCell(index) { $0.form == .vector } })
    {
      return .vector(AnyVector(vectors: try results(tuple.count, body)))
    }
    return .vector(try body(try data.map { try call.vectorOrScalar($0) }, try call.vectorOrScalar(sorting)))
  }

  private func results(_ count: Int, _ body: ([Vector], Vector) throws -> Vector) throws -> [Vector] {
    try (0..<count).map { try result($0, body) }
  }

  private func result(_ column: Int, _ body: ([Vector], Vector) throws -> Vector) throws -> Vector {
    let first = try part(data.lowerBound, column)
    // A column that is not numeric stays unchanged.
    guard Numbers.canRead(first) else { return first }
    return try body(try data.map { try part($0, column) }, try part(sorting, column))
  }

  private func part(_ index: Int, _ column: Int) throws -> Vector {
    if let matrix = call[index].matrix {
      guard column < matrix.columns || matrix.columns == 1 else {
        throw KernelError.shape("\(call.name): the matrices differ in shape")
      }
      return matrix.column(min(column, matrix.columns - 1))
    }
    if let table = call[index].table?.snapshot {
      guard column < table.columns.count else { throw KernelError.shape("\(call.name): the tables differ in shape") }
      return table.columns[column]
    }
    if let tuple = call[index].tuple, column < tuple.count, let vector = tuple.cell(at: column).vector { return vector }
    return try call.vectorOrScalar(index)
  }
}
