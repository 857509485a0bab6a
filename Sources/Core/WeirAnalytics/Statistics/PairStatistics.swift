import CKernels
import WeirHost
import WeirTables

/// Statistics of two columns that need all values at once. Rows with a null are skipped; null when too few rows are
/// left.
package struct ValuePairs {
  package private(set) var x: [Double] = []
  package private(set) var y: [Double] = []
  /// Working memory, which the rows of array vectors share.
  private var order: [Int] = []
  private var spare: [Double] = []

  /// - Throws: `.shape` when the columns differ in length, `.type` when one is not numeric.
  package init(_ left: Vector, _ right: Vector) throws {
    guard left.count == right.count else {
      throw KernelError.shape("the vectors differ in length: \(left.count) and \(right.count)")
    }
    try load(try Numbers.doubles(left), try Numbers.doubles(right), 0..<left.count)
  }

  private init() {}

  /// Returns a statistic of each row of two array vectors, as DOUBLE.
  /// - Precondition: both have the same offsets.
  package static func measure(
    _ left: ArrayVector, _ right: ArrayVector, _ statistic: (inout ValuePairs) throws -> Double
  ) throws -> Vector {
    let offsets: [Int] = left.offsets
    precondition(offsets == right.offsets, "the rows have equal lengths")
    let (lefts, rights) = (try Numbers.doubles(left.values), try Numbers.doubles(right.values))
    let result = try FixedVector(.double, count: left.count)
    var pairs = ValuePairs()
    for row in 0..<left.count {
      try pairs.load(lefts, rights, offsets[row]..<offsets[row + 1])
      result.pointer(Double.self)[row] = try statistic(&pairs)
    }
    return result
  }

  private mutating func load(_ lefts: FixedVector, _ rights: FixedVector, _ rows: Range<Int>) throws {
    let (a, b) = (lefts.pointer(Double.self) + rows.lowerBound, rights.pointer(Double.self) + rows.lowerBound)
    x.removeAll(keepingCapacity: true)
    y.removeAll(keepingCapacity: true)
    x.reserveCapacity(rows.count)
    y.reserveCapacity(rows.count)
    try Interruption.inChunks(rows.count) { start, end in
      for row in start..<end where !a[row].isNull && !b[row].isNull {
        x.append(a[row])
        y.append(b[row])
      }
    }
    withExtendedLifetime((lefts, rights)) {}
  }

  package var count: Int { x.count }

  private func sum(_ term: (Double, Double) -> Double) -> Double {
    var sum = 0.0
    for row in x.indices { sum += term(x[row], y[row]) }
    return sum
  }

  package var euclideanDistance: Double { count == 0 ? .null : sum { ($0 - $1) * ($0 - $1) }.squareRoot() }

  /// The sum of the squares of `x`, with `y` as their weights.
  package var weightedSumOfSquares: Double { sum { $0 * $0 * $1 } }

  /// The Tanimoto distance: 1 less the ratio of intersection to union.
  package var tanimotoDistance: Double {
    let shared = sum(*)
    let total = sum { $0 * $0 + $1 * $1 } - shared
    return total == 0 ? .null : 1 - shared / total
  }

  package var cosineSimilarity: Double {
    let norms = sum { x, _ in x * x }.squareRoot() * sum { _, y in y * y }.squareRoot()
    return norms == 0 ? .null : sum(*) / norms
  }

  /// Pearson's correlation; null when a column is constant.
  package var correlation: Double {
    var moments = PairMoments()
    for row in x.indices { moments.add((x[row], y[row])) }
    return moments.correlation
  }

  /// Spearman's rank correlation; equal values get the mean of their ranks. The ranks replace the values.
  package mutating func spearman() throws -> Double {
    try Self.replaceByAverageRanks(&x, spare: &spare)
    try Self.replaceByAverageRanks(&y, spare: &spare)
    return correlation
  }

  private static func replaceByAverageRanks(_ values: inout [Double], spare: inout [Double]) throws {
    guard values.count > RowValues.shortWidthMax else {
      spare.removeAll(keepingCapacity: true)
      for value in values {
        let doubledRank: Int = values.reduce(-1) { $0 &+ ($1 < value ? 2 : $1 == value ? 1 : 0) }
        spare.append(Double(doubledRank) / 2)
      }
      return swap(&values, &spare)
    }
    var options = RankOptions()
    options.ties = .average
    values = try Numbers.array(try RankKernel.rank(try Numbers.vector(values), options))
  }

  /// Kendall's tau-b, which corrects for ties. It overwrites the values.
  package mutating func kendall() -> Double {
    // Sorted by x, each pair that a sort by y exchanges is discordant (Knight, 1966).
    order.removeAll(keepingCapacity: true)
    order += x.indices
    order.sortInline { [x, y] in (x[$0], y[$0]) < (x[$1], y[$1]) }
    spare.removeAll(keepingCapacity: true)
    for row in order { spare.append(y[row]) }
    let tiesX = ValuePairs.tiedPairs(count) { x[order[$0]] == x[order[$1]] }
    let tiesXY = ValuePairs.tiedPairs(count) { x[order[$0]] == x[order[$1]] && spare[$0] == spare[$1] }
    let discordant = ValuePairs.sortCountingExchanges(&spare, merged: &y)
    let tiesY = ValuePairs.tiedPairs(count) { spare[$0] == spare[$1] }
    let pairs = Double(count) * Double(count - 1) / 2
    let untied = (pairs - tiesX) * (pairs - tiesY)
    return untied == 0 ? .null : (pairs - tiesX - tiesY + tiesXY - 2 * discordant) / untied.squareRoot()
  }

  /// The pairs of equal elements in a sorted sequence.
  private static func tiedPairs(_ count: Int, _ areEqual: (Int, Int) -> Bool) -> Double {
    var (pairs, equalBefore) = (0.0, 0.0)
    for row in 0..<count {
      equalBefore = row > 0 && areEqual(row - 1, row) ? equalBefore + 1 : 0
      pairs += equalBefore
    }
    return pairs
  }

  /// Merge sort.
  /// - Parameter merged: working memory of the same length.
  /// - Returns: the pairs that stood in the wrong order.
  private static func sortCountingExchanges(_ values: inout [Double], merged: inout [Double]) -> Double {
    var exchanges = 0.0
    var width = 1
    while width < values.count {
      for start in stride(from: 0, to: values.count, by: 2 * width) {
        let (middle, end) = (min(start + width, values.count), min(start + 2 * width, values.count))
        var (left, right) = (start, middle)
        for place in start..<end {
          if left < middle, right == end || values[left] <= values[right] {
            merged[place] = values[left]
            left += 1
          } else {
            merged[place] = values[right]
            right += 1
            exchanges += Double(middle - left)
          }
        }
      }
      swap(&values, &merged)
      width *= 2
    }
    return exchanges
  }
}

