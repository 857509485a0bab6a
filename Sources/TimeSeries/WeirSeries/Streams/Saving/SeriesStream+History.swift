import WeirLog
import WeirTables

// The state of streams that format 6 has added: what they cannot read back from their tables, and their pauses.
extension SeriesStream {
  func saveHistory(_ encoder: inout ByteEncoder) throws {
    encoder.add(source.expiredBefore)
    encoder.add(isTrue: target.isOwned)
    encoder.add(target.loss ?? "")
    try withheld.save(&encoder)
    encoder.add(pause.map { [$0] } ?? [])
    saveCoreHistory(&encoder)
  }

  func restoreHistory(_ decoder: inout ByteDecoder) throws {
    source.expiredBefore = try decoder.number()
    target.isOwned = try decoder.truth()
    let loss = try decoder.text()
    target.loss = loss.isEmpty ? nil : loss
    for _ in 0..<(try decoder.count()) { withheld.append(try decoder.states()) }
    pause = try decoder.states(StreamPause.self).first
    pause?.rows.entriesMax = untreated.entriesMax
    if !isPaused, !withheld.isEmpty { isDirty = true }
    try restoreCoreHistory(&decoder)
  }

  func saveCoreHistory(_ encoder: inout ByteEncoder) {
    core.rereadSource?.ledger.save(&encoder)
    core.saveHistory(&encoder)
  }

  func restoreCoreHistory(_ decoder: inout ByteDecoder) throws {
    // The core of a stream whose state did not fit into memory is empty.
    guard suspension == nil else { return }
    try core.rereadSource?.ledger.restore(&decoder)
    try core.restoreHistory(&decoder)
    // Formats 6 and 7 share the mark of the journal, so only the definition tells them apart.
    if JournalLayout(format: Int(definition.rules)).lacksMarksOfOpenWindows { noteUnrecordedRows() }
  }

  /// Notes once the rows for which an earlier release has not recorded how they were counted.
  private func noteUnrecordedRows() {
    if let windows = core.windows, !windows.states.contains(.unrecordedTick) { windows.noteUnrecordedRows() }
    guard let rows = core as? RowStreamCore, deviations.contains(.oldTags) || untreated.count > 0,
      !rows.source.ledger.hasUntreatedRows
    else { return }
    for table in source.tables { rows.noteMissedUpdates(Int64.min...(table.lastTick ?? .min), of: table.ordinal) }
  }

  /// Derives that state for a core of an earlier format.
  func assumeHistory() {
    core.assumeHistory()
    noteUnrecordedRows()
    markVirtualRows()
    guard deviations.contains(.droppedTables), let members = source.family?.members else { return }
    let dropped = members.indices.filter { members[$0] == nil }.map {
      TableState(ordinal: $0, name: "", tags: [], lastTick: .min, memberCount: members.count)
    }
    backlog.insert(StreamStep(.drop(dropped), now: 0), at: backlog.firstIndex(where: \.isPause) ?? backlog.count)
  }

  /// An earlier format does not tell which tags and sources a virtual table has had, so the core keeps its rows.
  private func markVirtualRows() {
    guard source.store.isVirtual, let windows = core.windows, !core.hasEvictedRows, evictedBefore == nil else { return }
    windows.source.markStoredRows()
    let latest = windows.timelines.lazy.map(\.latest).max() ?? .min
    for table in source.tables { windows.ledger.markEarlier(through: latest, of: table.ordinal) }
  }

  /// Restores the record of an image that has the horizons. It follows the record of the core.
  func restoreLimits(image decoder: inout ByteDecoder, format: Int) throws {
    try restoreLimits(&decoder)
    guard JournalLayout(format: format).lacksStreamHistory, source.store.isVirtual, core.hasEvictedRows else { return }
    // A compaction has evicted rows, which the marks of `markVirtualRows` would keep from being read back.
    core.rereadSource?.ledger.removeAll()
    core.assumeHistory()
  }

