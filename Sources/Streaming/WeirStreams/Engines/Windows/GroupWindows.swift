import WeirTables

/// The open windows of each group, and those that end while rows come: what engines over windows of any kind have in
/// common. Subclasses know where windows begin and end.
///
/// It knows times and numbers of groups only. Rows are numbered slots to it, see `SlotMetrics`. A window has a number
/// that tells it from others of its group.
class GroupWindows {
  /// What is known of a group.
  struct Group: BitwiseCopyable {
    /// The latest time that came.
    var lastTime = Int64.min
    /// Rows from `lastTime` on and before this time go into the newest slot, and close nothing.
    var limit = Int64.min
    /// The first window that is not closed.
    var nextWindow = Int64.min
    /// The slots of the first rows that are still needed, and of the last; 0 for none.
    var oldest: Int32 = 0
    var newest: Int32 = 0
    var hasOutput = false
  }

  /// What a batch has changed, so that it can be taken back.
  private struct Journal {
    var groups: [(id: Int, group: Group, update: GroupUpdate)] = []
    var slots: [(slot: Int32, previous: Int32)] = []
    var droppedCount = 0
    var dueTime = Int64.max
    var day = Int64.min
  }

  final let groups = PlainMemory<Group>()
  final let updates = PlainMemory<GroupUpdate>()
  final let chains = StepChains()
  final var closed: ClosedWindows
  /// Whether the results of `closed` have to be computed before another row is added.
  final var isUrgent = false
  final private(set) var droppedCount = 0
  /// The time from which on windows of groups without rows may be due.
  final var dueTime = Int64.max
  /// The groups whose windows may end without another row of theirs.
  final var ending = DueGroups()
  /// How often open windows are output, too; nil for never.
  final let updateRule: WindowUpdates?
  /// Groups whose open windows are output when the batch is done.
  final var touched: [Int] = []
  /// When the batch came, in nanoseconds of the monotonic clock, when open windows are output by the clock.
  final var batchTime: Int64 = 0
  /// No row waits for longer than since then to be output.
  final var firstWaiting = Int64.max
  /// The groups with such rows, by `GroupUpdate.waitingSince`.
  final var waiting = DueGroups()
  /// The latest trading day, where a new one forgets the groups of the one before.
  final var day = Int64.min
  /// Whether there are groups that were forgotten and have their number still.
  final private(set) var hasForgotten = false
  /// See `WindowFacts`.
  final var facts = WindowFacts()
  /// Slots that are free when the batch is done.
  private final var retired: [Int32] = []
  private final var journal: Journal?

  /// - Parameters:
  ///   - spans: for each length of windows how many steps it has.
  ///   - canTakeBack: whether `takeBack` is going to be used.
  init(spans: [Int64] = [1], updates: WindowUpdates?, canTakeBack: Bool) {
    closed = ClosedWindows(spans: spans)
    updateRule = updates
    journal = canTakeBack ? Journal() : nil
  }

  // What each kind of windows does in its own way.

  /// Whether only rows close windows, and the end of a batch closes none.
  var ignoresBatches: Bool { false }
  /// Looks at the times of a batch before it changes anything.
  /// - Throws: `.value` for times that would keep the engine busy for ever.
  func check(_ times: UnsafePointer<Int64>, count: Int) throws {}
  /// The slot of a row; 0 for a row that does not count.
  func slot(for time: Int64, of id: Int) -> Int32 { subclassMustOverride() }
  /// Closes the windows of all groups that are due at `time`.
  func closeDue(at time: Int64) { subclassMustOverride() }
  /// Closes all windows.
  func closeAll() { subclassMustOverride() }
  /// The first window of a group that is going to be output; nil while it has no rows.
  func openWindow(of id: Int) -> Int64? { subclassMustOverride() }
  /// Adds a window with the rows that it has so far to those whose results are due.
  func output(_ id: Int, _ window: Int64) { subclassMustOverride() }
  /// Called behind the last row of a batch when there are `touched` groups.
  func endBatch() { outputTouched() }
  /// What results show for a window.
  func shownTime(of window: Int64) -> Int64 { subclassMustOverride() }

  private func subclassMustOverride(_ function: StaticString = #function) -> Never {
    preconditionFailure("\(function) is not overridden")
  }

  // MARK: Rows

  /// Whether the rows so far have closed no window and freed no slot.
  final var isQuiet: Bool { closed.count == 0 && touched.isEmpty && retired.isEmpty }

