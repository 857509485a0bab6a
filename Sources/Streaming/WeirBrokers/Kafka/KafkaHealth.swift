import Synchronization
import WeirHost
import WeirTables

/// The reasons why a consumer cannot read. The library reports failures, but not their end, so questions to the brokers
/// find that out. Any thread may use it.
final class KafkaHealth: Sendable {
  enum Subject: Hashable {
    case connection, group, start
    /// A topic has the partition -1.
    case log(TopicPartition)
  }

  private struct State {
    var failures: [(subject: Subject, text: String)] = []
    /// The last error of a connection, while the brokers have not answered since.
    var lastError: String?
    /// The partition whose leader has not answered the last question.
    var silent: TopicPartition?
  }

  /// Set when all brokers were down, after which a topic of the same name may be another one.
  let wasCutOff: Atomic<Bool> = Atomic(false)
  /// Whether the consumer has subscribed, and the group has not given it its share, which may be empty.
  let awaitsGroup: Atomic<Bool> = Atomic(false)
  private let state: Mutex<State> = Mutex(State())

  /// Nil while the consumer can read.
  var failure: String? { state.withLock { $0.failures.first?.text } }

  /// Adds the last error of a connection to the general text of an error code.
  func explained(_ text: String) -> String { state.withLock { $0.lastError }.map { "\(text); \($0)" } ?? text }

  func set(_ subject: Subject, _ text: String?) {
    state.withLock { own in
      own.failures.removeAll { $0.subject == subject }
      if let text { own.failures.append((subject, text)) }
    }
  }

  /// Called when a script gives the consumer other topics.
  func forgetTopics() { state.withLock { $0.failures.removeAll { $0.subject != .connection } } }

  func noteAnswer() { state.withLock { $0.lastError = nil } }

  /// Takes an error of the library. The loss of one connection is no failure yet, because the consumer may not need it.
  func note(_ code: Int32, _ text: String) {
    guard code == KafkaLibrary.Code.allBrokersDown else { return state.withLock { $0.lastError = text } }
    wasCutOff.store(true, ordering: .relaxed)
    set(.connection, explained(text))
  }

  /// Asks the brokers whether the failures last, and after an error of a connection whether there is one.
  /// - Parameter partitions: those of the consumer, each with the offset of its next message.
  func check(_ consumer: KafkaConsumer, _ partitions: [PartitionOffset]) {
    let known: State = state.withLock { $0 }
    let limit: Int32 = KafkaClient.queryMilliseconds
    if known.lastError != nil || known.failures.contains(where: { $0.subject == .connection }) {
      var key: TopicPartition?
      do {
        if partitions.isEmpty {
          _ = try consumer.partitionCount(of: nil)
          // The broker that has failed may be the group's coordinator.
          if awaitsGroup.load(ordering: .relaxed) {
            throw KernelError(.io, explained("the job has not joined its group"))
          }
        }
        for entry in partitions.filter({ $0.key == known.silent }) + partitions.filter({ $0.key != known.silent }) {
          key = entry.key
          _ = try consumer.watermarks(of: entry.key, milliseconds: limit)
          set(.connection, nil)
        }
        set(.connection, nil)
        state.withLock { if $0.lastError == known.lastError { $0.lastError = nil } }
      } catch {
        state.withLock { [key] in $0.silent = key }
        return set(.connection, (key.map { "\($0): " } ?? "") + KernelError(converting: error).text)
      }
    }
    for (subject, _) in known.failures {
      // A question that fails leaves the failure.
      var isOver: Bool = subject == .group && !partitions.isEmpty
      if case .log(let key) = subject, key.partition < 0 {
        isOver = (try? consumer.partitionCount(of: key.topic)) != nil
      } else if case .log(let key) = subject {
        let next: Int64? = partitions.first { $0.key == key }?.offset
        isOver = next.map { $0 >= (try? consumer.watermarks(of: key, milliseconds: limit).high) ?? .max } ?? true
      }
      if isOver { set(subject, nil) }
    }
  }
}
