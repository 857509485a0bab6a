/// Rows that a stream did not count.
struct LateRows {
  enum Reason: Int64 {
    case expired, untreated
    /// A row was deleted or replaced after the clock had closed its window.
    case changed
    /// The window of the row is closed, and rows of it have expired.
    case final

    var text: String {
      switch self {
      case .expired: "expired"
      case .untreated: "paused with IGNORE UNTREATED"
      case .changed: "changed after the clock had closed its window"
      case .final: "its window is older than `keep`"
      }
    }
  }

  struct Entry {
    /// Ticks.
    let time: Int64
    /// By how many ticks it was late.
    let delay: Int64
    /// Nanoseconds since 1970.
    let arrival: Int64
    let reason: Reason
  }

  private var entries: [Entry]
  private(set) var count: Int

  init(_ entries: [Entry] = [], count: Int = 0) { (self.entries, self.count) = (entries, count) }

  /// As many are kept, the newest: `lateRowsMax` in the configuration.
  var entriesMax = 100_000

  mutating func add(_ time: Int64, by delay: Int64, now: Int64, _ reason: Reason = .expired) {
    count += 1
    if entries.count >= 2 * entriesMax { entries.removeFirst(entriesMax) }
    entries.append(Entry(time: time, delay: delay, arrival: now, reason: reason))
  }

  mutating func add(_ others: LateRows) {
    entries = Array((entries + others.newest).suffix(entriesMax))
    count += others.count
  }

  /// Whether there was a row in a range of times; true, too, where only the newest rows are known.
  func mayHave(_ times: Range<Int64>) -> Bool {
    count > entries.count || entries.contains { times.contains($0.time) }
  }

  /// No row was earlier.
  var earliestTick: Int64 { count > entries.count ? .min : entries.lazy.map(\.time).min() ?? .max }

  var newest: ArraySlice<Entry> { entries.suffix(entriesMax) }
}
