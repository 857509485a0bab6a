import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// Messages that go through engines together, with the results and the errors that they would have one by one.
///
/// Each has a *cause*: the message of a subscription from which it comes. A receiver that cannot take them together
/// gets each by `attempt`.
final class JoinedMessages {
  struct Message {
    /// The side of a join; 0 for any other receiver.
    let input: Int
    /// Its rows among those of that input.
    var rows: Range<Int>
    let cause: Int
  }

  /// In their order, with different causes.
  let all: [Message]
  /// The columns of both inputs; none for an input without messages.
  let inputs: [[Vector]]
  let failures: JoinedFailures

  init(_ all: [Message], of inputs: [[Vector]], _ failures: JoinedFailures) {
    self.all = all
    self.inputs = inputs
    self.failures = failures
  }

  /// Hands one message to a receiver, and records its failure.
  /// - Throws: an interruption.
  @inline(never)
  func attempt(_ message: Message, _ append: ([Vector]) throws -> Void) throws {
    try Interruption.check()
    do { try append(inputs[message.input].map { $0.slice(message.rows.lowerBound, message.rows.count) }) } catch {
      try failures.note(error, cause: message.cause)
    }
    failures.noteMisfits(cause: message.cause)
  }
}

/// The first failure for each cause of `JoinedMessages`.
final class JoinedFailures {
  struct Failure {
    let error: any Error
    /// The number of rows that a write has left out; nil for an error that was thrown.
    var misfitCount: Int?
  }

  private var byCause: [Int: Failure] = [:]
  /// The errors that were thrown, in the order in which they were noted.
  private(set) var thrown: [(cause: Int, error: any Error)] = []
  /// The collector of the task; nil to leave its rows there.
  private let misfits: Misfits?

  init(collecting misfits: Misfits?) { self.misfits = misfits }

  var isEmpty: Bool { byCause.isEmpty }

  subscript(cause: Int) -> Failure? { byCause[cause] }

  /// - Throws: an interruption.
  @inline(never)
  func note(_ error: any Error, cause: Int) throws {
    guard FailureClass(of: error) != .stop(.interruption) else { throw error }
    guard byCause[cause] == nil || byCause[cause]?.misfitCount != nil else { return }
    byCause[cause] = Failure(error: error)
    thrown.append((cause, error))
  }

  fileprivate func noteMisfits(cause: Int) {
    guard let (count, error) = misfits?.take(), byCause[cause] == nil else { return }
    byCause[cause] = Failure(error: error, misfitCount: count)
  }
}

/// The messages in one append to a table. The subscription of that table gets each by itself.
///
///     let cuts = MessageCuts(messages, rowCount: count, to: table)
///     if try !cuts.attempt({ try table.append(columns) }) { appendEach() }
final class MessageCuts {
  private static let current: TaskLocal<MessageCuts> = TaskLocal()

  /// Nil if each row is a message.
  private let messages: [JoinedMessages.Message]?
  /// The most rows of the append; nil if that is not known.
  private let rowCount: Int?
  /// Whether the rows of the append can be cut into its messages.
  private let isKnown: Bool
  private let table: Table

  init(_ messages: [JoinedMessages.Message]?, rowCount: Int?, isKnown: Bool = true, to table: Table) {
    self.messages = messages
    self.isKnown = isKnown && rowCount != nil
    self.rowCount = rowCount
    self.table = table
  }

  /// The number of subscriptions of a table; `Int.max` if another observer could tell its appends apart.
  static func subscriptionCount(of table: Table) -> Int {
    let observers: [any ChangeObserver] = table.observers
    // Clients pull whatever has come.
    return observers.allSatisfy(\.readsNewRows) ? observers.count { $0.asSubscription != nil } : .max
  }

  /// The rows of each message in an append of the calling task; nil for one message.
  static func messages(in rows: WaitingRows, of table: Table) -> [Range<Int>]? {
    guard let cuts = current.value, cuts.table === table else { return nil }
    guard let messages = cuts.messages else { return (0..<rows.rowCount).map { $0..<$0 + 1 } }
    return rows.rowCount == cuts.rowCount ? messages.map(\.rows) : nil
  }

  func during(_ append: () throws -> Void) rethrows { try Self.current.withValue(self, append) }

  /// Calls `append`, which appends all rows or none, if the table and its observers end up as after single appends.
  /// - Returns: false, with nothing changed, if the messages have to go one by one.
  /// - Throws: an error that may have come after the append.
  @inline(never)
  func attempt(_ append: () throws -> Void) throws -> Bool {
    // Two subscriptions would get their messages in turns.
    guard table.ignoresBatches(adding: rowCount ?? Table.rowsMax),
      Self.subscriptionCount(of: table) <= (isKnown ? 1 : 0)
    else { return false }
    // The note about a lossy conversion counts the values of one append.
    let receiver: LossReceiver = LossReceiver { throw KernelError.value($0.text) }
    do { try Misfits.refusing { try LossReceiver.ofTask.withValue(receiver) { try during(append) } } } catch {
      let kind: ScriptError.Kind = ScriptError(error, at: .none).kind
      guard kind != .interrupted, kind != .memory else { throw error }
      return false
    }
    return true
  }
}
