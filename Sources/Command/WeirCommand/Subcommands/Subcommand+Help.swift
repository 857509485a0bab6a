import WeirHost

extension Subcommand {
  /// The prompt's `.help` and `.manual`, for the shell.
  static let documentation: [Subcommand] = [
    Subcommand(
      word: "help", usage: "weir help [NAME]", summary: "explains a function, a clause or a command.",
      details: "Explains NAME, as in 'weir help mavg', 'weir help context by' or 'weir help serve'.", options: []
    ) { tool, arguments throws(UsageError) in try tool.explain(arguments.operands.joined(separator: " ")) },
    Subcommand(
      word: "manual", usage: "weir manual [PAGE]", summary: "lists the pages of the manual, or shows one.",
      details: "Shows a page or a section, as in 'weir manual testing#simulated-time'.", options: []
    ) { tool, arguments in tool.withPrompt { $0.showManual(arguments.operands.joined(separator: " ")) } },
  ]
}

extension CommandLineTool {
  /// A name such as `backup` is both a command and a function, and gets both explanations.
  fileprivate func explain(_ name: String) throws(UsageError) -> ExitCode {
    guard !name.isEmpty else { return try run(Invocation.help) }
    guard let subcommand = Subcommand.named(name) else { return withPrompt { $0.help(name) } }
    let status: ExitCode = try subcommand.run(self, ["--help"])
    guard status == .success else { return status }
    return withPrompt { prompt in
      guard prompt.engine.inspection.function(named: name) != nil else { return }
      streams.output.write("\nThe function of this name:\n\n")
      prompt.help(name)
    }
  }

  /// Runs a command of the prompt in a session that stores nothing.
  fileprivate func withPrompt(_ command: (Prompt) -> Void) -> ExitCode {
    var tool: CommandLineTool = self
    tool.site.home = HomeDirectory.memory
    let prompt: Prompt = Prompt(
      tool: tool, engine: tool.engine(), editor: PlainLineEditor(streams.input),
      history: History(disk: host.disk, path: nil), environment: PromptEnvironment.current())
    command(prompt)
    return finish(prompt.engine, after: prompt.state.commandStatus)
  }
}
