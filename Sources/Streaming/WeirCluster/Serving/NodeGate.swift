import WeirHost
import WeirRaft
import WeirRuntime
import WeirTables

/// Decides when the requests and answers of clients pass the port of a node, from one start of the node to its end.
package final class NodeGate: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private enum Phase { case starting, running, draining, closed }

  package let site: Site
  let node: NodeID
  private let monitor = Monitor()
  private var phase = Phase.starting
  private var isPaused = false
  private var runningCount = 0

  /// The time that running requests get to answer when a node stops in order.
  private static let drainMilliseconds = 500
  /// A waiting thread checks its connection at this interval.
  private static let pollMilliseconds = 100

  init(_ site: Site, node: NodeID) {
    self.site = site
    self.node = node
  }

  package var isClosed: Bool { monitor.withLock { phase == .closed } }

  // MARK: Called by connections

  /// Waits while the node starts or is paused.
  /// - Parameter isAbandoned: whether the client has gone.
  /// - Throws: `.io` when the node has stopped, or the client has gone meanwhile. The connection then closes.
  package func pass(unless isAbandoned: () -> Bool) throws {
    while true {
      let isOpen = try monitor.withLock {
        guard phase != .closed else { throw KernelError(.io, "The node \(site.alias) has stopped.") }
        guard isPaused || phase == .starting else { return true }
        monitor.wait(milliseconds: Self.pollMilliseconds)
        return false
      }
      if isOpen { return }
      if isAbandoned() { throw KernelError(.io, "the connection is closed") }
    }
  }

  /// Counts a request until `leave`.
  /// - Returns: false, without counting, while the node stops.
  func enter() -> Bool {
    monitor.withLock {
      guard phase == .running else { return false }
      runningCount += 1
      return true
    }
  }

  func leave() {
    monitor.withLock {
      runningCount -= 1
      if phase == .draining { monitor.wakeAll() }
    }
  }

  // MARK: Called by the cluster

  func open() { change { if phase == .starting { phase = .running } } }
  func close() { change { phase = .closed } }
  func setPaused(_ isPaused: Bool) { change { self.isPaused = isPaused } }

  /// Refuses new requests, and waits a moment for the running ones. A client repeats a request without an answer.
  func drain() {
    let deadline = Deadline(milliseconds: Self.drainMilliseconds)
    change {
      guard phase == .running, !isPaused else { return }
      phase = .draining
      while runningCount > 0, phase == .draining, !deadline.isOver { monitor.wait(until: deadline) }
    }
  }

  private func change(_ body: () -> Void) {
    monitor.withLock {
      body()
      monitor.wakeAll()
    }
  }
}
