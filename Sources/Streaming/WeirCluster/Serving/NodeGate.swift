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
  /// Whether requests wait for the graphs and jobs of the node.
  private var isRestoring = false
  /// Whether the task of `restore` is running.
  private var hasRestorer = false
  /// Stops that task when the node stops.
  package let restoration = Cancellation()

  /// The time that running requests get to answer when a node stops in order.
  private static let drainMilliseconds = 500
  /// A waiting thread checks its connection at this interval.
  private static let pollMilliseconds = 100
  private static let restorationMillisecondsMax = 60_000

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
        guard isPaused || phase == .starting || isRestoring else { return true }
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

  // MARK: Stored work

  /// Returns the replicated tables in which the node has caught up; nil if it has in all its groups.
  package typealias CatchingUp = () -> Set<String>?

  /// Starts the stored work of the node on a task of its own, because callers hold locks that this work needs.
  /// Requests wait for `first`.
  /// - Parameters:
  ///   - first: gets a short wait. Returns false if some work needs replicas that have not caught up.
  ///   - later: is then called each time that the node has caught up in a further group, until it returns true.
  /// - Throws: when the system refuses the thread.
  package func restore(
    _ first: @escaping @Sendable (CatchingUp) -> Bool, later: @escaping @Sendable (CatchingUp) -> Bool
  ) throws {
    setRestoring(true, hasTask: true)
    do {
      _ = try site.host.threads.start(name: "weir node start", stackBytes: sessionStackBytes) { [self] in
        var current: Set<Int> = []
        var isComplete: Bool = first { awaitReplicas(&current, isBrief: true) }
        setRestoring(false, hasTask: true)
        while !isComplete {
          let formerCount: Int = current.count
          let tables: Set<String>? = awaitReplicas(&current, isBrief: false)
          guard !isClosed, tables == nil || current.count > formerCount else { break }
          isComplete = later { tables }
        }
        setRestoring(false, hasTask: false)
      }
    } catch {
      setRestoring(false, hasTask: false)
      throw error
    }
  }

  private func setRestoring(_ isRestoring: Bool, hasTask: Bool) {
    change {
      self.isRestoring = isRestoring
      hasRestorer = hasTask
    }
  }

  private func awaitReplicas(_ current: inout Set<Int>, isBrief: Bool) -> Set<String>? {
    // A cluster that was dropped has no replicas to wait for.
    guard let cluster = try? (site.network as? ClusterLink)?.cluster() else { return [] }
    do { return try cluster.awaitReplicas(behind: self, current: &current, isBrief: isBrief) } catch { return [] }
  }

  /// Waits for `first` of `restore`; after `close`, for the end of its task. It gives up on work that does not return.
  /// - Precondition: the caller holds no lock of the cluster or its ports.
  package func awaitRestoration() {
    let deadline = Deadline(milliseconds: Self.restorationMillisecondsMax)
    monitor.withLock {
      while isRestoring || hasRestorer && phase == .closed, !deadline.isOver { monitor.wait(until: deadline) }
    }
  }

  // MARK: Called by the cluster

  func open() { change { if phase == .starting { phase = .running } } }

  func close() {
    change { phase = .closed }
    restoration.request()
  }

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
