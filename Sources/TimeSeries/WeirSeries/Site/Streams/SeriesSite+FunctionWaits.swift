import WeirRuntime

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
