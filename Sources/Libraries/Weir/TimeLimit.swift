import WeirHost
import WeirRuntime

/// Stops one run of a script that takes too long, and no later run.
package enum TimeLimit {
  /// Runs `body`, which `cancellation` stops.
  /// - Parameter duration: nil for no limit.
  /// - Throws: what `body` throws, and `HostError` when no thread can be started.
  package static func watching<Result>(
    _ duration: Duration?, _ cancellation: Cancellation, on host: Host, _ body: () throws -> Result
  ) throws -> Result {
    guard let (seconds, attoseconds) = duration?.components else { return try body() }
    let nanoseconds = Int64(clamping: Int128(seconds) * 1_000_000_000 + Int128(attoseconds / 1_000_000_000))
    let wasRequested = cancellation.isRequested
    let timer = try host.startTimer(after: nanoseconds) { cancellation.request() }
    // The script around this run goes on.
    defer { if timer.cancel(), !wasRequested { cancellation.reset() } }
    return try body()
  }
}
