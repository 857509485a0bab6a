import WeirHost
import WeirTables

/// A window of a stream.
struct WindowID: Hashable {
  let partition: Int
  let start: Int64
}

extension Set<WindowID> {
  /// - Parameter number: returns the new number of a partition; nil for one whose windows are left out.
  func renumbered(_ number: (Int) -> Int?) -> Self {
    Set(compactMap { window in number(window.partition).map { WindowID(partition: $0, start: window.start) } })
  }
}

/// What a stream owes by the clock instead of by the time of its rows.
struct ClockRule {
  /// Nanoseconds after which an open window is written; nil without such a rule.
  private let delay: Int64?
  /// When open windows have to be written.
  var delays = MinHeap<DueWindow>()
  var waiting: Set<WindowID> = []
  /// Open windows whose time has come.
  var due: Set<WindowID> = []

  /// For `force_window_close`: the length between two moments at which windows end.
  let interval: IntervalRule?
  /// The start of the next window that the clock closes.
  var nextStart: Int64 = .max
  /// The windows that the clock has closed since the last output.
  var passed: [Int64] = []
  private let precision: TimePrecision

  init(_ options: StreamOptions, _ rule: WindowRule, _ clock: SeriesClock, now: Int64) {
    if case .maxDelay(let delay) = options.trigger { self.delay = delay } else { delay = nil }
    precision = clock.precision
    if options.trigger == .forceWindowClose, case .interval(let rule) = rule {
      interval = rule
      nextStart = rule.start(before: clock.precision.ticks(ofNanoseconds: now))
    } else {
      interval = nil
    }
  }

  var isForced: Bool { interval != nil }

  var wakeTime: Int64 {
    guard let interval else { return delays.first?.time ?? .max }
    return interval.end(of: nextStart).multipliedReportingOverflow(by: precision.nanosecondsPerTick).partialValue
  }

  /// Notes that an open window has changed.
  mutating func note(_ window: WindowID, now: Int64) {
    guard let delay, waiting.insert(window).inserted else { return }
    delays.insert(
      DueWindow(
        time: now.addingReportingOverflow(delay).partialValue, partition: window.partition, start: window.start))
  }

  /// Whether a window waits for its `max_delay`, or is due.
  var hasWindows: Bool { !waiting.isEmpty || !due.isEmpty }

  mutating func removeWindows() {
    delays = MinHeap()
    waiting = []
    due = []
  }

  /// Gives the windows, which belong to one partition, another number of that partition.
  mutating func moveWindows(to partition: Int) { renumberWindows { _ in partition } }

  /// - Parameter number: returns the new number of a partition; nil for one whose windows are left out.
  mutating func renumberWindows(_ number: (Int) -> Int?) {
    guard hasWindows else { return }
    delays = delays.renumbered(number)
    waiting = waiting.renumbered(number)
    due = due.renumbered(number)
  }

  /// Windows passed while nobody looked are made up for, but not more than this.
  private static let passedMax = 1_000_000

  mutating func wake(now: Int64) {
    while let entry = delays.pop(before: now + 1) {
      let window = WindowID(partition: entry.partition, start: entry.start)
      waiting.remove(window)
      due.insert(window)
    }
    guard let interval else { return }
    let tick = precision.ticks(ofNanoseconds: now)
    while interval.end(of: nextStart) <= tick, passed.count < ClockRule.passedMax {
      passed.append(nextStart)
      nextStart = interval.next(after: nextStart)
    }
    nextStart = max(nextStart, interval.start(before: tick))
  }

  mutating func takeDue() -> Set<WindowID> {
    defer { due = [] }
    return due
  }

  mutating func takePassed() -> [Int64] {
    defer { passed = [] }
    return passed
  }
}
