import WeirServer

extension Subcommand {
  static let console = [
    Subcommand(
      word: "ui", usage: "weir ui [FILE] [OPTION...]",
      summary: "is 'weir serve' for the console in a browser: it prints the page's address.",
      options: servingOptions + SubcommandOption.ofScripts
    ) { tool, words throws(UsageError) in try tool.serveConsole(words) }
  ]
}

extension CommandLineTool {
  fileprivate func serveConsole(_ words: [String]) throws(UsageError) -> ExitCode {
    guard !zip(words, words.dropFirst()).contains(where: { $0 == ("--rest-port", "off") }),
      !words.contains("--rest-port=off")
    else { throw UsageError(description: "'ui' needs the port of '--rest-port', which has the page") }
    if words.contains("--help") || words.contains("-h") {
      streams.output.write("'weir ui' is 'weir serve', and prints the address of its page for a browser.\n\n")
    }
    var tool = self
    tool.announcesConsole = true
    // A browser keeps the editor's text for each port, so the usual ports come first. Later options replace these.
    let usual = ServerOptions()
    let taken = [("--port", usual.port), ("--rest-port", usual.restPort)].filter { option, port in
      !words.contains { $0.hasPrefix(option) } && port.map(isFree) == false
    }
    return try Subcommand.named("serve")?.run(tool, taken.flatMap { [$0.0, "0"] } + words) ?? .usage
  }

  private func isFree(_ port: Int) -> Bool {
    let resources = ServerResources(on: host)
    defer { resources.shutDown() }
    return (try? ListeningPort(port: port, resources)) != nil
  }

  /// Writes the address of the page, if the command is `weir ui`.
  func announceConsole(on port: ListeningPort?, of server: WorkspaceServer) {
    guard announcesConsole, let port else { return }
    let isAnyAddress = port.endpoint.hasPrefix("0.0.0.0:") || port.endpoint.hasPrefix("[::]:")
    let scheme = server.resources.usesTLS ? "https" : "http"
    streams.output.writeLine("Open \(scheme)://\(isAnyAddress ? "localhost:\(port.port)" : port.endpoint)/")
  }
}
