import Weir
import WeirFlink
import WeirHost
import WeirRuntime

extension Subcommand {
  static let flink = [
    Subcommand(
      word: "flink",
      usage: "weir flink FILE --input TABLE=PATH.csv... [--output DIR] [--plan | --verify] [--at HOST:PORT] "
        + "[--flink-home DIR]",
      summary: "runs the windows and grouped queries of a script on Apache Flink.",
      details: """
        Runs FILE for its definitions. Each stream, time-series engine and grouped query that reads an input becomes
        one job of Apache Flink. Needs Java 17 and `pip install --no-deps apache-flink-libraries`.
        """,
      options: [
        SubcommandOption("--input TABLE=PATH", "the rows of a table: a CSV file with a header, in the order of time"),
        SubcommandOption("--output DIR", "write each result to DIR/NAME/; the default is \(FlinkRequest().output)"),
        SubcommandOption("--plan", "print the Flink SQL and run nothing; needs no Java"),
        SubcommandOption("--verify", "compare each result with Weir's own; a difference gives exit status 1"),
        SubcommandOption(
          "--at HOST:PORT", "run on the cluster with this REST address; DIR must have one path on all its machines"),
        SubcommandOption("--flink-home DIR", "the folder of Flink, instead of the Python package"),
      ]
    ) { tool, arguments throws(UsageError) in
      guard !tool.host.isSimulated else {
        throw UsageError(description: "'flink' runs in real time, without --simulate")
      }
      let (script, request) = try FlinkRequest.parse(arguments)
      return tool.runFlink(.file(script), request)
    }
  ]
}

extension FlinkRequest {
  fileprivate static func parse(
    _ arguments: SubcommandArguments
  ) throws(UsageError) -> (script: String, request: FlinkRequest) {
    var (request, scripts) = (FlinkRequest(), [String]())
    for option in arguments.options {
      let isFlag = option.name == "--plan" || option.name == "--verify"
      try request.take(option.name, isFlag ? "" : try option.nonemptyValue())
    }
    for (place, word) in arguments.operands.enumerated() {
      // One `--input` may be followed by several tables.
      let followsInput = arguments.options.last { $0.place <= place }?.name == "--input"
      if followsInput, word.contains("=") { try request.addInput(word) } else { scripts.append(word) }
    }
    guard scripts.count == 1 else { throw UsageError(description: "'flink' needs one script") }
    guard !request.inputs.isEmpty else { throw UsageError(description: "'flink' needs '--input TABLE=PATH.csv'") }
    return (scripts[0], request)
  }

  private mutating func take(_ option: String, _ value: String) throws(UsageError) {
    switch option {
    case "--input": try addInput(value)
    case "--output": output = value
    case "--flink-home": flinkHome = value
    case "--at":
      let colon = value.lastIndex(of: ":") ?? value.startIndex
      let host = value[..<colon].filter { $0 != "[" && $0 != "]" }
      guard let port = Int(value[colon...].dropFirst()), (1...65_535).contains(port), !host.isEmpty,
        host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:".contains($0)) })
      else { throw UsageError(description: "'--at' takes HOST:PORT, such as localhost:8081, not '\(value)'") }
      cluster = (String(host), port)
    default:
      let wanted = option == "--plan" ? Mode.plan : .verify
      guard mode == .run || mode == wanted else {
        throw UsageError(description: "'--plan' and '--verify' exclude each other")
      }
      mode = wanted
    }
  }

  private mutating func addInput(_ word: String) throws(UsageError) {
    let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 2, !parts.contains("") else {
      throw UsageError(description: "'--input' takes TABLE=PATH.csv, not '\(word)'")
    }
    guard !inputs.contains(where: { $0.table == parts[0] }) else {
      throw UsageError(description: "'\(parts[0])' has two inputs; put its rows into one file, in the order of time")
    }
    inputs.append((parts[0], parts[1]))
  }
}

extension CommandLineTool {
  fileprivate func runFlink(_ source: ScriptSource, _ request: FlinkRequest) -> ExitCode {
    let folder = SystemProcess.environment("TMPDIR").flatMap { $0.isEmpty ? nil : $0 } ?? "/tmp"
    let scratch = FilePath.join(folder, "weir-flink-" + String(host.entropy.nextSeed(for: "flink"), radix: 36))
    do {
      let unit = try reader.read(source)
      try host.disk.makeDirectory(scratch)
      let status = runFlink(unit, modules: usualModuleDirectories(source), request, scratch: scratch)
      try host.disk.removeTree(scratch)
      return status
    } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
  }

  private func runFlink(_ unit: SourceUnit, modules: [String], _ request: FlinkRequest, scratch: String) -> ExitCode {
    var temporary = site
    (temporary.home, temporary.isReadOnly) = (FilePath.join(scratch, "home"), false)
    let collector = FlinkCollector(request)
    let directories = settings.moduleDirectories.isEmpty ? modules : settings.moduleDirectories
    let session = SessionFactory(catalog: LanguageCatalog.functions, moduleDirectories: directories)
      .makeSession(at: Site(on: host, settings: temporary), output: collector)
    let run = FlinkRun(request, in: session, scratch: scratch, output: streams.output.writeLine, notify: streams.report)
    let result = interrupts.whileCalling({ [cancellation = session.cancellation] in cancellation.request() }) {
      Result { try session.asTask { try run.run(unit.text, name: unit.name, collector) } }
    }
    let isInterrupted = session.cancellation.isRequested && session.cancellation.exitStatus == nil
    // The script's own jobs and rows are of no use, and neither are the errors at their end.
    session.asTask {
      session.site.jobs.cancelAll()
      _ = session.site.services.finish(isWanted: false)
    }
    do { return try result.get() ? .success : .scriptError } catch {
      guard !isInterrupted else {
        streams.report("weir: interrupted; no result was written")
        return .interrupted
      }
      let errors = ScriptError.list(error)
      for error in errors {
        streams.report(
          error.span == .none ? "weir: \(error)" : DiagnosticRenderer.render(error, in: session.sources))
      }
      return errors[0].kind == .io && errors[0].span == .none ? .inputOutput : .scriptError
    }
  }
}
