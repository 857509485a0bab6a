import CManual
import WeirHost
import WeirRuntime
import WeirTables

/// The command `weir`: carries out an invocation.
package struct CommandLineTool: Sendable {
  package internal(set) var host: Host
  package let streams: Streams
  package internal(set) var interrupts: Interrupts
  /// The project's version, as in `0.1.0`.
  package let version: String
  /// See `Build.notice`.
  var buildNotice: String?
  var title: String { "weir \(version)" + (buildNotice == nil ? "" : " (not optimised)") }
  package internal(set) var makeEngine: EngineFactory
  var settings = RunSettings()
  var site = SiteSettings()
  /// Whether `serve` prints the address of its page.
  var announcesConsole = false
  let notices: Notices

  package init(
    host: Host, streams: Streams, interrupts: Interrupts, version: String, makeEngine: @escaping EngineFactory
  ) {
    self.host = host
    self.streams = streams
    self.interrupts = interrupts
    self.version = version
    self.makeEngine = makeEngine
    notices = Notices(streams)
  }

  /// - Parameter words: the command line without the program's name.
  package func run(_ words: [String]) -> ExitCode {
    let status: ExitCode
    do throws(UsageError) {
      var (tool, rest) = (self, words)
      tool.settings = try RunSettings(taking: &rest)
      if tool.settings.simulationSeed != nil || tool.settings.simulationStart != nil {
        tool.host = tool.simulatedHost(seed: tool.settings.simulationSeed ?? RunSettings.usualSeed)
      }
      let invocation = try Invocation(parsing: rest, isScript: isScript)
      if tool.settings.isStrict { try invocation.requireChecking() }
      if tool.settings.hasISOTimes, case .run(_, _, let format) = invocation,
        format == .json || tool.settings.mode?.isForPrograms != true
      {
        throw UsageError(description: "'--iso-times' needs '--mode' with csv, tsv, spreadsheet, json or jsonl")
      }
      if let failure = tool.readConfiguration() { status = failure } else { status = try tool.runWithTools(invocation) }
      if status == .inputOutput, case .run(.file(let word), _, _) = invocation, !isScript(word),
        let advice = Invocation.advice(forMissingScript: word)
      {
        streams.report(advice)
      }
    } catch {
      streams.report("weir: \(error)\nTry 'weir --help'.")
      status = .usage
    }
    let code = finish(status)
    return code == .interrupted ? ExitCode(rawValue: interrupts.exitStatus) : code
  }

  func simulatedHost(seed: UInt64) -> Host {
    let start = settings.simulationStart
    return .simulated(
      seed: seed, startingAt: start?.nanoseconds(by: host.clock) ?? Simulation.usualStart,
      zone: start == nil ? .utc : host.clock.localZone, disk: host.disk,
      interleaves: SystemProcess.environment("WEIR_INTERLEAVE") == "1")
  }

  /// - Returns: the end, where the configuration cannot be read.
  mutating func readConfiguration() -> ExitCode? {
    (site.home, site.isReadOnly) = (settings.home ?? HomeDirectory.path, settings.isReadOnly)
    if site.isInMemory { BrokenPipe.ignoreForSockets() }
    site.notify = { [notices] in notices.show($0) }
    if let zone = SystemProcess.environment("TZ"), (try? TimeZone.described(by: zone, on: LocalDisk())) == nil {
      streams.report("weir: TZ=\(zone) is not a time zone that this machine knows, so local time is UTC")
    }
    site.configuration.failsOnWarnings = settings.failsOnWarnings
    site.configuration.isPortable = settings.isPortable
    if let mode = PromptEnvironment.executionMode.value, !mode.isEmpty, ExecutionMode(rawValue: mode) == nil {
      streams.report("weir: \(ExecutionMode.variable) is normal, plain or eager, got '\(mode)'")
      return .usage
    }
    do {
      if let path = settings.configurationPath { site.configuration = try configuration(at: path) }
      if settings.isPlain { site.configuration.executionMode = .plain }
      try site.configuration.applyToProcess()
      try site.requireCompleteHome(on: host.disk)
      try RetentionUpgrade(site, on: host.disk).readSetting()
      return nil
    } catch let error as KernelError {
      streams.report("weir: \(error.text)")
      return error.kind == .io ? .inputOutput : .usage
    } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
  }

  /// Reads a configuration file, and reports its warnings.
  func configuration(at path: String) throws -> Configuration {
    var configuration = try Configuration(try host.disk.text(of: path), path: path)
    if settings.failsOnWarnings { configuration.failsOnWarnings = true }
    if settings.isPortable { configuration.isPortable = true }
    for warning in configuration.warnings { streams.report("weir: \(warning)") }
    return configuration
  }

  func run(_ invocation: Invocation) throws(UsageError) -> ExitCode {
    switch invocation {
    case .version: write(title + "\n")
    case .help: write(helpText)
    case .fullHelp: write(fullHelpText)
    case .licenses: write(String(cString: weir_licenses()))
    case .check(let sources, let format): check(sources, format)
    case .subcommand(let word, let arguments): try Subcommand.named(word)?.run(self, arguments) ?? .usage
    case .completions(let shell): write(ShellCompletions.script(for: shell))
    case .manual: write(ManualPage.text(version: version))
    case .interactive(let readsInit):
      streams.input.isTerminal
        ? withPromptDebugger.prompt(readsInit: readsInit) : runScript(.standardInput, arguments: [])
    case .run(let source, let arguments, .console): runScript(source, arguments: arguments)
    case .run(let source, let arguments, .json): runJSON(source, arguments: arguments)
    }
  }

  /// Output that could not be written is a failure even when all else went well.
  private func finish(_ status: ExitCode) -> ExitCode {
    streams.output.flush()
    guard let failure = streams.output.failure else { return status }
    streams.report("weir: cannot write the output: \(failure)")
    return status == .interrupted ? status : .inputOutput
  }

  private func write(_ text: String) -> ExitCode {
    streams.output.write(text)
    return .success
  }

  var reader: ScriptReader { ScriptReader(disk: host.disk, input: streams.input) }

  /// - Parameter source: the script; modules may lie beside its file.
  func engine(of source: ScriptSource? = nil, arguments: [String] = [], text: String? = nil) -> any Engine {
    var engine = EngineSettings(
      host: host, arguments: arguments,
      moduleDirectories: settings.moduleDirectories.isEmpty
        ? usualModuleDirectories(source) : settings.moduleDirectories, site: site,
      errorStyle: { [errors = streams.errors] in
        DiagnosticStyle(
          isColoured: errors.isTerminal && PromptEnvironment.wantsColours, width: errors.screen?.columns ?? .max)
      })
    engine.unreadOption = text.flatMap { TrailingOptions.unread(in: arguments, by: $0) }
    return makeEngine(engine)
  }

  func usualModuleDirectories(_ source: ScriptSource?) -> [String] {
    guard case .file(let path)? = source else { return ["modules"] }
    // The script may be a link to a file in another folder. One that cannot be followed cannot be read either.
    let places = [path, (try? host.disk.followingLinks(path)) ?? path].map { FilePath.parent(of: $0) }
    let beside = places.filter { $0 != "." }.map { FilePath.join($0, "modules") }
    return (beside.count == 2 && beside[0] == beside[1] ? [beside[0]] : beside) + ["modules"]
  }
}
