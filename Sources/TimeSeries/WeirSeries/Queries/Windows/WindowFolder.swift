import WeirTables

/// Chooses the runs of rows that leave memory, for a window of any kind or a slice of intervals.
///
///     let folds = WindowFolder(rows: rows, program: program, ticks: floor..<watermark).folds(of: window, after: old)
///
/// The folds of a window get longer with their age. So their number grows with the logarithm of its rows, and a late
/// row makes the stream read a number of rows that is proportional to its delay.
struct WindowFolder {
  /// The rows in memory.
  let rows: TimeOrderedRows
  let program: PartitionProgram
  /// The times whose rows the table can return.
  let ticks: Range<Int64>

  /// Fewer rows take little more memory than their fold.
  private static var foldRowsMin: Int { ExecutionMode.size(64, eager: 1) }
  /// The newest rows stay, because most late rows land among them.
  private static var recentRowCount: Int { ExecutionMode.size(32, eager: 0) }
  /// A fold has about so many times the rows that follow it in its window.
  private static var foldGrowth: Int { ExecutionMode.size(8, eager: 1) }

  static func pays(forRows count: Int) -> Bool { count > foldRowsMin + recentRowCount }

  /// All folds of a window, including the rows of its present ones.
  func folds(of window: Window, after old: ArraySlice<WindowFold>) -> [WindowFold] {
    let new = newFolds(of: window, after: old.last)
    return new.isEmpty ? Array(old) : merged(Array(old) + new, rowCount: window.rowCount)
  }

  /// Whether a row leaves nothing undecided about its window, so that a fold may begin or end beside it.
  /// - Parameter rowCount: the rows of the window up to this one.
  private func confirms(_ row: UnsafePointer<Word>, _ window: Window, rowCount: Int) -> Bool {
    switch program.rule {
    case .state(let rule): row[RowStamp.wordCount + rule.input] == window.state
    case .event(let rule):
      row[RowStamp.wordCount + rule.end] != 1
        && rule.startStreak?.holds(start: window.start, end: row[0], rowCount: rowCount) != false
    case .whole, .interval, .session, .count: true
    }
  }

  /// With `extend(2)`, a later row can join a window that has a null key to the one before it.
  private func keepsItsStart(_ window: Window) -> Bool {
    guard case .state(let rule) = program.rule, rule.side == .next else { return true }
    return !rule.keys(of: window.state, program).contains(where: \.isNull)
  }

  private func newFolds(of window: Window, after old: WindowFold?) -> [WindowFold] {
    let (rowsMin, growth) = (Self.foldRowsMin, Self.foldGrowth)
    guard window.rowCount - (old?.prefix.rowCount ?? 0) > rowsMin, keepsItsStart(window) else { return [] }
    var prefix = old?.prefix ?? WindowPrefix(first: window.first, last: window.first, states: program.makeStates())
    let start = rows.position(of: old.map { RowStamp(time: $0.endTick) } ?? window.first)
    let end = min(rows.position(after: window.last), rows.position(of: RowStamp(time: ticks.upperBound)))
    var laterCount = rows.rank(end) - rows.rank(start) - Self.recentRowCount
    var found: [WindowFold] = []
    var lastTime = Int64.max
    // `previous` is nil while the rows so far do not decide how the window goes on.
    var (previous, beforeRun): (RowStamp?, RowStamp?) = (nil, nil)
    var (runCount, tables): (Int, Set<Word>) = (0, [])
    rows.forEach(from: start) { row in
      guard laterCount > 0 else { return false }
      let isBorder = confirms(row, window, rowCount: prefix.rowCount + 1)
      if lastTime < row[0], lastTime >= ticks.lowerBound {
        if beforeRun == nil {
          beforeRun = previous
        } else if isBorder, runCount >= max(rowsMin, growth * laterCount), let before = beforeRun.take() {
          let picked = Set(prefix.states.compactMap(\.pickedRow)).sorted().flatMap { entry(of: $0, after: old) }
          found.append(
            WindowFold(
              previous: before, endTick: row[0], prefix: prefix, rowCount: runCount, tables: tables,
              pickedEntries: picked))
          (runCount, tables) = (0, [])
        }
      }
      if beforeRun != nil {
        if runCount == 0 || previous?.table != row[1] { tables.insert(row[1]) }
        runCount += 1
      }
      if program.counts(row) { prefix.add(row, program) }
      previous = isBorder || previous != nil && !program.hasState(row) ? RowStamp(row) : nil
      lastTime = row[0]
      laterCount -= 1
      return true
    }
    return found
  }

  /// The entry of a row that is in memory, or that the aggregates of the previous fold have picked.
  private func entry(of stamp: RowStamp, after old: WindowFold?) -> [Word] {
    var found: [Word]? = old?.pickedEntry(stamp, width: rows.width)
    rows.forEach(from: rows.position(of: stamp)) { row in
      if RowStamp(row) == stamp { found = Array(UnsafeBufferPointer(start: row, count: rows.width)) }
      return false
    }
    return found ?? []
  }

  /// Joins the neighbours among the folds of a window that have become short for their age.
  private func merged(_ folds: [WindowFold], rowCount: Int) -> [WindowFold] {
    var merged: [WindowFold] = []
    for var fold in folds {
      if let last = merged.last, last.endTick == fold.previous.time,
        last.rowCount + fold.rowCount <= Self.foldGrowth * (rowCount - fold.prefix.rowCount)
      {
        merged.removeLast()
        fold.previous = last.previous
        fold.rowCount += last.rowCount
        fold.tables.formUnion(last.tables)
        rows.forEach(from: rows.position(of: RowStamp(time: last.endTick))) { row in
          guard row[0] == last.endTick else { return false }
          fold.rowCount += 1
          fold.tables.insert(row[1])
          return true
        }
      }
      merged.append(fold)
    }
    return merged
  }
}
