import Synchronization
import WeirHost
import WeirStreams

/// The part of a Kafka job or an MQTT subscription that talks to the broker. The `MessageWriter` does the rest.
protocol MessageBroker: AnyObject, Sendable {
  /// - Parameter index: that of a message's position.
  func source(_ index: Int32) -> MessageSource
  /// Called when the rows of a source's messages up to this one would survive a kill.
  func acknowledge(_ index: Int, of batch: MessageBatch)
  /// Ends the reading for a reason that no retry removes.
  func end(because reason: String)
}

/// Messages in a fixed order, such as those of one partition, and how far they have come to their target.
///
/// A job may still have messages of a partition that the group has given to another job. Both share the `progress`,
/// and write in turn, so no message gets rows twice.
final class MessageSource: Sendable {
  final class Progress: Sendable {
    let turn: RecursiveLock = RecursiveLock()
    /// The number after the last message that was written or kept as bad.
    let next: Atomic<Int64> = Atomic(0)
    /// No later run begins before this offset.
    let committed: Atomic<Int64> = Atomic(0)
    private let ownJournal: Mutex<BatchJournal?> = Mutex(nil)

    /// Its rounds need `turn`.
    var journal: BatchJournal? {
      get { ownJournal.withLock { $0 } }
      set { ownJournal.withLock { $0 = newValue } }
    }

    func didCommit(_ offset: Int64) {
      committed.store(offset, ordering: .relaxed)
      journal?.pass(Int(offset))
    }
  }

  /// The id under which tables store its position.
  let writer: UInt64
  /// Whether a later run gets its messages under the same numbers.
  let isLog: Bool
  /// The name of the journal for its batches; nil for none.
  let journalName: String?
  let progress: Progress

  init(writer: UInt64, isLog: Bool, journalName: String? = nil, progress: Progress = Progress()) {
    self.writer = writer
    self.isLog = isLog
    self.journalName = journalName
    self.progress = progress
  }
}

/// Chooses the sizes of the calls that find bad messages among many. The calls after a bad message stay well below its
/// distance from the one before, so that the next failure wastes little.
///
///     let count: Int = min(rest.count, search.size)
///     if works(rest.prefix(count)) { search.pass(count) } else { search.fail(count) }
struct BadMessageSearch {
  /// Whether a failed call has no effect. Otherwise each message of it is tried only once more, and alone.
  let halves: Bool
  /// The number of next messages that include a bad one.
  private var suspectCount: Int = 0
  private var goodCount: Int = 0
  private var lastDistance: Int = .max

  init(halves: Bool) { self.halves = halves }

  var size: Int {
    guard halves else { return suspectCount > 0 ? 1 : .max }
    return max(1, suspectCount > 0 ? suspectCount / 2 : max(lastDistance, goodCount) / 4)
  }

  mutating func pass(_ count: Int) {
    goodCount += count
    suspectCount = max(0, suspectCount - count)
  }

  mutating func fail(_ count: Int) {
    guard count == 1 else { return suspectCount = count }
    suspectCount = halves ? 0 : max(0, suspectCount - 1)
    lastDistance = exchange(&goodCount, with: 0)
  }
}
