import CKernels
import WeirTables

/// The rows of one partition, and the windows that follow from them, in the order of their start. Intervals have an
/// `IntervalBook` instead.
///
/// A row behind all others goes straight into the last windows. Other changes are noted, and `settle` finds the windows
/// anew from there on until the old ones hold again.
struct PartitionLine {
  var rows: TimeOrderedRows
  /// The runs of rows that the windows count and `rows` lacks, ascending.
  var folds: [WindowFold] = []
  /// The number of rows in `folds`.
  var foldedCount = 0
  var windows: [Window] = []
  /// Rows that came between others, with weight 1, and rows that went, with weight -1.
  private var changes: [(stamp: RowStamp, weight: Int)] = []
  /// Whether there has been a row without a state.
  private var hasNullRows = false
  /// No state window that begins before this tick takes a row at or after it. Setting it changes no present window.
  var breakTick = Int64.min

  init(_ program: PartitionProgram) { rows = TimeOrderedRows(inputCount: program.inputs.count, program.pool) }

  /// The windows of some rows. A fold stays if the row before it does.
  init(
    _ rows: TimeOrderedRows, _ program: PartitionProgram, breakTick: Int64 = .min, folds: [WindowFold] = [],
    keeping isKept: (UnsafePointer<Word>) -> Bool
  ) {
    self.init(program)
    self.breakTick = breakTick
    var effect = Effect(isIgnored: true)
    self.folds = folds
    rows.forEach(from: rows.start) { row in
      guard isKept(row) else { return true }
      add(row, program, &effect)
      if !folds.isEmpty { foldedCount += passFold(after: RowStamp(row)) }
      return true
    }
    if !folds.isEmpty { self.folds = folds.filter { self.rows.contains($0.previous) } }
  }

  /// Whether no row before a window has the timestamp of its first row.
  func beginsTimestamp(window index: Int) -> Bool {
    rows.position(of: RowStamp(time: windows[index].first.time)) == rows.position(of: windows[index].first)
  }

  /// The starts of windows that are new, have changed, or are no more.
  struct Effect {
    /// Most rows change one window, which is then `last` and needs no collection. Most other starts ascend.
    private var ascending = SortedTimes()
    private var others: Set<Int64>?
    private var last: Int64?
    /// `Int64.max` without starts.
    private(set) var earliestStart = Int64.max
    /// Whether rows came or went whose windows are still to be found.
    var isPending = false

    /// Whether nobody asks for the starts.
    private let isIgnored: Bool

    init(isIgnored: Bool = false) { self.isIgnored = isIgnored }

    mutating func removeAll() {
      if !ascending.times.isEmpty { ascending = SortedTimes() }
      last = nil
      others = nil
      earliestStart = .max
      isPending = false
    }

    @inline(__always)
    mutating func add(_ start: Int64) { if start != last, !isIgnored { addOther(start) } }

    private mutating func addOther(_ start: Int64) {
      if let last, last > ascending.times.last ?? .min {
        ascending.insert(last)
      } else if let last, !ascending.contains(last), others?.insert(last) == nil {
        others = [last]
      }
      last = start
      earliestStart = min(earliestStart, start)
    }

    /// A start may come twice.
    func forEachStart(_ body: (Int64) -> Void) {
      ascending.times.forEach(body)
      others?.forEach(body)
      if let last { body(last) }
    }
  }

  /// Whether the windows follow from all rows. Otherwise they need `settle`.
  var isSettled: Bool { changes.isEmpty }

  /// Prefetches the memory that the next row will change. Without `mutating`, the compiler copies the whole line.
  @inline(__always)
  mutating func prefetchEnd() {
    rows.prefetchEnd()
    guard !windows.isEmpty, !windows[windows.count - 1].states.isEmpty else { return }
    windows[windows.count - 1].states.withUnsafeMutableBytes { bytes in
      for offset in stride(from: 0, to: bytes.count, by: 64) { weir_prefetch(bytes.baseAddress?.advanced(by: offset)) }
    }
  }

