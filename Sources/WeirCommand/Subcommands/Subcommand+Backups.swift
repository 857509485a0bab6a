import WeirCluster
import WeirHost
import WeirRuntime
import WeirSearch
import WeirSeries
import WeirStorage
import WeirStreams
import WeirWide

extension Subcommand {
  static let backups = [
    Subcommand(
      word: "backup", usage: "weir backup DIR [--home DIR]",
      summary: "copies the home, also while it is served; see 'weir backup --help'."
    ) { tool, words throws(UsageError) in try tool.backUp(words) },
    Subcommand(word: "verify", usage: "weir verify DIR", summary: "checks every checksum of a home or a backup.") {
      tool, words throws(UsageError) in try tool.verify(words)
    },
  ]
}

/// The command line of `weir backup` and `weir verify`.
private struct FolderRequest {
  var folder = ""
  var home: String?
  var wantsHelp = false

  static let help = """
    Usage: weir backup DIR [--home DIR]
           weir verify DIR

    'backup' writes a consistent copy of the home into DIR. If 'weir serve' has the home, the server writes the copy,
    and its clients go on. A later backup into DIR copies only new and changed files; if it fails or is killed, the
    earlier copy stays whole. To restore a copy, use it as a home. A home that no process has is verified first, and
    is not copied if it is damaged.

    'verify' checks every checksum of a home or a copy, and names each damaged or missing file.

    Exit status: 1 for damage, 3 for a backup that has failed or a folder that cannot be read.

    """

  init(_ command: String, parsing words: [String]) throws(UsageError) {
    var (rest, folders) = (words[...], [String]())
    while let word = rest.popFirst() {
      switch word {
      case "--help", "-h": wantsHelp = true
      case "--home" where command == "backup":
        guard let value = rest.popFirst() else { throw UsageError(description: "'--home' needs a value") }
        home = value
      case _ where command == "backup" && word.hasPrefix("--home="): home = String(word.dropFirst("--home=".count))
      case _ where word.hasPrefix("-"): throw UsageError(description: "unknown option '\(word)' for '\(command)'")
      default: folders.append(word)
      }
    }
    guard wantsHelp || folders.count == 1 && folders[0] != "" else {
      throw UsageError(description: "'\(command)' takes one directory")
    }
    folder = folders.first ?? ""
  }
}

extension CommandLineTool {
  fileprivate func backUp(_ words: [String]) throws(UsageError) -> ExitCode {
    let request = try FolderRequest("backup", parsing: words)
    return carryOut(request) {
      let home = DatabaseHome(FilePath.normalized(request.home ?? site.directory), on: host.disk, isReadOnly: true)
      if try BackupRequest.isFree(home), try !reportDamage(in: home.directory).failures.isEmpty {
        streams.report("weir: the home is damaged, so no backup is made; '\(request.folder)' is unchanged")
        return .scriptError
      }
      let report = try BackupRequest.backUp(home, to: request.folder, identity: .random(in: 0...UInt64.max))
      streams.output.writeLine(
        "copied \(report.copiedFiles) of \(report.files) files, \(report.copiedBytes) of \(report.bytes) bytes")
      return .success
    }
  }

  fileprivate func verify(_ words: [String]) throws(UsageError) -> ExitCode {
    let request = try FolderRequest("verify", parsing: words)
    return carryOut(request) {
      let check = try reportDamage(in: request.folder)
      guard check.failures.isEmpty else { return .scriptError }
      streams.output.writeLine("no damage in \(check.fileCount) files, \(check.byteCount) bytes")
      return .success
    }
  }

  /// Checks a home or a copy, and prints each failure.
  private func reportDamage(in folder: String) throws -> HomeCheck {
    let check = try damage(in: folder)
    // The folder of each node is a home of its own.
    for node in try ClusterHome(in: check.directory, on: host.disk).verifyFiles(check) {
      try check.attempt {
        for failure in try damage(in: node).failures { try check.attempt { throw KernelError(.io, failure) } }
      }
    }
    for failure in check.failures { streams.report("weir: \(failure)") }
    return check
  }

  private func damage(in folder: String) throws -> HomeCheck {
    let check = HomeCheck(FilePath.normalized(folder), on: host.disk)
    try check.checkFiles { [host] in try StreamHub.verifyOffset(in: $0, on: host.disk) }
    try WideCheck.verifyFiles(check)
    try SearchCheck.verifyFiles(check)
    var reader = self
    reader.site.home = folder
    reader.site.isReadOnly = true
    if let engine = reader.engine() as? SessionEngine { try SeriesSite.of(engine.session).verifyFiles(check) }
    return check
  }

  private func carryOut(_ request: FolderRequest, _ work: () throws -> ExitCode) -> ExitCode {
    guard !request.wantsHelp else {
      streams.output.write(FolderRequest.help)
      return .success
    }
    // Both commands may end at any point, as by a kill.
    return interrupts.whileCalling({ SystemProcess.endAtOnce(ExitCode.interrupted.rawValue) }) {
      do { return try work() } catch {
        streams.report("weir: \(error)")
        return .inputOutput
      }
    }
  }
}
