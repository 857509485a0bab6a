import CKernels

/// Sums over two columns about their first pair. Covariance, correlation and regression follow from them; see
/// `SecondMoment`.
package struct PairMoments: AggregateState {
  package init() {}

  /// The moments of columns whose origins have been subtracted.
  package init(count: Int, sums: (Double, Double), squares: (Double, Double), products: Double) {
    self.count = Double(count)
    (sumX, sumY) = sums
    (squaresX, squaresY) = squares
    self.products = products
  }

  var count = 0.0
  var originX = 0.0
  var originY = 0.0
  var sumX = 0.0
  var sumY = 0.0
  var squaresX = 0.0
  var squaresY = 0.0
  var products = 0.0

  @inline(__always)
  package mutating func add(_ value: (x: Double, y: Double)) {
    if count == 0 { (originX, originY) = (value.x, value.y) }
    let x = value.x - originX
    let y = value.y - originY
    count += 1
    sumX += x
    sumY += y
    squaresX += x * x
    squaresY += y * y
    products += x * y
  }

  mutating func merge(_ later: PairMoments) {
    guard later.count > 0 else { return }
    guard count > 0 else {
      self = later
      return
    }
    let x = later.originX - originX
    let y = later.originY - originY
    squaresX += later.squaresX + 2 * x * later.sumX + x * x * later.count
    squaresY += later.squaresY + 2 * y * later.sumY + y * y * later.count
    products += later.products + x * later.sumY + y * later.sumX + x * y * later.count
    sumX += later.sumX + x * later.count
    sumY += later.sumY + y * later.count
    count += later.count
  }

  private var scatterX: Double { max(0, squaresX - sumX * sumX / count) }
  private var scatterY: Double { max(0, squaresY - sumY * sumY / count) }
  private var scatterXY: Double { products - sumX * sumY / count }

  package var covariance: Double { count < 2 ? .null : (scatterXY / (count - 1)).orNull }
  var populationCovariance: Double { count < 1 ? .null : (scatterXY / count).orNull }

  /// Null when a variance is below 10^-12, which is taken as zero.
  package var correlation: Double {
    guard count >= 2, scatterX / (count - 1) >= 1e-12, scatterY / (count - 1) >= 1e-12 else { return .null }
    return scatterXY / (scatterX.squareRoot() * scatterY.squareRoot())
  }

  /// The slope of the regression of the first column on the second.
  var slope: Double {
    guard count >= 2, scatterY > 0 else { return .null }
    return (scatterXY / scatterY).orNull
  }
}

/// Sums weighted by the second column.
struct WeightedSum: AggregateState {
  var products = 0.0
  var weights = 0.0
  var count = 0

  @inline(__always)
  mutating func add(_ value: (x: Double, y: Double)) {
    products += value.x * value.y
    weights += value.y
    count &+= 1
  }

  @inline(__always)
  mutating func merge(_ later: WeightedSum) {
    products += later.products
    weights += later.weights
    count &+= later.count
  }
}

/// The sums from which the distances of two columns follow.
struct PairDistances: AggregateState {
  var products = 0.0
  var squares = 0.0
  var squaredDifferences = 0.0
  var count = 0

  @inline(__always)
  mutating func add(_ value: (x: Double, y: Double)) {
    products += value.x * value.y
    squares += value.x * value.x + value.y * value.y
    squaredDifferences += (value.x - value.y) * (value.x - value.y)
    count &+= 1
  }

  @inline(__always)
  mutating func merge(_ later: PairDistances) {
    products += later.products
    squares += later.squares
    squaredDifferences += later.squaredDifferences
    count += later.count
  }
}

extension Aggregate {
  package static let euclideanDistance = ofPairs(PairDistances.self) {
    $0.count == 0 ? .null : $0.squaredDifferences.squareRoot()
  }
  /// 1 less the ratio of intersection to union.
  package static let tanimotoDistance = ofPairs(PairDistances.self) {
    $0.squares == $0.products ? .null : 1 - $0.products / ($0.squares - $0.products)
  }
  package static let covariance = ofPairs(PairMoments.self) { $0.covariance }
  package static let populationCovariance = ofPairs(PairMoments.self) { $0.populationCovariance }
  package static let correlation = ofPairs(PairMoments.self) { $0.correlation }
  /// The slope of a regression of the first column on the second.
  package static let slope = ofPairs(PairMoments.self) { $0.slope }
  package static let weightedSum = ofPairs(WeightedSum.self) { $0.count == 0 ? .null : $0.products }
  /// The sum of the second column over rows where the first has a value.
  package static let weights = ofPairs(WeightedSum.self) { $0.count == 0 ? .null : $0.weights }
  package static let weightedAverage = ofPairs(WeightedSum.self) {
    $0.count == 0 || $0.weights == 0 ? .null : $0.products / $0.weights
  }
}