package enum Association {
  /// Mutual information in nats, for each range of rows. A null equals no value, not even another null.
  /// - Parameter offsets: the start of each range, and the end of the last.
  /// - Precondition: the vectors have equal length.
  package static func mutualInformation(_ left: Vector, _ right: Vector, offsets: [Int]) throws -> [Double] {
    precondition(left.count == right.count, "the vectors have equal length")
    let x = try distinctIds(left)
    let y = try distinctIds(right)
    let joint = try ElementPositions.firstEqualRows(x, y)
    var entropy = Entropy(idCount: left.count)
    return try (0..<offsets.count - 1).mapRows { range -> Double in
      let rows: Range<Int> = offsets[range]..<offsets[range + 1]
      return rows.isEmpty ? .null : entropy.of(x[rows]) + entropy.of(y[rows]) - entropy.of(joint[rows])
    }
  }

  /// Returns the index of the first element with the same text for each element, and its own index for a null.
  private static func distinctIds(_ vector: Vector) throws -> [Int] {
    var keys = vector
    if vector.storage == .double {
      // The bits tell 0 from -0, as the texts do. Swapped bytes hash well, also for whole numbers.
      keys = try FixedVector(.long, count: vector.count)
      let (source, target) = (vector.pointer(Int64.self), keys.pointer(Int64.self))
      for row in 0..<vector.count { target[row] = source[row].byteSwapped }
    } else if vector.storage.isNested || [.float, .void, .complex, .point].contains(vector.type) {
      keys = try StringVector.written(count: vector.count) { row, text in
        if !vector.isNull(at: row) { text += (vector.text(at: row) + ".").utf8 }
      }
    }
    var ids = try ElementPositions.firstEqualRows(keys)
    // An empty string that is not null has the bytes of a null.
    var firstEmpty: Int?
    for row in ids.indices where vector.isNull(at: ids[row]) || vector.isNull(at: row) {
      if !vector.isNull(at: row) { firstEmpty = firstEmpty ?? row }
      ids[row] = vector.isNull(at: row) ? row : firstEmpty ?? row
    }
    return ids
  }

  /// Computes the entropies of lists of ids in one working memory.
  private struct Entropy {
    /// By id; all zero between two lists.
    private var tallies: [Int]
    private var counts: [Int] = []

    init(idCount: Int) { tallies = [Int](repeating: 0, count: idCount) }

    mutating func of(_ ids: ArraySlice<Int>) -> Double {
      for id in ids { tallies[id] += 1 }
      counts.removeAll(keepingCapacity: true)
      for id in ids where tallies[id] > 0 {
        counts.append(tallies[id])
        tallies[id] = 0
      }
      // Sorted, so that the last digits do not depend on the order of the rows.
      counts.sort()
      let total = Double(ids.count)
      return counts.reduce(0) { entropy, count in
        let share = Double(count) / total
        return entropy - share * log(share)
      }
    }
  }

  /// The weighted covariance, corrected for the estimated mean; null below two rows.
  package static func weightedCovariance(_ left: Vector, _ right: Vector, weights: Vector) throws -> Double {
    guard left.count == right.count, left.count == weights.count else {
      throw KernelError.shape("the vectors differ in length")
    }
    let (lefts, rights, weightValues) = (
      try Numbers.doubles(left), try Numbers.doubles(right), try Numbers.doubles(weights)
    )
    // The pointers below do not keep the vectors: an optimised build would let go of them at their last use.
    defer { withExtendedLifetime((lefts, rights, weightValues)) {} }
    let (x, y, w) = (lefts.pointer(Double.self), rights.pointer(Double.self), weightValues.pointer(Double.self))
    let rows = try (0..<left.count).filterRows { !x[$0].isNull && !y[$0].isNull && !w[$0].isNull }
    let total = rows.reduce(0) { $0 + w[$1] }
    guard total != 0, rows.count > 1 else { return .null }
    let meanX = rows.reduce(0) { $0 + w[$1] * x[$1] } / total
    let meanY = rows.reduce(0) { $0 + w[$1] * y[$1] } / total
    let covariance = rows.reduce(0) { $0 + w[$1] * (x[$1] - meanX) * (y[$1] - meanY) } / total
    return covariance * Double(rows.count) / Double(rows.count - 1)
  }

  /// The autocorrelation at `lag`, about the mean of the whole series.
  package static func autocorrelation(_ values: [Double], lag: Int) -> Double {
    guard lag >= 0, lag < values.count, let (origin, shift) = values.centre else { return .null }
    func distance(_ value: Double) -> Double { value - origin - shift }
    let scatter = values.reduce(0.0) { $0 + distance($1) * distance($1) }
    guard scatter > 0 else { return .null }
    var products = 0.0
    for row in 0..<(values.count - lag) { products += distance(values[row]) * distance(values[row + lag]) }
    return products / scatter
  }
}
