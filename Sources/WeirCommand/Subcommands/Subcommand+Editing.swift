import WeirEditor
import WeirHost

extension Subcommand {
  static let editing = [
    Subcommand(
      word: "lsp", usage: "weir [--module-dir DIR]... [--portable] lsp",
      summary: "is the language server for editors, on standard input and output.",
      run: { tool, words throws(UsageError) in try tool.serveEditor(words) }),
    assistant,
  ]
}

extension CommandLineTool {
  fileprivate func serveEditor(_ words: [String]) throws(UsageError) -> ExitCode {
    // Clients of VS Code add these two.
    var rest = words.filter { $0 != "--stdio" && !$0.hasPrefix("--clientProcessId=") }
    let own = try RunSettings(taking: &rest)
    if rest == ["--help"] || rest == ["-h"] { return run(["--help"]) }
    guard rest.isEmpty else { throw UsageError(description: "'lsp' does not take '\(rest[0])'") }
    var options = LanguageServer.Options()
    options.version = version
    options.moduleDirectories = settings.moduleDirectories + own.moduleDirectories
    options.isPortable = settings.isPortable || own.isPortable
    options.topic = LanguageTopic.editorHelp
    options.scripts = { try ScriptFolder.files(in: $0, endings: Self.scriptEndings, on: host.disk) }
    if streams.input.isTerminal { streams.report("weir: waiting for the messages of an editor; Ctrl-D ends") }
    let server = LanguageServer(host: host, options: options) { message in
      streams.output.write("Content-Length: \(message.utf8.count)\r\n\r\n\(message)")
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
