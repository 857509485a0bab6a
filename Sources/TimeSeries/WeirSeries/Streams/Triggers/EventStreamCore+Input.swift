import WeirHost
import WeirRuntime
import WeirTables

// The windows take the new rows of all partitions as one batch, and only the partitions that may have events get a
// step. A partition with late, replaced or deleted rows takes its input within its step.
extension EventStreamCore {
  /// The input of the partitions that take it by themselves.
  private struct SingleInputs {
    let input: StreamInput
    var partitions: Set<Int>
    /// Indices of rows, by partition. `stored` is nil where it equals `inserted`.
    var inserted: [Int: ArraySlice<Int>] = [:]
    let stored: [Int: ArraySlice<Int>]?
    let deleted: [Int: ArraySlice<Int>]
    let replaced: [Int: ArraySlice<Int>]

    func input(of number: Int) throws -> StreamInput {
      let new = try input.inserted.subset(inserted[number] ?? [])
      var own = StreamInput(
        deleted: try deleted[number].flatMap { try input.deleted?.subset($0) },
        replaced: try replaced[number].flatMap { try input.replaced?.subset($0) }, inserted: new,
        stored: try stored.map { try input.stored.subset($0[number] ?? []) } ?? new)
      own.expiry = input.expiry
      return own
    }
  }

  /// The events that are handled together, unless their order needs all events of the statement.
  private static let draftEventsMax = 256

  func take(_ input: StreamInput, now: Int64) throws {
    let (input, ledger) = (try input.since(plan.firstTick), plan.source.ledger)
    if !plan.layers.isEmpty, input.expiry > .min { ledger.markCounted(input.inserted) }
    var rows = try partitioned(input.inserted, now)
    var singles = try singleInputs(of: input, rows, now)
    var isBatched = windows != nil && plan.isTriggerRowWise
    if isBatched, let filter = windows?.query.filter {
      let tick = plan.clock.precision.ticks(ofNanoseconds: now)
      isBatched = try IncompleteState.isolating { try rows.applyFilter(filter, now: tick) } == nil
    }
    var order = eventOrder(of: rows)
    var batch: (partitions: [Int], changes: [WindowID]) = ([], [])
    if isBatched {
      isBatched =
        try IncompleteState.isolating { batch = try takeBatch(rows, besides: &singles.partitions, now) } == nil
    }
    // After an error each partition computes its own rows, and the one that has the error reports it.
    if !isBatched { singles.partitions.formUnion(rows.partitions.lazy.map { Int($0) }) }
    singles.inserted = try rows.indices(of: singles.partitions)
    try takeSteps(batch.partitions, changes: batch.changes[...], singles, &order, now)
    try finishStep()
  }

  /// Finds the partitions with deleted or replaced rows.
  private func singleInputs(of input: StreamInput, _ rows: TriggerRows, _ now: Int64) throws -> SingleInputs {
    let stored = input.stored.count == input.inserted.count ? nil : try partitioned(input.stored, now).indices()
    let deleted = try input.deleted.map { try partitioned($0, now).indices() } ?? [:]
    let replaced = try input.replaced.map { try partitioned($0, now).indices() } ?? [:]
    var partitions = Set(deleted.keys)
    partitions.formUnion(replaced.keys)
    if let stored {
      for (number, own) in try rows.indices() where stored[number]?.count != own.count { partitions.insert(number) }
    }
    return SingleInputs(input: input, partitions: partitions, stored: stored, deleted: deleted, replaced: replaced)
  }

  /// Nil where the order in which the events are found cannot show.
  private func eventOrder(of rows: TriggerRows) -> EventOrder? {
    guard plan.notice != nil || rules.followsOpenings && rules.followsClosings else { return nil }
    return EventOrder(rows, windows, isAcrossPartitions: plan.notice != nil)
  }

