import Weir
import WeirHost
import WeirRuntime
import WeirSeries
import WeirStorage

extension Subcommand {
  static let backups = [
    Subcommand(
      word: "backup", usage: "weir backup DIR [--home DIR] [--repair]",
      summary: "copies the data directory, even while a server uses it.",
      details: """
        Writes a consistent copy of the data directory into DIR. If 'weir serve' is using the data directory, the
        server writes the copy, and its clients keep working. A later backup into DIR copies only new and changed
        files. If it finds a corrupt or missing file, fails or is killed, the earlier copy stays intact. To restore a
        copy, pass it to --home.
        Exit status: 1 for corruption of a data directory that is not in use, 3 for any other failure.
        """,
      options: [
        SubcommandOption("--home DIR", "the data directory to copy"),
        SubcommandOption("--repair", "also compare the unchanged files with the copy, and replace those that differ"),
      ]
    ) { tool, arguments throws(UsageError) in
      tool.backUp(arguments["--home"], to: try arguments.folder(of: "backup"), rereads: arguments["--repair"] != nil)
    },
    Subcommand(
      word: "verify", usage: "weir verify DIR", summary: "checks every checksum of a data directory or a backup.",
      details: """
        Checks every checksum of a data directory or a backup, and names each corrupt or missing file.
        Exit status: 1 for corruption, 3 for a directory that cannot be read.
        """,
      options: []
    ) { tool, arguments throws(UsageError) in tool.verify(try arguments.folder(of: "verify")) },
  ]
}

extension SubcommandArguments {
  fileprivate func folder(of command: String) throws(UsageError) -> String {
    guard operands.count == 1, operands[0] != "" else {
      throw UsageError(description: "'\(command)' takes one directory")
    }
    return operands[0]
  }
}

extension CommandLineTool {
  fileprivate func backUp(_ directory: String?, to folder: String, rereads: Bool) -> ExitCode {
    carryOut {
      let home = DatabaseHome(FilePath.normalized(directory ?? site.directory), on: host.disk, isReadOnly: true)
      if try BackupRequest.isFree(home), try !reportDamage(in: home.directory).failures.isEmpty {
        streams.report("weir: the data directory is corrupt, so no backup is made; '\(folder)' is unchanged")
        return .scriptError
      }
      let report = try BackupRequest.backUp(home, to: folder, rereads: rereads, identity: .random(in: 0...UInt64.max))
      streams.output.writeLine(
        "copied \(report.copiedFiles) of \(report.files) files, \(report.copiedBytes) of \(report.bytes) bytes")
      return .success
    }
  }

  fileprivate func verify(_ folder: String) -> ExitCode {
    carryOut {
      let check = try reportDamage(in: folder)
      guard check.failures.isEmpty else { return .scriptError }
      streams.output.writeLine("no damage in \(check.fileCount) files, \(check.byteCount) bytes")
      return .success
    }
  }

  /// Checks a home or a copy, and prints each failure.
  private func reportDamage(in folder: String) throws -> HomeCheck {
    let check = HomeCheck(FilePath.normalized(folder), on: host.disk)
    try StoreChecks.run(check) { home in
      var reader = self
      reader.site.home = home.directory
      reader.site.isReadOnly = true
      if let engine = reader.engine() as? SessionEngine { try SeriesSite.of(engine.session).verifyFiles(home) }
    }
    for failure in check.failures { streams.report("weir: \(failure)") }
    return check
  }

  private func carryOut(_ work: () throws -> ExitCode) -> ExitCode {
    // Both commands may end at any point, as by a kill.
    interrupts.whileCalling({ SystemProcess.endAtOnce(ExitCode.interrupted.rawValue) }) {
      do { return try work() } catch {
        streams.report("weir: \(error)")
        return .inputOutput
      }
    }
  }
}
