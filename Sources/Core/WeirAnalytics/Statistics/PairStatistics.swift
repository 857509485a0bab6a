import CKernels
import WeirHost
import WeirTables

/// Statistics of two columns that need all values at once. Rows with a null are skipped; null when too few rows are
/// left.
package struct ValuePairs {
  package private(set) var x: [Double] = []
  package private(set) var y: [Double] = []

  /// - Throws: `.shape` when the columns differ in length, `.type` when one is not numeric.
  package init(_ left: Vector, _ right: Vector) throws {
    guard left.count == right.count else {
      throw KernelError.shape("the vectors differ in length: \(left.count) and \(right.count)")
    }
    let lefts = try Numbers.doubles(left)
    let rights = try Numbers.doubles(right)
    let (a, b) = (lefts.pointer(Double.self), rights.pointer(Double.self))
    x.reserveCapacity(left.count)
    y.reserveCapacity(left.count)
    try Interruption.inChunks(left.count) { start, end in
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

  /// Spearman's rank correlation; equal values get the mean of their ranks.
  package func spearman() throws -> Double {
    var ranks = self
    ranks.x = try Self.averageRanks(x)
    ranks.y = try Self.averageRanks(y)
    return ranks.correlation
  }

  private static func averageRanks(_ values: [Double]) throws -> [Double] {
    guard values.count > RowValues.shortWidthMax else {
      return values.map { value in
        Double(values.reduce(-1) { $0 &+ ($1 < value ? 2 : $1 == value ? 1 : 0) }) / 2
      }
    }
    var options = RankOptions()
    options.ties = .average
    return try Numbers.array(try RankKernel.rank(try Numbers.vector(values), options))
  }

  /// Kendall's tau-b, which corrects for ties.
  package var kendall: Double {
    // Sorted by x, each pair that a sort by y exchanges is discordant (Knight, 1966).
    let order = x.indices.sortedInline { (x[$0], y[$0]) < (x[$1], y[$1]) }
    var sorted = order.map { y[$0] }
    let tiesX = ValuePairs.tiedPairs(count) { x[order[$0]] == x[order[$1]] }
    let tiesXY = ValuePairs.tiedPairs(count) { x[order[$0]] == x[order[$1]] && y[order[$0]] == y[order[$1]] }
    let discordant = ValuePairs.sortCountingExchanges(&sorted)
    let tiesY = ValuePairs.tiedPairs(count) { sorted[$0] == sorted[$1] }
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
  /// - Returns: the pairs that stood in the wrong order.
  private static func sortCountingExchanges(_ values: inout [Double]) -> Double {
    var exchanges = 0.0
    var merged = values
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
  /// Mutual information in nats. A null equals no value, not even another null.
  package static func mutualInformation(_ left: Vector, _ right: Vector) throws -> Double {
    guard left.count == right.count else {
      throw KernelError.shape("the vectors differ in length: \(left.count) and \(right.count)")
    }
    guard left.count > 0 else { return .null }
    let x = try distinctIds(left)
    let y = try distinctIds(right)
    return entropy(x) + entropy(y) - entropy(try ElementPositions.firstEqualRows(x, y))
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

  /// - Parameter ids: row indices.
  private static func entropy(_ ids: [Int]) -> Double {
    var counts = [Int](repeating: 0, count: ids.count)
    for id in ids { counts[id] += 1 }
    counts.removeAll { $0 == 0 }
    // Sorted, so that the last digits do not depend on the order of the rows.
    counts.sort()
    let total = Double(ids.count)
    return counts.reduce(0) { entropy, count in
      let share = Double(count) / total
      return entropy - share * log(share)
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
