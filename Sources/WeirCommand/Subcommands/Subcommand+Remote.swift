import WeirHost
import WeirRuntime
import WeirServer

extension Subcommand {
  static let remote = [
    Subcommand(
      word: "remote", usage: "weir remote HOST:PORT FILE [--user NAME] [--password-file FILE] [--verify]",
      summary: "runs a script on a server, and changes its data; see 'weir remote --help'."
    ) { tool, words throws(UsageError) in try tool.runRemotely(words) }
  ]
}

/// The command line of `weir remote`.
private struct RemoteRequest {
  var operands: [String] = []
  var values: [String: String] = [:]
  var verifies = false
  var usesTLS = false
  var wantsHelp = false

  static let help = """
    Usage: weir remote HOST:PORT FILE [OPTION...]

    Runs FILE on a DolphinDB server or another 'weir serve', statement by statement, up to the first error.
    The script does change the server's data, also with --verify.

      --user NAME             log in as NAME (admin with --password-file; else no login)
      --password-file FILE    the first line is the password; without TLS it travels in the clear
      --tls                   use TLS; the system must trust the certificate, and it must name HOST
      --tls-ca FILE           use TLS, and trust only the certificates in FILE
      --verify                also run FILE here, in a temporary home, and compare each result

    Exit status: 1 for an error of the script or a difference, 3 for a failed login or connection.

    """

  init(parsing words: [String]) throws(UsageError) {
    var rest = words[...]
    while let word = rest.popFirst() {
      let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      switch word {
      case "--verify": verifies = true
      case "--tls": usesTLS = true
      case "--help", "-h": wantsHelp = true
      case _ where ["--user", "--password-file", "--tls-ca"].contains(parts[0]):
        guard let value = parts.count == 2 ? parts[1] : rest.popFirst() else {
          throw UsageError(description: "'\(word)' needs a value")
        }
        values[parts[0]] = value
      case _ where word.hasPrefix("-") && word != "-":
        throw UsageError(description: "unknown option '\(word)' for 'remote'")
      default: operands.append(word)
      }
    }
  }

  func account(on disk: any Disk) throws -> ServerAccount? {
    var options = ServerOptions()
    options.passwordFile = values["--password-file"]
    let password = try options.readPassword(on: disk)
    guard values["--user"] != nil || password != nil else { return nil }
    return ServerAccount(user: values["--user"] ?? "admin", password: password ?? "")
  }
}

extension CommandLineTool {
  fileprivate func runRemotely(_ words: [String]) throws(UsageError) -> ExitCode {
    let request = try RemoteRequest(parsing: words)
    if request.wantsHelp {
      streams.output.write(RemoteRequest.help)
      return .success
    }
    guard request.operands.count == 2 else { throw UsageError(description: "'remote' takes HOST:PORT and one file") }
    guard var address = ServerAddress(request.operands[0]) else {
      throw UsageError(
        description: "'remote' takes HOST:PORT, with a port from 1 to 65535, not '\(request.operands[0])'")
    }
    address.authorityFile = request.values["--tls-ca"]
    address.usesTLS = request.usesTLS || address.authorityFile != nil
    let inRealTime = UsageError(description: "'remote' runs in real time, without --simulate and --cluster")
    guard !host.isSimulated, settings.clusterPath == nil else { throw inRealTime }
    let source: ScriptSource = request.operands[1] == "-" ? .standardInput : .file(request.operands[1])
    do {
      let (unit, account) = (try reader.read(source), try request.account(on: host.disk))
      guard !inTime(of: unit).host.isSimulated else { throw inRealTime }
      var tool = self
      let home = request.verifies ? try SystemProcess.makeTemporaryDirectory(prefix: "weir-verify-") : nil
      if let home { (tool.site.home, tool.site.isReadOnly) = (home, false) }
      let status = (tool.engine(of: source) as? SessionEngine).map {
        RemoteScriptRun(tool: tool, engine: $0, verifies: request.verifies).run(unit, at: address, as: account)
      }
      if let home { try host.disk.removeTree(home) }
      return status ?? .usage
    } catch let error as UsageError { throw error } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
  }
}
