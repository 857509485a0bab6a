import WeirHost
import WeirTables

/// The log of a time-series topic, as a subscription reads it. Its offsets count messages, and not rows.
package protocol TopicSource: AnyObject, Sendable {
  /// An empty stream table with the columns of the topic.
  var table: Table { get }
  /// From the oldest message to the offset of the next one.
  var offsets: ClosedRange<Int> { get }
  /// The committed offset of the consumer group; nil for none.
  var committedOffset: Int? { get }

  /// The rows of some messages from an offset on, or from the oldest one. A failure is that of the topic's query.
  /// - Throws: `.missing(.topic)` after a drop, `.io`, `.memory`, `.interrupted`
  func read(from offset: Int) throws -> (first: Int, messages: [Result<[Vector], KernelError>])
  /// Returns when messages may have come since the last `read`, or at the deadline.
  func wait(until deadline: Deadline)
  /// - Parameter offset: nil removes the group.
  func commit(_ offset: Int?) throws
}
