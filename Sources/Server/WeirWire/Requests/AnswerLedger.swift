import WeirHost
import WeirTables

/// The last answers of clients that reconnect, so that a request that is sent again does not run twice.
package final class AnswerLedger: @unchecked Sendable {
  // Unchecked: the entries are read and written under the monitor.
  private struct Client: Hashable {
    let user: String
    let id: String
  }

  private final class Entry {
    let number: Int
    /// The repetition overtook the original request, which may still arrive on the lost connection.
    let awaitsOriginal: Bool
    /// Nil while the request runs.
    var answer: [UInt8]?
    var isForgotten = false
    var endNanoseconds = Int64.max

    init(_ sequence: Int) { (number, awaitsOriginal) = (abs(sequence), sequence < 0) }
  }

  private static let answerBytesMax = 64 << 10
  private static let keptNanoseconds: Int64 = 600_000_000_000
  /// A client runs its start-up script on the new connection before it repeats a request.
  private static let entriesPerClient = 4
  private static let clientsMax = 4096

  private let clock: any Clock
  private let monitor = Monitor()
  private var entries: [Client: [Entry]] = [:]
  private var nextSweep: Int64 = 0

  package init(clock: any Clock) { self.clock = clock }

  /// Runs a numbered request, or waits for its earlier run and gives the answer of that.
  /// - Parameter isFinal: whether an answer is kept. If not, a repetition of the request runs again.
  /// - Throws: `.interrupted` while it waits.
  package func answer(
    _ request: WireRequest, of user: String, isFinal: (WireAnswer) -> Bool = { _ in true }, run: () -> WireAnswer
  ) throws -> WireAnswer {
    let entry = Entry(request.sequence)
    let client = Client(user: user, id: request.clientID)
    if let earlier = try monitor.withLock({ try begin(entry, client) }) { return .recorded(earlier) }
    let answer = run()
    guard isFinal(answer) else {
      monitor.withLock {
        entries[client]?.removeAll { $0 === entry }
        entry.isForgotten = true
        monitor.wakeAll()
      }
      return answer
    }
    var recorded = Array(" 0 1\n\(AnswerLedger.lostAnswer)\n".utf8)
    defer {
      monitor.withLock {
        (entry.answer, entry.endNanoseconds) = (recorded, clock.monotonicNanoseconds())
        monitor.wakeAll()
      }
    }
    guard let bytes = try WireWriter.collect(atMost: AnswerLedger.answerBytesMax, answer.writeRest) else {
      return answer
    }
    recorded = bytes
    return .recorded(bytes)
  }

  private static let lostAnswer =
    "io error: The request has run, but its answer was lost with the connection, and answers over 64 KiB are not kept."

  /// - Returns: the answer of an earlier run; nil when `entry` was added, and the request is to run.
  private func begin(_ entry: Entry, _ client: Client) throws -> [UInt8]? {
    sweep()
    let earlier = entries[client]?.last { $0.number == entry.number }
    guard let earlier, entry.awaitsOriginal || earlier.awaitsOriginal else {
      entries[client] = (entries[client] ?? []).suffix(AnswerLedger.entriesPerClient - 1) + [entry]
      return nil
    }
    while earlier.answer == nil, !earlier.isForgotten {
      try Interruption.explaining { () throws(WaitFailure) in try monitor.waitInterruptibly(for: "an earlier request") }
    }
    return try earlier.answer ?? begin(entry, client)
  }

  /// Forgets old answers, and the clients that were idle longest when there are too many.
  private func sweep() {
    let now = clock.monotonicNanoseconds()
    guard now >= nextSweep || entries.count > AnswerLedger.clientsMax else { return }
    nextSweep = now + 1_000_000_000
    let lastEnd = { (entries: [Entry]) in entries.map(\.endNanoseconds).max() ?? 0 }
    var oldestKept = now - AnswerLedger.keptNanoseconds
    if entries.count > AnswerLedger.clientsMax {
      oldestKept = max(oldestKept, entries.values.map(lastEnd).sorted()[AnswerLedger.clientsMax / 4])
    }
    entries = entries.filter { lastEnd($0.value) >= oldestKept }
  }
}