  /// Whether rows that close nothing have to be looked at one by one.
  final var watchesEachRow: Bool { journal != nil || updateRule != nil }

  final func extend(toGroup count: Int) {
    groups.extend(to: count, with: Group())
    if updateRule != nil { updates.extend(to: count, with: GroupUpdate()) }
  }

  /// Records the distance of a row from the one before it in its group.
  final func measure(_ time: Int64, of id: Int) {
    facts.measuredRowCount += 1
    if groups[id].lastTime != .min { facts.gapMin = min(facts.gapMin, time.clampedDifference(groups[id].lastTime)) }
  }

  final func drop() -> Int32 {
    droppedCount += 1
    return 0
  }

  // MARK: Slots

  final func addSlot(_ step: Int64, _ id: Int, after previous: Int32, before next: Int32) -> Int32 {
    let slot = chains.add(step, after: previous, before: next)
    journal?.slots.append((slot, previous))
    if previous == 0 { groups[id].oldest = slot }
    if next == 0 { groups[id].newest = slot }
    return slot
  }

  /// Takes the oldest slot from a group. Its rows stay until the batch is done.
  final func retireOldest(of id: Int) {
    retired.append(groups[id].oldest)
    groups[id].oldest = chains.next(after: groups[id].oldest)
    if groups[id].oldest == 0 { groups[id].newest = 0 }
  }

  /// Frees the slots that were let go.
  /// - Parameter clear: forgets their rows.
  final func releaseSlots(_ clear: ([Int32]) -> Void) {
    guard !retired.isEmpty else { return }
    clear(retired)
    for slot in retired { chains.release(slot) }
    retired.removeAll(keepingCapacity: true)
  }

  // MARK: Batches

  final func begin() {
    guard journal != nil else { return }
    journal = Journal(droppedCount: droppedCount, dueTime: dueTime, day: day)
  }

  /// Remembers a group that is going to change.
  final func note(_ id: Int) {
    guard journal != nil else { return }
    journal?.groups.append((id, groups[id], updateRule == nil ? GroupUpdate() : updates[id]))
  }

  /// Undoes what happened since `begin`.
  final func takeBack() {
    guard let journal else { preconditionFailure("nothing was noted") }
    for slot in journal.slots.reversed() { chains.remove(slot.slot, after: slot.previous) }
    for entry in journal.groups.reversed() {
      groups[entry.id] = entry.group
      if updateRule != nil { updates[entry.id] = entry.update }
    }
    (droppedCount, dueTime, day) = (journal.droppedCount, journal.dueTime, journal.day)
    forgetBatch()
  }

  private func forgetBatch() {
    retired.removeAll()
    touched.removeAll()
    removeClosed()
    invalidateDueGroups()
  }

  private func invalidateDueGroups() {
    ending.invalidate()
    waiting.invalidate()
  }

  final func removeClosed() {
    if closed.count > 0 { closed.removeAll() }
    isUrgent = false
  }

  /// Closes all windows and lets the groups begin anew.
  final func forgetGroups() {
    closeAll()
    for id in 0..<groups.count {
      note(id)
      while groups[id].oldest != 0 { retireOldest(of: id) }
      groups[id] = Group()
      if updateRule != nil { updates[id] = GroupUpdate() }
    }
    hasForgotten = true
  }

  // MARK: Snapshots

  /// - Precondition: no batch is under way.
  func encode(into writer: inout StateWriter) throws {
    try writer.add(groups)
    try writer.add(updates)
    try chains.encode(into: &writer)
    try writer.add([Int64(droppedCount), dueTime, day, hasForgotten ? 1 : 0])
  }

  func decode(_ reader: inout StateReader) throws {
    groups.exchange(with: try reader.plain(Group()))
    updates.exchange(with: try reader.plain(GroupUpdate()))
    try chains.decode(&reader)
    forgetBatch()
    let numbers = try reader.numbers(4)
    (droppedCount, dueTime, day, hasForgotten) = (Int(numbers[0]), numbers[1], numbers[2], numbers[3] != 0)
    // The clock of the former run tells nothing: rows that waited then have waited long enough.
    for id in 0..<updates.count where updates[id].waitingSince != .max {
      updates[id].waitingSince = 0
      firstWaiting = 0
    }
  }

  /// Forgets all groups but these, which get the numbers from 0 on.
  /// - Precondition: the others have no rows.
  final func keep(_ ids: [Int]) {
    groups.keep(ids)
    invalidateDueGroups()
    hasForgotten = false
    if updateRule != nil { updates.keep(ids) }
  }
}
