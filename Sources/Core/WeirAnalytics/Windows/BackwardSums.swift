import WeirTables

/// How many elements, from the last one backwards, add up to a limit.
///
/// The rows before which a sum begins are found by their running sums. One that is not below a later one's is never the
/// nearest: those that are left ascend.
private struct BackwardSums: WholeState {
  private struct Start {
    let row: Int
    let sum: Double
  }

  let limit: Double
  private var starts = [Start(row: 0, sum: 0)]
  private var sum = 0.0
  private var rowCount = 0

  init(limit: Double) { self.limit = limit }

  mutating func step(_ value: Double) -> Int32 {
    if value.hasValue { sum += value }
    rowCount += 1
    let count = startCount(upTo: sum - limit)
    let length = count == 0 ? 0 : rowCount - starts[count - 1].row
    while let last = starts.last, last.sum >= sum { starts.removeLast() }
    starts.append(Start(row: rowCount, sum: sum))
    return Int32(truncatingIfNeeded: length)
  }

  /// How many of the ascending sums are at most `bound`.
  private func startCount(upTo bound: Double) -> Int {
    var (low, high) = (0, starts.count)
    while low < high {
      let middle = (low + high) / 2
      if starts[middle].sum <= bound { low = middle + 1 } else { high = middle }
    }
    return low
  }

  func encode(into encoder: inout StateEncoder) {
    encoder.add(sum)
    encoder.add(rowCount)
    encoder.add(contentsOf: starts)
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    sum = try decoder.value()
    rowCount = try decoder.value()
    starts = try decoder.elements()
  }
}

extension RunningFunction {
  /// `sumbars`: 0 where all elements so far add up to less than `limit`.
  package static func backwardSums(limit: Double, like column: Vector) throws -> RunningFunction {
    try states(
      of: BackwardSums(limit: limit), common: (), like: [column], type: .int,
      convert: { try WindowDoubles.converted($0) },
      rows: { WindowDoubles($0) })
  }
}
