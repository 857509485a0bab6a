import WeirAnalytics
import WeirRuntime
import WeirTables

// Order statistics.
extension StandardCatalog {
  static let statisticsQuantiles: [Builtin] = [
    Builtin(
      "med(X)", aliases: ["median"], axis: .aggregate, grouped: Aggregate.median.byGroup,
      windowed: { columns, ranges in
        // As `mmed`, which keeps the values of a window in order.
        guard columns[0].type.isNumeric, let starts = ranges.startsByRow else {
          return try Aggregate.median.byRange(columns, ranges)
        }
        return try WindowOrder.median(columns[0], .from(starts))
      }
    ) { call in try call.aggregate(.median) }.skippingNulls.ignoringOrder,
    quantile("percentile(X, percent, [interpolation='linear'])", of: 100),
    quantile("quantile(X, q, [interpolation='linear'])", of: 1),
    Builtin("quantileSeries(X, q, [interpolation='linear'])") { call in try quantileSeries(call) },
    Builtin("percentileRank(X, score, [method='excel'])", axis: .aggregate) { call in
      let values = try Numbers.present(try call.aggregateColumn(0))
      return .double(Quantiles.percentileRank(values, try call.double(1), try call.choice(2, default: .excel)))
    }.merging(by: .percentileRank),
    Builtin("qcut(X, q, [labels], [dropDuplicates=false])") { call in try quantileCut(call) },
    Builtin("stat(X)", wantsArgumentNames: true) { call in try statistics(call) },
    Builtin("summary(X, [interpolation], [characteristic], [percentile], [precision], [partitionSampling])") { call in
      try Summary.table(call)
    }.with(.volatile),
  ]

  /// - Parameter whole: the second argument that stands for the greatest value.
  @inline(never)
  private static func quantile(_ signature: String, of whole: Double) -> Builtin {
    @Sendable func aggregate(_ call: borrowing Call) throws -> Aggregate {
      .quantile(try fraction(call, 1, of: whole), try call.choice(2, default: .linear))
    }
    return Builtin(signature, axis: .aggregate) { try $0.aggregate(try aggregate($0)) }.grouping { call, grouping in
      guard let column = call[0].vector, column.count == grouping.rowCount, column.type.isNumeric, call[1].isScalar,
        call[2].vector == nil
      else { return nil }
      return try aggregate(call).byGroup([column], grouping)
    }
  }

  private static func fraction(_ call: borrowing Call, _ index: Int, of whole: Double) throws -> Double {
    let value = try call.double(index)
    guard value >= 0, value <= whole else { throw call.invalid(index, "must lie between 0 and \(Int(whole))") }
    return value / whole
  }

  private static func quantileSeries(_ call: borrowing Call) throws -> Cell {
    let present = try Numbers.present(try call.vectorOrScalar(0))
    let fractions = try Numbers.doubles(try call.vectorOrScalar(1))
    let interpolation: Interpolation = try call.choice(2, default: .linear)
    let results = try (0..<fractions.count).mapRows { row in
      let fraction = fractions.pointer(Double.self)[row]
      guard fraction >= 0, fraction <= 1 else { throw call.invalid(1, "must lie between 0 and 1") }
      var values = present
      return Quantiles.quantile(&values, fraction, interpolation)
    }
    return .vector(try Numbers.vector(results))
  }

  private static func quantileCut(_ call: borrowing Call) throws -> Cell {
    let places = try Quantiles.cut(
      try call.vector(0), fractions: try fractions(call), droppingDuplicates: try call.bool(3, default: false))
    if call.has(2), !call[2].isVoid {
      let labels = try call.vector(2)
      guard labels.count == (try fractions(call)).count - 1 else {
        throw call.invalid(2, "must have one element per interval")
      }
      return .vector(try labels.gather(places.map { $0 ?? -1 }))
    }
    let result = try FixedVector(.int, count: places.count)
    for (row, place) in places.enumerated() { result.pointer(Int32.self)[row] = place.map { Int32($0) } ?? .null }
    return .vector(result)
  }

  private static func fractions(_ call: borrowing Call) throws -> [Double] {
    if call[1].isScalar {
      let intervals = try call.int(1)
      guard intervals >= 1, intervals < 1 << 20 else { throw call.invalid(1, "must be a positive number of intervals") }
      return (0...intervals).map { Double($0) / Double(intervals) }
    }
    let bounds = try Numbers.present(try call.vector(1))
    guard bounds.count >= 2, bounds.allSatisfy({ $0 >= 0 && $0 <= 1 }) else {
      throw call.invalid(1, "must be at least two shares between 0 and 1")
    }
    return bounds
  }

  private static func statistics(_ call: borrowing Call) throws -> Cell {
    let values = try call[0].matrix?.values ?? call.vectorOrScalar(0)
    let result = try DictionaryObject(keyType: .string, valueType: .any)
    let threads = call.session.host.threads
    let parts: [(String, Aggregate)] = [
      ("Median", .median), ("Avg", .average), ("Min", .minimum), ("Stdev", .standardDeviation), ("Count", .count),
      ("Size", .size),
    ]
    for (name, aggregate) in parts { try result.set(.string(name), try aggregate.whole([values], threads)) }
    try result.set(.string("Name"), .string(call[0].vector?.label?.text ?? call.argumentName(0) ?? ""))
    try result.set(.string("Max"), try Aggregate.maximum.whole([values], threads))
    return .dictionary(result)
  }
}
