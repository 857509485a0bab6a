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
        Checks every checksum of a data directory or a backup, and names each corrupt or missing file with its table.
        Exit status: 1 for corruption, 3 for a directory that cannot be read.
        """,
      options: []
    ) { tool, arguments throws(UsageError) in tool.verify(try arguments.folder(of: "verify")) },
    Subcommand(
      word: "recover", usage: "weir recover DIR NEW [--skip-bad-records]",
      summary: "writes the readable data of a corrupt data directory into a new one.",
      details: """
        Writes the readable data of the data directory DIR into NEW, which must be new or empty, and lists each table
        that has lost rows. DIR stays unchanged, and must not be in use. A log is read up to its first bad record.
        Exit status: 0 if NEW is intact, also with losses; 1 if corruption remains; 3 if it cannot be written.
        """,
      options: [
        SubcommandOption("--skip-bad-records", "keep the records after a bad one; deleted rows may come back")
      ]
    ) { tool, arguments throws(UsageError) in
      let folders = arguments.operands
      guard folders.count == 2, !folders.contains("") else {
        throw UsageError(description: "'recover' takes the damaged directory and a new one")
      }
      return tool.recover(folders[0], into: folders[1], skipsBadRecords: arguments["--skip-bad-records"] != nil)
    },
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
      var source: SiteSettings = site
      source.home = directory ?? site.home
      let home = DatabaseHome(source.directory, on: host.disk, isReadOnly: true)
      let notify: (String) -> Void = { streams.report("weir: \($0)") }
      HomeBackup.notice(forTarget: folder).map(notify)
      var options = HomeBackup.Options(
        rereads: rereads, verify: { try StoreChecks.run($0) }, notify: { $0.forEach(notify) })
      // The owner of the home could not remove entries that root has written, so its drops would fail.
      if !FileOwnership.isForeign(home.directory) {
        options.prepareFreeHome = {
          try source.recordOutsideFolders(on: host.disk)
          try StoreChecks.completeInventory(of: home)
        }
      }
      let report = try BackupRequest.backUp(
        home, to: folder, options, identity: .random(in: 0...UInt64.max), notify: notify)
      streams.output.writeLine(
        "copied \(report.copiedFiles) of \(report.files) files, \(report.copiedBytes) of \(report.bytes) bytes")
      return .success
    }
  }

  fileprivate func verify(_ folder: String) -> ExitCode {
    carryOut {
      let check = try reportDamage(in: folder)
      guard check.failures.isEmpty else {
        streams.report("weir: restore a backup, or rescue the readable data with `weir recover \(folder) NEW`")
        return .scriptError
      }
      streams.output.writeLine("no damage in \(check.fileCount) files, \(check.byteCount) bytes")
      return .success
    }
  }

  fileprivate func recover(_ source: String, into target: String, skipsBadRecords: Bool) -> ExitCode {
    carryOut {
      let rescue = HomeRescue(skipsBadRecords: skipsBadRecords, on: host)
      let copy = try RescueCopy(of: source, in: target, on: host.disk)
      try copy.make(reportingTo: rescue) {
        try StoreChecks.run(HomeCheck(copy.draft, on: host.disk, rescue: rescue), series: openSeries)
        try StoreChecks.completeInventory(of: DatabaseHome(copy.draft, on: host.disk))
      }
      for line in rescue.lines { streams.output.writeLine(copy.namingOriginals(in: line)) }
      if rescue.hasLeftOutRecords {
        streams.output.writeLine("--skip-bad-records keeps the records that were left out")
      }
      guard try reportDamage(in: target).failures.isEmpty else {
        streams.report("weir: '\(target)' has the readable data, but this damage remains in it")
        return .scriptError
      }
      streams.output.writeLine("'\(target)' has \(rescue.lines.isEmpty ? "all" : "the readable") data of '\(source)'")
      return .success
    }
  }

  /// Checks a home or a copy, and prints each failure.
  private func reportDamage(in folder: String) throws -> HomeCheck {
    let check = HomeCheck(FilePath.normalized(folder), on: host.disk)
    try StoreChecks.run(check, series: openSeries)
    for text in check.notices + check.failures { streams.report("weir: \(text)") }
    return check
  }

  private func openSeries(_ home: String, isReadOnly: Bool, _ body: (SeriesSite) throws -> Void) throws {
    var opener = self
    opener.site.home = home
    opener.site.isReadOnly = isReadOnly
    guard let engine = opener.engine() as? SessionEngine else { return }
    try engine.session.asTask { try body(SeriesSite.of(engine.session)) }
  }

  private func carryOut(_ work: () throws -> ExitCode) -> ExitCode {
    // These commands may end at any point, as by a kill.
    interrupts.whileCalling({ SystemProcess.endAtOnce(ExitCode.interrupted.rawValue) }) {
      do { return try work() } catch {
        streams.report("weir: \(error)")
        return ErrorCause.of(error) == .corruption ? .scriptError : .inputOutput
      }
    }
  }
}
