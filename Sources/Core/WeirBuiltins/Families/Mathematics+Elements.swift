import WeirAnalytics
import WeirRuntime
import WeirTables

// Elements of a vector beside one another.
extension StandardCatalog {
  static let markedElements: [Builtin] = [
    Builtin("mask(X, Y)") { call in
      let type = call[0].elementType
      return try Conditional.select(call[1], .null(type == .any ? .void : type, scale: call[0].scale), call[0])
    }.takingRowByRow(0...1),
    Builtin("isDuplicated(X, [keep=FIRST])", isConcurrent: true) { call in
      let vector = try call.vector(0)
      let columns =
        (vector as? AnyVector).map { tuple in (0..<tuple.count).compactMap { tuple.cell(at: $0).vector } } ?? [vector]
      guard (vector as? AnyVector).map({ $0.count == columns.count }) ?? true, !columns.isEmpty,
        columns.allSatisfy({ $0.count == columns[0].count })
      else {
        throw call.expected(0, "a vector or a tuple of vectors of equal length")
      }
      // The search keeps several numbers for each row, and more for several columns.
      try BufferPool.checkRoom(rows: columns[0].count, columns: 1, bytesEach: columns.count > 1 ? 128 : 48)
      return .vector(try ElementPositions.isDuplicated(columns, try keep(call), call.session.host.threads))
    }.onRows(.combining),
    Builtin("valueChanged(X, [mode='prev'])", axis: .vector) { call in
      guard let mode = ElementPositions.Neighbour(rawValue: try call.string(1, default: "prev")) else {
        throw call.invalid(1, "must be \"prev\", \"next\", \"either\" or \"both\"")
      }
      return .vector(try ElementPositions.valueChanged(try call.vectorOrScalar(0), mode))
    },
    Builtin(
      alongRows: "topRange(X)", axis: .vector,
      running: RunningForm(columns: 0..<1) { call in
        try .leadLengths(isTop: true, like: try call.vectorOrScalar(0))
      }),
    Builtin(
      alongRows: "lowRange(X)", axis: .vector,
      running: RunningForm(columns: 0..<1) { call in
        try .leadLengths(isTop: false, like: try call.vectorOrScalar(0))
      }),
    Builtin("lowerBound(X, Y)") { call in try lowerBound(call) }.takingRowByRow(1),
    Builtin("bucketCount(vector, dataRange, bucketNum, [includeOutbound=false])") { call in try bucketCount(call) },
    Builtin("countNanInf(X, [includeNull=false])", axis: .aggregate) { call in
      let values = try numbers(call, 0)
      let nulls = try call.bool(1, default: false)
      return .int(values.count { $0.isNaN || $0.isInfinite || nulls && $0.isNull })
    }.merging(by: .again("countNanInf(X, option)", "int(sum(part))", option: "false")),
    Builtin("hashBucket(X, buckets)", rowwiseFrom: 1) { call in
      let buckets = try call.int(1)
      guard buckets > 0, buckets <= Int(Int32.max) else { throw call.invalid(1, "must be positive") }
      return try OperatorKernel.mapElements(call[0], call.name) { try hashed($0, among: buckets) }
    },
  ]

  /// FIRST, LAST or NONE, as the constant or its name.
  private static func keep(_ call: borrowing Call) throws -> ElementPositions.Keep {
    guard call.has(1), !call[1].isVoid else { return .first }
    switch call[1].stringValue?.uppercased() ?? call[1].function?.name.uppercased() ?? call[1].text.uppercased() {
    case "FIRST", "0": return .first
    case "LAST", "1": return .last
    case "NONE", "2": return .none
    default: throw call.invalid(1, "must be FIRST, LAST or NONE")
    }
  }

  private static func lowerBound(_ call: borrowing Call) throws -> Cell {
    if let series = call[0].matrix, series.isIndexed, let labels = series.rowLabels {
      let keys = try call.vectorOrScalar(1)
      let places = try ElementPositions.lowerBound(labels, keys)
      let rows = try (0..<places.count).mapRows { Int(places.pointer(Int32.self)[$0]) }
      let values = try series.values.gather(
        (0..<series.columns).flatMap { column in rows.map { $0 < series.rows ? column * series.rows + $0 : -1 } })
      let result = try MatrixObject(
        values: values, rows: rows.count, columns: series.columns, rowLabels: keys, columnLabels: series.columnLabels)
      result.isIndexed = true
      return .matrix(result)
    }
    let sorted = try call.vector(0)
    guard sorted.storage != .array else { throw call.expected(0, "a vector of scalars") }
    try call.checkSorted(sorted)
    if call[1].isScalar { return try ElementPositions.lowerBound(sorted, try call.vectorOrScalar(1)).cell(at: 0) }
    return try OperatorKernel.mapElements(call[1], call.name) { try ElementPositions.lowerBound(sorted, $0) }
  }

  private static func bucketCount(_ call: borrowing Call) throws -> Cell {
    let vector = try call.vector(0)
    guard let range = call[1].pair?.elements else { throw call.expected(1, "a pair") }
    let ends = (try range.cell(at: 0).asDouble(), try range.cell(at: 1).asDouble())
    let count = try call.int(2)
    guard count > 0, count <= 1 << 24 else { throw call.invalid(2, "must be positive") }
    guard ends.0 < ends.1 else { throw call.invalid(1, "must ascend") }
    var counts = Array(repeating: 0, count: count + 2)
    for row in 0..<vector.count where !vector.isNull(at: row) {
      let value = try vector.cell(at: row).asDouble()
      let bucket =
        value < ends.0 ? 0 : value >= ends.1 ? count + 1 : Int((value - ends.0) / (ends.1 - ends.0) * Double(count)) + 1
      counts[min(bucket, count + 1)] += 1
    }
    let shown = try call.bool(3, default: false) ? counts[...] : counts[1...count]
    let result = try Vector.empty(.int, capacity: shown.count)
    for count in shown { try result.append(.int(count)) }
    return .vector(result)
  }

  private static func hashed(_ vector: Vector, among buckets: Int) throws -> Vector {
    let result = try FixedVector(.int, count: vector.count)
    for row in 0..<vector.count {
      try Interruption.check(atRow: row)
      let bucket = BucketHash.current.bucket(of: row, in: vector, among: buckets)
      result.pointer(Int32.self)[row] = Int32(truncatingIfNeeded: bucket)
    }
    return result
  }
}
