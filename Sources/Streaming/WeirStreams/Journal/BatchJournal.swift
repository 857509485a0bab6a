import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// The journal of a reader of an outside log, such as a partition of Kafka. After a crash, it gives a function or an
/// engine the same batches again, so that tables can skip the changes that they have. One task uses it at a time.
///
///     let end: Int = journal.endOfBatch(at: first) ?? available
///     try journal.run(first..<end) { try handle(rows) }
///     try journal.settle()
package final class BatchJournal: @unchecked Sendable {
  // Unchecked: other tasks call only `pass`, which the journal guards.
  private let journal: PipelineJournal
  private let writer: UInt64
  private let runsScript: Bool
  /// Whether each batch is one message. Its offset then marks its changes, so that any node recognises them.
  private let isByMessage: Bool
  /// The batch that has met a passing failure, and whose round the next attempt repeats.
  private var unfinished: (offsets: Range<Int>, number: Int)?

  /// - Parameters:
  ///   - name: the same in each run.
  ///   - writer: changes when the reader does not go on where it has stopped.
  /// - Throws: `.io`
  package init(_ name: String, writer: UInt64, runsScript: Bool, isByMessage: Bool, in session: SessionContext) throws {
    let file: String = "batches-" + String(WriteMark.key(name), radix: 16) + JournalFiles.ending
    let directory: String = FilePath.join(session.site.settings.offsetDirectory, file)
    journal = try PipelineJournal(of: name, in: directory, after: nil, try StreamHub.of(session))
    self.writer = writer
    self.runsScript = runsScript
    self.isByMessage = isByMessage
    // A table may well have later messages than this journal knows.
    journal.hasReportedPosition.store(isByMessage, ordering: .relaxed)
    let isForeign: (RecordedRound) -> Bool = {
      $0.start.key != writer || isByMessage != ($0.start.round == $0.start.offsets.upperBound)
    }
    if journal.recorded.contains(where: isForeign) { journal.startAfresh() }
  }

  deinit { journal.abandon() }

  /// The offset at which the batch that begins at an offset has to end; nil beyond the batches of earlier runs.
  package func endOfBatch(at first: Int) -> Int? {
    if let unfinished, unfinished.offsets.contains(first) { return unfinished.offsets.upperBound }
    journal.recorded = journal.recorded.drop { $0.start.offsets.upperBound <= first }
    return journal.recorded.first.map {
      $0.start.offsets.lowerBound > first ? $0.start.offsets.lowerBound : $0.start.offsets.upperBound
    }
  }

  /// Runs `body` as the round of a batch.
  /// - Parameter isPassing: whether an error of `body` leaves the round to another attempt.
  package func run(
    _ offsets: Range<Int>, in session: SessionContext, isPassing: (any Error) -> Bool, _ body: () throws -> Void
  ) throws {
    let round: WriteRound
    if isByMessage {
      round = begin(message: offsets)
    } else if let earlier = unfinished.take(), earlier.offsets == offsets {
      round = WriteRound(earlier.number, of: journal.id, in: journal, runsScript: runsScript, history: .begun)
    } else if endOfBatch(at: offsets.lowerBound) == nil {
      round = journal.begin(rows: offsets, of: writer, runsScript: runsScript) { _ in [] }
    } else if let next = journal.recorded.first, next.start.offsets.overlaps(offsets) {
      journal.recorded.removeFirst()
      round = WriteRound(
        next.start.round, of: journal.id, in: journal, runsScript: runsScript,
        history: next.start.isFinished ? .finished : .begun, notes: next.notes)
    } else {
      // These messages have had no results. The position of a new round would make tables skip the recorded ones.
      return try body()
    }
    defer { journal.end(round, isComplete: unfinished == nil) }
    do {
      try WriteRound.current.withValue(round) {
        session.seedForRound()
        try body()
      }
    } catch {
      if isPassing(error) { unfinished = (offsets, round.number) }
      throw error
    }
  }

  private func begin(message offsets: Range<Int>) -> WriteRound {
    let isRepeated: Bool = unfinished.take()?.offsets == offsets
    var notes: [UInt64: [UInt8]] = [:]
    // The entry of a message before the recorded ones would replace them, so it gets none.
    if !isRepeated, endOfBatch(at: offsets.lowerBound) == nil {
      journal.begin(offsets, of: writer, as: offsets.upperBound)
    } else if journal.recorded.first?.start.offsets == offsets {
      notes = journal.recorded.removeFirst().notes
    }
    return WriteRound(offsets.upperBound, of: writer, in: journal, history: .begun, notes: notes)
  }

  /// Erases the answers of the passed batches now.
  /// - Throws: `.interrupted`
  package func eraseAnswers() throws { try journal.eraseAnswers() }

  /// Returns when the results so far are durable.
  /// - Throws: `.io`, `.interrupted`
  package func settle() throws { try journal.settle() }

  /// Forgets the batches before an offset, at or after which every later run begins.
  package func pass(_ offset: Int) { journal.pass(offset - 1) }
}