  /// Adds some rows that follow each other in memory.
  mutating func add(_ first: UnsafePointer<Word>, count: Int = 1, _ program: PartitionProgram, _ effect: inout Effect) {
    var row: UnsafePointer<Word> = first
    var remaining: Int = count
    while remaining > 0 {
      var previous: RowStamp? = rows.last
      let appended: Int = rows.append(row, count: remaining)
      assert(appended > 0 || row[0] >= folds.end, "a row has come before the end of a fold")
      for offset in 0..<max(1, appended) {
        let stamp = appended > 0 ? RowStamp(row) : rows.insertDistinct(row)
        if !program.hasState(row) { hasNullRows = true }
        if appended > 0, changes.isEmpty {
          advance(row, rows.count + foldedCount - appended + offset, after: previous, program, &effect)
        } else if !changes.isEmpty || stamp != RowStamp(row) || !addBetween(row, stamp, program, &effect) {
          changes.append((stamp, 1))
        }
        previous = stamp
        row += rows.width
        remaining -= 1
      }
    }
    if !isSettled { effect.isPending = true }
  }

  /// Removes all rows from one stamp through another.
  /// - Returns: how many there were.
  mutating func remove(from first: RowStamp, through last: RowStamp) -> Int {
    let removed = rows.remove(from: first, through: last)
    assert(removed == 0 || first.time >= folds.end, "a row has gone before the end of a fold")
    if removed > 0 { changes.append((first, -removed)) }
    return removed
  }

  /// Moves count windows as a change before all rows does.
  /// - Parameters:
  ///   - weight: the rows that the change has added, less those that it has removed.
  ///   - earlier: the rows between the first ones of the line and a tick at which a moved window begins.
  mutating func shift(by weight: Int, prepending earlier: TimeOrderedRows, from tick: Int64) {
    earlier.forEach(from: earlier.start) { row in
      rows.insertDistinct(row)
      return true
    }
    for index in windows.indices { windows[index].firstNumber += earlier.count - weight }
    changes.append((RowStamp(time: tick), weight))
  }

  /// Brings the windows up to date.
  mutating func settle(_ program: PartitionProgram, _ effect: inout Effect) throws {
    let changes = self.changes.sortedInline { program.pool.precedes($0.stamp, $1.stamp) }
    self.changes = []
    var next = 0
    while next < changes.count {
      try Interruption.check()
      next = rebuild(changes, from: next, program, &effect)
    }
  }

  /// The place of the first window that starts at a moment or later.
  func index(of start: Int64) -> Int {
    // Most callers ask for one of the last windows.
    var index = windows.count
    for _ in 0..<3 {
      guard index > 0, windows[index - 1].start >= start else { return index }
      index -= 1
    }
    return (0..<index).partitionPoint(where: { windows[$0].start < start })
  }

  // MARK: Windows that follow from the rows before

  /// Lets the last windows see one more row.
  /// - Parameters:
  ///   - number: how many rows of the partition stand before it.
  ///   - previous: the row before it.
  private mutating func advance(
    _ row: UnsafePointer<Word>, _ number: Int, after previous: RowStamp?, _ program: PartitionProgram,
    _ effect: inout Effect
  ) {
    switch program.rule {
    case .whole, .interval: return
    case .session:
      if begins(row, number, program) { open(row, number, program) }
      extendLast(row, program, &effect)
    case .state(let rule): advanceState(row, after: previous, rule, program, &effect)
    case .event(let rule): advanceEvent(row, rule, program, &effect)
    case .count(let size, _):
      if begins(row, number, program) { open(row, number, program) }
      var index = windows.count - 1
      while index >= 0, windows[index].firstNumber + size > number {
        // Windows that were kept have seen the row already.
        if windows[index].rowCount == 0 || program.pool.precedes(windows[index].last, RowStamp(row)) {
          extend(index, row, program, &effect)
        }
        index -= 1
      }
    }
  }

  /// Whether a row cannot belong to the window before it.
  private func begins(_ row: UnsafePointer<Word>, _ number: Int, _ program: PartitionProgram) -> Bool {
    guard let last = windows.indices.last else { return true }
    switch program.rule {
    case .whole, .interval: return false
    case .session(let tolerance): return row[0] - windows[last].end > tolerance
    case .state(let rule):
      return breaks(last, before: row[0])
        || rule.state(of: windows[last].state, with: row[RowStamp.wordCount + rule.input], program) == nil
    case .event: return !windows[last].isOpen
    case .count(_, let step): return number % step == 0
    }
  }

  /// Whether `breakTick` lies between a window and a time.
  private func breaks(_ index: Int, before time: Int64) -> Bool {
    windows[index].first.time < breakTick && time >= breakTick
  }

  /// Whether new rows can continue a window. Beside the last one, that is a state before one whose null keys may turn
  /// out to have its values.
  func mayContinue(_ index: Int, _ program: PartitionProgram) -> Bool {
    guard index == windows.count - 2, case .state(let rule) = program.rule, rule.side == .next else {
      return index == windows.count - 1
    }
    let (own, next): (Word, Word) = (windows[index].state, windows[index + 1].state)
    return own != next && !breaks(index, before: .max) && rule.state(of: next, with: own, program) == own
  }

