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

  package let revision: Atomic<Int> = Atomic(0)
  package let rounds: GraphRounds = GraphRounds()
  private let outputs: Mutex<(deadLetters: DeadLetters?, gates: [OutputGate])> = Mutex((nil, []))
  /// The receivers of the results of parallel copies.
  private let syncedReceivers: Mutex<Set<ObjectIdentifier>> = Mutex([])

  /// Has its journal, its snapshots and its offsets; nil for the disk of its site.
  package let disk: GroupDisk?

  package init(of session: SessionContext, on disk: GroupDisk? = nil) {
    self.disk = disk
    user = StreamOwner(of: session)
    cancellation = session.cancellation
    let users: UserDirectory = session.site.users
    let name: String = session.principal.identity.name
    let created: Int64? = users.user(name)?.created
    hasAccount = { created == nil || users.user(name)?.created == created }
    disk?.add(self)
  }

  /// Whether the graph has passed to another leader. This run then stores, writes and reports nothing.
  var isFenced: Bool { disk?.isFenced == true }

  func stopAtFence() {
    rounds.isFenced.store(true, ordering: .sequentiallyConsistent)
    rounds.isBroken.store(true, ordering: .sequentiallyConsistent)
    cancellation.request()
  }

  /// The name of a subscription in the journal of the graph that is being built. A changed graph has another
  /// `revision`, because its subscriptions may have swapped their names.
  static func journalName(_ table: String, _ action: String) -> String {
    journalName(table, action, revision: builder?.revision.load(ordering: .relaxed) ?? 0)
  }

  package static func journalName(_ table: String, _ action: String, revision: Int) -> String {
    "\(table)/\(action)/\(revision)"
  }

  /// The graph that builds its parts on the calling task. A handler that runs meanwhile is no part of that work.
  static var builder: PipelineOwner? { PipelineNode.current.value == nil ? current.value : nil }

  /// The graph for which the calling task works.
  package static var ofTask: PipelineOwner? { PipelineNode.current.value?.owner ?? builder }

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

  /// Called before the graph creates a parallel copy that writes to a step after its `sync`.
  package func add(synced receiver: EmbeddedValue) {
    if let key = receiver.cell.rowTarget.map({ ObjectIdentifier($0) }) {
      syncedReceivers.withLock { _ = $0.insert(key) }
    }
  }

  func isSynced(_ receiver: EmbeddedValue) -> Bool {
    receiver.cell.rowTarget.map { ObjectIdentifier($0) }.map { key in syncedReceivers.withLock { $0.contains(key) } }
      ?? false
  }

  /// Ends the reference cycles of a graph whose parts have ended.
  package func release() {
    guard rounds.release() else { return }
    for marks in gates.compactMap(\.marks) { marks.keeper = nil }
    deadLetters?.marks.keeper = nil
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

extension Table {
  /// Whether it is a replicated stream table or a replicated MVCC table.
  package var isInRaftGroup: Bool { isReplicated || sink?.publishesChanges == true }
}
