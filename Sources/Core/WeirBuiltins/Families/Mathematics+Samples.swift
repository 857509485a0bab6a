import WeirAnalytics
import WeirRuntime
import WeirTables

// Samples: histograms, winsorizing, regression with weights.
extension StandardCatalog {
  static let samples: [Builtin] = [
    Builtin("histogram(X, [bins=10], [range], [density=false], [weights])") { call in try histogram(call) },
    Builtin("winsorize(X, limit, [inclusive=true], [nanPolicy='upper'])", isConcurrent: true) { call in
      .vector(try winsorized(call))
    }.onRows(.combining),
    Builtin("winsorize!(mutable X, limit, [inclusive=true], [nanPolicy='upper'])") { call in
      call.arguments[0] = .vector(try winsorized(call))
      return call[0].copy()
    },
    Builtin("wslr(Y, X, W, [mse=false])", isAggregate: true) { call in try weightedRegression(call) }
      .folding(columns: 3) { call in .weightedRegression(withError: try call.bool(3, default: false)) },
    Builtin("zscore(X)", axis: .vector, isConcurrent: true) { call in
      let values = try numbers(call, 0)
      let known = values.filter { !$0.isNull }
      let (origin, shift) = known.centre ?? (0, 0)
      func distance(_ value: Double) -> Double { value - origin - shift }
      let deviation = (known.reduce(0.0) { $0 + distance($1) * distance($1) } / Double(known.count - 1)).squareRoot()
      return .vector(
        try FixedVector.ofDoubles(values.map { $0.isNull || deviation == 0 ? .nan : distance($0) / deviation }))
    },
  ]

  private static func histogram(_ call: borrowing Call) throws -> Cell {
    let values = try numbers(call, 0)
    let known = values.filter { !$0.isNull }
    guard let low = known.min(), let high = known.max() else { throw call.invalid(0, "must contain a number") }
    var range = low...high
    if call.has(2), !call[2].isVoid {
      let ends =
        try call[2].pair.map { pair in try (0..<2).map { try pair.elements.cell(at: $0).asDouble() } }
        ?? numbers(call, 2)
      guard ends.count == 2, ends[0] <= ends[1] else { throw call.invalid(2, "must be a pair in ascending order") }
      range = ends[0]...ends[1]
    }
    let weights = call.has(4) && !call[4].isVoid ? try numbers(call, 4) : nil
    if let weights, weights.count != values.count { throw call.invalid(4, "must have \(values.count) elements") }
    let result = Histogram(
      values, edges: try edges(call, range), range: range, weights: weights, isDensity: try call.bool(3, default: false)
    )
    let answer = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
    try answer.set(.string("H"), .vector(try FixedVector.ofDoubles(result.heights)))
    try answer.set(.string("edges"), .vector(try FixedVector.ofDoubles(result.edges)))
    return .dictionary(answer)
  }

  private static func edges(_ call: borrowing Call, _ range: ClosedRange<Double>) throws -> [Double] {
    if call.has(1), call[1].vector != nil {
      let edges = try numbers(call, 1)
      guard edges.count > 1, zip(edges, edges.dropFirst()).allSatisfy({ $0 < $1 }) else {
        throw call.invalid(1, "must ascend strictly")
      }
      return edges
    }
    let count = try call.int(1, default: 10)
    guard count > 0, count <= 1 << 24 else { throw call.invalid(1, "must be a positive number of bins") }
    let isPoint = range.lowerBound == range.upperBound
    return Histogram.edges(isPoint ? (range.lowerBound - 0.5)...(range.upperBound + 0.5) : range, count: count)
  }

  private static func winsorized(_ call: borrowing Call) throws -> Vector {
    let vector = try call.vector(0)
    guard vector.rowType.isNumeric || vector.rowType.isDecimal else { throw call.expected(0, "a vector of numbers") }
    let limits = try numbers(call, 1)
    guard limits.count == 1 || limits.count == 2, limits.allSatisfy({ $0 >= 0 && $0 <= 1 }) else {
      throw call.invalid(1, "must be one or two shares from 0 to 1")
    }
    let inclusive = call.has(2) && !call[2].isVoid ? try numbers(call, 2).map { $0 != 0 } : [true]
    guard inclusive.count == 1 || inclusive.count == 2 else { throw call.invalid(2, "must be one or two BOOLs") }
    guard let policy = Winsorizing.NullPolicy(rawValue: try call.string(3, default: "upper")) else {
      throw call.invalid(3, "must be \"upper\", \"lower\", \"raise\" or \"omit\"")
    }
    return try Winsorizing.winsorize(
      vector, limits: (limits[0], limits[limits.count - 1]), truncates: (inclusive[0], inclusive[inclusive.count - 1]),
      nulls: policy)
  }

  private static func weightedRegression(_ call: borrowing Call) throws -> Cell {
    let (ys, xs, ws) = (try numbers(call, 0), try numbers(call, 1), try numbers(call, 2))
    guard ys.count == xs.count, xs.count == ws.count else {
      throw KernelError.shape("wslr: `Y`, `X` and `W` must be of equal length")
    }
    let rows = ys.indices.filter { !ys[$0].isNull && !xs[$0].isNull && !ws[$0].isNull }
    let total = rows.reduce(0) { $0 + ws[$1] }
    let meanX = rows.reduce(0) { $0 + ws[$1] * xs[$1] } / total
    let meanY = rows.reduce(0) { $0 + ws[$1] * ys[$1] } / total
    let slope =
      rows.reduce(0) { $0 + ws[$1] * (xs[$1] - meanX) * (ys[$1] - meanY) }
      / rows.reduce(0) { $0 + ws[$1] * (xs[$1] - meanX) * (xs[$1] - meanX) }
    let intercept = meanY - slope * meanX
    let result = AnyVector(capacity: 3)
    for value in [intercept, slope] { result.push(.double(value.isFinite ? value : .null)) }
    if try call.bool(3, default: false) {
      let errors = rows.reduce(0.0) {
        $0 + ws[$1] * (ys[$1] - intercept - slope * xs[$1]) * (ys[$1] - intercept - slope * xs[$1])
      }
      let mean = errors / Double(rows.count - 2)
      result.push(.double(mean.isFinite ? mean : .null))
    }
    return .vector(result)
  }
}
