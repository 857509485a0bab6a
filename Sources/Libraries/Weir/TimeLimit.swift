import Synchronization
import WeirHost
import WeirRuntime

/// Stops one run of a script that takes too long, and none behind it.
package final class TimeLimit: Sendable {
  private let deadline: Deadline
  /// That of the run; nil when it is over.
  private let running: Mutex<Cancellation?>

  private static let stackBytes = 256 << 10

  private init(_ duration: Duration, _ cancellation: Cancellation) {
    let (seconds, attoseconds) = duration.components
    deadline = Deadline(after: Int64(clamping: Int128(seconds) * 1_000_000_000 + Int128(attoseconds / 1_000_000_000)))
    running = Mutex(cancellation)
  }

  /// Runs `body`, which `cancellation` stops.
  /// - Parameter duration: nil for no limit.
  /// - Throws: what `body` throws, and `HostError` when no thread can be started.
  package static func watching<Result>(
    _ duration: Duration?, _ cancellation: Cancellation, on host: Host, _ body: () throws -> Result
  ) throws -> Result {
    guard let duration else { return try body() }
    let limit = TimeLimit(duration, cancellation)
    let watch = try host.threads.startSteps(name: "weir limit", stackBytes: stackBytes) { limit.step() }
    let wasRequested = cancellation.isRequested
    defer {
      let isOver = limit.running.withLock { running in
        defer { running = nil }
        return running == nil
      }
      // The script around this run goes on.
      if isOver, !wasRequested { cancellation.reset() }
      watch.wake()
    }
    return try body()
  }

  /// - Returns: when to look again; nil at the end.
  private func step() -> Deadline? {
    running.withLock { running in
      guard running != nil, !deadline.isOver else {
        running?.request()
        running = nil
        return nil
      }
      return deadline
    }
  }
}
