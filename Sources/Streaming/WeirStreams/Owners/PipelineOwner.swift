import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The run of a stream graph, as its engines and subscriptions know it. They get it when they are created.
///
///     try PipelineOwner(of: session).acting { try createEnginesAndSubscribe() }
package final class PipelineOwner: Sendable {
  private static let current: TaskLocal<PipelineOwner> = TaskLocal<PipelineOwner>(isInherited: true)

  private let user: StreamOwner
  /// Whether the account of that user still exists. A later account of its name owns nothing.
  private let hasAccount: @Sendable () -> Bool
  /// Requested when the graph has to stop.
  package let cancellation: Cancellation
  /// The number of its writes to replicated tables that no leader has confirmed at the first attempt.
  package let waitingWriteCount: Atomic<Int> = Atomic(0)

  private let outputs: Mutex<(deadLetters: DeadLetters?, gates: [OutputGate])> = Mutex((nil, []))

  package init(of session: SessionContext) {
    user = StreamOwner(of: session)
    cancellation = session.cancellation
    let users: UserDirectory = session.site.users
    let name: String = session.principal.identity.name
    let created: Int64? = users.user(name)?.created
    hasAccount = { created == nil || users.user(name)?.created == created }
  }

  /// The graph that builds its parts on the calling task. A handler that runs meanwhile is no part of that work.
  static var builder: PipelineOwner? { PipelineNode.current.value == nil ? current.value : nil }

  /// The graph for which the calling task works.
  package static var ofTask: PipelineOwner? {
    RetriedWrite.current?.owner ?? PipelineNode.current.value?.owner ?? builder
  }

  /// Whether the results of the calling task wait in memory if a table refuses them.
  package static var keepsRefusedRows: Bool { RetriedWrite.current != nil || PipelineOutputs.member != nil }

  /// Set before the graph creates its engines.
  package var deadLetters: DeadLetters? {
    get { outputs.withLock { $0.deadLetters } }
    set { outputs.withLock { $0.deadLetters = newValue } }
  }

  package var gates: [OutputGate] { outputs.withLock { $0.gates } }

  /// Called before the graph creates an engine or a writer for that table.
  package func add(_ gate: OutputGate) { outputs.withLock { $0.gates.append(gate) } }

  package func gate(of target: EmbeddedValue) -> OutputGate? {
    gates.first { $0.target.cell.rowTarget === target.cell.rowTarget }
  }

  package func acting(_ body: () throws -> Void) throws { try Self.current.withValue(self, body) }

  func admits(_ other: StreamOwner) -> Bool { other.isAdministrator || user.admits(other) && hasAccount() }

  /// - Throws: `<NoPrivilege>` unless the user of the task is the owner or an administrator.
  func requireControl(of part: String) throws {
    guard let caller = StreamOwner.limitedCaller, !admits(caller) else { return }
    throw Self.refusal(of: part)
  }

  static func refusal(of part: String) -> KernelError {
    .noPrivilege("\(part) belongs to a stream graph of another user")
  }
}

extension PipelineNode {
  /// Whether its graph has stopped its functions. A wait in a metric ends only with the task that runs it.
  var isStopping: Bool { owner?.cancellation.isRequested == true }
}
