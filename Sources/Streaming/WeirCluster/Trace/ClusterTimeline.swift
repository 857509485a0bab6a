import WeirRaft

/// The states of all nodes over time, for `plotSimTrace`. Used under the monitor of the event loop.
final class ClusterTimeline {
  /// The state of a node in one Raft group.
  enum State: Equatable {
    case down, paused, follower, candidate
    case leader(Term)
  }

  /// The node has `state` from `time` on.
  struct Change {
    let time: Int64
    let state: State
  }

  /// A line of the picture: a node, or a node in one of several groups.
  struct Lane {
    let group: Int
    let node: NodeID
    var changes: [Change] = []
  }

  /// The network has this state from `time` on.
  struct NetworkChange {
    let time: Int64
    let text: String
    let hasCuts: Bool
  }

  /// The time in which a node has run a stream graph of a group.
  struct GraphSpan {
    let name: String
    let group: Int
    let node: NodeID
    let start: Int64
    /// Nil while it runs.
    var end: Int64?
  }

  private(set) var lanes: [Lane] = []
  private(set) var graphs: [GraphSpan] = []
  private(set) var network: [NetworkChange] = []
  /// The times at which commands were committed.
  private(set) var commits: [Int64] = []

  /// Older changes are dropped.
  private static let changesMax = 10_000
  private static let commitsMax = 1_000_000

  func note(_ state: State, of node: NodeID, in group: Int, at time: Int64) {
    let place = lanes.firstIndex { $0.node == node && $0.group == group } ?? lanes.count
    if place == lanes.count { lanes.append(Lane(group: group, node: node)) }
    guard lanes[place].changes.last?.state != state else { return }
    Self.add(Change(time: time, state: state), to: &lanes[place].changes, most: Self.changesMax)
  }

  func noteNetwork(_ text: String, hasCuts: Bool, at time: Int64) {
    Self.add(NetworkChange(time: time, text: text, hasCuts: hasCuts), to: &network, most: Self.changesMax)
  }

  func beginGraph(_ name: String, of group: Int, on node: NodeID, at time: Int64) {
    Self.add(GraphSpan(name: name, group: group, node: node, start: time), to: &graphs, most: Self.changesMax)
  }

  /// - Parameter name: nil for all graphs of the group.
  func endGraphs(of group: Int, named name: String?, at time: Int64) {
    for (index, span) in graphs.enumerated() where span.group == group && span.name == name ?? span.name {
      graphs[index].end = span.end ?? time
    }
  }

  func noteCommit(at time: Int64) { Self.add(time, to: &commits, most: Self.commitsMax) }

  private static func add<Element>(_ element: Element, to list: inout [Element], most: Int) {
    if list.count == most { list.removeFirst(most / 2) }
    list.append(element)
  }
}