  private mutating func advanceState(
    _ row: UnsafePointer<Word>, after previous: RowStamp?, _ rule: StateRule, _ program: PartitionProgram,
    _ effect: inout Effect
  ) {
    guard program.hasState(row) else {
      // Otherwise the next row with a state decides.
      if rule.side == .previous, !windows.isEmpty { extendLast(row, program, &effect) }
      return
    }
    let (own, last) = (row[RowStamp.wordCount + rule.input], windows.count - 1)
    let hasSkipped = hasNullRows && rule.countsNullRows && previous != (last < 0 ? nil : windows[last].last)
    if last >= 0, !breaks(last, before: row[0]), let state = rule.state(of: windows[last].state, with: own, program) {
      if hasSkipped { addSkippedRows(after: windows[last].last, before: row, program, &effect) }
      extendLast(row, program, &effect)
      guard state != windows[last].state else { return }
      windows[last].setState(state, rule, program)
      // Rows with a null key have turned out to continue the window before them.
      if rule.side == .next, last > 0, windows[last - 1].state == state, !breaks(last - 1, before: row[0]) {
        merge(last, program, &effect)
        effect.add(windows[last - 1].start)
      }
      return
    }
    open(row, 0, program)
    windows[last + 1].setState(own, rule, program)
    if rule.side == .previous, last >= 0 {
      windows[last].end = max(windows[last].last.time, row[0] - 1)
      effect.add(windows[last].start)
    } else if rule.side == .next {
      let before = last < 0 ? nil : windows[last].last
      let first = rows.stamp(after: before) ?? RowStamp(row)
      (windows[last + 1].first, windows[last + 1].last) = (first, first)
      windows[last + 1].start = min(first.time, before.map { $0.time + 1 } ?? .max)
      if hasSkipped { addSkippedRows(after: before, before: row, program, &effect) }
    }
    extendLast(row, program, &effect)
  }

  private mutating func advanceEvent(
    _ row: UnsafePointer<Word>, _ rule: EventRule, _ program: PartitionProgram, _ effect: inout Effect
  ) {
    let (starts, ends) = (row[RowStamp.wordCount + rule.start] == 1, row[RowStamp.wordCount + rule.end] == 1)
    if begins(row, 0, program) {
      guard starts else { return }
      open(row, 0, program)
      (windows[windows.count - 1].isOpen, windows[windows.count - 1].isLeftOut) = (true, rule.startStreak != nil)
    }
    let last = windows.count - 1
    if windows[last].isLeftOut, !starts { return effect.add(windows.removeLast().start) }
    // Rows that only confirm the end are no part of the window, unless their streak breaks.
    if windows[last].endStreakCount == 0 {
      extendLast(row, program, &effect)
    } else if !ends {
      addSkippedRows(after: windows[last].last, before: row, program, &effect)
      extendLast(row, program, &effect)
    }
    if windows[last].isLeftOut {
      guard rule.startStreak?.holds(start: windows[last].start, end: row[0], rowCount: windows[last].rowCount) == true
      else { return }
      windows[last].isLeftOut = false
    }
    windows[last].endStreakCount = ends ? windows[last].endStreakCount + 1 : 0
    guard ends,
      rule.endStreak?.holds(start: windows[last].end, end: row[0], rowCount: windows[last].endStreakCount) != false
    else { return }
    windows[last].isOpen = false
    effect.add(windows[last].start)
  }

  /// Adds the rows between two rows to the last window.
  private mutating func addSkippedRows(
    after first: RowStamp?, before row: UnsafePointer<Word>, _ program: PartitionProgram, _ effect: inout Effect
  ) {
    let (rows, end) = (self.rows, RowStamp(row))
    rows.forEach(from: rows.position(after: first)) { skipped in
      guard program.pool.precedes(RowStamp(skipped), end) else { return false }
      extendLast(skipped, program, &effect)
      return true
    }
  }

  private mutating func open(_ row: UnsafePointer<Word>, _ number: Int, _ program: PartitionProgram) {
    var window = Window(first: RowStamp(row))
    window.firstNumber = number
    windows.append(window)
  }

  private mutating func extendLast(_ row: UnsafePointer<Word>, _ program: PartitionProgram, _ effect: inout Effect) {
    extend(windows.count - 1, row, program, &effect)
  }

