import Synchronization
import WeirHost
import WeirRuntime
import WeirSearch
import WeirServer
import WeirStorage

extension Subcommand {
  static let search = [
    searchProgram(
      "hape", "COMMAND [OPTION...]", "runs a Havenask search cluster on this computer."),
    searchProgram("sql_query", "[--address URL] --query SQL", "sends a query to such a cluster."),
    searchProgram(
      "swift_writer", "--zk ZK --topic NAME --count N --schema FILE --file DATA", "sends documents to such a cluster."),
  ]

  private static func searchProgram(_ word: String, _ usage: String, _ summary: String) -> Subcommand {
    Subcommand(word: word, usage: "weir \(word) \(usage)", summary: summary) { tool, words throws(UsageError) in
      guard !tool.host.isSimulated else {
        throw UsageError(description: "'\(word)' runs in real time, without --simulate")
      }
      if word == "hape", words.count == 2, words[0] == HapeServer.word { return tool.serveCluster(folder: words[1]) }
      // Weir's own `--json` changes nothing here.
      return tool.runSearchProgram([word] + words.dropFirst(words.first == "--json" ? 1 : 0))
    }
  }
}

extension CommandLineTool {
  /// Lets the search clusters of scripts open their ports, and scripts reach the clusters of other processes.
  static func allowSearchPorts() { SearchSite.allow(ServedClusters.network) }

  /// Lets other processes reach the clusters of a server, and starts that of `--search`.
  func openSearch(at site: Site, starting folder: String?) -> ExitCode {
    do { for line in try ServedClusters.open(at: site, starting: folder) { streams.report("weir: " + line) } } catch {
      for line in SearchFailure(error).lines { streams.report("weir: " + line) }
      return .inputOutput
    }
    return .success
  }

  fileprivate func runSearchProgram(_ words: [String]) -> ExitCode {
    // The client reports a command that cannot be read.
    let command: HapeCommand? = try? HapeCommand(program: words[0], Array(words.dropFirst()))
    if site.isInMemory, let command, command.help == nil, command.name != "sql_query" {
      streams.report("weir: a search cluster outlives this command, so it needs a data directory other than `:memory:`")
      return .usage
    }
    let watches: [WriteWatch] = site.watchDirectories(on: host.disk)
    defer { withExtendedLifetime(watches) {} }
    do { try BackupFolder(site.directory, on: host.disk).prepareForUse(isReadOnly: site.isReadOnly) } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
    let report = HapeClient.run(words, home: site.directory, isReadOnly: site.isReadOnly, on: host)
    for line in report.output { streams.output.write(line + "\n") }
    for line in report.errors { streams.report(line) }
    return ExitCode(rawValue: Int32(clamping: report.status))
  }

  fileprivate func serveCluster(folder: String) -> ExitCode {
    final class Flag: Sendable { let isRaised = Atomic(false) }
    let signal = Flag()
    let watches: [WriteWatch] = site.watchDirectories(on: host.disk)
    defer { withExtendedLifetime(watches) {} }
    do {
      try DetachedProcess.leaveCommand()
      let server = try HapeServer(folder: folder, try SearchPaths(disk: host.disk, home: site.directory), on: host)
      try interrupts.whileCalling({ signal.isRaised.store(true, ordering: .relaxed) }) {
        Result { try server.run(output: streams.output) { signal.isRaised.load(ordering: .relaxed) } }
      }.get()
      return .success
    } catch {
      for line in SearchFailure(error).lines { streams.report(line) }
      return .scriptError
    }
  }
}
