import WeirHost
import WeirRuntime
import WeirTables

/// The built-in functions of the search cluster. Scripts may define functions with the same names.
package enum SearchCatalog {
  package static let declarations: [Builtin] = [hape, searchSql].map(\.givingWay)

  private static let hape = Builtin(
    "hape(command, [config])",
    summary: "Runs a command of Havenask's `hape` on a search cluster within this process. `config` is the folder "
      + "with `global.conf`; without it, the cluster that the script started. Gives a dictionary for `gs`, else the "
      + "printed text.",
    example: Example(#"hape("validate") like "%is valid""#, gives: "true")
  ) { call in
    let session = call.session
    try session.requireLocal("run `hape`")
    return try translatingFailures(call.name) {
      let folder = call.has(1) ? ["--config", try call.string(1)] : []
      let command = try HapeCommand(program: "hape", try HapeCommand.words(of: try call.string(0)) + folder)
      if let help = command.help { return .string(help) }
      if command.name == "create table" || command.name.hasPrefix("delete") {
        // Without a name the command removes all tables.
        if command.options["table"] == nil { try session.requireAdministrator(call.name) }
        try AccessGate.require(.drop, to: SecuredObject(.search, table: command.options["table"] ?? ""))
      }
      var report = HapeReport()
      try SearchSite.of(session).perform(command, on: session.site, &report)
      for warning in report.errors { session.site.settings.notify("hape: " + warning) }
      return try report.state?.stateCell() ?? .string(report.output.joined(separator: "\n"))
    }
  }

  private static let searchSql = Builtin(
    "searchSql(query, [kvpair])",
    summary: "Runs Havenask's SQL on the search cluster that the script started, and gives the result as a table. "
      + "`kvpair` is `key:value;key:value`.",
    example: Example(
      #"try { searchSql("select id from in0") } catch (e) { message = e[1] }"# + "\n"
        + #"message like "%does not run%""#, gives: "true")
  ) { call in
    try translatingFailures(call.name) {
      let request = SearchRequest(query: try call.string(0), pairs: try call.string(1, default: ""))
      let answer = try SearchSite.of(call.session).queries().answer(request, caller: call.session.cancellation)
      return .table(try answer.outcome.get().table())
    }
  }

  private static func translatingFailures(_ function: String, _ body: () throws -> Cell) throws -> Cell {
    do { return try body() } catch let error as HostError { throw KernelError(error) } catch let failure
      as SearchFailure
    {
      try Interruption.check()
      throw KernelError(.runtime, "\(function): \(failure)")
    }
  }
}
