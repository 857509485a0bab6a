import WeirAnalytics
import WeirRuntime
import WeirTables

/// `summary(X)`: statistics of the numeric columns of a table, of a partitioned one, or of data sources.
enum Summary {
  static func table(_ call: borrowing Call) throws -> Cell {
    let interpolation: Interpolation = try call.choice(1, default: .linear)
    let characteristics = call.has(2) && !call[2].isVoid ? try call.strings(2) : ["avg", "std"]
    let percents =
      call.has(3) && !call[3].isVoid ? try Numbers.present(try call.vectorOrScalar(3)).sorted() : [25, 50, 75]
    let columns = try numericColumns(call)
    var parts: [(String, Aggregate)] = [
      ("min", .minimum), ("max", .maximum), ("nonNullCount", .count), ("count", .size),
    ]
    if characteristics.contains("avg") { parts.append(("avg", .average)) }
    if characteristics.contains("std") { parts.append(("std", .standardDeviation)) }
    let names = try StringVector(columns.map { $0.0 })
    var results: [Vector] = [names]
    for (name, aggregate) in parts {
      let isCount = name == "nonNullCount" || name == "count"
      let result = try Vector.empty(isCount ? .long : .double)
      for (_, column) in columns { try result.append(try aggregate.whole([column], call.session.threads)) }
      results.append(result)
    }
    results.append(try percentiles(columns.map { $0.1 }, percents, interpolation))
    return .table(try Table(names: ["name"] + parts.map { $0.0 } + ["percentile"], columns: results))
  }

  private static func percentiles(
    _ columns: [Vector], _ percents: [Double], _ interpolation: Interpolation
  ) throws -> Vector {
    let result = try ArrayVector(.double)
    for column in columns {
      let present = try Numbers.present(column)
      let row = percents.map { percent in
        var values = present
        return Quantiles.quantile(&values, percent / 100, interpolation)
      }
      try result.append(.vector(try Numbers.vector(row)))
    }
    return result
  }

  // MARK: Columns

  private static func numericColumns(_ call: borrowing Call) throws -> [(String, Vector)] {
    if let table = call[0].segmentedTable {
      let view = try table.partitions()
      let partitions = try sampled(view.all, call).map { try view.open($0) }
      let shape = view.shape
      return try numericIndices(shape).map { index in
        (shape.names[index], try joined(try partitions.map { try $0.column(index) }, like: shape.columns[index]))
      }
    }
    guard call[0].dataSource == nil, call[0].tuple == nil else { return try columnsOfSources(call) }
    let rows = try call.table(0).snapshot
    return numericIndices(rows).map { (rows.names[$0], rows.columns[$0]) }
  }

  /// - Throws: `.type` for a column that is not numeric.
  private static func columnsOfSources(_ call: borrowing Call) throws -> [(String, Vector)] {
    let parts = try sampled(try DataSourceArguments.sources(call, 0), call).map { source in
      guard let rows = try source.load(in: call.session).table?.snapshot else {
        throw call.expected(0, "data sources of tables")
      }
      return rows
    }
    guard let first = parts.first else { return [] }
    guard numericIndices(first).count == first.columns.count else {
      throw call.invalid(0, "must be data sources with numeric columns only")
    }
    return try first.names.indices.map { index in
      (first.names[index], try joined(parts.map { $0.columns[index] }, like: first.columns[index]))
    }
  }

  private static func numericIndices(_ rows: TableSnapshot) -> [Int] {
    rows.columns.indices.filter { rows.columns[$0].type.isNumeric || rows.columns[$0].type.isDecimal }
  }

  private static func joined(_ parts: [Vector], like column: Vector) throws -> Vector {
    let whole = try column.emptyLike(capacity: parts.reduce(0) { $0 + $1.count })
    for part in parts { try whole.append(contentsOf: part) }
    return whole
  }

  /// The partitions that `partitionSampling` chooses by chance: an integer is their number, another number their part.
  private static func sampled<Part>(_ parts: [Part], _ call: borrowing Call) throws -> [Part] {
    guard call.has(5), !call[5].isVoid, !parts.isEmpty else { return parts }
    let sampling = try call.double(5)
    let isNumber = call[5].elementType.category == .integral
    guard sampling > 0, isNumber || sampling <= 1 else {
      throw call.invalid(5, "must be a number of partitions, or a part of them in (0,1]")
    }
    let count = min(isNumber ? Int(sampling) : max(Int(sampling * Double(parts.count)), 1), parts.count)
    var places = Array(parts.indices)
    for index in 0..<count {
      places.swapAt(index, index + Int(call.session.random.next(below: UInt64(places.count - index))))
    }
    return places.prefix(count).sorted().map { parts[$0] }
  }
}
