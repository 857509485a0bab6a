import WeirServer

extension Subcommand {
  static let console = [
    Subcommand(
      word: "ui", usage: "weir ui [FILE] [OPTION...]",
      summary: "serves the console for a browser, and prints its address.",
      details: """
        Runs FILE, prints the address of the console, and serves it until SIGTERM or Ctrl-C. The clients of DolphinDB
        and TDengine can connect too. A free port replaces a default port that is in use.
        """,
      options: servingOptions + SubcommandOption.ofScripts
    ) { tool, arguments throws(UsageError) in try tool.serveConsole(arguments) }
  ]
}

extension CommandLineTool {
  fileprivate func serveConsole(_ given: SubcommandArguments) throws(UsageError) -> ExitCode {
    guard given["--rest-port"] != "off" else {
      throw UsageError(description: "'ui' needs the port of '--rest-port', which has the page")
    }
    var tool = self
    tool.announcesConsole = true
    // A browser keeps the editor's text for each port, so the usual ports come first.
    var arguments = given
    let usual = ServerOptions()
    for (option, port) in [("--port", usual.port), ("--rest-port", usual.restPort)] {
      if given[option] == nil, port.map(isFree) == false { arguments.append(option, "0") }
    }
    return try tool.serve(arguments)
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
