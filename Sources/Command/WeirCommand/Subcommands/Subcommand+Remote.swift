import WeirHost
import WeirRuntime
import WeirServer

extension Subcommand {
  static let remote = [
    Subcommand(
      word: "remote", usage: "weir remote HOST:PORT FILE [--user NAME] [--password-file FILE] [--verify]",
      summary: "runs a script on a server, and changes its data.",
      details: """
        Runs FILE on a DolphinDB server or another 'weir serve', statement by statement, up to the first error.
        The script does change the server's data, also with --verify.
        Exit status: 1 for an error of the script or a difference, 3 for a failed login or connection.
        """,
      options: [
        SubcommandOption("--user NAME", "log in as NAME (admin with --password-file; else no login)"),
        SubcommandOption("--password-file FILE", "the first line is the password; without TLS it is sent unencrypted"),
        SubcommandOption("--tls", "use TLS; the system must trust the certificate, and it must name HOST"),
        SubcommandOption("--tls-ca FILE", "use TLS, and trust only the certificates in FILE"),
        SubcommandOption("--verify", "also run FILE locally, in a temporary data directory, and compare each result"),
      ]
    ) { tool, arguments throws(UsageError) in try tool.runRemotely(arguments) }
  ]
}

extension SubcommandArguments {
  fileprivate func account(on disk: any Disk) throws -> ServerAccount? {
    var options = ServerOptions()
    options.passwordFile = self["--password-file"]
    let password = try options.readPassword(on: disk)
    guard self["--user"] != nil || password != nil else { return nil }
    return ServerAccount(user: self["--user"] ?? "admin", password: password ?? "")
  }
}

extension CommandLineTool {
  fileprivate func runRemotely(_ request: SubcommandArguments) throws(UsageError) -> ExitCode {
    let verifies = request["--verify"] != nil
    guard request.operands.count == 2 else { throw UsageError(description: "'remote' takes HOST:PORT and one file") }
    guard var address = ServerAddress(request.operands[0]) else {
      throw UsageError(
        description: "'remote' takes HOST:PORT, with a port from 1 to 65535, not '\(request.operands[0])'")
    }
    address.authorityFile = request["--tls-ca"]
    address.usesTLS = request["--tls"] != nil || address.authorityFile != nil
    let inRealTime = UsageError(description: "'remote' runs in real time, without --simulate and --cluster")
    guard !host.isSimulated, settings.clusterPath == nil else { throw inRealTime }
    let source: ScriptSource = request.operands[1] == "-" ? .standardInput : .file(request.operands[1])
    do {
      let (unit, account) = (try reader.read(source), try request.account(on: host.disk))
      guard !inTime(of: unit).host.isSimulated else { throw inRealTime }
      var tool = self
      let home = verifies ? try SystemProcess.makeTemporaryDirectory(prefix: "weir-verify-") : nil
      if let home { (tool.site.home, tool.site.isReadOnly) = (home, false) }
      let status = (tool.engine(of: source) as? SessionEngine).map {
        RemoteScriptRun(tool: tool, engine: $0, verifies: verifies).run(unit, at: address, as: account)
      }
      if let home { try host.disk.removeTree(home) }
      return status ?? .usage
    } catch let error as UsageError { throw error } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
  }
}