  /// `assumeHistory` for a stream of an image.
  /// - Parameter queued: the input of its pause.
  func assumeHistory(queued: [(input: StreamInput, now: Int64)]) throws {
    if isPaused {
      backlog.append(StreamStep(.pause, now: 0))
      isDirty = true
    }
    for (input, now) in queued {
      pause?.note(input, now: now)
      backlog.append(StreamStep(.input(input), now: now))
    }
    // The rows of earlier formats may lack the tags that they are partitioned by.
    backlog = try backlog.map { step in
      func completed(_ rows: SeriesSource.Rows) throws -> SeriesSource.Rows { try source.adding(source.used, to: rows) }
      return switch step.work {
      case .input(let input): StreamStep(.input(try input.selecting(completed)), now: step.now)
      case .history(let rows): StreamStep(.history(try completed(rows)), now: step.now)
      default: step
      }
    }
    assumeHistory()
    // The queued rows may also be those of dropped tables.
    if !queued.isEmpty, let drop = backlog.last(where: { if case .drop = $0.work { true } else { false } }) {
      backlog.append(drop)
    }
  }
}

// The selected partition of a trigger is saved as the only partition of a core.
extension WindowStreamCore {
  func saveHorizons(_ encoder: inout ByteEncoder) { states.saveHorizons(of: partitions, &encoder) }

  func restoreHorizons(_ decoder: inout ByteDecoder) throws {
    try states.restoreHorizons(of: partitions, &decoder)
    findSafeTick()
  }

  /// The tags of the values that belong to no partition.
  private enum HistoryTag: Word {
    case lastDroppedTick = -1
    case removedPartition = -2
    case removedPartitionsOverflow = -3
    /// Since format 7: the number of partitions whose folds follow the states.
    case folds = -4
    /// Since format 9: `TableTicks.pairs` follow the folds.
    case tableTicks = -5
  }

  func saveHistory(_ encoder: inout ByteEncoder) {
    var words: [Word] = []
    if lastDroppedTick > .min { words += [HistoryTag.lastDroppedTick.rawValue, lastDroppedTick] }
    for hash in removedPartitions.hashes.sorted() { words += [HistoryTag.removedPartition.rawValue, hash] }
    if removedPartitions.hasOverflowed { words += [HistoryTag.removedPartitionsOverflow.rawValue, 0] }
    let folded = foldEnd > .min ? partitions.filter { !book.folds(in: $0).isEmpty } : []
    if !folded.isEmpty { words += [HistoryTag.folds.rawValue, Word(folded.count)] }
    if tableTicks != nil { words += [HistoryTag.tableTicks.rawValue, 0] }
    states.saveHistory(of: partitions, tagged: words, book, &encoder)
    for partition in folded {
      encoder.add(Word(partition - partitions.lowerBound))
      encoder.add(book.folds(in: partition))
    }
    if let tableTicks { encoder.add(words: tableTicks.pairs) }
  }

  /// Reads the folds of one partition.
  private func restoreFolds(into all: inout [Int: [WindowFold]], _ decoder: inout ByteDecoder) throws {
    let (place, number) = (decoder.next, try decoder.number(Word.self))
    let (folds, empty) = (try decoder.states(WindowFold.self), query.program.makeStates())
    guard folds.allSatisfy({ $0.prefix.states.elementsEqual(empty) { $0.savedCase == $1.savedCase } }) else {
      throw place.damaged("the aggregates of a window belong to another stream")
    }
    all[try decoder.partition(number, among: partitions)] = folds
  }

  func restoreHistory(_ decoder: inout ByteDecoder) throws {
    let partitions = partitions
    var folds: [Int: [WindowFold]] = [:]
    for words in try states.restoreHistory(of: partitions, book, &decoder) {
      switch HistoryTag(rawValue: words[0]) {
      case .lastDroppedTick: lastDroppedTick = words[1]
      case .removedPartition: removedPartitions.insert(hash: words[1])
      case .removedPartitionsOverflow: removedPartitions.hasOverflowed = true
      case .folds: for _ in 0..<max(0, words[1]) { try restoreFolds(into: &folds, &decoder) }
      case .tableTicks: keepTableTicks(from: try decoder.words())
      case nil: throw decoder.next.damaged("a stream has an unknown border of its windows")
      }
    }
    for partition in partitions where states[partition][.finalStart] != nil || folds[partition] != nil {
      book.restore(folds[partition] ?? [], finalStart: states[partition][.finalStart], in: partition)
      noteOpenWindows()
    }
    findFoldEnd()
    checkInvariants()
  }

  func assumeHistory() {
    // Such a stream had all its rows in memory, and the table has only the last version of each.
    if options.ignoresUpdates { source.markStoredRows() }
    guard let historyEnd else { return }
    for table in source.tables { ledger.markEarlier(through: historyEnd, of: table.ordinal) }
  }
}