  private mutating func extend(
    _ index: Int, _ row: UnsafePointer<Word>, _ program: PartitionProgram, _ effect: inout Effect
  ) {
    windows[index].add(row, program)
    effect.add(windows[index].start)
    guard windows[index].rowCount > program.shortWindowRowsMax, windows[index].states.isEmpty else { return }
    if !program.aggregates.isEmpty { makeStates(ofWindow: index, program) }
  }

  // MARK: Changes between other rows

  /// A late row of a session or run needs no other row to be read again, unless it splits a run.
  /// - Returns: false, with nothing done, for any other row.
  private mutating func addBetween(
    _ row: UnsafePointer<Word>, _ stamp: RowStamp, _ program: PartitionProgram, _ effect: inout Effect
  ) -> Bool {
    let next = windows.partitionPoint(where: { program.pool.precedes($0.first, stamp) })
    let isInside = next > 0 && program.pool.precedes(stamp, windows[next - 1].last)
    switch program.rule {
    case .session(let tolerance):
      if !isInside {
        let joinsBefore = next > 0 && row[0] - windows[next - 1].end <= tolerance
        let joinsNext = next < windows.count && windows[next].start - row[0] <= tolerance
        guard joinsBefore else {
          insert(row, at: next, joinsNext: joinsNext, program, &effect)
          return true
        }
        if joinsNext { merge(next, program, &effect) }
      }
    case .state(let rule):
      guard rule.side == .none, rule.keyCount == 1, next == 0 || !breaks(next - 1, before: row[0]) else { return false }
      guard program.hasState(row) else {
        if isInside, rule.countsNullRows { extend(next - 1, row, program, &effect) }
        return true
      }
      // A window that grows may enclose rows without a state.
      guard isInside || !hasNullRows else { return false }
      let state = row[RowStamp.wordCount + rule.input]
      func has(_ place: Int) -> Bool { windows[place].state == state }
      guard next > 0, has(next - 1) else {
        // Another state splits the run that it lies in.
        if isInside { return false }
        insert(row, at: next, joinsNext: next < windows.count && has(next), program, &effect)
        windows[next].setState(state, rule, program)
        return true
      }
    default: return false
    }
    extend(next - 1, row, program, &effect)
    return true
  }

  /// Adds a row before the window at an index: to it, or as a window of its own.
  private mutating func insert(
    _ row: UnsafePointer<Word>, at index: Int, joinsNext: Bool, _ program: PartitionProgram, _ effect: inout Effect
  ) {
    if joinsNext {
      // The window starts earlier now.
      effect.add(windows[index].start)
      windows[index].start = row[0]
    } else {
      windows.insert(Window(first: RowStamp(row)), at: index)
    }
    extend(index, row, program, &effect)
  }

  /// Adds the window at an index to the one before it.
  private mutating func merge(_ index: Int, _ program: PartitionProgram, _ effect: inout Effect) {
    makeStates(ofWindow: index - 1, program)
    makeStates(ofWindow: index, program)
    let later = windows.remove(at: index)
    effect.add(later.start)
    windows[index - 1].merge(later, program)
  }

