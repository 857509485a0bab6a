import WeirHost
import WeirTables

/// Puts the events of one statement into the order in which its rows would cause them one by one.
///
///     var order = EventOrder(rows, windows, isAcrossPartitions: true)    // before the windows get the rows
///     try order.sort(&events)
///
/// The rows of a partition count in the order of their time. One row causes its openings before its closings.
struct EventOrder {
  /// The rows of one partition.
  private struct Rows {
    /// Ascending.
    var ticks: [Int64] = []
    /// The ticks of the rows that pass `pre_filter`.
    var countedTicks: [Int64] = []
    /// For each tick the index of the row with which the statement has brought all rows up to it.
    var arrivals: [Int] = []
    /// The watermark before the statement.
    var oldLimit = Int64.min

    func firstCounted(from tick: Int64) -> Int { countedTicks.partitionPoint(where: { $0 < tick }) }
    func firstCounted(after tick: Int64) -> Int { countedTicks.partitionPoint(where: { $0 <= tick }) }
  }

  private let statement: TriggerRows
  /// Nil for nested windows, which tell the cause of each event.
  private let windows: WindowStreamCore?
  /// Otherwise the partitions follow each other.
  let isAcrossPartitions: Bool
  /// By row: the watermark of its partition before the statement.
  private let oldLimits: [Int64]
  private var indices: [Int: ArraySlice<Int>]?

  init(_ statement: TriggerRows, _ windows: WindowStreamCore?, isAcrossPartitions: Bool) {
    self.statement = statement
    self.windows = windows
    self.isAcrossPartitions = isAcrossPartitions
    oldLimits = statement.partitions.map { windows?.threshold(in: Int($0)) ?? .min }
  }

  /// - Parameter events: partition by partition.
  mutating func sort(_ events: inout [TriggerEvent]) throws {
    guard events.count > 1 else { return }
    let indices = try indices ?? statement.indices()
    self.indices = indices
    var keys: [(arrival: Int, partition: Int, row: Int, index: Int)] = []
    while keys.count < events.count {
      try Interruption.check()
      let partition = events[keys.count].partition
      let own = events[keys.count...].prefix { $0.partition == partition }
      let rows = try rows(at: indices[partition] ?? [])
      for cause in causes(of: own, in: partition, rows) {
        let row = min(rows.ticks.partitionPoint(where: { $0 < cause }), rows.ticks.count - 1)
        keys.append((isAcrossPartitions && row >= 0 ? rows.arrivals[row] : -1, partition, row, keys.count))
      }
    }
    events = try keys.sortedRows(by: { $0 < $1 }).map { events[$0.index] }
  }

  private func rows(at indices: ArraySlice<Int>) throws -> Rows {
    var rows = Rows(oldLimit: indices.first.map { oldLimits[$0] } ?? .min)
    for row in try indices.sortedRows(by: { statement.ticks[$0] < statement.ticks[$1] }) {
      rows.ticks.append(statement.ticks[row])
      rows.arrivals.append(max(row, rows.arrivals.last ?? 0))
      if statement.isCounted?[row] != false { rows.countedTicks.append(statement.ticks[row]) }
    }
    return rows
  }

  /// For each event a tick. The first row at or after it causes the event.
  private func causes(of events: ArraySlice<TriggerEvent>, in partition: Int, _ rows: Rows) -> [Int64] {
    guard let windows else { return events.map(\.occasion.causeTick) }
    var closings: [Int64: Int64] = [:]
    var causes = events.map { event -> Int64 in
      guard event.occasion.event == .close else { return .min }
      let cause = closingCause(of: event.occasion, in: partition, windows, rows)
      if events.first?.occasion.event == .open { closings[event.occasion.start] = cause }
      return cause
    }
    for (index, event) in events.enumerated() where event.occasion.event == .open {
      let start = event.occasion.start
      causes[index] = min(openingCause(at: start, in: partition, windows, rows), closings[start] ?? .max)
    }
    return causes
  }

  /// A window opens with the first row that lets it meet `true_for`.
  private func openingCause(at start: Int64, in partition: Int, _ windows: WindowStreamCore, _ rows: Rows) -> Int64 {
    let program = windows.query.program
    var minimums = [program.minimum].compactMap { $0 }
    if case .event(let rule) = program.rule, let streak = rule.startStreak { minimums.append(streak) }
    var index = rows.firstCounted(from: start)
    if !minimums.isEmpty, !program.rule.isInterval, let place = windows.place(of: start, in: partition) {
      let window = windows.book.window(place, of: partition)
      let end = rows.firstCounted(after: window.end)
      func isMet(at index: Int) -> Bool {
        let rowCount = window.rowCount - (end - 1 - index)
        return minimums.allSatisfy { $0.holds(start: start, end: rows.countedTicks[index], rowCount: rowCount) }
      }
      while index < end, !isMet(at: index) { index += 1 }
    }
    return index < rows.countedTicks.count ? rows.countedTicks[index] : .max
  }

  /// A window closes when it has all its rows, the watermark has passed it, and a state has a successor.
  private func closingCause(
    of closing: StreamOccasion, in partition: Int, _ windows: WindowStreamCore, _ rows: Rows
  ) -> Int64 {
    let (program, book) = (windows.query.program, windows.book)
    var cause = Int64.min
    let end = rows.firstCounted(after: program.rule.isInterval ? closing.end - 1 : closing.end)
    if end > 0, rows.countedTicks[end - 1] >= closing.start { cause = rows.countedTicks[end - 1] }
    let tick = program.closingTick(of: SeriesWindow(start: closing.start, end: closing.end))
    if rows.oldLimit <= tick { cause = max(cause, (tick + 1).clampedSum(windows.options.watermark)) }
    guard program.rule.isState, case let next = book.place(of: closing.start + 1, in: partition),
      next < book.windowCount(of: partition)
    else { return cause }
    let successor = book.window(next, of: partition)
    let first = rows.firstCounted(from: successor.start)
    return first < rows.firstCounted(after: successor.end) ? max(cause, rows.countedTicks[first]) : cause
  }
}
