import CKernels
import WeirAnalytics
import WeirHost
import WeirTables

/// K nearest neighbours by exhaustive search.
package struct NearestNeighbours: Sendable {
  /// A column per sample.
  private let samples: DenseMatrix
  private let count: Int
  /// Of the Minkowski distance.
  private let power: Double

  /// - Parameter samples: a row per sample.
  package init(_ samples: DenseMatrix, count: Int, power: Double) {
    (self.samples, self.count, self.power) = (samples.transposed, count, power)
  }

  /// For each row of `points` the result of `body` for its neighbours, nearest first.
  package func answers(_ points: DenseMatrix, threads: any Threads, _ body: ([Int]) -> Double) throws -> [Double] {
    let points = points.transposed
    let answers = UnsafeMutableBufferPointer<Double>.allocate(capacity: points.columns)
    answers.initialize(repeating: .null)
    defer { answers.deallocate() }
    threads.perform(count: points.columns) { point in
      if !StopFlag.isRaised { answers[point] = body(neighbours(points, point)) }
    }
    try Interruption.check()
    return Array(answers)
  }

  private func neighbours(_ points: DenseMatrix, _ point: Int) -> [Int] {
    var found: [(distance: Double, sample: Int)] = []
    for sample in 0..<samples.columns {
      let distance = distance(points, point, sample)
      if found.count == count, let last = found.last, distance >= last.distance { continue }
      let place = found.firstIndex { distance < $0.distance } ?? found.count
      found.insert((distance, sample), at: place)
      if found.count > count { found.removeLast() }
    }
    return found.map(\.sample)
  }

  /// To the power of `power`, which changes no order.
  private func distance(_ points: DenseMatrix, _ point: Int, _ sample: Int) -> Double {
    var sum = 0.0
    for index in 0..<samples.rows {
      let difference = abs(points[index, point] - samples[index, sample])
      sum += power == 2 ? difference * difference : power == 1 ? difference : pow(difference, power)
    }
    return sum
  }
}
