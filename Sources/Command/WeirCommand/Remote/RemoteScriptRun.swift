import Synchronization
import WeirCommandIO
import WeirHost
import WeirRuntime
import WeirServer
import WeirTables

/// One run of `weir remote`: sends the statements of a file, and shows or verifies their results.
final class RemoteScriptRun {
  private let tool: CommandLineTool
  private let engine: SessionEngine
  private let verifies: Bool
  private let console: ConsoleOutput
  /// The session that parses the file, and takes the server's prints.
  private let client: SessionContext
  private let clientOutput: RecordedOutput
  /// The session that runs the statements here for `--verify`.
  private let local: SessionContext
  private let localOutput = RecordedOutput()
  private var resultCount = 0
  private var hasDifference = false

  init(tool: CommandLineTool, engine: SessionEngine, verifies: Bool) {
    (self.tool, self.engine, self.verifies) = (tool, engine, verifies)
    let view = tool.settings.view
    console = ConsoleOutput(tool.streams.output, view: view, notify: tool.streams.report)
    clientOutput = RecordedOutput(echo: console, keepsPrints: verifies)
    client = SessionFactory.isolatedHelper(of: engine.session, output: clientOutput)
    local = SessionFactory.isolatedHelper(of: engine.session, output: localOutput)
  }

  func run(_ unit: SourceUnit, at address: ServerAddress, as account: ServerAccount?) -> ExitCode {
    let status = tool.interruptibly(engine) {
      client.asTask {
        let requests: [ScriptRequest]
        do { requests = try ScriptRequest.split(unit.text, name: unit.name, in: client) } catch { return report(error) }
        do { return run(requests, on: try ClientSocket.connector(address, account)) } catch {
          tool.streams.report("weir: \(error)")
          return client.cancellation.isRequested ? .interrupted : .inputOutput
        }
      }
    }
    // Jobs of the local run have no result to compare any more, and its home is about to go.
    engine.session.site.close()
    guard status == .success else { return status }
    if verifies, resultCount == 0 { tool.streams.report("weir: no statement gave a result to compare") }
    return hasDifference ? .scriptError : .success
  }

  private func run(_ requests: [ScriptRequest], on link: any ServerLink) -> ExitCode {
    for request in requests {
      defer { console.endStatement() }
      do {
        let value = try request.run(on: link, for: client)
        if verifies { try verify(request, against: value) } else { try show(value.cell) }
      } catch {
        if let status = client.cancellation.exitStatus { return ExitCode(rawValue: status) }
        let status = report(error)
        return status == .scriptError && !link.isOpen ? .inputOutput : status
      }
    }
    return .success
  }

  private func show(_ value: borrowing Cell) throws {
    guard !value.isNothing else { return }
    console.show(try ValueView.text(value, console.view))
    if let size = console.view.omittedRows(of: value) { console.noteOmittedRows(size) }
  }

  private func verify(_ request: ScriptRequest, against value: EmbeddedValue) throws {
    do { try local.run(request.text, name: request.source.name, linesBefore: request.firstLine - 1) } catch {
      if !local.cancellation.isRequested {
        tool.streams.output.writeLine("line \(request.firstLine): different: an error here, none there")
      }
      throw error
    }
    let (own, other) = (localOutput.take(), StatementResult(value: value, prints: clientOutput.take().prints))
    for (name, comparison) in try own.comparisons(with: other, of: request, in: local) {
      resultCount += 1
      hasDifference = hasDifference || !comparison.isEqual
      for line in comparison.lines(name: name) { tool.streams.output.writeLine(ControlCharacters.escaped(line)) }
    }
  }

  private func report(_ error: any Error) -> ExitCode {
    console.endStatement()
    for error in ScriptError.list(error) { tool.streams.report(DiagnosticRenderer.render(error, in: client.sources)) }
    return client.cancellation.isRequested ? .interrupted : .scriptError
  }
}

/// Records the output of a statement as a server would send it. Threads of `peach` may print at the same time.
private final class RecordedOutput: ClientOutput {
  let takesHandles = true
  private let echo: ConsoleOutput?
  private let keepsPrints: Bool
  private let state = Mutex<(shown: EmbeddedValue?, result: StatementResult)>((nil, StatementResult()))

  init(echo: ConsoleOutput? = nil, keepsPrints: Bool = true) { (self.echo, self.keepsPrints) = (echo, keepsPrints) }

  func show(_ value: borrowing Cell, in session: SessionContext) {
    let shown = EmbeddedValue(value.copy())
    state.withLock { $0.shown = shown }
  }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
    // A Weir server sends its notices as prints.
    guard !text.hasPrefix("weir: ") else { return session.site.notifyOnce([String(text.dropFirst("weir: ".count))]) }
    echo?.print(text, jsonValue: "")
    echo?.endStatement()
    // The times of `timer` always differ.
    if keepsPrints, !text.hasPrefix("Time elapsed: ") { state.withLock { $0.result.prints.append(text) } }
  }

  func endStatement() { state.withLock { $0.result.value = $0.shown.take() ?? EmbeddedValue(.nothing) } }

  func take() -> StatementResult {
    state.withLock { state in
      defer { state.result = StatementResult() }
      return state.result
    }
  }
}
