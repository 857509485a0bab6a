import WeirHost

/// The first key of the last row that a top-n query shows so far. Later rows that sort after it are left out.
///
///     let bound = try SortBound(column, at: lastRow, isDescending: true, keepsTies: false)
///     let rows = try bound.candidates(nextColumn)
package struct SortBound {
  private let bound: Vector
  private let isDescending: Bool
  private let keepsTies: Bool

  /// - Parameter keepsTies: whether further keys decide among equal values. Otherwise the earlier row comes first.
  package init(_ column: Vector, at row: Int, isDescending: Bool, keepsTies: Bool) throws {
    bound = try column.emptyLike(capacity: 1)
    try bound.append(contentsOf: column.slice(row, 1))
    self.isDescending = isDescending
    self.keepsTies = keepsTies
  }

  /// A bound for the first `count` rows of a key, from a sample. The sample has that many rows that reach the bound,
  /// so the whole key has them too.
  /// - Returns: nil when the bound would keep more than half of the sample.
  package static func sampled(first count: Int, of key: SortKey) throws -> SortBound? {
    let rows = key.vector.count
    // At this size the sample has about as many rows as its bound keeps.
    let size = Int((Double(rows) * Double(count)).squareRoot())
    guard count > 0, size >= 8 * count, hasOrder(key.vector) else { return nil }
    let sample = try key.vector.sample(size)
    let sampleKey = SortKey(sample, descending: key.descending, nullsFirst: key.nullsFirst)
    let last = try SortKernel.firstRows(count, keys: [sampleKey])[count - 1]
    let bound = try SortBound(sample, at: last, isDescending: key.descending, keepsTies: true)
    return try 2 * (bound.candidates(sample)?.count ?? size) <= size ? bound : nil
  }

  private static func hasOrder(_ values: Vector) -> Bool {
    let type = values.type
    return !values.storage.isNested && (type.isLiteral || type.isTemporal || type.isNumeric && !type.isDecimal)
  }

  /// The rows that can be in the result; nil for all. Nulls are always among them.
  package func candidates(_ values: Vector, _ threads: any Threads = SerialThreads()) throws -> [Int]? {
    guard bound.type == values.type, Self.hasOrder(values), Self.hasOrder(bound), !bound.isNull(at: 0) else {
      return nil
    }
    if values.type.isLiteral { return try candidates(ofTexts: values, threads) }
    let limit = try OrderKey.column(of: bound).cell(at: 0).rawInteger
    guard limit != .null else { return nil }
    return try Self.joining(values.count, threads) { [keepsTies, isDescending] rows in
      let codes = try OrderKey.column(of: values.slice(rows.lowerBound, rows.count))
      let own = codes.pointer(Int64.self)
      return withExtendedLifetime(codes) {
        Self.positions(rows) { row in
          let code = own[row &- rows.lowerBound]
          return code == .null || (code == limit ? keepsTies : (code > limit) == isDescending) ? 1 : 0
        }
      }
    }
  }

  private func candidates(ofTexts values: Vector, _ threads: any Threads) throws -> [Int]? {
    guard let last = try bound.cast(to: values.type == .symbol ? .string : values.type) as? StringVector else {
      return nil
    }
    defer { withExtendedLifetime(last) {} }
    let (limit, sign, orderMax) = (last.bytes(at: 0), isDescending ? -1 : 1, keepsTies ? 0 : -1)
    @inline(__always) func passes(_ own: TextBytes) -> Int8 {
      own.isEmpty || ByteOrder.order(own, limit) &* sign <= orderMax ? 1 : 0
    }
    if let encoded = try values.encoded(searches: false, threads),
      let texts = try encoded.values.cast(to: .string) as? StringVector
    {
      let codes = encoded.codes.pointer(Int32.self)
      defer { withExtendedLifetime(encoded) {} }
      return try (0..<texts.count).map { passes(texts.bytes(at: $0)) }.withUnsafeBufferPointer { passing in
        try Self.joining(values.count, threads) { Self.positions($0) { passing[Int(codes[$0])] } }
      }
    }
    guard let strings = values as? StringVector else { return nil }
    return try Self.joining(values.count, threads) { rows in
      Self.positions(rows) { row in
        strings.prefetch(after: row)
        return passes(strings.bytes(at: row))
      }
    }
  }

  /// The positions that `find` gives for each morsel of the rows, in their order.
  private static func joining(
    _ count: Int, _ threads: any Threads, _ find: (Range<Int>) throws -> [Int]
  ) throws -> [Int] {
    let size = Reduction.morselRows
    let found = try threads.mapParallel((count + size - 1) / size) { morsel in
      try Interruption.check()
      return try find(morsel * size..<min((morsel + 1) * size, count))
    }
    return found.reduce(into: []) { $0 += $1 }
  }

  /// - Parameter passes: gives 1 for a row that is kept, and 0 for the others.
  @inline(__always) private static func positions(_ rows: Range<Int>, where passes: (Int) -> Int8) -> [Int] {
    var positions: [Int] = []
    withUnsafeTemporaryAllocation(of: Int.self, capacity: blockRows) { found in
      for first in stride(from: rows.lowerBound, to: rows.upperBound, by: blockRows) {
        // Each row is written, and kept by counting it: a branch would be mispredicted for many rows.
        var kept = 0
        for row in first..<min(first + blockRows, rows.upperBound) {
          found[kept] = row
          kept &+= Int(passes(row))
        }
        positions += UnsafeBufferPointer(start: found.baseAddress, count: kept)
      }
    }
    return positions
  }

  private static var blockRows: Int { 128 }
}
