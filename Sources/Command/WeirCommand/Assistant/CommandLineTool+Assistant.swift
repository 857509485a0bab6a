import WeirHost
import WeirRuntime
import WeirServer

extension Subcommand {
  static let assistant = Subcommand(
    word: "mcp", usage: "weir mcp [--allow-files DIR]... [--time-limit SECONDS] [OPTION...]",
    summary: "lets an assistant run scripts, by the Model Context Protocol.",
    details: """
      Serves the Model Context Protocol on standard input and output. Its tools run and check scripts, search the
      manual, and describe tables.
      """,
    options: [
      SubcommandOption("--allow-files DIR", "let scripts read and write files below DIR; may be repeated (no files)"),
      SubcommandOption("--time-limit SECONDS", "stop a script after this time (30)"),
      SubcommandOption("--home DIR", "use DIR as the data directory (a temporary one, removed at the end)"),
    ] + SubcommandOption.ofScripts
  ) { tool, arguments throws(UsageError) in try tool.serveAssistant(arguments) }
}

extension CommandLineTool {
  fileprivate func serveAssistant(_ arguments: SubcommandArguments) throws(UsageError) -> ExitCode {
    if let word = arguments.operands.first { throw UsageError(description: "'mcp' does not take '\(word)'") }
    var (tool, options) = (self, ServerOptions())
    for option in arguments.options where !tool.settings.take(option) {
      do { try options.set(option.name, to: option.value) } catch { throw UsageError(description: "\(error)") }
    }
    guard !host.isSimulated, settings.clusterPath == nil else {
      throw UsageError(description: "'mcp' runs in real time, without --simulate and --cluster")
    }
    do {
      guard tool.settings.home == nil else { return try tool.serveAssistant(options) }
      let home = try SystemProcess.makeTemporaryDirectory(prefix: "weir-mcp-")
      tool.settings.home = home
      tool.site.isHomeTemporary = true
      let status = Result { try tool.serveAssistant(options) }
      try host.disk.removeTree(home)
      return try status.get()
    } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
  }

  private mutating func serveAssistant(_ options: ServerOptions) throws -> ExitCode {
    if let failure = readConfiguration() { return failure }
    let modules = settings.moduleDirectories
    site.remote.files = try options.fileRules(site, modules: modules, opensWorkingDirectory: false, on: host.disk)
    guard let engine = engine() as? SessionEngine else { return .usage }
    let tools = AssistantTools(
      at: engine.session.site, moduleDirectories: modules,
      fileDirectories: try options.allowedDirectories.map { try host.disk.canonical($0) },
      timeLimitSeconds: options.limits.timeLimit ?? 30)
    let server = AssistantServer(tools, version: version, output: streams.output, on: host.threads)
    if streams.input.isTerminal { streams.report("weir: waiting for the messages of an assistant; Ctrl-D ends") }
    return try interrupts.whileCalling({ server.stop() }) {
      let result = Result { try server.serve(streams.input) }
      engine.session.site.jobs.cancelAll()
      for failure in engine.finish(isWanted: false).prefix(20) { streams.report(failure) }
      return result.map { ExitCode.success }
    }.get()
  }
}
