import WeirHost
import WeirTables

/// The open intervals of one partition of a trigger, while its rows come in time.
///
///     var front = IntervalFront(after: core, rule)
///     let closings = front?.take(rows, part, rule, kept)    // nil: the core has to take these rows
///     front?.hand(to: core, rule, kept)
///
/// It runs ahead of the partition's `WindowStreamCore`, and finds the same events from the times of the rows alone.
/// The core gets the rows later, and only if it is needed: for a late row, a delete or a flush.
struct IntervalFront {
  /// The intervals of a trigger, where they have one length and only their closings are events.
  struct Rule {
    fileprivate let starts: TimeGrid
    fileprivate let slices: TimeGrid
    fileprivate let length: Int64
    /// A window closes when the latest row is so many ticks after its start.
    fileprivate let delay: Int64
    /// Whether intervals without rows are events, too.
    fileprivate let isGapless: Bool
    /// For `ignore_disorder` on intervals that overlap, where the core has to know of a row behind the watermark.
    fileprivate let disorderMax: Int64?

    /// - Returns: nil for any other trigger.
    init?(_ plan: EventPlan) {
      let options = plan.options.windows
      guard let query = plan.trigger.windows, case .interval(let rule) = query.program.rule, rule.isRegular,
        rule.step.ticks <= rule.length.ticks, max(rule.length.ticks, options.watermark) < IntervalFront.ticksMax / 4,
        plan.layers.isEmpty, !plan.isFormat4, !plan.readsPrevious, plan.follows(.close), !plan.follows(.open),
        options.trigger == .windowClose, query.program.minimum == nil
      else { return nil }
      starts = TimeGrid(origin: rule.offset, step: rule.step.ticks)
      slices = TimeGrid(origin: rule.offset, step: rule.slices.step.ticks)
      length = rule.length.ticks
      delay = length + options.watermark - (query.program.closesWithLastRow ? 1 : 0)
      isGapless = query.fill != nil
      disorderMax = options.ignoresExpired && !rule.isTumbling ? options.watermark : nil
    }

    fileprivate var step: Int64 { starts.step }

    /// The start of the first window that contains a tick.
    fileprivate func firstStart(over tick: Int64) -> Int64 { starts.start(before: tick - length) + step }

    fileprivate func firstOpenStart(latest: Int64) -> Int64 { starts.start(before: latest - delay) + step }
  }

  /// The latest time of any row; `Int64.min` before the first.
  private var latest = Int64.min
  /// The start of the first window that is not closed.
  private var firstOpen = Int64.min
  /// The start of the last closed window with rows.
  private var lastFilled: Int64?
  /// The start of the first window whose closing the core does not know.
  private var firstClosed: Int64?
  /// The parts of the open windows that have rows, ascending.
  private var slices: [(start: Int64, rowCount: Int64)] = []
  /// The rows that the core lacks.
  var chain = FrontRows.Chain()

  /// Sums of times and lengths below this cannot overflow.
  private static let ticksMax: Int64 = 1 << 62
  /// The core is no slower for more rows of one statement, or for more open slices.
  private static let rowsMax = 1 << 12
  /// Bounds the time of `hand(to:)`, which cannot be interrupted.
  private static let wordsMax = 1 << 18

  /// - Parameter core: nil for a partition that has had no rows.
  /// - Returns: nil where the core owes an event, or cannot tell its next ones from the open windows.
  init?(after core: WindowStreamCore?, _ rule: Rule) {
    guard let core, let latest = core.latest, let limit = core.threshold else { return }
    guard let book = core.book as? IntervalBook, !book.hasFloors, book.touched.isEmpty, core.changes.isEmpty,
      core.unfilledGap == nil, core.closing.first?.time ?? .max >= limit, latest.magnitude < Self.ticksMax
    else { return nil }
    self.latest = latest
    firstOpen = rule.firstOpenStart(latest: latest)
    guard core.safeTick <= firstTimelyTick(rule) else { return nil }
    guard let line = book.lines.first else { return }
    let (closedCount, open) = (book.place(of: firstOpen, in: 0), line.slices[book.slicePlace(of: firstOpen, in: 0)...])
    if closedCount > 0 { lastFilled = book.window(closedCount - 1, of: 0).start }
    let lastWritten = core.written.first?.times.last
    let isWritten = lastFilled.map { max($0, lastWritten ?? .min) == firstOpen - rule.step } ?? (lastWritten == nil)
    guard isWritten || !rule.isGapless, open.count <= Self.rowsMax else { return nil }
    slices = open.map { (book.slices[$0].pointee.start, Int64(book.slices[$0].pointee.rowCount)) }
  }

