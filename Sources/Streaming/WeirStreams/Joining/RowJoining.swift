import Synchronization
import WeirTables

/// The state by which a subscription joins its waiting rows, or leaves them to their writer. Used under the monitor of
/// the hub.
final class RowJoining {
  /// That of the runner after its last step.
  var route: HandlerRoute?
  /// The most rows of the next step.
  private(set) var rowsMax: Int = 2
  /// Whether the running step is a joined one.
  var isUnderWay: Bool = false
  var stepStart: Int64 = 0
  /// The journal has a round for each row before this offset.
  var plannedEnd: Int = 0
  /// See `Subscription.footprint`.
  fileprivate var footprint: [DataflowTargets.Address]?
  fileprivate var footprintVersion: Int = -1

  /// A step has to stay far below the time after which a statement stops waiting for it.
  private static let stepNanoseconds: Int = 20_000_000
  private static let rowsLimit: Int = 8192

  /// Whether a row has lately taken less than a millisecond.
  var isQuick: Bool { rowsMax >= 20 }

  func noteStep(rowCount: Int, endingAt now: Int64) {
    rowsMax = max(2, min(Self.rowsLimit, max(rowCount, 1) * Self.stepNanoseconds / max(Int(now - stepStart), 1)))
  }
}

extension Subscription {
  /// Whether no script can tell if its handler gets single rows together.
  var mayJoinRows: Bool {
    guard Shortcut.joinedRows.isOn, let route = joining.route, remote == nil, pipelineNode.hub.replays.isEmpty else {
      return false
    }
    if let rounds = pipelineNode.owner?.rounds { return !rounds.isMuted && route.engine?.takesJoinedRounds == true }
    return isOutsidePipelines && route.engine?.takesJoinedRows != false
  }

  /// Whether its next step is short, and would wait for nothing.
  var mayRunOnWriter: Bool {
    guard let route = joining.route, joining.isQuick, isOutsidePipelines, options.batchRows == 0, !hasHistory,
      !options.triggersByTime, remote == nil, endObserver == nil
    else { return false }
    return route.engine?.isFreeToAppend ?? route.table?.isFreeForWriter == true
  }

  private var isOutsidePipelines: Bool {
    !options.persistsOffset && pipelineNode.owner == nil && !pipelineNode.isMember.load(ordering: .relaxed)
  }

  /// Whether the order between its rows and those of another subscription changes no result.
  func isIndependent(of other: Subscription) -> Bool {
    guard let theirs = other.footprint, let own = footprint else { return false }
    return !own.contains(where: theirs.contains)
  }

  /// The engines and tables that its rows reach or are joined with, also through further subscriptions; nil if they
  /// reach code that may use any.
  private var footprint: [DataflowTargets.Address]? {
    guard joining.route != nil else { return nil }
    let graph: DataflowGraph = pipelineNode.hub.dataflow
    if joining.footprintVersion != graph.version {
      joining.footprint = Self.footprint(of: [pipelineNode] + graph.reached(from: [pipelineNode]))
      joining.footprintVersion = graph.version
    }
    return joining.footprint
  }

  @inline(never) @_optimize(size)
  private static func footprint(of nodes: [PipelineNode]) -> [DataflowTargets.Address]? {
    var found: [DataflowTargets.Address] = []
    for node in nodes {
      let route: HandlerRoute? = node.subscription?.joining.route
      guard route != nil || node.engine?.isSelfContained == true || node.lane?.isOfWriter == true else { return nil }
      found.append(node.identity)
      for case let table? in [route?.table, route?.lookup] { found.append(.table(ObjectIdentifier(table))) }
      for target in node.targets.all { if case .table = target.address { found.append(target.address) } }
    }
    return found
  }
}

extension Table {
  /// Whether an append would wait neither for the table nor for a full queue.
  var isFreeForWriter: Bool {
    isFreeToAppend && !observers.contains { $0.asSubscription?.isCrowded.load(ordering: .relaxed) == true }
  }
}

extension ChangeObserver {
  var asSubscription: Subscription? { self as? Subscription }
}
