import WeirHost
import WeirTables

extension CommandLineTool {
  /// Runs an invocation under the debugger or the profiler, if the options ask for one.
  func runWithTools(_ invocation: Invocation) throws(UsageError) -> ExitCode {
    guard settings.isDebugged || settings.isProfiled, invocation != .help else { return try run(invocation) }
    if let path = settings.stacksPath, Self.scriptEndings.contains(where: path.hasSuffix) {
      throw UsageError(description: "'--profile-stacks' needs the name of the report, and would overwrite '\(path)'")
    }
    switch (invocation, settings.isDebugged) {
    case (_, true) where settings.isProfiled:
      throw UsageError(description: "'--debug' cannot be combined with '--profile'")
    case (.run(let source, let arguments, .console), true) where source != .standardInput:
      return debugScript(source, arguments: arguments)
    case (_, true):
      throw UsageError(description: "'--debug' needs a file or '-c', and no '--json'; at the prompt, use .debug")
    case (.run, _), (.interactive, _), (.subcommand("test", _), _): return try profile(invocation)
    default: throw UsageError(description: "'--profile' needs a script, the prompt or 'test'")
    }
  }

  /// The report goes to standard error.
  private func profile(_ invocation: Invocation) throws(UsageError) -> ExitCode {
    let profiler = ScriptProfiler()
    var tool = self
    tool.site.probes = profiler.probes
    let result: Result<ExitCode, UsageError>
    do throws(HostError) {
      result = try profiler.measure { Result { () throws(UsageError) in try tool.run(invocation) } }
      if case .success = result {
        streams.output.flush()
        streams.errors.writeLine(ControlCharacters.escaped(profiler.report))
        if let buildNotice { streams.report("weir: \(buildNotice)") }
        streams.errors.flush()
        if let path = settings.stacksPath { try write(report: profiler.foldedStacks, to: path) }
      }
    } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
    return try result.get()
  }

  /// Writes a file, and creates its directory.
  func write(report text: String, to path: String) throws(HostError) {
    try host.disk.makeDirectories(FilePath.parent(of: path))
    try host.disk.write(Array(text.utf8), to: path)
  }
}
