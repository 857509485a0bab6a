import WeirHost

extension CommandLineTool {
  /// A dialogue at the terminal.
  func prompt(readsInit: Bool) -> ExitCode {
    let engine = withAbsoluteHome.engine()
    if let failure = startCluster(on: engine) { return failure }
    let completer = Completer(engine: engine, disk: host.disk)
    let editor = EditLineEditor(input: streams.input, completions: { completer.completions(of: $0) })
    editor?.useStyle(isColoured: PromptEnvironment.wantsColours)
    if streams.output.isTerminal { streams.output.writeLine("\(title). .help lists commands, Ctrl-D leaves.") }
    if streams.output.isTerminal, settings.clusterPath != nil {
      streams.output.writeLine("The cluster runs. .nodes lists its nodes, .node NAME goes to one.")
    }
    if editor == nil, !EditLineEditor.hasUTF8Locale {
      streams.report("weir: this system has no UTF-8 locale, such as C.UTF-8, so lines cannot be edited")
    } else if editor == nil, let terminal = PromptEnvironment.unknownTerminal {
      streams.report(
        "weir: nothing is known of the terminal `\(terminal)`, so lines cannot be edited; TERM=xterm may do, or the package ncurses-term"
      )
    }
    let history = History(disk: host.disk, path: editor == nil ? nil : PromptEnvironment.historyPath)
    let prompt = Prompt(
      tool: withAbsoluteHome, engine: engine, editor: editor ?? PlainLineEditor(streams.input, screen: streams.output),
      history: history, environment: PromptEnvironment.current())
    return prompt.run(initial: readsInit ? initUnit() : nil)
  }

  /// The tool with a data directory that stays the same after `.cd`.
  private var withAbsoluteHome: CommandLineTool {
    // Without a working directory the path stays as it is, and `.cd` refuses to leave it.
    guard let directory = try? host.disk.canonical(".") else { return self }
    var tool = self
    tool.site.anchorHome(at: directory)
    return tool
  }

  /// The init file, when there is one; a file that cannot be read is reported and left out.
  private func initUnit() -> SourceUnit? {
    do {
      for path in PromptEnvironment.initPaths where try host.disk.status(of: path) != nil {
        return try reader.read(.file(path))
      }
    } catch {
      streams.report("weir: \(error)")
    }
    return nil
  }
}
