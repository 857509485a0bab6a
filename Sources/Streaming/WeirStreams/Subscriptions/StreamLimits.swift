import WeirRuntime
import WeirTables

/// Limits of subscriptions, which the configuration can change.
struct StreamLimits {
  /// Threads that call handlers: `subExecutors`.
  let workerCount: Int
  /// Whether each of them calls any handler that is not bound to one: `subExecutorPooling`.
  let isPooling: Bool
  /// A writer waits while more rows than these wait for one handler: `maxSubQueueDepth`.
  let queueRowsMax: Int
  /// No subscription can have a shorter `throttle`: `subThrottle`.
  let throttleMillisecondsMin: Int

  /// - Throws: `.value` for what is no such number.
  init(_ configuration: Configuration) throws {
    workerCount = min(try configuration.number("subExecutors", default: 1), StreamLimits.workersMax)
    isPooling = configuration.values["subExecutorPooling"] == "true"
    queueRowsMax = try configuration.number("maxSubQueueDepth", default: 10_000_000)
    throttleMillisecondsMin = try configuration.number("subThrottle", default: 1000)
  }

  private static let workersMax = 64
}
