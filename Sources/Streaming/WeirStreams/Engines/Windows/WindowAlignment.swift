import WeirTables

/// What the bound of an engine's first window is a multiple of.
/// - Source: DolphinDB function reference, `createTimeSeriesEngine`, table of alignment sizes.
enum WindowAlignment {
  private static let ofMinutesAndSeconds: [Int64] = [2, 3, 5, 10, 15, 20, 30]
  private static let ofManyMinutesAndSeconds: [Int64] = [60, 120, 180, 300, 600, 900, 1200, 1800]
  private static let ofMilliseconds: [Int64] = [
    2, 5, 10, 20, 25, 50, 100, 200, 250, 500, 1000, 2000, 3000, 5000, 10_000, 15_000, 20_000, 30_000,
  ]
  private static let ofMinutesInMilliseconds: [Int64] = [
    60_000, 120_000, 300_000, 600_000, 900_000, 1_200_000, 1_800_000,
  ]
  private static let ofNanoseconds: [Int64] = [2, 5, 10, 20, 25, 50, 100, 200, 250, 500]
  /// From a millisecond to half a minute.
  private static let ofManyNanoseconds: [Int64] = [1, 10, 100, 1000, 2000, 3000, 5000, 10_000, 15_000, 20_000, 30_000]
    .map { $0 * 1_000_000 }

  /// - Parameters:
  ///   - step: in units of `type`.
  ///   - rounds: whether steps of more than a minute are aligned to several minutes.
  static func size(step: Int64, type: ElementType, rounds: Bool) -> Int64 {
    switch type {
    case .minute, .second, .datetime:
      if step <= 30 { return first(ofMinutesAndSeconds, from: step, else: 30) }
      return rounds ? first(ofManyMinutesAndSeconds, from: step, else: 3600) : 60
    case .time, .timestamp:
      if step <= 30_000 { return first(ofMilliseconds, from: step, else: 30_000) }
      return rounds ? first(ofMinutesInMilliseconds, from: step, else: 3_600_000) : 60_000
    case .nanotime, .nanotimestamp:
      if step < 1000 || !rounds { return first(ofNanoseconds, from: step, else: 1000) }
      return first(ofManyNanoseconds, from: step, else: 60_000_000_000)
    default: return 1
    }
  }

  private static func first(_ sizes: [Int64], from step: Int64, else last: Int64) -> Int64 {
    sizes.first { $0 >= step } ?? last
  }
}
