import WeirHost
import WeirLog
import WeirTables

/// The state that `resume stream ignore untreated` needs to undo the time of a pause.
struct StreamPause {
  /// The saved core as it was at the start; nil until the core has taken the steps before that.
  var state: [UInt8]?
  /// By table: the time of its last row at the start.
  var lastTicks: [Int64]
  /// The rows that came since.
  var rows = LateRows()
  /// The drops of tables, changes of tags and sources, and recalculations since.
  var tableSteps: [StreamStep] = []
  /// An estimate of the memory of the input since.
  var inputBytes = 0

  mutating func note(_ input: StreamInput, now: Int64) {
    for time in input.inserted.ticks { rows.add(time, by: 0, now: now, .untreated) }
    inputBytes += input.backlogBytes
  }
}

extension StreamInput {
  /// An estimate of the memory that the input takes while it waits.
  var backlogBytes: Int { allRows.reduce(WithheldOutput.partBytes) { $0 + 8 * $1.count + $1.columns.estimatedBytes } }
}

// A pause changes no result. The stream takes each statement in at its time, and withholds its output. A stream whose
// work can be seen outside, because it calls script code or notifies, keeps its input in the backlog instead. Either
// store has a limit, beyond which the stream is suspended.
extension SeriesStream {
  var worksWhilePaused: Bool { !bindings.callsScripts && (core as? EventStreamCore)?.plan.notice == nil }

  /// The most memory that the output or input of a pause may take.
  static var backlogBytesMax: Int { min(64 << 20, MemoryLimit.bytes / 32) }

  func pause(now: Int64) {
    guard !isPaused else { return }
    catchUp()
    // `ignore untreated` returns to the present rows, whatever happens to the table meanwhile.
    unfoldWindows(now: now)
    beginPause()
    perform(StreamStep(.pause, now: now))
  }

  func beginPause() {
    var lastTicks = [Int64](repeating: .min, count: source.store.lines.count)
    for table in source.tables { lastTicks[table.ordinal] = table.lastTick ?? .min }
    pause = StreamPause(lastTicks: lastTicks)
    pause?.rows.entriesMax = untreated.entriesMax
  }

  /// Suspends a paused stream that has kept too much.
  func limitBacklog(now: Int64) {
    let bytes = worksWhilePaused ? withheld.unpackedByteCount : pause?.inputBytes ?? 0
    guard isPaused, bytes > Self.backlogBytesMax, suspension == nil, !isReplaying else { return }
    suspend(because: "the backlog of its pause has exceeded \(Self.backlogBytesMax >> 20) MB", now: now)
  }

  /// - Parameter ignoresUntreated: forgets what happened during the pause.
  func resume(ignoresUntreated: Bool, now: Int64) {
    guard let ended = pause.take() else { return }
    isDirty = true
    var steps: [StreamStep] = []
    let start = backlog.lastIndex(where: \.isPause)
    if let start {
      steps = Array(backlog[(start + 1)...])
      backlog.removeSubrange(start...)
    }
    guard ignoresUntreated else { return perform(steps) }
    withheld = WithheldOutput()
    untreated.add(ended.rows)
    guard suspension == nil else { return }
    var finalEnds: [[Scalar]: Int64] = [:]
    if start == nil, let state = ended.state {
      if !ended.tableSteps.isEmpty { forEachShortenablePartition { finalEnds[$2] = $0.states[$1][.finalStart] } }
      do { try restore(state: state, format: JournalLayout.presentFormat, into: core.emptied(now: now)) } catch {
        return handle(IncompleteState(cause: error), now: now)
      }
      backlog = []
      (core as? WindowStreamCore)?.agenda.lateRows.entriesMax = untreated.entriesMax
    }
    // The former source of a virtual table may have had later rows than its present one.
    var formerTicks: [Int: Int64] = [:]
    for case .relink(let table, _) in ended.tableSteps.map(\.work) {
      formerTicks[table.ordinal] = max(table.lastTick, formerTicks[table.ordinal] ?? .min)
    }
    let first: Int64 = ended.rows.earliestTick
    for table in source.tables {
      let known = table.ordinal < ended.lastTicks.count ? ended.lastTicks[table.ordinal] : .min
      if first <= known { (core as? RowStreamCore)?.noteMissedUpdates(first...known, of: table.ordinal) }
      let last = max(table.lastTick ?? .min, formerTicks[table.ordinal] ?? .min)
      guard last > known else { continue }
      core.rereadSource?.ledger.markUntreated(known + 1...last, of: table.ordinal)
    }
    steps = (ended.inputBytes > 0 ? [StreamStep(.missingRows, now: now)] : []) + ended.tableSteps
    guard !finalEnds.isEmpty else { return perform(steps) }
    // A recalculation may write windows that have become final only after it.
    let count: Int = (steps.lastIndex { if case .recalculate = $0.work { true } else { false } } ?? -1) + 1
    perform(Array(steps[..<count]))
    do { try restore(finalEnds: finalEnds, now: now) } catch { handle(IncompleteState(cause: error), now: now) }
    perform(Array(steps[count...]))
  }

  /// Gives a restored core the ends of final windows that were noted during the pause. The rows that tell these ends
  /// may have gone with their tables.
  private func restore(finalEnds: [[Scalar]: Int64], now: Int64) throws {
    guard suspension == nil else { return }
    try core.windows?.computeEarly(now: now)
    forEachShortenablePartition { windows, partition, key in
      // A window that only the rows of the pause have closed is open again.
      guard let end = finalEnds[key], end - 1 <= windows.threshold ?? .min,
        end <= windows.firstOpenStart(in: partition) ?? .max,
        end <= windows.output.waitingStart(windows, in: partition) ?? .max
      else { return }
      windows.raiseFinalStarts(to: [partition: end])
    }
  }

  /// Visits the partitions of a stream whose final windows a drop could shorten.
  private func forEachShortenablePartition(_ body: (WindowStreamCore, _ partition: Int, _ key: [Scalar]) -> Void) {
    guard let windows = core.windows, windows.remembersFinalEnds else { return }
    let events: EventStreamCore? = core as? EventStreamCore
    windows.forEachTimeline {
      for number in windows.partitions { body(windows, number, events?.groups[number].key ?? windows.key(number)) }
    }
  }
}
