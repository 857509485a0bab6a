import WeirAnalytics
import WeirHost
import WeirTables

/// K-means clustering.
///
/// - Source: Lloyd, "Least squares quantization in PCM" (1982).
package struct KMeans: Sendable {
  /// A column per group.
  private var columns: DenseMatrix
  /// The cluster number of each point.
  package private(set) var labels: [Int]

  /// The cluster centres, one per row.
  package var centers: DenseMatrix { columns.transposed }

  /// - Parameters:
  ///   - points: a row per point.
  ///   - centers: initial centres, a row per cluster.
  package init(_ points: DenseMatrix, centers: DenseMatrix, roundsMax: Int) throws {
    let points = points.transposed
    columns = centers.transposed
    labels = KMeans.nearest(points, columns).labels
    for _ in 0..<roundsMax {
      try Interruption.check()
      moveCenters(points)
      let next = KMeans.nearest(points, columns).labels
      if next == labels { break }
      labels = next
    }
  }

  /// The number of the nearest centre for each row of `points`.
  package static func labels(of points: DenseMatrix, centers: DenseMatrix) -> [Int] {
    nearest(points.transposed, centers.transposed).labels
  }

  /// - Parameters: a column per point, and per center.
  private static func nearest(_ points: DenseMatrix, _ centers: DenseMatrix) -> (labels: [Int], squares: [Double]) {
    var labels = [Int](repeating: 0, count: points.columns)
    var squares = [Double](repeating: .infinity, count: points.columns)
    let size = points.rows
    points.values.withUnsafeBufferPointer { points in
      centers.values.withUnsafeBufferPointer { values in
        for point in labels.indices where !StopFlag.isRaised {
          for center in 0..<centers.columns {
            var square = 0.0
            for index in 0..<size {
              let difference = points[point &* size &+ index] - values[center &* size &+ index]
              square += difference * difference
            }
            if square < squares[point] { (squares[point], labels[point]) = (square, center) }
          }
        }
      }
    }
    return (labels, squares)
  }

  /// Puts each center into the middle of its points; one without points goes to the point that is farthest from its own
  /// center.
  private mutating func moveCenters(_ points: DenseMatrix) {
    var sums = DenseMatrix(zeros: columns.rows, columns.columns)
    var counts = [Int](repeating: 0, count: columns.columns)
    for (point, label) in labels.enumerated() {
      counts[label] += 1
      for index in 0..<points.rows { sums[index, label] += points[index, point] }
    }
    var distances = counts.contains(0) ? KMeans.nearest(points, columns).squares : []
    for center in counts.indices {
      if counts[center] > 0 {
        for index in 0..<points.rows { columns[index, center] = sums[index, center] / Double(counts[center]) }
      } else if let farthest = distances.indices.max(by: { distances[$0] < distances[$1] }) {
        for index in 0..<points.rows { columns[index, center] = points[index, farthest] }
        distances[farthest] = 0
      }
    }
  }

  // MARK: Centers to begin with

  /// Chooses distinct random points as initial centres.
  package static func randomCenters(_ points: DenseMatrix, count: Int, _ random: inout SeededRandom) -> DenseMatrix {
    var rows = Array(0..<points.rows)
    for place in 0..<count { rows.swapAt(place, place + Int(random.next(below: UInt64(rows.count - place)))) }
    return points.rows(rows.prefix(count))
  }

  /// Chooses initial centres at random, with a preference for points far from those already chosen.
  ///
  /// - Source: Arthur and Vassilvitskii, "k-means++: the advantages of careful seeding" (2007).
  package static func spreadCenters(_ points: DenseMatrix, count: Int, _ random: inout SeededRandom) -> DenseMatrix {
    var rows = [Int(random.next(below: UInt64(points.rows)))]
    let all = points.transposed
    while rows.count < count, !StopFlag.isRaised {
      let squares = nearest(all, points.rows(rows[...]).transposed).squares
      var rest = random.nextUnit() * squares.reduce(0, +)
      rows.append(
        squares.firstIndex { square in
          rest -= square
          return rest < 0 && square > 0
        } ?? Int(random.next(below: UInt64(points.rows))))
    }
    return points.rows(rows[...])
  }
}

extension DenseMatrix {
  /// Some rows, in the order of `chosen`.
  package func rows(_ chosen: ArraySlice<Int>) -> DenseMatrix {
    var result = DenseMatrix(zeros: chosen.count, columns)
    for column in 0..<columns { for (place, row) in chosen.enumerated() { result[place, column] = self[row, column] } }
    return result
  }
}
