import WeirHost
import WeirRuntime
import WeirServer

extension CommandLineTool {
  private static let assistantHelp = """
    Usage: weir mcp [OPTION...]

    Serves the Model Context Protocol on standard input and output. Its tools run and check scripts, search the
    manual, and describe tables.

      --allow-files DIR        let scripts read and write files below DIR; may be repeated (no files)
      --time-limit SECONDS     stop a script after this time (30)
      --home DIR               keep databases in DIR (a temporary directory, removed at the end)
      --read-only, --module-dir DIR, --config FILE    as for a script

    """

  func serveAssistant(_ words: [String]) throws(UsageError) -> ExitCode {
    var (tool, options, rest) = (self, ServerOptions(), words[...])
    while let word = rest.popFirst() {
      let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      func value() throws(UsageError) -> String {
        guard let value = parts.count == 2 ? parts[1] : rest.popFirst() else {
          throw UsageError(description: "'\(word)' needs a value")
        }
        return value
      }
      switch parts[0] {
      case "--help", "-h":
        streams.output.write(Self.assistantHelp)
        return .success
      case "--read-only" where parts.count == 1: tool.settings.isReadOnly = true
      case "--home": tool.settings.home = try value()
      case "--module-dir": tool.settings.moduleDirectories.append(try value())
      case "--config": tool.settings.configurationPath = try value()
      case "--allow-files", "--time-limit":
        let value = try value()
        do { try options.set(parts[0], to: value) } catch { throw UsageError(description: "\(error)") }
      default: throw UsageError(description: "'mcp' does not take '\(word)'")
      }
    }
    guard !host.isSimulated, settings.clusterPath == nil else {
      throw UsageError(description: "'mcp' runs in real time, without --simulate and --cluster")
    }
    do {
      guard tool.settings.home == nil else { return try tool.serveAssistant(options) }
      let home = try SystemProcess.makeTemporaryDirectory(prefix: "weir-mcp-")
      tool.settings.home = home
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
      at: engine.session.site, moduleDirectories: modules, timeLimitSeconds: options.limits.timeLimit ?? 30)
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
