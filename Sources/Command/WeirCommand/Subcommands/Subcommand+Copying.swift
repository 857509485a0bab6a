import WeirHost
import WeirRuntime

extension Subcommand {
  static let copying = Subcommand(
    word: "copy", usage: "weir copy SOURCE TARGET [--home DIR] [--from TIME] [--to TIME] [--overwrite]",
    summary: "copies a time-series database from or to a TDengine server.",
    details: """
      Copies the tables, tags and rows of a time-series database, and then compares the numbers of rows.
      SOURCE and TARGET are each http[s]://[USER@]HOST[:PORT]/DATABASE for the REST port of a TDengine or
      Weir server, or the name of a database in the data directory. The defaults are root, taosdata and 6041.
      After an interruption, the same command continues the copy.
      Exit status: 1 for a conflict with the target or an incomplete copy, 3 for a failed request.
      """,
    options: [
      .home, SubcommandOption("--from TIME", "copy the rows from TIME on, such as '2025-01-31 08:00:00'"),
      SubcommandOption("--to TIME", "copy the rows before TIME"),
      SubcommandOption("--overwrite", "replace the target's rows with the same timestamps, and its tags"),
      SubcommandOption("--source-password-file FILE", "the first line is the password for SOURCE"),
      SubcommandOption("--target-password-file FILE", "the first line is the password for TARGET"),
      SubcommandOption("--tls-ca FILE", "for https, trust only the certificates in FILE"),
      SubcommandOption("--state-dir DIR", "keep the position of the copy in DIR, not in the working directory"),
    ]
  ) { tool, arguments throws(UsageError) in try tool.copyDatabase(arguments) }
}

extension CommandLineTool {
  fileprivate func copyDatabase(_ arguments: SubcommandArguments) throws(UsageError) -> ExitCode {
    let request = try CopyRequest(arguments, home: arguments["--home"] ?? site.home, zone: host.clock.localZone)
    var tool: CommandLineTool = self
    tool.site.home = request.home
    if request.target.address != nil, request.home != nil { tool.site.isReadOnly = true }
    guard !host.isSimulated, let engine = tool.engine() as? SessionEngine else {
      throw UsageError(description: "'copy' runs in real time, without --simulate")
    }
    // The copy may end at any point, as by a kill.
    let status: ExitCode = interrupts.whileCalling({ SystemProcess.endAtOnce(ExitCode.interrupted.rawValue) }) {
      do { return try DatabaseCopy(request, engine.session, streams).run() ? .success : .scriptError } catch {
        streams.report("weir: \(error)")
        return error is CopyConflict ? .scriptError : .inputOutput
      }
    }
    return tool.finish(engine, after: status)
  }
}