extension RowStreamCore {
  /// Since format 7, the record of a stream without contested places may end with its ledger.
  func saveHistory(_ encoder: inout ByteEncoder) {
    encoder.add(evictedBefore)
    guard contest == nil, !source.ledger.formerTags.isEmpty || source.ledger.lastMarkedTick > .min else { return }
    source.ledger.save(&encoder)
    formerPartitions.save(&encoder)
  }

  func restoreHistory(_ decoder: inout ByteDecoder) throws {
    evictedBefore = try decoder.number()
    guard !decoder.isAtEnd else { return }
    try source.ledger.restore(&decoder)
    try formerPartitions.restore(&decoder)
  }
}

extension PointStreamCore {
  func saveHistory(_ encoder: inout ByteEncoder) {
    encoder.add(words: droppedEnds.sorted { $0.key < $1.key }.flatMap { [Word($0.key), $0.value] })
  }

  func restoreHistory(_ decoder: inout ByteDecoder) throws {
    for words in try decoder.records(width: 2) { droppedEnds[Int(words[0])] = words[1] }
  }
}

extension EventStreamCore {
  func saveHistory(_ encoder: inout ByteEncoder) {
    encoder.add(words: removedTicks.sorted { $0.key < $1.key }.flatMap { [$0.key, $0.value] })
    for (number, group) in groups.enumerated() {
      encoder.add(UInt64(group.formerKeys.count))
      for key in group.formerKeys { encoder.add(scalars: key) }
      withWindows(of: number) { $0.saveHistory(&encoder) }
      group.nested?.saveHistory(&encoder)
    }
  }

  func restoreHistory(_ decoder: inout ByteDecoder) throws {
    for words in try decoder.records(width: 2) { removedTicks[words[0]] = words[1] }
    for (number, group) in groups.enumerated() {
      group.formerKeys = try (0..<decoder.count()).map { _ in try decoder.scalars() }
      try withWindows(of: number) { try $0.restoreHistory(&decoder) }
      try group.nested?.restoreHistory(&decoder)
    }
  }
}

extension TableState: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(UInt64(ordinal))
    encoder.add(name)
    encoder.add(scalars: tags)
    encoder.add(lastTick)
    encoder.add(UInt64(memberCount))
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init(
      ordinal: try decoder.count(), name: try decoder.text(), tags: try decoder.scalars(),
      lastTick: try decoder.number(), memberCount: try decoder.count())
  }
}

extension StreamPause: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(counted: state ?? [])
    encoder.add(words: lastTicks)
    rows.save(&encoder)
    encoder.add(tableSteps)
    encoder.add(Int64(inputBytes))
  }

  init(saved decoder: inout ByteDecoder) throws {
    let state = try decoder.countedBytes()
    self.init(
      state: state.isEmpty ? nil : state, lastTicks: try decoder.words(), rows: try LateRows(saved: &decoder),
      tableSteps: try decoder.states(), inputBytes: Int(try decoder.number(Int64.self)))
  }
}

extension StreamOutput: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    SeriesSource.Rows(columns: columns, tables: []).save(&encoder)
    encoder.add(UInt64(parts.count))
    for part in parts {
      encoder.add(scalars: part.key)
      encoder.add(UInt64(part.rows.lowerBound))
      encoder.add(UInt64(part.rows.count))
      encoder.add(part.placement.rawValue)
      encoder.add(isTrue: part.createsChild)
      encoder.add(UInt64(part.removed.count))
      for row in part.removed {
        encoder.add(row.time)
        encoder.add(scalars: row.values ?? [])
      }
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init(columns: try SeriesSource.Rows(saved: &decoder).columns)
    for _ in 0..<(try decoder.count()) {
      let (key, place) = (try decoder.scalars(), decoder.next)
      let (first, count) = (try decoder.count(), try decoder.count())
      guard columns.allSatisfy({ count <= $0.count && first <= $0.count - count }) else {
        throw place.damaged("the output of a stream lacks rows")
      }
      guard let placement = StreamTarget.Placement(rawValue: try decoder.number()) else {
        throw place.damaged("the output of a stream has an unknown placement")
      }
      var part = StreamTarget.Part(partition: nil, key: key, rows: first..<first + count, placement: placement)
      part.createsChild = try decoder.truth()
      for _ in 0..<(try decoder.count()) {
        let (time, values) = (try decoder.number(Int64.self), try decoder.scalars())
        part.removed.append(StreamTarget.RemovedRow(time: time, values: values.isEmpty ? nil : values))
      }
      parts.append(part)
    }
  }
}
