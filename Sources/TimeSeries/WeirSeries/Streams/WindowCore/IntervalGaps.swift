import WeirHost
import WeirTables

/// The lines of a draft between two shown windows that have not changed.
struct GapRun {
  let firstLine: Int
  /// The index of the earlier window; -1 without one.
  let before: Int
  /// The starts of the two windows; `Int64.min` and `Int64.max` where there is none.
  let low: Int64
  let high: Int64
  /// The changed windows of the partition, and its `startsOfKeptResults` before the step.
  let changed: [Int64]
  let kept: Range<Int64>
  /// The arguments of `WindowStreamCore.visibility`.
  let limit: Int64
  let due: Set<WindowID>
}

/// Adds the intervals without rows to the output of a stream.
final class IntervalGaps {
  let rule: IntervalRule
  /// The number of windows in the longest gap that is filled.
  private let lengthMax: Int64

  /// Nil for a query without `fill`.
  init?(_ query: WindowedQuery, lengthMax: Int64) {
    guard query.fill != nil, case .interval(let rule) = query.program.rule else { return nil }
    self.rule = rule
    self.lengthMax = lengthMax
  }

  /// The intervals between two starts; none for a gap that is too long to be filled.
  func starts(between first: Int64, _ end: Int64) -> [Int64] {
    guard rule.stepCount(from: first, to: end) <= lengthMax else { return [] }
    return sequence(first: rule.next(after: first), next: rule.next(after:)).prefix { $0 < end }
  }

  /// The intervals between two starts that have been written, given the `borders` of the evicted ones.
  func starts(between first: Int64, _ end: Int64, borders: [Int64]) -> [Int64] {
    var (found, last): ([Int64], Int64) = ([], first)
    for border in borders[borders.partitionPoint(where: { $0 <= first })...].prefix(while: { $0 < end }) {
      found += starts(between: last, border) + [border]
      last = border
    }
    return found + starts(between: last, end)
  }

  /// The starts before a tick that adjoin a gap which is too long to be filled. Their rows may go without an event, so
  /// the table does not tell how far the written intervals reach.
  func borders(of state: PartitionState, before end: Int64) -> [Int64] {
    let anchor: Int64? = state.horizon?.firstStart.clampedDifference(1)
    let first: Int64 = min(state.written.times.first ?? end, anchor ?? end)
    guard first < end, rule.stepCount(from: first, to: end) > lengthMax else { return [] }
    var starts: SortedTimes = state.written
    if let anchor { starts.insert(anchor) }
    let written: [Int64] = starts.times
    func endsGap(_ index: Int) -> Bool {
      index > 0
        && rule.stepCount(from: written[index - 1], to: index < written.count ? written[index] : end) > lengthMax
    }
    return written.indices.filter { written[$0] < end && (endsGap($0) || endsGap($0 + 1)) }.map { written[$0] }
  }

  /// Makes the rows between the windows that are written anew, wherever one of them changed.
  func fill(
    _ core: WindowStreamCore, _ draft: inout OutputDraft, _ starts: [Int64], _ limit: Int64, _ due: Set<WindowID>
  ) throws {
    let (partition, book) = (draft.partition, core.book)
    let count: Int = core.output.endOfNeighbours(core, in: partition, limit, due)
    func start(_ place: Int) -> Int64 { book.window(place, of: partition).start }
    func isShown(_ place: Int) -> Bool {
      switch core.visibility(place, partition, limit, due) {
      case .shown: true
      case .hidden: false
      case .unchanged: core.states[partition].written.contains(start(place))
      }
    }
    let kept = core.states[partition].startsOfKeptResults
    var done = Int64.min
    for changed in starts where changed > done {
      try Interruption.check()
      var before = min(count, book.place(of: changed, in: partition)) - 1
      while before >= 0, !isShown(before) { before -= 1 }
      var after = before + 1
      draft.neighbours.removeAll(keepingCapacity: true)
      if before >= 0 { draft.neighbours.append(before) }
      while after < count {
        if isShown(after) {
          draft.neighbours.append(after)
          if start(after) > changed { break }
        }
        after += 1
      }
      let low = before >= 0 ? start(before) : .min
      let high = after < count ? start(after) : .max
      let first = draft.lines.count
      if let gap = core.agenda.unfilledGap, gap > low, gap < high { core.agenda.unfilledGap = nil }
      try appendNeighbours(core, &draft) { $0 > low && $0 < high }
      let run = GapRun(
        firstLine: first, before: before, low: low, high: high, changed: starts, kept: kept, limit: limit, due: due)
      core.output.write(core, run, self, to: &draft)
      done = high == .max ? .max : high - 1
    }
  }

