import Synchronization
import WeirHost
import WeirLog
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

// Sends the rows of entries to their steps again, and notes that in the ledger.
extension DeadLetters {
  /// The number of entries between two checkpoints of `resendOrcaFailedRows`.
  package static let batchRowsMax: Int = 8192

  /// The new entries that a batch has caused, in its own step or in later ones.
  package struct Tally: Sendable {
    package private(set) var failedCount: Int = 0
    package private(set) var lateCount: Int = 0
    /// Whether the table has refused some of them.
    var lacksEntries: Bool = false
    private let step: String
    private let origin: RowOrigin?
    /// The number of new entries in that step, by the JSON of their rows.
    fileprivate var repeats: [String: Int] = [:]

    package init(of step: String) {
      self.step = step
      origin = RowOrigin.current
    }

    /// - Parameter source: nil for a writer, which joins the rows of all origins.
    mutating func count(_ rows: [String], of step: String, _ kind: Kind, from source: RowOrigin?) {
      if let source, let origin, !source.belongs(to: origin) { return }
      if kind == .failed { failedCount += rows.count }
      if kind == .late { lateCount += rows.count }
      guard step == self.step, kind != .result else { return }
      for row in rows { repeats[row, default: 0] += 1 }
    }
  }

  /// Keeps the next start of a graph without checkpoints from replaying the rows that have entries.
  package func storeOffset(ofTable table: String, action: String, in hub: StreamHub) throws {
    let progress: SubscriptionProgress? = hub.monitor.withLock {
      hub.actions[table]?[action]?.first.flatMap { $0.pipelineNode.pipeline == nil ? $0.progress : nil }
    }
    guard let progress, progress.awaitsCheckpoint else { return }
    try makeDurable()
    try progress.passFailedBatches()
  }

  /// The name of the rounds of `resend`. No step has it.
  package static let resendingRound: String = " resending"

  /// Repeats such a round.
  /// - Parameter append: gives a step its rows.
  package func repeatResending(_ bytes: [UInt8], _ append: (_ step: String, [Vector]) throws -> Void) throws {
    guard !bytes.isEmpty else { return }
    try bytes.withUnsafeBytes { bytes in
      var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace("the journal of a stream graph"))
      let step: String = try decoder.text()
      var offsets: [Int] = []
      for _ in 0..<(try decoder.count()) { offsets.append(try decoder.count()) }
      state.withLock { own in for offset in offsets where !own.ledger[offset].isSettled { own.ledger[offset] = .taken }
      }
      try append(step, try RoundRows.columns(from: &decoder))
    }
  }

  /// Gives a step the rows of some entries, and waits until they have passed the graph. A checkpoint has either the
  /// states with these rows and the ledger with these entries, or neither.
  /// - Parameters:
  ///   - append: gives the step the rows.
  /// - Returns: the new entries, and the error of a step.
  /// - Throws: an error after which the rows have no entries. The given ones then stay open.
  package func resend(
    _ columns: [Vector], of entries: [Entry], to step: String, of owner: PipelineOwner, in hub: StreamHub,
    _ append: () throws -> Void
  ) throws -> (tally: Tally, failure: (any Error)?) {
    let node: PipelineNode? = owner.rounds.anchor
    let empty: Tally = Tally(of: step)
    state.withLock { $0.tally = empty }
    defer { state.withLock { $0.tally = nil } }
    var failure: (any Error)?
    var isTaken: Bool = false
    func send() throws {
      do { try append() } catch {
        guard FailureClass(of: error).needsDeadLetters, state.withLock({ $0.tally?.lacksEntries == false }) else {
          // Some states may have counted the rows.
          if let node { hub.noteIncompleteBatch(error, at: node) }
          throw error
        }
        failure = error
      }
      state.withLock { own in for entry in entries { own.ledger[entry.offset] = .taken } }
      isTaken = true
    }
    func bytes() throws -> [UInt8] {
      var encoder: ByteEncoder = ByteEncoder()
      encoder.add(step)
      encoder.add(UInt64(entries.count))
      for entry in entries { encoder.add(UInt64(entry.offset)) }
      return try encoder.bytes + RoundRows.encoded(columns)
    }
    do { try owner.rounds.run(call: Self.resendingRound, with: bytes, send) } catch  where isTaken {
      failure = failure ?? error
    }
    try hub.awaitRows(in: owner)
    return state.withLock { own in
      var tally: Tally = own.tally ?? empty
      for entry in entries where tally.repeats[entry.row] ?? 0 > 0 {
        tally.repeats[entry.row]? -= 1
        own.ledger[entry.offset] = .replaced
      }
      own.ledger.checkInvariants()
      return (tally, failure)
    }
  }
}
