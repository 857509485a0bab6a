/// How a subscription hands rows to its handler.
struct SubscriptionOptions: Sendable {
  /// The handler gets a table, not a tuple of columns.
  var messageAsTable = false
  /// The handler is called when so many rows wait; 0 for each block of rows that arrives.
  var batchRows = 0
  /// Fewer rows wait no longer than this after the last call.
  var throttleNanoseconds: Int64 = 1_000_000_000
  /// Subscriptions with the same number have the same worker; nil for any worker.
  var hash: Int?
  /// The handler is called each `throttleNanoseconds` also without rows.
  var triggersByTime = false
  /// The last offset that was handled is kept for later runs.
  var persistsOffset = false
  /// The handler gets the offset of the last row as its second argument.
  var needsOffset = false
  /// The source text of the handler; empty unless it is a function of a script.
  var handlerText = ""
  /// The run of a script file that has subscribed.
  var creator: ScriptReading?
  /// The size of the queue of a `StreamReader`; nil for a subscription that a worker serves.
  var readerRowsMax: Int?
}
