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

  private(set) var lanes: [Lane] = []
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

  func noteCommit(at time: Int64) { Self.add(time, to: &commits, most: Self.commitsMax) }

  private static func add<Element>(_ element: Element, to list: inout [Element], most: Int) {
    if list.count == most { list.removeFirst(most / 2) }
    list.append(element)
  }
}
