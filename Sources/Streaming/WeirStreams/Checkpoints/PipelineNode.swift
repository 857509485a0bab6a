import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// An engine, a subscription or a lane in the `DataflowGraph`, and its state as a member of a pipeline.
final class PipelineNode: @unchecked Sendable {
  // Unchecked: the monitor of the hub guards the variables.

  /// The node whose rows the task is processing.
  static let current = TaskLocal<PipelineNode>(isInherited: true)

  let hub: StreamHub
  /// Nil unless it is a part of a stream graph.
  let owner: PipelineOwner? = PipelineOwner.builder
  let outputs = PipelineOutputs()
  let sends: PendingSends = PendingSends()
  /// Identifies it in a journal.
  let key: UInt64
  /// Whether it belongs to a pipeline. It stays set at the end of the site, so that a last batch stores no offset.
  let isMember = Atomic<Bool>(false)
  /// Whether it has asked for a checkpoint that has not been copied yet.
  let isDue = Atomic<Bool>(false)
  /// The address of the node that was linked to it last, so that further rows from there take no lock.
  let lastFeeder = Atomic<Int>(0)
  /// The offset that the subscription's function has got last as its message id; -1 for none.
  let givenOffset = Atomic<Int>(-1)

  // One of the three is set while the node is in the graph.
  var engine: StreamEngine?
  var subscription: Subscription?
  var lane: DispatchLane?
  var isInGraph: Bool { engine != nil || subscription != nil || lane != nil }

  /// Ascends in the order of creation.
  var number = 0
  /// The addresses by which it gets rows. The first is its `identity`.
  var addresses: [DataflowTargets.Address] = []
  var targets: DataflowTargets = DataflowTargets()
  /// One for a join or a function that may reorder its rows, and one for each inlet of a merger of stored rows.
  var inputOrders: [InputOrder] = []
  /// The nodes that are saved together with it.
  var neighbours: [PipelineNode] = []
  var pipeline: Pipeline?
  /// The number of tasks in the engine.
  var visitorCount = 0
  /// The arrival number of the last rows that another node has queued for the subscription; nil for none.
  var lastInnerArrival: Int?
  /// Whether the end of a subscription waits for the first call of this one.
  var isFirstCallDue = false
  /// Whether a checkpoint with this node is being written.
  var isSaving = false
  /// Whether that checkpoint writes files. A site may end within an event of its cluster, and cannot wait for the log.
  var isSavingFiles = false
  /// The last checkpoint that the engine has restored or written.
  var record: CheckpointRecord?
  /// The last term in which the engine has run for a Raft group.
  var lease: (any GroupLease)?
  var status = CheckpointStatus()
  /// The error by which its pipeline has lost results. No checkpoint follows, so that a restart computes them again.
  var loss: String?

  /// - Parameter name: the same in every run.
  init(_ hub: StreamHub, named name: String) {
    self.hub = hub
    key = WriteMark.key(name)
    addresses = [identity]
  }

  var mayWriteFiles: Bool { isSavingFiles && owner?.isFenced != true }

  var address: Int { Int(bitPattern: ObjectIdentifier(self)) }

  /// Whether a restart computes a batch again whose function has met a fault of the disk. A graph keeps such rows as
  /// dead letters instead, and goes on.
  var replaysFailures: Bool { owner == nil && isMember.load(ordering: .relaxed) }

  /// The journal of its graph or its subscription.
  var journal: PipelineJournal? { owner?.rounds.journal ?? subscription?.journal }

  /// Notes an error of a call. A member keeps or replays the rows that a table has refused, and loses all others.
  func noteFailedRows(_ failure: ScriptError) {
    guard FailureClass(of: failure).losesRows(inPipeline: replaysFailures) else { return }
    outputs.hasLostRows.store(true, ordering: .relaxed)
  }

  /// Whether the subscription has rows from another node, which it has to handle before a checkpoint.
  var owesRows: Bool { lastInnerArrival.map { subscription?.hasRows(before: $0 + 1) == true } ?? false }

  /// Whether a checkpoint keeps the subscription from taking its next step.
  var isHeld: Bool { pipeline?.hold != nil && !owesRows || owner?.rounds.holdsSubscriptions == true }
  /// Whether a checkpoint waits for rows of the subscription, which therefore do not wait for a batch.
  var isDraining: Bool { (pipeline?.hold != nil || isFirstCallDue && awaitsFirstCall) && owesRows }
  /// Whether rows of another node wait for the first call of the subscription's function.
  var awaitsFirstCall: Bool {
    subscription.map { $0.runner.mayRunScript && $0.counts.processed == 0 } == true && owesRows
  }
}

/// The connected nodes around an engine with snapshots. A change of the graph replaces the object.
final class Pipeline: @unchecked Sendable {
  // Unchecked: the monitor of the hub guards the variables.

  /// In the order of creation.
  let nodes: [PipelineNode]
  /// The checkpoint that holds the entries.
  var hold: CheckpointRun?
  /// Counts the calls of its engines. A copy of the states is valid if the count has not changed meanwhile.
  var visitCount = 0
  /// The number of consecutive checkpoints for which it has not come to rest.
  var stallCount = 0
  /// No interval triggers a checkpoint before this time of the hub.
  var pausedUntil = Int64.min
  private let hasOneEngine: Bool
  /// Whether the rows of one subscription alone decide its results, so that their positions hold in a replay.
  let isRepeatable: Bool
  /// The rounds of the graphs among its nodes.
  let rounds: [GraphRounds]

  init(_ nodes: [PipelineNode]) {
    self.nodes = nodes
    hasOneEngine = nodes.count(where: { $0.engine != nil }) == 1
    isRepeatable =
      nodes.count { $0.subscription != nil } == 1
      && !nodes.contains { $0.lane != nil || $0.engine?.usesClock == true || $0.engine?.engineKind.isJoin == true }
    var all: [GraphRounds] = []
    for case let own? in nodes.map(\.owner?.rounds) where !all.contains(where: { $0 === own }) { all.append(own) }
    rounds = all
  }

  var isDue: Bool { nodes.contains { $0.isDue.load(ordering: .relaxed) } }
  var mayReplay: Bool { nodes.contains { $0.subscription?.hasDurableSource == true } }
  var hasUnstoredOffsets: Bool {
    nodes.contains { $0.subscription?.progress.awaitsCheckpoint == true }
      || rounds.contains { $0.journal?.isAheadOfCheckpoint == true }
  }

  /// Whether no row is between two nodes, and no earlier checkpoint is being written.
  var isAtRest: Bool {
    nodes.allSatisfy { node in
      guard node.visitorCount == 0, !node.isSaving, !node.owesRows, node.lane?.isAtRest != false else { return false }
      guard let subscription = node.subscription, subscription.isBusy else { return true }
      // A lone engine saves within the call of its handler, unless the checkpoint needs the offset of that call. A
      // script may have given it only a part of the message so far.
      let options: SubscriptionOptions = subscription.options
      guard hasOneEngine, !options.persistsOffset else { return false }
      return !subscription.hasDurableSource || options.needsOffset && !subscription.runner.mayRunScript
    }
  }
}

/// The figures of an engine's checkpoints since its creation.
package struct CheckpointStatus: Sendable {
  package var count = 0
  package var failureCount = 0
  /// The size of the engine's states in the last checkpoint.
  package var bytes = 0
  /// The time of the last checkpoint in local milliseconds, which may be that of an earlier process.
  var time: Int64?
  /// The id of the last message in that checkpoint.
  var message: Int64 = -1
  /// Empty unless the last checkpoint has failed.
  var error = ""
}
