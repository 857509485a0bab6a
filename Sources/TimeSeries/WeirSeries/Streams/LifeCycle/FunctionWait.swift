import WeirHost
import WeirRuntime

/// The state of a stored stream whose functions the host program has not registered since the start. Such a stream is
/// held: its steps wait in the backlog, which the journal and its images restore.
struct FunctionWait {
  var names: [String]
  /// An estimate of the memory of the backlog.
  var inputBytes = 0
  var isReported = false

  var reason: String {
    "the stream waits until the program registers " + names.map { "`\($0)`" }.joined(separator: ", ")
  }
}

extension SeriesStream {
  /// Suspends a waiting stream that has kept too much. `resume stream` then reads the rows from the table.
  func limitWait(after input: StreamInput, now: Int64) {
    functionWait?.inputBytes += input.backlogBytes
    guard let wait = functionWait, wait.inputBytes > Self.backlogBytesMax, suspension == nil, !isReplaying else {
      return
    }
    suspend(because: "more than \(Self.backlogBytesMax >> 20) MB of rows came before its functions", now: now)
  }

  /// A stream that was stored without the signatures of its functions cannot wait for them. The first failed call
  /// suspends it, so that `resume stream` can write the missing output.
  /// - Returns: whether the failure was such a call.
  func suspendIfFunctionIsMissing(_ failure: ScriptError?, now: Int64) -> Bool {
    guard lacksSignatures, let failure, failure.cause == .unknownName else { return false }
    suspend(because: "\(failure.text); restart, and register the function before any statement", now: now)
    return true
  }
}