  /// An earlier row lies in a closed window.
  private func firstTimelyTick(_ rule: Rule) -> Int64 {
    guard latest != .min else { return -Self.ticksMax }
    return max(firstOpen - rule.step + rule.length, rule.disorderMax.map { latest - $0 } ?? .min)
  }

  // MARK: Rows

  /// Takes in the rows that a statement has added to the partition.
  /// - Returns: the closings, ascending; nil, and nothing has changed, where the core has to take the rows.
  mutating func take(
    _ rows: TriggerRows, _ part: TriggerRows.Part, _ rule: Rule, _ kept: FrontRows
  ) -> [StreamOccasion]? {
    guard part.ticks.lowerBound >= firstTimelyTick(rule), part.ticks.upperBound < Self.ticksMax,
      part.rows.count + slices.count <= Self.rowsMax, chain.count * kept.width < Self.wordsMax
    else { return nil }
    let newLatest = max(latest, part.ticks.upperBound)
    let newOpen = rule.firstOpenStart(latest: newLatest)
    if rule.isGapless, newOpen > firstOpen {
      // The core reports a gap that is too long. It fills some gaps only when a row passes `pre_filter`.
      let first = lastFilled ?? min(slices.first?.start ?? .max, part.ticks.lowerBound) - rule.length
      let stepCount = (newOpen + rule.length).clampedDifference(first) / rule.step
      guard stepCount < StreamGap.eventsMax - 2, part.rows.contains(where: rows.isCounted) else { return nil }
    }
    for row in part.rows where rows.isCounted(row) {
      rows.withWords(of: row) { kept.append($0, to: &chain) }
      count(in: rule.slices.start(before: rows.ticks[row]))
    }
    latest = newLatest
    return newOpen > firstOpen ? close(before: newOpen, rule) : []
  }

  private mutating func count(in start: Int64) {
    let index = slices.last?.start == start ? slices.count - 1 : slices.partitionPoint(where: { $0.start < start })
    if index < slices.count, slices[index].start == start {
      slices[index].rowCount += 1
    } else {
      slices.insert((start, 1), at: index)
    }
  }

  private mutating func close(before newOpen: Int64, _ rule: Rule) -> [StreamOccasion] {
    var closings: [StreamOccasion] = []
    var start = firstOpen
    // The slices of the window, and the number of their rows.
    var (first, end, rowCount): (Int, Int, Int64) = (0, 0, 0)
    while true {
      while first < end, slices[first].start < start {
        rowCount -= slices[first].rowCount
        first += 1
      }
      if first == end, !rule.isGapless || lastFilled == nil {
        start = first < slices.count ? max(start, rule.firstStart(over: slices[first].start)) : newOpen
      }
      guard start < newOpen else { break }
      while end < slices.count, slices[end].start < start + rule.length {
        rowCount += slices[end].rowCount
        end += 1
      }
      if rowCount > 0 { lastFilled = start }
      closings.append(StreamOccasion(event: .close, start: start, end: start + rule.length, rowCount: rowCount))
      start += rule.step
    }
    slices.removeFirst(slices.partitionPoint(where: { $0.start < newOpen }))
    firstOpen = newOpen
    firstClosed = firstClosed ?? closings.first?.start
    return closings
  }

  // MARK: The core

  /// Brings the core into the state that it would have after these rows. The front is not used afterwards.
  /// - Parameter core: the one that the front was made after, or a new one.
  func hand(to core: WindowStreamCore, _ rule: Rule, _ kept: FrontRows) {
    guard latest != .min, let book = core.book as? IntervalBook else { return }
    book.add(encoded: kept.remove(chain))
    book.ignoreChanges()
    core.collectChanges()
    core.latest = latest
    guard let limit = core.threshold, !book.lines.isEmpty else { return }
    while core.closing.pop(before: limit) != nil {}
    let firstClosed = firstClosed ?? firstOpen
    if rule.isGapless {
      for start in stride(from: firstClosed, to: firstOpen, by: Int(rule.step)) { core.written[0].insert(start) }
    }
    for place in book.place(of: firstClosed, in: 0)..<book.windowCount(of: 0) {
      let window = book.window(place, of: 0)
      if window.start < firstOpen {
        core.written[0].insert(window.start)
      } else if chain.count > 0 {
        let tick = core.query.program.closingTick(of: window)
        core.closing.insert(DueWindow(time: tick, partition: 0, start: window.start))
      }
    }
  }
}
