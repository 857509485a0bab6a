import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

// The calls of a handler as rounds of a graph, or of the subscription's own journal.
extension Subscription {
  /// Runs the handler of the rows at some offsets.
  func runRound(_ offsets: Range<Int>, in step: JoinedStep? = nil, _ handle: () throws -> Void) throws {
    if let rounds = pipelineNode.owner?.rounds { return try rounds.run(rows: offsets, of: self, in: step, handle) }
    guard let journal, let round = beginRound(offsets, in: journal) else { return try handle() }
    var isComplete: Bool = false
    defer {
      journal.end(round, isComplete: isComplete)
      // A checkpoint waits for the results itself.
      if !pipelineNode.isMember.load(ordering: .relaxed), let receipt = SubscriptionProgress.Receipt.current.value {
        journal.hold(receipt)
      }
    }
    try WriteRound.current.withValue(round, handle)
    isComplete = true
  }

  /// - Returns: nil for rows before a round of an earlier run. They have had no results then.
  private func beginRound(_ offsets: Range<Int>, in journal: PipelineJournal) -> WriteRound? {
    guard !journal.isDisabled.load(ordering: .relaxed) else { return nil }
    journal.recorded = journal.recorded.drop { $0.start.offsets.upperBound <= offsets.lowerBound }
    guard let next = journal.recorded.first else {
      return journal.begin(rows: offsets, of: 0, runsScript: runner.mayLookAtTables, upcoming: upcomingOffsets)
    }
    guard next.start.offsets.lowerBound < offsets.upperBound else { return nil }
    journal.recorded.removeFirst()
    if journal.recorded.isEmpty { journal.recorded = [] }
    return journal.begin(repeating: next, runsScript: runner.mayLookAtTables)
  }
}

extension StreamHub {
  /// Opens the journal of a subscription outside of graphs that stores its offset.
  /// - Returns: nil unless a later run can read the same rows again.
  func openJournal(
    for request: SubscriptionRequest, topic: String, _ store: (any OffsetStore)?
  ) throws
    -> PipelineJournal?
  {
    let place: (disk: GroupDisk, directory: String)? = store?.journalPlace
    guard store is TopicOffset || place != nil, PipelineOwner.builder == nil else { return nil }
    // The next leader of a group would read other rows in a table of its own node.
    var isDurable: Bool = place == nil && request.table.sink is TablePersistence
    if case .group = offsetFolder.key(of: topic).publisher { isDurable = true }
    guard isDurable else { return nil }
    let journal: PipelineJournal = try PipelineJournal(
      of: topic, in: place?.directory ?? offsetFolder.journalPath(of: topic), on: place?.disk, after: nil, self)
    journal.add(request.table, as: 0)
    return journal
  }
}

extension PipelineJournal {
  /// Keeps the rounds from the first row of a subscription on, if it goes on where it has stopped.
  /// - Parameters:
  ///   - stored: its stored offset.
  ///   - end: the offset of the table's next row.
  /// - Returns: the offsets at which its batches have to be cut.
  func resume(at first: Int, stored: Int?, end: Int) -> [Int] {
    recorded = recorded.drop { $0.start.offsets.lowerBound < first }
    if stored.map({ $0 + 1 != first }) == true || recorded.last?.start.offsets.upperBound ?? 0 > end { startAfresh() }
    pass(first - 1)
    return recorded.flatMap { [$0.start.offsets.lowerBound, $0.start.offsets.upperBound] }
  }
}

extension SessionContext {
  /// Makes the random numbers of a round the same in a replay.
  package func seedForRound() {
    if let round = WriteRound.ofTask, let step = round.journal?.stepKey { seed(round, step) }
  }

  func seed(_ round: WriteRound, _ step: UInt64) {
    guard !hasChosenSeed, !round.isMuted else { return }
    random = SeededRandom(seed: round.writer ^ step &+ UInt64(round.number) &* 0x9E37_79B9_7F4A_7C15)
  }
}
