import WeirTables

/// Windows that begin at regular times, the same for all groups.
final class StepWindows: GroupWindows {
  struct Rules {
    /// How many steps each length of windows has.
    var spans: [Int64] = [1]
    /// Whether windows without rows are output, from the first one of a group on.
    var fills = false
    /// So long a window stays open behind its end.
    var acceptedDelay: Int64 = 0
    /// So long behind its end a window is closed by the time of others than its group; nil for never.
    var forceAfter: Int64?
    /// The part of each step whose rows count.
    var part: Range<Int64>?
    /// How often open windows are output, too; nil for never.
    var updates: WindowUpdates?
    /// Whether no later row can belong to the window of a row with this time. Such a window is output with the batch
    /// that has the row.
    var isLastMoment: ((_ time: Int64) -> Bool)?
    /// What is taken from the end of a window to get the time that is shown.
    var shownBefore: Int64 = 0
    /// Makes the grid from the time of the first row.
    var grid: (_ first: Int64) -> any WindowGrid
    /// The trading day of a time, where a new one forgets all groups.
    var day: ((_ time: Int64) -> Int64)?
  }

  private let rules: Rules
  private let span: Int64
  /// That of the first row's time, when there was a row.
  private var grid: EngineGrid
  /// The time that the grid was made from; nil before the first row.
  private var firstTime: Int64?
  private var hasGrid = false

  init(_ rules: Rules, canTakeBack: Bool) {
    self.rules = rules
    span = rules.spans.max() ?? 1
    grid = EngineGrid(rules.grid(0))
    super.init(spans: rules.spans, updates: rules.updates, canTakeBack: canTakeBack)
  }

  private func makeGrid(from time: Int64) {
    grid = EngineGrid(rules.grid(time))
    (firstTime, hasGrid) = (time, true)
  }

  override func encode(into writer: inout StateWriter) throws {
    try super.encode(into: &writer)
    try writer.add([latestTime] + (firstTime.map { [$0] } ?? []))
  }

  override func decode(_ reader: inout StateReader) throws {
    try super.decode(&reader)
    let times = try reader.numbers()
    guard (1...2).contains(times.count) else { throw RunningFunction.damaged }
    latestTime = times[0]
    if times.count == 2 { makeGrid(from: times[1]) }
  }

  // MARK: Rows

  /// Windows that one row may bring about. More of them mean that its time is wrong.
  static let closedMax: Int64 = 10_000_000
  /// Of all rows.
  private var latestTime = Int64.min

  override var ignoresBatches: Bool { rules.updates == nil && rules.isLastMoment == nil && rules.day == nil }

  override func check(_ times: UnsafePointer<Int64>, count: Int) throws {
    guard rules.fills else { return }
    for row in 0..<count where times[row] > latestTime {
      if !hasGrid { makeGrid(from: times[row]) }
      let gap = latestTime == .min ? 0 : grid.step(at: times[row]) - grid.step(at: latestTime)
      guard gap <= StepWindows.closedMax else {
        throw KernelError.value("a row is \(gap) windows behind the last one: these are too many to be filled")
      }
      latestTime = times[row]
    }
  }

  override func slot(for time: Int64, of id: Int) -> Int32 {
    guard time != .min else { return drop() }
    if !hasGrid { makeGrid(from: time) }
    if let day = rules.day?(time), day != self.day {
      guard day > self.day else { return drop() }
      if self.day != .min { forgetGroups() }
      self.day = day
    }
    let isLate = time < groups[id].lastTime
    guard !isLate || rules.acceptedDelay > 0 else { return drop() }
    note(id)
    measure(time, of: id)
    let step = grid.step(at: time)
    if !isLate {
      groups[id].lastTime = time
      close(id, before: grid.step(at: time + closingShift(step)))
    }
    if time >= dueTime { closeDue(at: time) }
    defer { if rules.forceAfter != nil { expect(id) } }
    guard grid.hasRows(step), isInPart(time, step) else {
      groups[id].limit = .min
      return 0
    }
    guard step + (rules.acceptedDelay > 0 ? span - 1 : 0) >= groups[id].nextWindow else { return drop() }
    if let rule = rules.updates { update(id, time, since: grid.start(of: step), rule) }
    let slot = slot(of: step, id)
    if let isLastMoment = rules.isLastMoment, isLastMoment(time) { touched.append(id) }
    groups[id].limit = isLate || watchesEachRow ? .min : limit(time, step)
    return slot
  }

  override func endBatch() {
    // An open window may be output again, where it is output before its end.
    guard let isLastMoment = rules.isLastMoment, rules.updates == nil else { return super.endBatch() }
    for id in touched where isLastMoment(groups[id].lastTime) {
      close(id, before: grid.step(at: groups[id].lastTime) + 1)
    }
    touched.removeAll(keepingCapacity: true)
  }

  /// What a time is moved by to know which windows it closes.
  private func closingShift(_ step: Int64) -> Int64 {
    guard let part = rules.part else { return -rules.acceptedDelay }
    return grid.end(of: step) - grid.start(of: step) - part.upperBound
  }

