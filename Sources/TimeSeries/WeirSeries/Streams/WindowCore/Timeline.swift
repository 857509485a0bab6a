/// The progress of the partitions that share a watermark.
///
/// A stream of the 3.3 syntax has one timeline for all partitions. A trigger has one for each partition.
struct Timeline {
  /// The latest time of any row; `Int64.min` before the first.
  var latest = Int64.min
  /// The latest `safeTick` of the horizons.
  var safeTick = Int64.min
  /// The first tick at which a row leaves all folds valid.
  var foldEnd = Int64.min

  // A trigger derives the other fields from its windows after each step. They are not saved.

  /// No closed window starts later.
  var closedStart = Int64.min
  /// The number of closed windows with that start.
  var closedCount = 0
  /// The index of the first open session, state, event or count window.
  var openPlace = 0
  /// No interval closes until the watermark is after this tick.
  var dueTick = Int64.min
  /// A row at this tick or later lies only in open intervals, also when it is before the watermark.
  var timelyTick = Int64.max
  /// Whether the partition has no event before its next window closes.
  var isSettled = false
  /// Whether the present statement has listed the partition.
  var isListed = false

  /// Windows whose last tick is before the result are closed; nil before the first row.
  func threshold(watermark: Int64) -> Int64? { latest == .min ? nil : latest &- watermark }
}
