import WeirTables

/// How many neighbours before a row are less (or greater), without a gap.
private struct LeadLength: WholeState {
  private struct Leader: BitwiseCopyable {
    let value: Double
    /// The rows directly before it that it passed.
    let length: Int32
  }

  private let isTop: Bool
  /// The rows that no later one has passed.
  private var leaders: [Leader] = []

  init(isTop: Bool) { self.isTop = isTop }

  mutating func step(_ value: Double) -> Int32 {
    guard value.hasValue else {
      leaders.removeAll()
      return .null
    }
    var length: Int32 = 0
    while let last = leaders.last, isTop ? last.value < value : last.value > value {
      length &+= last.length &+ 1
      leaders.removeLast()
    }
    leaders.append(Leader(value: value, length: length))
    return length
  }

  func encode(into encoder: inout StateEncoder) { encoder.add(contentsOf: leaders) }
  mutating func decode(from decoder: inout StateDecoder) throws { leaders = try decoder.elements() }
}

/// The greatest fall from a peak so far, as a share of the peak or as a difference.
private struct Drawdown: WholeState, BitwiseCopyable {
  let isRatio: Bool
  private var peak = -Double.infinity
  private var worst = Double.null

  init(isRatio: Bool) { self.isRatio = isRatio }

  mutating func step(_ value: Double) -> Double {
    guard value.hasValue else { return worst }
    peak = max(peak, value)
    let fall = isRatio ? (peak - value) / peak : peak - value
    if worst.isNull || fall > worst { worst = fall }
    return worst
  }
}

extension RunningFunction {
  /// How many neighbours before a row are less, or greater with `isTop` false, without a gap; null for a null. INT.
  package static func leadLengths(isTop: Bool, like column: Vector) throws -> RunningFunction {
    try states(
      of: LeadLength(isTop: isTop), common: (), like: [column], type: .int,
      convert: { try WindowDoubles.converted($0) },
      rows: { WindowDoubles($0) })
  }

  /// The greatest fall of a column from a peak before it; nulls do not count.
  package static func drawdown(isRatio: Bool, like column: Vector) throws -> RunningFunction {
    try .column(Drawdown(isRatio: isRatio), like: [column])
  }
}
