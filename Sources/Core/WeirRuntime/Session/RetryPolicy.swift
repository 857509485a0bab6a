import WeirHost

/// Decides whether a failed request is sent again, and waits before that. Only a request that is safe to repeat may
/// ask, after a lost connection or a status that passes.
///
///     var retries = RetryPolicy(on: clock)
///     while try RetryPolicy.isPassing(status: send().status) && retries.allowsAnother() {}
package struct RetryPolicy {
  package private(set) var retryCount: Int = 0
  private let retriesMax: Int
  private let clock: any Clock

  package init(retriesMax: Int = 4, on clock: any Clock) {
    self.retriesMax = retriesMax
    self.clock = clock
  }

  /// Whether the same request may succeed after this status of HTTP.
  package static func isPassing(status: Int) -> Bool { status == 408 || status == 429 || status / 100 == 5 }

  /// Waits 100 ms before the first retry, and twice as long before each later one, up to 10 s.
  /// - Parameter retryAfter: the header by which a server asks for a longer pause, in seconds.
  /// - Returns: false, at once, when no retry is left.
  /// - Throws: `.interrupted`
  package mutating func allowsAnother(retryAfter: String? = nil) throws -> Bool {
    try Interruption.check()
    guard retryCount < retriesMax else { return false }
    let asked: Int64 = 1000 * Int64(retryAfter.flatMap { UInt32($0) } ?? 0)
    clock.sleep(nanoseconds: min(max(100 << Int64(min(retryCount, 7)), asked), 10_000) * 1_000_000)
    retryCount += 1
    try Interruption.check()
    return true
  }
}