  /// Ends the lines of a run, of which the final ones are not written, and sets `draft.starts`.
  /// - Parameter firstGap: earlier windows without rows are not written either.
  func close(_ core: WindowStreamCore, _ run: GapRun, firstGap: Int64 = .min, _ draft: inout OutputDraft) {
    draft.runs.append(run.firstLine..<draft.lines.count)
    let firstWritable = core.firstWritableStart(in: draft.partition)
    draft.starts.removeAll(keepingCapacity: true)
    for index in run.firstLine..<draft.lines.count where draft.lines[index].isWritten {
      let row = draft.lines[index].row
      draft.lines[index].isWritten = row.start >= firstWritable && (row.place != nil || row.start >= firstGap)
      if row.start >= firstWritable { draft.starts.append(row.start) }
    }
  }

  /// Notes that `draft.starts` are the written windows of a run, and removes the results of the others.
  func replaceWritten(_ core: WindowStreamCore, _ run: GapRun, _ draft: inout OutputDraft) {
    let (partition, last) = (draft.partition, draft.starts.last ?? run.low)
    let firstWritable = core.firstWritableStart(in: partition)
    var end = run.high
    // The results of dropped tables stay after the last window.
    if end == .max, core.states[partition].written.times.last ?? .min > last {
      end = max(last, run.changed.last(where: core.states[partition].written.contains) ?? .min) + 1
    }
    let removed = core.states[partition].written.replace(
      after: run.low < firstWritable ? firstWritable - 1 : run.low, before: end, with: draft.starts)
    if !removed.isEmpty { draft.removed += removed }
  }

  /// Adds the closed windows without rows that lie between the last one that is written and the next one.
  func fillTail(_ core: WindowStreamCore, after place: Int, _ limit: Int64, _ draft: inout OutputDraft) {
    let (partition, book) = (draft.partition, core.book)
    // The book also has the intervals whose rows came too late for them, or were removed since.
    var next = place + 1
    while next < book.windowCount(of: partition), book.window(next, of: partition).isMissing { next += 1 }
    let end = next < book.windowCount(of: partition) ? book.window(next, of: partition).start : .max
    var start = rule.next(after: book.window(place, of: partition).start)
    guard start < limit, rule.stepCount(from: start, to: min(limit, end)) <= lengthMax else {
      if start < limit { core.agenda.unfilledGap = start }
      return
    }
    while start < end, core.query.program.closingTick(of: SeriesWindow(start: start, end: rule.end(of: start))) < limit
    {
      draft.lines.append(OutputDraft.Line(row: rule.emptyRow(at: start, in: partition), isWritten: true))
      start = rule.next(after: start)
    }
  }

  /// Adds the windows of `draft.neighbours`, and the gaps between them.
  private func appendNeighbours(_ core: WindowStreamCore, _ draft: inout OutputDraft, isWritten: (Int64) -> Bool) throws
  {
    let partition = draft.partition
    for index in draft.neighbours.indices {
      let row = core.row(draft.neighbours[index], partition)
      draft.lines.append(OutputDraft.Line(row: row, isWritten: isWritten(row.start)))
      guard index + 1 < draft.neighbours.count else { break }
      var start = rule.next(after: row.start)
      let end = core.book.window(draft.neighbours[index + 1], of: partition).start
      guard start < end else { continue }
      let count = rule.stepCount(from: row.start, to: end)
      if count > lengthMax { core.agenda.unfilledGap = start }
      if count > lengthMax || core.skipsGaps { continue }
      if count > StreamOutput.stepRowsMax {
        try BufferPool.checkRoom(bytes: (draft.lines.count + Int(count)) * StreamOutput.draftRowBytes)
      }
      while start < end {
        try Interruption.check(atRow: draft.lines.count)
        draft.lines.append(OutputDraft.Line(row: rule.emptyRow(at: start, in: partition), isWritten: true))
        start = rule.next(after: start)
      }
    }
  }
}

extension IntervalRule {
  func emptyRow(at start: Int64, in partition: Int) -> WindowedQuery.Row {
    WindowedQuery.Row(partition: partition, start: start, end: end(of: start), place: nil)
  }
}
