import WeirHost

extension CommandLineTool {
  /// Runs a script for `--debug`, and stops before its first statement. The commands come from standard input.
  func debugScript(_ source: ScriptSource, arguments: [String]) -> ExitCode {
    let debugger = Debugger(disk: host.disk)
    let editor: any LineEditor =
      EditLineEditor(input: streams.input, completions: { _ in Completions(replacedBytes: 0, candidates: []) })
      ?? PlainLineEditor(streams.input, screen: streams.output)
    let dialogue = DebugDialogue(debugger, tool: self, editor: editor)
    debugger.frontEnd = dialogue.talk
    debugger.stopAtEntry()
    let status = interrupts.whileCalling({ dialogue.interrupt() }) {
      debugging(with: debugger) { $0.runScript(source, arguments: arguments) }
    }
    // A handler that `quit` has interrupted counts as failed.
    return debugger.hasQuit && (status == .success || !dialogue.hasShownFailure) ? .interrupted : status
  }

  /// Runs `body` with a tool whose engine the debugger controls. That tool gets no signals.
  func debugging(with debugger: Debugger, _ body: (CommandLineTool) -> ExitCode) -> ExitCode {
    // Only the calling thread makes the engine.
    nonisolated(unsafe) var made: (any Engine)?
    var tool = self
    tool.site.probes = debugger.probes
    tool.interrupts = Interrupts(idle: {})
    tool.makeEngine = { [makeEngine] settings in
      let engine = makeEngine(settings)
      made = engine
      if let engine = engine as? SessionEngine { debugger.follow(engine.session) }
      return engine
    }
    let status = body(tool)
    if let engine = made as? SessionEngine { debugger.endAttending(in: engine.session) }
    return status
  }

  /// The tool for the prompt: errors keep their frames, and probes are off until a command needs them.
  var withPromptDebugger: CommandLineTool {
    var tool = self
    tool.site.probes = site.probes ?? Debugger(disk: host.disk, isAtPrompt: true).probes
    return tool
  }
}
