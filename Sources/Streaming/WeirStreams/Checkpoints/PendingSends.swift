import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The messages that the functions of one part have sent to brokers, and that no broker has confirmed yet. No
/// checkpoint and no stored offset passes the rows from which they came, so a restart sends them again.
///
///     let send: PendingSends.Send? = PendingSends.ofTask?.begin(by: producer)
///     // When the broker has answered:
///     try send?.end()
package final class PendingSends: @unchecked Sendable {
  // Unchecked: the monitor guards the variables, also those of each send.

  /// The sender repeats its messages until they are confirmed.
  package protocol Sender: AnyObject, Sendable {
    /// The reason why messages wait.
    var obstacle: String { get }
  }

  package final class Send: @unchecked Sendable {
    fileprivate let owner: PendingSends
    fileprivate let number: Int
    fileprivate let sender: any Sender
    /// After this time the message counts as held up by an outage.
    fileprivate let deadline: Deadline = Deadline(milliseconds: PendingSends.patienceMilliseconds)
    fileprivate var receipt: SubscriptionProgress.Receipt? = SubscriptionProgress.Receipt.current.value?.retained()
    fileprivate var isConfirmed: Bool = false

    fileprivate init(_ number: Int, of owner: PendingSends, by sender: any Sender) {
      self.number = number
      self.owner = owner
      self.sender = sender
    }

    /// - Throws: `.io` when the offset that has waited for the message cannot be stored.
    package func end() throws {
      defer { owner.confirm(self) }
      try owner.monitor.withLock { receipt.take() }?.release()
    }
  }

  typealias Mark = (sends: PendingSends, number: Int)

  /// Set by a part that is no node of a pipeline, and that waits for its messages itself.
  package static let current: TaskLocal<PendingSends> = TaskLocal<PendingSends>()
  private static let patienceMilliseconds: Int = 5000

  /// The senders that the part uses again in each call, by their settings.
  package let senders: Mutex<[[String: String]: any Sendable]> = Mutex([:])
  private let monitor: Monitor = Monitor()
  /// From the oldest message that is not confirmed.
  private var sends: ArraySlice<Send> = []
  private var count: Int = 0

  package init() {}

  /// Nil unless the task works for a stream graph, or for a part that stores how far it has come.
  package static var ofTask: PendingSends? {
    if let receipt = SubscriptionProgress.Receipt.current.value { return receipt.progress.sends }
    return PipelineOutputs.keeper?.sends ?? current.value
  }

  package func begin(by sender: any Sender) -> Send {
    monitor.withLock {
      count += 1
      let send: Send = Send(count, of: self, by: sender)
      sends.append(send)
      return send
    }
  }

  private func confirm(_ send: Send) {
    monitor.withLock {
      send.isConfirmed = true
      while sends.first?.isConfirmed == true { sends.removeFirst() }
      if sends.isEmpty { sends = [] }
      monitor.wakeAll()
    }
  }

  /// Nil while all messages are confirmed.
  var mark: Mark? { monitor.withLock { sends.isEmpty ? nil : (self, count) } }

  /// Nil unless a message has waited for some seconds.
  var outage: KernelError? {
    guard let oldest = monitor.withLock({ sends.first }), oldest.deadline.isOver else { return nil }
    return KernelError(.io, "messages wait for their broker: \(oldest.sender.obstacle)", cause: .brokerOutage)
  }

  func requireNoOutage() throws { if let outage { throw outage } }

  /// Returns when the messages up to a number are confirmed.
  /// - Throws: `.brokerOutage`, `.interrupted`
  package func wait(through number: Int = .max) throws {
    while let oldest = monitor.withLock({ sends.first }), oldest.number <= number {
      try requireNoOutage()
      try monitor.withLock {
        guard !oldest.isConfirmed else { return }
        try Interruption.explaining { () throws(WaitFailure) in
          try monitor.waitInterruptibly(for: "a broker", until: oldest.deadline)
        }
      }
    }
  }

  /// Lets a subscription end during an outage. Its offset stays before the messages that wait.
  func releaseOffsets() {
    guard (try? wait()) == nil else { return }
    let receipts: [SubscriptionProgress.Receipt] = monitor.withLock { sends.compactMap { $0.receipt.take() } }
    receipts.first?.progress.pause()
    // The offsets are paused, so a release stores none, and cannot fail.
    for receipt in receipts { try? receipt.release() }
  }
}

extension PipelineNode {
  /// - Precondition: called under the monitor.
  var allSends: [PendingSends] { subscription.map { [sends, $0.progress.sends] } ?? [sends] }
}

extension Pipeline {
  /// - Precondition: called under the monitor.
  var sendMarks: [PendingSends.Mark] { nodes.flatMap(\.allSends).compactMap(\.mark) }
}
