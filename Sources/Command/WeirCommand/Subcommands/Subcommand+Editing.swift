import WeirEditor
import WeirHost

extension Subcommand {
  static let editing = [
    Subcommand(
      word: "lsp", usage: "weir [--module-dir DIR]... [--portable] lsp",
      summary: "is the language server for editors, on standard input and output.",
      details: "Serves an editor by the Language Server Protocol, on standard input and output. It runs no script.",
      options: editorOptions
    ) { tool, arguments throws(UsageError) in try tool.serveEditor(arguments) },
    formatting,
    debugAdapter,
    assistant,
  ]

  /// Clients of VS Code add `--stdio` and `--clientProcessId`. The other options of a script are accepted too.
  private static var editorOptions: [SubcommandOption] {
    let own: [SubcommandOption] = [
      .moduleDirectory, SubcommandOption("--portable", "warn of functions, arguments and SQL that only Weir has"),
      .indent, .ignored("--stdio"), .ignored("--clientProcessId PID"),
    ]
    let ofScripts = CommandOption.all.filter { RunSettings.kinds.contains($0.kind) }
    return own + ofScripts.map { .ignored($0.usage) }.filter { option in !own.contains { $0.name == option.name } }
  }
}

extension CommandLineTool {
  fileprivate func serveEditor(_ arguments: SubcommandArguments) throws(UsageError) -> ExitCode {
    if let word = arguments.operands.first { throw UsageError(description: "'lsp' does not take '\(word)'") }
    var own = settings
    for option in arguments.options { _ = own.take(option) }
    var options = LanguageServer.Options()
    options.version = version
    options.moduleDirectories = own.moduleDirectories
    options.isPortable = settings.isPortable || arguments["--portable"] != nil
    options.indent = try arguments.indent()
    options.topic = LanguageTopic.editorHelp
    options.scripts = { try ScriptFolder.files(in: $0, endings: Self.scriptEndings, on: host.disk) }
    if streams.input.isTerminal { streams.report("weir: waiting for the messages of an editor; Ctrl-D ends") }
    let server = LanguageServer(host: host, options: options) { message in
      streams.output.write(message.framed)
      streams.output.flush()
    }
    do {
      // The protocol asks for the status 1 after an end without `shutdown`.
      return try server.serve(streams.input) ? .success : .scriptError
    } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
  }
}

extension LanguageTopic {
  /// The help on a keyword, for the language server.
  static func editorHelp(on word: String) -> EditorHelp? {
    named(word).map { EditorHelp(heading: $0.form, summary: $0.summary, example: $0.example) }
  }
}
