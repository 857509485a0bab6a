import WeirAnalytics
import WeirRuntime
import WeirTables

// Pieces, groups and intervals.
extension StandardCatalog {
  static let splitting: [Builtin] = [
    Builtin("cut(X, positions|size)") { call in try Pieces.cut(call) },
    Builtin("flatten(X)") { call in try Flattening.flattened(call[0]) }.onRows(.moving),
    Builtin("ungroup(X)") { call in .table(Table(try Flattening.ungrouped(try call.table(0).snapshot))) },
    Builtin("segment(X, [segmentOffset=true])", axis: .vector) { call in
      .vector(try Splitting.runs(try call.vectorOrScalar(0), asOffsets: try call.bool(1, default: true)))
    },
    Builtin("digitize(x, bins, [right=false])") { call in
      // Not element by element: the boundaries belong to every value, also where they are a column.
      let (bins, isRight) = (try call.vectorOrScalar(1), try call.bool(2, default: false))
      return try SeriesForms.each(call, 0) { .vector(try Binning.digits($0, bins, right: isRight)) }
    }.takingRowByRow(0),
    Builtin("bucket(vector, dataRange, bucketNum, [includeOutbound=false])", axis: .elementwise) { call in
      try Pieces.bucket(call)
    },
    Builtin("volumeBar(X, interval, [label='seq'])", axis: .vector) { call in try Pieces.volumeBar(call) },
  ]
}

/// Common code of the splitting functions.
enum Pieces {
  static func cut(_ call: borrowing Call) throws -> Cell {
    if call[0].isScalar {
      guard try call.int(1) == 1 else { throw call.invalid(1, "must be 1 for a scalar") }
      let result = AnyVector(capacity: 1)
      result.push(call[0].copy())
      return .vector(result)
    }
    try Selecting.requireRows(call, 0)
    let count = call[0].matrix?.columns ?? RowSelection.count(call[0])
    let isSize = call[1].isScalar
    let pieces =
      isSize
      ? try Splitting.pieces(of: size(call, count), count: count)
      : try Splitting.pieces(at: try call.vector(1), count: count)
    let result = AnyVector(capacity: pieces.count)
    for piece in pieces {
      if let matrix = call[0].matrix {
        result.push(.matrix(try RowSelection.columns(matrix, Array(piece))))
      } else if let vector = call[0].vector, isSize, try call.int(1) == 1 {
        result.push(vector.cell(at: piece.lowerBound))
      } else {
        result.push(try RowSelection.slice(call[0], piece.lowerBound, piece.count))
      }
    }
    return .vector(result)
  }

  private static func size(_ call: borrowing Call, _ count: Int) throws -> Int {
    let size = try call.int(1)
    guard size > 0, size <= max(count, 1) else {
      throw KernelError.value("\(call.name): `size` must be from 1 to the number of rows (\(count)), got \(size)")
    }
    return size
  }

  static func bucket(_ call: borrowing Call) throws -> Cell {
    let values = try call.vectorOrScalar(0)
    guard let pair = call[1].pair else { throw call.expected(1, "a pair") }
    let count = try call.int(2)
    guard count > 0 else { throw call.invalid(2, "must be greater than 0") }
    let bounds = try pair.elements.doubles()
    let (low, high) = (bounds.pointer(Double.self)[0], bounds.pointer(Double.self)[1])
    guard low.hasValue, low.isFinite, high > low else { throw call.invalid(1, "must ascend") }
    if pair.elements.type.isIntegerLike, (high - low).truncatingRemainder(dividingBy: Double(count)) != 0 {
      throw KernelError.value("dataRange must be the mutltiplier of bucketNum.")
    }
    let buckets = try Binning.buckets(
      values, from: low, to: high, count: count, outbound: try call.bool(3, default: false))
    return try SeriesForms.likeArgument(call, buckets)
  }

  static func volumeBar(_ call: borrowing Call) throws -> Cell {
    let values = try call.vectorOrScalar(0)
    let interval = try call.double(1)
    guard interval.hasValue, interval > -.infinity, interval != 0 else { throw call.invalid(1, "must not be 0") }
    guard let label = Binning.VolumeLabel(rawValue: try call.string(2, default: "seq")) else {
      throw call.invalid(2, "must be 'seq', 'left' or 'right'")
    }
    var threshold = interval
    if interval > 0, interval < 1 {
      let numbers = try values.doubles()
      let sum = (0..<numbers.count).reduce(0.0) { sum, row in
        let value = numbers.pointer(Double.self)[row]
        return value.hasValue ? sum + value : sum
      }
      threshold = values.type.isIntegerLike ? (sum * interval).rounded(.down) : sum * interval
    }
    return .vector(try Binning.volumeBars(values, threshold: threshold, label))
  }
}
