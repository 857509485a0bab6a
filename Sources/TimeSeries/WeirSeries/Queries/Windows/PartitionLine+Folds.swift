import WeirTables

extension PartitionLine {
  func folds(of window: Window) -> ArraySlice<WindowFold> { folds.starting(in: window.first.time..<window.last.time) }

  /// Whether earlier rows have joined a window with folds.
  var hasStaleFolds: Bool {
    !folds.isEmpty && windows.contains { window in folds(of: window).contains { $0.prefix.first != window.first } }
  }

  /// Gives the last window the rows of the fold that follows a row, while the windows are found anew.
  /// - Returns: the number of these rows.
  mutating func passFold(after row: RowStamp) -> Int {
    let (index, last) = (folds.partitionPoint(where: { $0.previous.time < row.time }), windows.count - 1)
    guard index < folds.count, folds[index].previous == row, last >= 0 else { return 0 }
    let prefix = folds[index].prefix
    windows[last].states = prefix.states
    windows[last].rowCount = prefix.rowCount
    windows[last].last = prefix.last
    windows[last].end = max(windows[last].end, prefix.last.time)
    return folds[index].rowCount
  }

  /// Folds the rows of long windows in a range of ticks. That changes no window.
  /// - Parameter release: gets each row that leaves memory.
  mutating func fold(_ ticks: Range<Int64>, _ program: PartitionProgram, release: (UnsafePointer<Word>) -> Void) {
    guard isSettled, WindowFolder.pays(forRows: rows.count) else { return }
    let folder = WindowFolder(rows: rows, program: program, ticks: ticks)
    let all: [WindowFold] = windows.flatMap { folder.folds(of: $0, after: folds(of: $0)) }
    guard all.rowCount > foldedCount else { return }
    folds = all
    foldedCount = all.rowCount
    for index in windows.indices where !folds(of: windows[index]).isEmpty { makeStates(ofWindow: index, program) }
    var kept = TimeOrderedRows(inputCount: program.inputs.count, program.pool)
    rows.forEach(from: rows.start) { row in
      if all.covers(row[0]) { release(row) } else { kept.insert(row) }
      return true
    }
    rows = kept
  }

  /// Replaces the folds from a tick on with their rows.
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
      precondition(foldedCount == folds.rowCount, "the folded rows are miscounted")
      for fold in folds {
        precondition(rows.contains(fold.previous), "a fold has lost the row before it")
        precondition(rows.stamp(after: fold.previous)?.time == fold.endTick, "a fold does not end at the next row")
      }
      guard isSettled, !folds.isEmpty else { return }
      precondition(windows.reduce(0) { $0 + folds(of: $1).count } == folds.count, "a fold lies in no window")
    }
  #endif
}
