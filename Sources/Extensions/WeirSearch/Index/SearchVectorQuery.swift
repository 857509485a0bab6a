import WeirHost
import WeirTables

/// A search for the nearest vectors: `[category#]vector;vector…[&n=count][&sf=score]`. It scans all rows of a shard.
struct SearchVectorQuery: Sendable {
  struct Probe: Sendable {
    let vector: [Float]
    /// The term of the category that rows need; nil for all rows.
    let category: [UInt8]?
    /// The rows of that category in one shard, once the query is resolved.
    var rows: SearchPostings?
  }

  /// The number of the index in the schema.
  let index: Int
  private let settings: SearchVectorIndex
  private(set) var probes: [Probe] = []
  /// The rows that a shard gives for each vector.
  private(set) var count = 100
  /// Rows with a worse score are left out.
  private var threshold: Float?

  private static let probesMax = 1000
  private static let blockRows = 8192

  init(_ text: TextBytes, index: Int, _ settings: SearchVectorIndex, hasCategories: Bool) throws {
    (self.index, self.settings) = (index, settings)
    let parts = text.split(separator: UInt8(ascii: "&"))
    for option in parts.dropFirst() { try set(String(decoding: option, as: UTF8.self)) }
    var category: [UInt8]?
    for written in parts.first?.split(separator: UInt8(ascii: ";")) ?? [] {
      let mark = written.firstIndex(of: UInt8(ascii: "#"))
      if let mark { category = Array(written[..<mark]) }
      let numbers = TextBytes(rebasing: written[(mark.map { $0 + 1 } ?? written.startIndex)...])
      var vector = [Float](repeating: 0, count: settings.dimension)
      guard settings.parse(numbers, into: &vector) else { throw SearchFailure(settings.refusal(of: numbers)) }
      guard hasCategories || category == nil else { throw SearchFailure("the vector index has no category column") }
      probes.append(Probe(vector: vector, category: category))
    }
    guard (1...Self.probesMax).contains(probes.count) else {
      throw SearchFailure("a search has 1 to \(Self.probesMax) vectors")
    }
  }

  private mutating func set(_ option: String) throws {
    let parts = option.split(separator: "=", maxSplits: 1).map(\.withoutOuterSpace)
    if parts.first == "n", let number = parts.last.flatMap({ UInt32($0) }) {
      count = Int(number)
    } else if parts.first == "sf", let number = parts.last.flatMap({ Float($0) }) {
      threshold = number
    } else if parts.first != "search_params" {
      throw SearchFailure("the options of a vector search are n=COUNT, sf=SCORE and search_params, not \(option.cited)")
    }
  }

  func resolved(by categories: SearchInvertedIndex?) -> SearchVectorQuery {
    var query = self
    for (number, probe) in probes.enumerated() {
      query.probes[number].rows = probe.category?.withUnsafeBufferPointer { categories?.postings(of: $0) ?? [] }
    }
    return query
  }

  // MARK: Scanning

  /// A row and its cost: the distance, or the negated inner product. An earlier row wins a tie.
  private typealias Candidate = (cost: Float, row: Int)

  /// The nearest live rows of each probe, ascending.
  /// - Parameter vectors: the numbers of all rows. A row without a vector has NaNs.
  func nearest(among vectors: Vector, isLive: [Bool], threads: any Threads) throws -> SearchPostings {
    let limit = threshold.map { settings.isInnerProduct ? -$0 : $0 } ?? .infinity
    var found: Set<Int> = []
    for probe in probes where count > 0 {
      let total = probe.rows?.count ?? isLive.count
      var blocks = [[Candidate]](repeating: [], count: (total + Self.blockRows - 1) / Self.blockRows)
      try blocks.withUnsafeMutableBufferPointer { buffer in
        let blocks = buffer
        try threads.forEachParallel(blocks.count) { block in
          try Interruption.check()
          let range = block * Self.blockRows..<min(total, (block + 1) * Self.blockRows)
          blocks[block] = scan(range, for: probe, vectors.pointer(Float.self), isLive, limit: limit)
        }
      }
      found.formUnion(blocks.joined().sortedInline(by: <).prefix(count).map(\.row))
    }
    return withExtendedLifetime(vectors) { found.sorted().map { UInt64($0) << 32 } }
  }

  /// At least the `count` best candidates in a range of the probe's rows.
  private func scan(
    _ range: Range<Int>, for probe: Probe, _ numbers: UnsafePointer<Float>, _ isLive: [Bool], limit: Float
  ) -> [Candidate] {
    var (best, limit, last) = ([Candidate](), limit, -1)
    for position in range {
      let row = probe.rows.map { Int($0[position] >> 32) } ?? position
      guard isLive[row], row != last else { continue }
      last = row
      let cost = cost(of: numbers + row * settings.dimension, probe.vector)
      guard cost <= limit else { continue }
      best.append((cost, row))
      guard best.count >= 2 * count + 16 else { continue }
      best = Array(best.sortedInline(by: <).prefix(count))
      limit = best[count - 1].cost
    }
    return best
  }

  /// The score of each row for the nearest probe; 0 for a row without a vector.
  func scores(of rows: [Int], among vectors: Vector) throws -> Vector {
    let result = try FixedVector(.double, count: rows.count)
    for (position, row) in rows.enumerated() {
      try Interruption.check(atRow: position)
      let best =
        probes.map { cost(of: vectors.pointer(Float.self) + row * settings.dimension, $0.vector) }.min() ?? .nan
      // The double with the digits of the float, as for FLOAT columns.
      result.pointer(Double.self)[position] =
        best.isNaN ? 0 : Double("\(settings.isInnerProduct ? 0 - best : best)") ?? 0
    }
    return withExtendedLifetime(vectors) { result }
  }

  /// Sixteen sums run side by side, in an order that does not depend on the processor.
  @inline(__always)
  private func cost(of row: UnsafePointer<Float>, _ probe: UnsafePointer<Float>) -> Float {
    let (dimension, isInnerProduct) = (settings.dimension, settings.isInnerProduct)
    var (sums, index) = (SIMD16<Float>(), 0)
    while index &+ 16 <= dimension {
      let left = UnsafeRawPointer(row + index).loadUnaligned(as: SIMD16<Float>.self)
      let right = UnsafeRawPointer(probe + index).loadUnaligned(as: SIMD16<Float>.self)
      sums += isInnerProduct ? left * right : (left - right) * (left - right)
      index &+= 16
    }
    let half = sums.lowHalf + sums.highHalf
    var sum = (half.lowHalf + half.highHalf).sum()
    for rest in index..<dimension {
      sum += isInnerProduct ? row[rest] * probe[rest] : (row[rest] - probe[rest]) * (row[rest] - probe[rest])
    }
    return isInnerProduct ? -sum : sum
  }
}
