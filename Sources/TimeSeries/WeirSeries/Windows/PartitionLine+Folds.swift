import WeirTables

// The folds of a window get longer with their age. So their number grows with the logarithm of its rows, and a late
// row makes the stream read a number of rows that is proportional to its delay.
extension PartitionLine {
  /// Fewer rows take little more memory than their fold.
  private static var foldRowsMin: Int { ExecutionMode.size(64, eager: 1) }
  /// The newest rows stay, because most late rows land among them.
  private static var recentRowCount: Int { ExecutionMode.size(32, eager: 0) }
  /// A fold has about so many times the rows that follow it in its window.
  private static var foldGrowth: Int { ExecutionMode.size(8, eager: 1) }

  /// The first tick at which a row leaves all folds valid.
  var foldEnd: Int64 { folds.isEmpty ? .min : folds[folds.count - 1].endTick + 1 }

  func isFolded(_ tick: Int64) -> Bool {
    let index = folds.partitionPoint(where: { $0.endTick <= tick })
    return index < folds.count && folds[index].previous.time < tick
  }

  func folds(of window: Window) -> ArraySlice<WindowFold> {
    let first = folds.partitionPoint(where: { $0.previous.time < window.first.time })
    return folds[first...].prefix { $0.previous.time < window.last.time }
  }

  /// Whether earlier rows have joined a window with folds.
  var hasStaleFolds: Bool {
    !folds.isEmpty && windows.contains { window in folds(of: window).contains { $0.prefix.first != window.first } }
  }

  /// Gives the last window the rows of the fold that follows a row, while the windows are found anew.
  mutating func passFold(after row: RowStamp) {
    let (index, last) = (folds.partitionPoint(where: { $0.previous.time < row.time }), windows.count - 1)
    guard index < folds.count, folds[index].previous == row, last >= 0 else { return }
    let prefix = folds[index].prefix
    windows[last].states = prefix.states
    windows[last].rowCount = prefix.rowCount
    windows[last].last = prefix.last
    windows[last].end = max(windows[last].end, prefix.last.time)
  }

  /// The entry of a row that is in memory, or that the aggregates of a fold have picked.
  func entry(of stamp: RowStamp) -> [Word]? {
    var found: [Word]?
    func check(_ row: UnsafePointer<Word>) {
      if RowStamp(row) == stamp { found = Array(UnsafeBufferPointer(start: row, count: rows.width)) }
    }
    rows.forEach(from: rows.position(of: stamp)) { row in
      check(row)
      return false
    }
    for fold in folds where found == nil { fold.pickedEntries.forEachEntry(width: rows.width, check) }
    return found
  }

  /// Folds the rows of long windows in a range of ticks. That changes no window.
  /// - Parameter release: gets each row that leaves memory.
  mutating func fold(_ ticks: Range<Int64>, _ program: PartitionProgram, release: (UnsafePointer<Word>) -> Void) {
    guard isSettled, rows.count > Self.foldRowsMin + Self.recentRowCount else { return }
    var all: [WindowFold] = []
    var hasNew = false
    for window in windows {
      let old = folds(of: window)
      let new = newFolds(of: window, after: old.last, in: ticks, program)
      all += new.isEmpty ? Array(old) : merged(Array(old) + new, rowCount: window.rowCount)
      hasNew = hasNew || !new.isEmpty
    }
    guard hasNew else { return }
    folds = all
    var kept = TimeOrderedRows(inputCount: program.inputs.count, program.pool)
    rows.forEach(from: rows.start) { row in
      if isFolded(row[0]) { release(row) } else { kept.insert(row) }
      return true
    }
    rows = kept
  }

  private func newFolds(
    of window: Window, after old: WindowFold?, in ticks: Range<Int64>, _ program: PartitionProgram
  ) -> [WindowFold] {
    let (rowsMin, growth) = (Self.foldRowsMin, Self.foldGrowth)
    guard window.rowCount - (old?.prefix.rowCount ?? 0) > rowsMin else { return [] }
    var prefix = old?.prefix ?? WindowPrefix(first: window.first, last: window.first, states: program.makeStates())
    let start = rows.position(of: old.map { RowStamp(time: $0.endTick) } ?? window.first)
    let end = min(rows.position(after: window.last), rows.position(of: RowStamp(time: ticks.upperBound)))
    var laterCount = rows.rank(end) - rows.rank(start) - Self.recentRowCount
    var found: [WindowFold] = []
    // A state window begins to exist with its first row that has a state, so `previous` is nil until then.
    var (previous, beforeRun): (RowStamp?, RowStamp?) = (nil, nil)
    var (runCount, tables): (Int, Set<Word>) = (0, [])
    rows.forEach(from: start) { row in
      guard laterCount > 0 else { return false }
      let hasState = program.hasState(row)
      if let previous, previous.time < row[0], previous.time >= ticks.lowerBound {
        if beforeRun == nil {
          beforeRun = previous
        } else if hasState, runCount >= max(rowsMin, growth * laterCount), let before = beforeRun.take() {
          let picked = Set(prefix.states.compactMap(\.pickedRow)).sorted().flatMap { entry(of: $0) ?? [] }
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
      if hasState || previous != nil { previous = RowStamp(row) }
      laterCount -= 1
      return true
    }
    return found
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

  /// Replaces the folds that a row at a tick would invalidate with their rows.
  mutating func unfold(from tick: Int64, with stored: TimeOrderedRows, _ program: PartitionProgram) {
    precondition(isSettled, "the changes would be lost")
    var all = stored
    rows.forEach(from: rows.start) { row in
      all.insert(row)
      return true
    }
    self = PartitionLine(all, program, breakTick: breakTick, folds: folds.filter { $0.endTick < tick }) { _ in true }
  }

  #if WEIR_INTERNAL_CHECKS
    func checkFolds() {
      precondition(zip(folds, folds.dropFirst()).allSatisfy { $0.endTick <= $1.previous.time }, "folds overlap")
      for fold in folds {
        precondition(rows.contains(fold.previous), "a fold has lost the row before it")
        precondition(rows.stamp(after: fold.previous)?.time == fold.endTick, "a fold does not end at the next row")
      }
      guard isSettled, !folds.isEmpty else { return }
      precondition(windows.reduce(0) { $0 + folds(of: $1).count } == folds.count, "a fold lies in no window")
    }
  #endif
}
