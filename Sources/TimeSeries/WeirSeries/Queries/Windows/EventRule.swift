/// `event_window start with a end with b true_for(start(…), end(…))`.
struct EventRule {
  /// The inputs that hold the two conditions.
  let start: Int
  let end: Int
  /// How long a condition must hold before it counts, from its first row on; nil for one row.
  var startStreak: WindowMinimum?
  var endStreak: WindowMinimum?

  /// Whether later rows decide about a window.
  var hasStreaks: Bool { startStreak != nil || endStreak != nil }
}

/// A limit of `true_for(…)`: a length of time, a number of rows, or both.
struct WindowMinimum {
  /// In ticks.
  var length: Int64?
  var rowCount: Int?
  var isEither = false

  func holds(start: Int64, end: Int64, rowCount count: Int) -> Bool {
    let results = [length.map { end - start >= $0 }, rowCount.map { count >= $0 }].compactMap { $0 }
    return isEither ? results.contains(true) : !results.contains(false)
  }
}