  /// Gives the windows the rows of the timely partitions.
  /// - Parameter singles: gets the other partitions.
  private func takeBatch(
    _ rows: TriggerRows, besides singles: inout Set<Int>, _ now: Int64
  ) throws -> (partitions: [Int], changes: [WindowID]) {
    guard let windows else { return ([], []) }
    singles.formUnion(windows.untimelyPartitions(of: rows))
    if let expiry = plan.options.expiry {
      for (tick, number) in zip(rows.ticks, rows.partitions)
      where tick < groups[Int(number)].latest.clampedDifference(expiry) { singles.insert(Int(number)) }
    }
    let timely = try rows.excluding(singles)
    let batch = try windows.add(timely: timely, rules, now: now)
    if plan.options.expiry != nil {
      for (tick, number) in zip(timely.ticks, timely.partitions) {
        groups[Int(number)].latest = max(groups[Int(number)].latest, tick)
      }
    }
    return batch
  }

  /// Finds and handles the events, partition by partition.
  /// - Parameters:
  ///   - batched: the partitions of the batch that may have events, ascending.
  ///   - changes: their changed windows, ascending.
  /// - Throws: the first error of a partition, after the steps of the others.
  private func takeSteps(
    _ batched: [Int], changes: ArraySlice<WindowID>, _ singles: SingleInputs, _ order: inout EventOrder?, _ now: Int64
  ) throws {
    let numbers = singles.partitions.isEmpty ? batched : (batched + singles.partitions).sorted()
    let eventsMax = order?.isAcrossPartitions == true ? .max : Self.draftEventsMax
    var (draft, changes) = (EventDraft(), changes)
    var firstError: (any Error)?
    func attempt(_ work: () throws -> Void) throws {
      if let error = try IncompleteState.isolating(work), firstError == nil { firstError = error }
    }
    for (index, number) in numbers.enumerated() {
      try Interruption.check(atRow: index + 1)
      if singles.partitions.contains(number) {
        try attempt { try take(try singles.input(of: number), by: number, &draft, now) }
      } else if let windows {
        try windows.selecting(number) {
          while let window = changes.first, window.partition == number {
            windows.agenda.changes.insert(window.start, in: number)
            changes = changes.dropFirst()
          }
          windows.noteDelays(now)
          try EventFinder(windows, rules).findEvents(&draft)
        }
      }
      guard draft.events.count >= eventsMax || index + 1 == numbers.count, !draft.events.isEmpty else { continue }
      windows?.countRows(of: &draft.events)
      try order?.sort(&draft.events)
      for event in draft.events { try attempt { try handle(event.occasion, event.partition, now) } }
      draft.events.removeAll(keepingCapacity: true)
    }
    if let firstError { throw firstError }
  }

  /// Takes in any input of one partition.
  private func take(_ input: StreamInput, by number: Int, _ draft: inout EventDraft, _ now: Int64) throws {
    let group = groups[number]
    if let windows {
      return try windows.selecting(number) {
        try take(try withoutExpired(input, group, now), into: windows, &draft, now)
      }
    }
    let input = try withoutExpired(input, group, now)
    if let nested = group.nested { return draft.append(try nested.take(input, now: now), in: number) }
    let rows = try plan.counted(input.stored, now: now)
    group.hasRows = group.hasRows || (plan.legacy.countsIgnoredRows ? input.inserted : rows).count > 0
    if plan.readsRows { group.rows.append(rows) }
  }

  /// Applies `expired_time`. Rows of one statement do not expire each other.
  private func withoutExpired(_ input: StreamInput, _ group: Group, _ now: Int64) throws -> StreamInput {
    guard let expiry = plan.options.expiry else { return input }
    let (oldest, ticks) = (group.latest.clampedDifference(expiry), input.inserted.ticks)
    if input.earliestTick < oldest {
      var ignored = try input.selecting { rows in try rows.selecting { time, _ in time < oldest } }
      ignored.deleted = nil
      try windows?.markIgnored(ignored, now: now)
      try group.nested?.ignore(ignored, now: now)
    }
    var rest = try input.since(oldest)
    rest.deleted = input.deleted
    for tick in ticks where tick < oldest { windows?.agenda.lateRows.add(tick, by: oldest - tick, now: now) }
    group.latest = max(group.latest, ticks.max() ?? .min)
    return rest
  }

