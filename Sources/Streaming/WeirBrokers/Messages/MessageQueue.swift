import Synchronization
import WeirHost

/// The bounded queue between the network thread and the handler thread of a subscription or a Kafka job.
///
///     // The network thread adds at most `room.count` messages.
///     let room = queue.awaitRoom(milliseconds: 50)
///     _ = queue.add(&received)
///     // The handler thread:
///     while queue.take(into: &batch, until: Deadline(milliseconds: 50)) { _ = queue.complete(batch.count) }
///
/// A message counts against the limits until its handler has returned.
final class MessageQueue: @unchecked Sendable {
  // Unchecked: `monitor` guards all variables. No other lock is taken under it.
  static let countMax = 10_000
  private static let bytesMax = 16 << 20
  /// The work that a queue which follows its handler holds.
  private static let workNanoseconds: Int64 = 100_000_000
  /// One message in the handler, and the next one.
  private static let countMin = 2

  /// Whether the queue holds only the messages that its handler can finish in a moment.
  let followsHandler: Bool
  /// Set when the writer cannot tell a bad message from a broken parser without a later message.
  let needsNewer: Atomic<Bool> = Atomic(false)
  private let monitor = Monitor()
  private var waiting = MessageBatch()
  /// The size of the batch that the handler has.
  private var takenBytes = 0
  /// Whether the handler has a batch, and has not come for the next one.
  private var isTaken = false
  private var added = 0
  private var completed = 0
  private var limit: Int
  private var isClosed = false
  private var isDiscarded = false
  private var isFinished = false
  /// Whether the handler is to take the waiting messages, however few they are.
  private var isFlushing = false

  init(followsHandler: Bool, countMax: Int = MessageQueue.countMax) {
    self.followsHandler = followsHandler
    limit = followsHandler ? Self.countMin : countMax
  }

  /// The number of messages that are not completed.
  var count: Int { monitor.withLock { added - completed } }
  var addedCount: Int { monitor.withLock { added } }
  var completedCount: Int { monitor.withLock { completed } }
  var wasDiscarded: Bool { monitor.withLock { isDiscarded } }
  /// Whether the handler has taken and completed the last message.
  var hasEnded: Bool { monitor.withLock { isFinished } }

  // MARK: The network thread

  private var room: (count: Int, bytes: Int) {
    (limit - (added - completed), Self.bytesMax - waiting.byteCount - takenBytes)
  }

  /// Returns the number of messages and bytes that may be added. If there are none, it first waits for the handler.
  func awaitRoom(milliseconds: Int) -> (count: Int, bytes: Int) {
    monitor.withLock {
      if room.count <= 0 || room.bytes <= 0 { monitor.wait(milliseconds: milliseconds) }
      return room
    }
  }

  /// Waits briefly until the handler has finished with all messages, and has come for more.
  /// - Returns: false if it has not, or if messages were discarded.
  func awaitIdle(milliseconds: Int) -> Bool {
    let deadline: Deadline = Deadline(milliseconds: milliseconds)
    return monitor.withLock {
      var isIdle: Bool { added == completed && !isTaken && !isDiscarded }
      while !isIdle, !deadline.isOver { monitor.wait(until: deadline) }
      return isIdle
    }
  }

  /// Moves the messages of a batch into the queue, and leaves the batch empty.
  /// - Returns: false when the queue is closed, and has not taken them.
  func add(_ batch: inout MessageBatch) -> Bool {
    defer { batch.removeAll() }
    let isAdded = monitor.withLock {
      guard !isClosed else { return false }
      added += batch.count
      if waiting.count == 0 { swap(&waiting, &batch) } else { waiting.add(contentsOf: batch) }
      return true
    }
    // Outside the lock, the woken thread does not have to wait for it again.
    monitor.wakeAll()
    return isAdded
  }

  /// Hands the waiting messages over at once, and waits until all are completed.
  func flush(until deadline: Deadline) {
    monitor.withLock {
      isFlushing = true
      monitor.wakeAll()
      while added > completed, !deadline.isOver { monitor.wait(until: deadline) }
      isFlushing = false
    }
  }

  /// Ends the input. The handler still gets the queued messages.
  func close() {
    monitor.withLock {
      isClosed = true
      monitor.wakeAll()
    }
  }

  // MARK: The handler thread

  /// Replaces a completed batch by all waiting messages. It first waits for `count` of them, if they have room.
  /// - Returns: false at the end of the queue.
  func take(into batch: inout MessageBatch, atLeast count: Int = 1, until deadline: Deadline) -> Bool {
    batch.removeAll()
    return monitor.withLock {
      if exchange(&isTaken, with: false) && added == completed || room.bytes <= 0 { monitor.wakeAll() }
      takenBytes = 0
      while waiting.count < (isFlushing || room.count <= 0 || room.bytes <= 0 ? 1 : count), !isClosed, !deadline.isOver
      {
        monitor.wait(until: deadline)
      }
      swap(&waiting, &batch)
      takenBytes = batch.byteCount
      isTaken = batch.count > 0
      guard batch.count == 0, isClosed else { return true }
      isFinished = true
      monitor.wakeAll()
      return false
    }
  }

  /// A copy of the last message that waits; an empty batch for none.
  func newestMessage() -> MessageBatch {
    var newest: MessageBatch = MessageBatch()
    monitor.withLock { if waiting.count > 0 { newest.add(waiting.count - 1, of: waiting) } }
    return newest
  }

  /// Frees the room of messages that were handled.
  /// - Parameter nanoseconds: the time that one message took, for a queue that follows its handler.
  /// - Returns: false when the queue was discarded, so that the handler must skip the rest of its batch.
  func complete(_ count: Int, nanoseconds: Int64? = nil) -> Bool {
    monitor.withLock {
      guard !isDiscarded else { return false }
      completed += count
      if let nanoseconds {
        limit = max(Self.countMin, min(Int(Self.workNanoseconds / max(1, nanoseconds)), limit + count, Self.countMax))
      }
      // The network thread resumes at half the limit, so that it does not wake for each message.
      if added - completed <= limit / 2 { monitor.wakeAll() }
      return true
    }
  }

  // MARK: Ending

  /// Closes the queue, and drops its messages.
  /// - Returns: their number, with those that the handler has not completed.
  func discard() -> Int {
    monitor.withLock {
      defer { completed = added }
      isClosed = true
      isDiscarded = true
      waiting = MessageBatch()
      monitor.wakeAll()
      return added - completed
    }
  }

  /// Waits for the end of the queue.
  /// - Returns: the number of messages that were added or completed so far, as a measure of progress; nil at the end.
  func awaitEnd(until deadline: Deadline) -> Int? {
    monitor.withLock {
      while !isFinished, !deadline.isOver { monitor.wait(until: deadline) }
      return isFinished ? nil : added + completed
    }
  }
}
