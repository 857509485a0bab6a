/// Finds the inserts that follow the rows of their own table, but may be late for a final session or gap.
///
/// The rows of other tables close such windows. In one batch with those rows the insert would not be late, so it has to
/// be a step of its own.
final class LaggingTables {
  /// A row lags if it is before `latest`, and its table has no row from `activeFrom` on. All times are stored times.
  struct Test {
    var latest = Int64.min
    var activeFrom = Int64.min

    func holds(for time: Int64, after lastTime: Int64) -> Bool { time < latest && lastTime < activeFrom }
  }

  private let streams: [SeriesStream]
  /// The latest time of the rows that the streams may not have been given yet.
  private var latestNoted: Int64

  /// Returns nil if no stream has sessions or gaps. A trigger takes each statement by itself.
  init?(_ readers: [SeriesStream], after old: LaggingTables?) {
    latestNoted = old?.latestNoted ?? .min
    streams = readers.filter { stream in
      guard let query = (stream.core as? WindowStreamCore)?.query else { return false }
      if case .session = query.program.rule { return true }
      return query.fill != nil
    }
    if streams.isEmpty { return nil }
  }

  func note(_ time: Int64) { latestNoted = max(latestNoted, time) }

  /// - Parameter firstRegular: the result of `StreamNetwork.firstRegularTime`.
  func test(firstRegular: Int64, _ precision: TimePrecision) -> Test {
    var test = Test(latest: latestNoted)
    for stream in streams { test.latest = max(test.latest, stream.core.windows?.latest.map(precision.stored) ?? .min) }
    for stream in streams {
      // A row lies in an expired gap only if its table has been silent since before that.
      let isFilled = stream.core.windows?.query.fill != nil
      let gap = precision.stored(min(stream.core.reach, precision.ticksMax))
      test.activeFrom = max(test.activeFrom, isFilled ? firstRegular : test.latest.clampedDifference(gap))
    }
    return test
  }
}