  private func isInPart(_ time: Int64, _ step: Int64) -> Bool {
    rules.part?.contains(time - grid.start(of: step)) ?? true
  }

  private func limit(_ time: Int64, _ step: Int64) -> Int64 {
    if let part = rules.part { return grid.start(of: step) + part.upperBound }
    guard rules.acceptedDelay > 0 else { return grid.end(of: step) - (rules.isLastMoment == nil ? 0 : 1) }
    return min(grid.end(of: step), grid.end(of: grid.step(at: time - rules.acceptedDelay)) + rules.acceptedDelay)
  }

  private func slot(of step: Int64, _ id: Int) -> Int32 {
    let newest = groups[id].newest
    if newest != 0, chains.step(of: newest) <= step {
      return chains.step(of: newest) == step ? known(newest, step, id) : addSlot(step, id, after: newest, before: 0)
    }
    // A row that comes late, or the first one.
    var (previous, next): (Int32, Int32) = (0, groups[id].oldest)
    while next != 0, chains.step(of: next) < step { (previous, next) = (next, chains.next(after: next)) }
    if next != 0, chains.step(of: next) == step { return known(next, step, id) }
    return addSlot(step, id, after: previous, before: next)
  }

  /// Windows that were closed when a slot had fewer rows are computed before it gets more.
  private func known(_ slot: Int32, _ step: Int64, _ id: Int) -> Int32 {
    if closed.count > 0, step < groups[id].nextWindow { isUrgent = true }
    return slot
  }

  // MARK: Windows

  /// Closes the windows of a group whose numbers are below `bound`.
  private func close(_ id: Int, before bound: Int64) {
    var next = groups[id].nextWindow
    if !groups[id].hasOutput { next = max(next, firstWindow(id, bound)) }
    while next < bound {
      retireSteps(of: id, before: next)
      let oldest = groups[id].oldest
      if oldest != 0, chains.step(of: oldest) <= next {
        if !isUpToDate(id, next) { output(id, next) }
      } else if rules.fills {
        closed.add(id, next)
      } else {
        next = firstWindow(id, bound)
        continue
      }
      groups[id].hasOutput = true
      if rules.updates != nil { updates[id].waitingSince = .max }
      next = grid.window(from: next + 1)
    }
    groups[id].nextWindow = next
    // The newest slot may belong to a closed window now, whose later rows are late.
    groups[id].limit = .min
  }

  /// The first window with rows, or `bound` when that is not before it.
  private func firstWindow(_ id: Int, _ bound: Int64) -> Int64 {
    groups[id].oldest == 0 ? bound : min(bound, chains.step(of: groups[id].oldest))
  }

  override func output(_ id: Int, _ window: Int64) { closed.add(id, window, from: groups[id].oldest, chains) }

  /// Lets the steps go that no window from `window` on reaches.
  private func retireSteps(of id: Int, before window: Int64) {
    while groups[id].oldest != 0, chains.step(of: groups[id].oldest) <= window - span { retireOldest(of: id) }
  }

  override func shownTime(of window: Int64) -> Int64 { grid.shownEnd(of: window) - rules.shownBefore }

  // MARK: Groups without rows

  override func closeDue(at time: Int64) {
    guard hasGrid else { return }
    closeAll(before: grid.step(at: time - (rules.forceAfter ?? 0)))
  }

  /// Closes the windows of all groups that end with `time` or before.
  func closeWindows(endingAt time: Int64) {
    guard hasGrid else { return }
    // A row at the end of a session may still belong to it.
    closeAll(before: grid.step(at: time + 1))
  }

  override func closeAll() {
    guard hasGrid else { return }
    for id in 0..<groups.count {
      guard groups[id].newest != 0 else { continue }
      note(id)
      close(id, before: chains.step(of: groups[id].newest) + span)
    }
  }

  private func closeAll(before bound: Int64) {
    let isForced = rules.forceAfter != nil
    for id in isForced ? ending.take(before: bound, groupCount: groups.count) : Array(0..<groups.count) {
      if let window = openWindow(of: id), window < bound {
        note(id)
        close(id, before: bound)
      }
      if isForced { expect(id) }
    }
    dueTime = isForced ? ending.firstTime.map(forcedEnd) ?? .max : .max
  }

  override func openWindow(of id: Int) -> Int64? {
    let group = groups[id]
    if rules.fills, group.hasOutput { return group.nextWindow }
    // A window reaches back to steps before it: it may have rows though the group got none since.
    var slot = group.oldest
    while slot != 0, chains.step(of: slot) <= group.nextWindow - span { slot = chains.next(after: slot) }
    return slot == 0 ? nil : max(group.nextWindow, chains.step(of: slot))
  }

  private func expect(_ id: Int) {
    guard let window = openWindow(of: id) else { return }
    ending.add(id, at: window)
    dueTime = min(dueTime, forcedEnd(of: window))
  }

  private func forcedEnd(of window: Int64) -> Int64 { grid.end(of: window) + (rules.forceAfter ?? 0) }
}