  /// Finds the windows anew from one change on, until the old ones hold again.
  /// - Returns: the first change behind.
  private mutating func rebuild(
    _ changes: [(stamp: RowStamp, weight: Int)], from index: Int, _ program: PartitionProgram, _ effect: inout Effect
  ) -> Int {
    let (first, pool) = (changes[index].stamp, program.pool)
    var all = windows
    // Windows that ended before the change stay; the row behind may still join the last of them.
    var kept = all.partitionPoint(where: { pool.precedes($0.first, first) })
    while kept > 0, !pool.precedes(all[kept - 1].last, first) { kept -= 1 }
    var beginsEarlier: Bool { kept < all.count && pool.precedes(all[kept].first, first) }
    var position = rows.position(of: beginsEarlier ? all[kept].first : first)
    if case .event(let rule) = program.rule, rule.hasStreaks {
      // Rows after the last of them may have confirmed its end, or begun the next start.
      kept = max(0, kept - 1)
      position = beginsEarlier ? rows.position(of: all[kept].first) : rows.start
    }
    // The others are put aside, but for those that a new row may belong to.
    let base = max(0, kept - program.rule.overlap)
    windows = Array(all[base..<kept])
    var previous = windows.last?.last
    // Whether the next row may only give the last kept window its end again, which is no change.
    var restoresEnd = false
    if case .state(let rule) = program.rule {
      position = rows.position(after: previous)
      if rule.side == .previous, let previous {
        windows[windows.count - 1].end = previous.time
        restoresEnd = kept < all.count
      }
    }
    var (number, weight) = (program.rule.isCount ? rows.rank(position) : 0, 0)
    if foldedCount > 0 { number += folds.starting(in: .min..<(beginsEarlier ? all[kept].first : first).time).rowCount }
    var (nextChange, nextOld, isSettled) = (index, kept, false)
    var unchangedCount = 0
    // Where each row begins a window, those after the change are begun only to be dropped again.
    let slidesByRow = if case .count(_, 1) = program.rule { true } else { false }
    var ignored = Effect(isIgnored: true)
    // Another holder of the same rows, so that windows can be changed while they are read.
    let rows = self.rows
    rows.forEach(from: position) { row in
      let stamp = RowStamp(row)
      var isChanged = false
      while nextChange < changes.count, !pool.precedes(stamp, changes[nextChange].stamp) {
        isChanged = isChanged || changes[nextChange].stamp == stamp
        weight += changes[nextChange].weight
        nextChange += 1
        unchangedCount = 0
      }
      while nextOld < all.count, pool.precedes(all[nextOld].first, stamp) { nextOld += 1 }
      if nextChange > index, !isChanged, nextOld < all.count, all[nextOld].first == stamp {
        if case .count(let size, 1) = program.rule {
          // Each row begins a window, so the windows that begin after the change have the same rows as before.
          isSettled = unchangedCount >= size - 1
          if isSettled {
            windows.removeLast(size - 1)
            nextOld -= size - 1
            let shift = number - (size - 1) - all[nextOld].firstNumber
            if shift != 0 { for later in nextOld..<all.count { all[later].firstNumber += shift } }
          }
        } else if case .state(let rule) = program.rule, rule.side != .none {
          // The border between two windows depends on both.
          isSettled =
            nextOld > 0 && previous == all[nextOld - 1].last && previous == windows.last?.last
            && windows.last?.state == all[nextOld - 1].state
          if isSettled {
            windows[windows.count - 1].end = all[nextOld - 1].end
          } else {
            isSettled = adjoin(all[nextOld], from: row, after: previous, rule, program)
          }
        } else {
          isSettled = holds(all[nextOld], from: row, number, shift: weight, program)
        }
        if isSettled { return false }
      }
      if slidesByRow || restoresEnd {
        advance(row, number, after: previous, program, &ignored)
        if restoresEnd { effect.add(windows[windows.count - 1].start) }
        restoresEnd = false
      } else {
        advance(row, number, after: previous, program, &effect)
      }
      if !folds.isEmpty { number += passFold(after: stamp) }
      previous = stamp
      number += 1
      if !isChanged { unchangedCount += 1 }
      return true
    }
    if slidesByRow { for window in windows where !pool.precedes(window.last, first) { effect.add(window.start) } }
    let end = isSettled ? nextOld : all.count
    for index in kept..<end { effect.add(all[index].start) }
    // A window that is kept ends elsewhere when the one after it has gone.
    if kept > 0, windows.indices.contains(kept - 1 - base), windows[kept - 1 - base].end != all[kept - 1].end {
      effect.add(all[kept - 1].start)
    }
    all.replaceSubrange(base..<end, with: windows)
    windows = all
    return isSettled ? nextChange : changes.count
  }

  /// Lets the last state window end before an old one, if that would be found again from its first row on.
  /// - Returns: false, with nothing done, if the old window may change.
  private mutating func adjoin(
    _ old: Window, from row: UnsafePointer<Word>, after previous: RowStamp?, _ rule: StateRule,
    _ program: PartitionProgram
  ) -> Bool {
    guard rule.side == .previous else {
      // With several keys, rows with a null key may still turn out to continue the last window.
      return rule.keyCount == 1 && previous == windows.last?.last && windows.last?.state != old.state
        && old.start == min(row[0], previous.map { $0.time + 1 } ?? .max)
    }
    guard begins(row, 0, program) else { return false }
    if let last = windows.indices.last { windows[last].end = max(windows[last].last.time, row[0] - 1) }
    return true
  }

  /// Whether an old window, and all behind it, are what would be found again from its first row on.
  private func holds(
    _ old: Window, from row: UnsafePointer<Word>, _ number: Int, shift: Int, _ program: PartitionProgram
  ) -> Bool {
    guard case .count(let size, let step) = program.rule else { return begins(row, number, program) }
    return size == step && shift == 0 && old.firstNumber == number
  }
}