  /// Takes in any input of the selected partition.
  /// - Parameter isWhole: false if more rows of the same statement follow.
  private func take(
    _ input: StreamInput, isWhole: Bool = true, into windows: WindowStreamCore, _ draft: inout EventDraft, _ now: Int64
  ) throws {
    let number: Int = windows.partitions.lowerBound
    let hasSilentDelete: Bool = !plan.options.countsDeleted && input.deleted != nil
    // A shift of count windows has events in all later parts, or in none. So a silent delete goes first.
    if hasSilentDelete, input.inserted.count > 0, windows.countBook != nil {
      var rest: StreamInput = input
      var removal: StreamInput = try input.selecting { try $0.subset([]) }
      removal.deleted = rest.deleted.take()
      let steps: ArraySlice<StreamStep> = plan.source.pendingSteps
      defer { plan.source.pendingSteps = steps }
      plan.source.pendingSteps = [removal, rest].map { StreamStep(.input($0), now: now) } + steps.dropFirst()
      try take(removal, isWhole: false, into: windows, &draft, now)
      plan.source.pendingSteps.removeFirst()
      return try take(rest, into: windows, &draft, now)
    }
    // New rows may join a window that the delete of the same input opens again.
    let isSilent = !plan.options.countsDeleted && (input.inserted.count == 0 || !windows.book.removalsMoveStarts)
    var hasRows: Bool = false
    try windows.admit(input, deletesSilently: isSilent, now: now) { part, final in
      var part: StreamInput = part
      hasRows = hasRows || part.hasRows
      if hasSilentDelete, windows.progress?.shifts[number] != nil { part.deleted = part.deleted ?? part.inserted }
      try apply(part, sparing: final, to: windows, in: number, now)
      if windows.isDetached {
        draft.append(try EventFinder(windows, rules).takeOccasions(), in: number)
      } else if isWhole, hasRows || input.deleted == nil {
        // Whether a delete still finds the rows of final windows depends on a flush.
        try EventFinder(windows, rules).findEvents(&draft)
      }
    }
  }

  private func apply(
    _ input: StreamInput, sparing final: FinalWindows?, to windows: WindowStreamCore, in number: Int, _ now: Int64
  ) throws {
    var input: StreamInput = input
    windows.raiseFinalStarts(to: final?.lastingStarts ?? [:])
    if !plan.options.countsDeleted, let deleted = input.deleted.take() {
      // The windows are told of removed rows, which are no event.
      // The windows that a dropped table has closed still wait for their events.
      let waitingStart = windows.book.removalsMoveStarts ? windows.output.waitingStart(windows, in: number) : nil
      let openStart = waitingStart ?? windows.firstOpenStart(in: number)
      let openTick: Int64 = windows.firstOpenTick
      let lastOpened: Int64? = windows.states[number].opened.last(before: openTick)
      windows.noteSilentRemoval()
      try windows.apply(try StreamInput(deleting: deleted), now: now)
      try EventFinder(windows, rules).discardEvents()
      if rules.followsOpenings { windows.noteReopenedWindow(in: number, before: openTick, lastOpened: lastOpened) }
      if let openStart { windows.markClosedWindows(from: openStart, in: number) }
      try windows.delayReopenedWindow(in: number, now: now)
    }
    windows.finalWindows = final
    try windows.apply(input, now: now)
    if let deleted = input.deleted {
      let rows: SeriesSource.Rows = try windows.filtered(deleted, plan.clock.precision.ticks(ofNanoseconds: now))
      try EventFinder(windows, rules).noteDeletedRows(at: Array(rows.ticks), expiry: input.expiry, now: now)
    }
  }
}

extension StreamInput {
  /// The part that concerns rows at or after a tick.
  fileprivate func since(_ first: Int64) throws -> StreamInput {
    guard first > .min else { return self }
    return try selecting { try $0.since(first) }
  }
}

extension SeriesSource.Rows {
  /// - Parameter rows: ascending.
  fileprivate func subset(_ rows: ArraySlice<Int>) throws -> SeriesSource.Rows {
    var own = self
    if rows.count < count { try own.keep(Array(rows)) }
    return own
  }
}
