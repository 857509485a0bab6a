import WeirRuntime

/// The state of the `StreamReader` of a subscription. It is read and written under the monitor of the hub.
struct ReaderState {
  /// A call of a session that began while the reader was processing its last batch. The reader may be waiting for it.
  struct Call {
    let number: Int
    let origin: RowOrigin
    /// The time from which the session does not wait for room, in nanoseconds of the monotonic clock.
    let deadline: Int64
  }

  /// The sessions that the reader waits for. Their rows do not wait for the reader.
  var awaitedOrigins: [RowOrigin] = []
  /// Whether the reader has got a batch, and has not asked for the next one.
  var isProcessing = false
  var calls: [Call] = []
  /// See `StreamReader.setBlocking`.
  var blockingOrigin: RowOrigin?
  /// The deadline of `blockingOrigin`; nil until it waits, and again when the reader takes rows.
  var stallEnd: Int64?
  var hasReportedOverflow = false
  /// The origin of the session that has subscribed.
  var owner: RowOrigin?
  /// The first failure of a handler with rows of that session, whose results the reader may lack.
  var gap: String?
  /// Whether the reader takes no rows besides the queued ones.
  var isFinished = false
  /// The functions to call when there are rows, or when the subscription ends.
  var wakers: [@Sendable () -> Void] = []

  /// The earliest deadline among the calls that wait for the rows of an origin; nil without such a call.
  mutating func deadline(for origin: RowOrigin, now: Int64) -> Int64? {
    if let blockingOrigin, origin.belongs(to: blockingOrigin) {
      stallEnd = stallEnd ?? now + StreamReader.stallNanoseconds
      return stallEnd
    }
    return calls.lazy.filter { origin.belongs(to: $0.origin) }.map(\.deadline).min()
  }

  mutating func wake() {
    if !wakers.isEmpty { for waker in exchange(&wakers, with: []) { waker() } }
  }
}
