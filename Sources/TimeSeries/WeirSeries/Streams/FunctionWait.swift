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

extension SeriesSite {
  private func unregistered(_ names: [String]) -> [String] {
    names.filter { HostFunctions.of(site).function(named: $0) == nil }
  }

  /// Holds a restored stream if one of its functions is missing.
  func holdForFunctions(_ stream: SeriesStream) {
    stream.lacksSignatures = stream.definition.hostFunctionNames.isEmpty
    var wait = FunctionWait(names: unregistered(stream.definition.hostFunctionNames))
    // The query of a trigger is bound only for an event, so the bindings do not show its calls.
    guard stream.bindings.callsScripts || stream.core is EventStreamCore, !wait.names.isEmpty else { return }
    for step in stream.backlog { if case .input(let input) = step.work { wait.inputBytes += input.backlogBytes } }
    stream.functionWait = wait
    hasFunctionWaits = true
  }

  /// Releases the streams whose functions are registered by now, and reports each of the others once.
  func checkFunctionWaits() {
    hasFunctionWaits = false
    for stream in network.streams {
      guard lock.mayTouch(stream.sourceDatabase) else {
        hasFunctionWaits = true
        continue
      }
      guard var wait = stream.functionWait else { continue }
      wait.names = unregistered(wait.names)
      if wait.names.isEmpty {
        stream.functionWait = nil
        stream.isDirty = true
        network.note(stream)
        if let reason = stream.holdReason { tell("the stream `\(stream.name)` is held: \(reason)") }
        continue
      }
      if !wait.isReported { tell("the stream `\(stream.name)` is held: \(wait.reason)") }
      wait.isReported = true
      stream.functionWait = wait
      hasFunctionWaits = true
    }
  }
}
