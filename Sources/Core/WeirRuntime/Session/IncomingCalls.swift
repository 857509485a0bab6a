import Synchronization
import WeirHost
import WeirTables

/// What runs at a site for other ones. It ends with the site.
package final class IncomingCalls: Sendable {
  private struct State {
    var running: [Cancellation] = []
    var isOver = false
    var reason: String?
  }

  private let state = Mutex(State())
  /// The tasks of the site in a simulation.
  package let processes = ProcessGroup()

  package var isOver: Bool { state.withLock { $0.isOver } }

  /// Stops all calls, and takes no more.
  /// - Parameter reason: for the error of the calls.
  package func end(because reason: String? = nil) {
    let running = state.withLock { state in
      state.reason = state.reason ?? reason
      state.isOver = true
      return state.running
    }
    for cancellation in running { cancellation.request() }
  }

  fileprivate var reason: String? { state.withLock { $0.reason } }

  fileprivate func begin(_ call: Cancellation) -> Bool {
    state.withLock { state in
      if !state.isOver { state.running.append(call) }
      return !state.isOver
    }
  }

  /// - Returns: false when the site has ended meanwhile.
  fileprivate func end(_ call: Cancellation) -> Bool {
    state.withLock { state in
      if let place = state.running.firstIndex(where: { $0 === call }) { state.running.remove(at: place) }
      // The caller may have been stopped, and the session is used again.
      if !state.isOver { call.reset() }
      return !state.isOver
    }
  }
}

extension Site {
  /// Runs `body` in a session here. It stops with this site and with its caller.
  /// - Parameter caller: that of the session for which it runs.
  /// - Throws: `.io` when the site stops meanwhile; what `body` throws.
  package func serve<Value: ~Copyable>(
    _ session: SessionContext, for caller: Cancellation, _ body: () throws -> Value
  ) throws -> Value {
    var hasStopped: KernelError {
      KernelError(.io, "The node \(alias) has stopped" + (incomingCalls.reason.map { ": " + $0 } ?? "."))
    }
    guard incomingCalls.begin(session.cancellation) else { throw hasStopped }
    let outcome = Result { () throws -> Value in
      try incomingCalls.processes.run { try caller.whileFollowed(by: session.cancellation, body) }
    }
    // A site that has ended answers nothing. Its end does not stop the caller.
    guard incomingCalls.end(session.cancellation) || caller.isRequested else { throw hasStopped }
    return try outcome.get()
  }
}
