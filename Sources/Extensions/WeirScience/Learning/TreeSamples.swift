import WeirAnalytics
import WeirTables

/// Training samples for trees, with each feature divided into a few bins.
package struct TreeSamples: Sendable {
  package let features: DenseMatrix
  /// The target numbers, or class numbers.
  package let targets: [Double]
  /// 0 for a regression.
  package let classCount: Int
  /// For each feature the ascending borders between its bins.
  let borders: [[Double]]
  /// The bin of each sample, feature after feature.
  let bins: [UInt16]

  package static let binsMax = 65_536

  package init(_ features: DenseMatrix, _ targets: [Double], classCount: Int, binCount: Int) throws {
    self.features = features
    self.targets = targets
    self.classCount = classCount
    var borders: [[Double]] = []
    var bins: [UInt16] = []
    bins.reserveCapacity(features.values.count)
    for index in 0..<features.columns {
      let column = features.column(index)
      let own = try TreeSamples.borders(column, binCount)
      borders.append(own)
      try Interruption.check()
      for value in column { bins.append(UInt16(TreeSamples.bin(value, own))) }
    }
    self.borders = borders
    self.bins = bins
  }

  /// Halfway between the values that are there; of many values between those that cut them into equal parts.
  private static func borders(_ values: ArraySlice<Double>, _ binCount: Int) throws -> [Double] {
    let sorted = try values.sortedRows { $0 < $1 }
    var distinct: [Double] = []
    for value in sorted where distinct.last != value { distinct.append(value) }
    if distinct.count <= binCount { return zip(distinct, distinct.dropFirst()).map { $0 / 2 + $1 / 2 } }
    var borders: [Double] = []
    for part in 1..<binCount {
      let place = sorted.count * part / binCount
      let (low, high) = (sorted[place - 1], sorted[place])
      let border = low / 2 + high / 2
      if border < sorted[sorted.count - 1], borders.last.map({ $0 < border }) ?? true { borders.append(border) }
    }
    return borders
  }

  private static func bin(_ value: Double, _ borders: [Double]) -> Int {
    var (low, high) = (0, borders.count)
    while low < high {
      let middle = (low + high) / 2
      if value <= borders[middle] { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
