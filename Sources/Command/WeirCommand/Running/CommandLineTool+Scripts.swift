import Synchronization
import WeirCommandIO
import WeirHost
import WeirStreams

extension CommandLineTool {
  /// Runs a script as one unit, for people.
  func runScript(_ source: ScriptSource, arguments: [String]) -> ExitCode {
    let unit: SourceUnit
    do throws(ScriptReadError) {
      unit = try reader.read(source)
    } catch {
      streams.report("weir: \(error)")
      return .inputOutput
    }
    let engine = inTime(of: unit).engine(of: source, arguments: arguments, text: unit.text)
    if let failure = startCluster(on: engine) { return failure }
    // No script begins with a dot command, so `-c '.search WORDS'` has only one meaning.
    let takesCommands: Bool = source == .standardInput || settings.clusterPath != nil || unit.text.hasPrefix(".")
    if takesCommands, DotCommand.stands(in: unit.text) {
      return runEntries(of: unit, on: engine)
    }
    let view = settings.view
    let outcome = run(unit, on: engine, into: ConsoleOutput(streams.output, view: view, notify: streams.report))
    report(outcome)
    if settings.stays, outcome.exitCode == .success, !interrupts.isEnding { stay(engine) }
    if !settings.stays, !interrupts.isEnding { (engine as? SessionEngine)?.willEndScript() }
    return finish(engine, after: outcome.exitCode)
  }

  /// The tool for a script, whose first line `// simulate: 7` asks for simulated time as `--simulate=7` does.
  func inTime(of unit: SourceUnit) -> CommandLineTool {
    let mark = "// simulate: "
    guard settings.simulationSeed == nil, unit.text.hasPrefix(mark),
      let seed = UInt64(unit.text.dropFirst(mark.count).prefix { $0.isNumber })
    else { return self }
    var tool = self
    tool.host = simulatedHost(seed: seed)
    return tool
  }

  /// Lets what a script has started go on until Ctrl-C, `SIGTERM` or `SIGHUP`.
  private func stay(_ engine: any Engine) {
    streams.output.flush()
    interrupts.whileCalling({ engine.interrupt() }) { engine.stay() }
  }

  /// Runs what could be typed at the prompt, commands with a dot included, up to the first error.
  private func runEntries(of unit: SourceUnit, on engine: any Engine) -> ExitCode {
    let prompt = Prompt(
      tool: self, engine: engine, editor: PlainLineEditor(streams.input), history: History(disk: host.disk, path: nil))
    let status = prompt.runEntries(of: unit, isScript: true)
    if settings.stays, status == .success, !prompt.state.hasQuit, !interrupts.isEnding { stay(engine) }
    if !settings.stays, !interrupts.isEnding { (engine as? SessionEngine)?.willEndScript() }
    return finish(engine, after: status)
  }

  /// Runs a unit that Ctrl-C stops.
  func run(_ unit: SourceUnit, on engine: any Engine, into output: any UnitOutput) -> Outcome {
    interruptibly(engine) { engine.run(unit, into: output) }
  }

  /// Runs `body`, during which Ctrl-C interrupts the engine. The second Ctrl-C ends the process at once.
  func interruptibly<Value>(_ engine: any Engine, _ body: () -> Value) -> Value {
    let pressed = PressCounter()
    return interrupts.whileCalling(
      {
        if pressed.isPressedAgain() { SystemProcess.endAtOnce(ExitCode.interrupted.rawValue) }
        engine.interrupt()
      }, body)
  }

  /// Jobs that a script has started end with it when it ended well, and are stopped else; Ctrl-C stops them too. Errors
  /// that the script has not asked for are reported.
  /// - Parameter report: writes such an error; nil for people.
  /// - Returns: how the run ended, its jobs included.
  func finish(
    _ engine: any Engine, after code: ExitCode, report: ((ScriptFailure) -> Void)? = nil
  ) -> ExitCode {
    let pressed = PressCounter()
    // Its thread would slow down a short run, which has no queues.
    let stop: OrderlyStop? = (engine as? SessionEngine).flatMap { engine in
      guard !engine.site.host.isSimulated, interrupts.isEnding || StreamHub.existing(at: engine.site) != nil else {
        return nil
      }
      return OrderlyStop(of: engine) { [streams] in streams.report($0) }
    }
    let failures = interrupts.whileCalling({ [interrupts] in
      if pressed.isPressedAgain() { SystemProcess.endAtOnce(ExitCode.interrupted.rawValue) }
      if stop == nil || !interrupts.isEnding { engine.interrupt() }
    }) {
      guard let stop else { return engine.finish(isWanted: code == .success) }
      return stop.watching(from: { [interrupts] in interrupts.isEnding }, status: .interrupted) {
        engine.finish(isWanted: code == .success || interrupts.isEnding)
      }
    }
    let report = report ?? { streams.report($0) }
    for failure in failures.prefix(CommandLineTool.jobFailuresMax) { report(failure) }
    if failures.count > CommandLineTool.jobFailuresMax {
      streams.report("weir: \(failures.count - CommandLineTool.jobFailuresMax) more jobs failed")
    }
    if interrupts.isEnding, stop?.exitCode(.success) == .inputOutput { return .inputOutput }
    guard code == .success else { return code }
    // A job that was stopped has not done its work.
    return pressed.isPressed ? .interrupted : failures.isEmpty ? .success : .scriptError
  }

  private static let jobFailuresMax = 20

  /// Writes the errors of a unit for people.
  func report(_ outcome: Outcome) {
    // The terminal has shown the key where the cursor was.
    if case .interrupted = outcome, streams.errors.isTerminal { streams.report("") }
    for failure in outcome.failures { streams.report(failure) }
  }
}

extension Outcome {
  var failures: [ScriptFailure] {
    switch self {
    case .completed, .ended: []
    case .failed(let failures): failures
    case .interrupted(let failure): [failure]
    }
  }

  var exitCode: ExitCode {
    switch self {
    case .completed: .success
    case .failed: .scriptError
    case .interrupted: .interrupted
    case .ended(let code): code
    }
  }
}

private final class PressCounter: Sendable {
  private let presses = Atomic(0)
  var isPressed: Bool { presses.load(ordering: .relaxed) > 0 }
  func isPressedAgain() -> Bool { presses.wrappingAdd(1, ordering: .relaxed).oldValue > 0 }
}
