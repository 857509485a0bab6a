import Synchronization
import Weir
import WeirHost
import WeirRuntime
import WeirTables

/// Runs the cases of one file, then waits for its jobs and subscriptions as the end of a script does.
final class TestFileRun {
  private(set) var file: TestedFile
  private let tool: CommandLineTool
  private let engine: SessionEngine
  private let unit: SourceUnit
  private let request: TestRequest
  private let output = TestOutputSink()
  /// Durations are real, also in simulated time.
  private let clock = Host.system.clock
  private var caseStart: Int64

  init(tool: CommandLineTool, engine: SessionEngine, unit: SourceUnit, request: TestRequest) {
    self.request = request
    (self.tool, self.engine, self.unit) = (tool, engine, unit)
    file = TestedFile(path: unit.name)
    caseStart = clock.monotonicNanoseconds()
  }

  /// - Parameter names: of all cases of the file.
  /// - Returns: false after Ctrl-C.
  func run(_ names: [String?]) -> Bool {
    let session = SessionFactory.isolatedHelper(of: engine.session, output: output)
    var running: String?
    func begins(_ index: Int) -> Bool {
      running = names[index]
      return request.selects(names[index])
    }
    let stop = tool.interruptibly(engine) { () -> ScriptError? in
      do {
        try session.test(unit.text, name: unit.name, selecting: begins, within: withinLimit) {
          add($0, session.sources)
        }
        return nil
      } catch { return ScriptError.list(error)[0] }
    }
    let exitStatus = session.cancellation.exitStatus
    if var stop {
      // Otherwise `exit(0)` would let the remaining cases pass.
      if let exitStatus { stop.text = "the test called `exit(\(exitStatus))`, so the remaining cases did not run" }
      let name = running.map { "\($0) (stopped)" } ?? "(stopped)"
      add(TestRecord(name: name, failures: [TestRecord.Problem(stop, in: session.sources)]))
    }
    var late = TestRecord(name: "(after the cases)")
    var status = ExitCode.success
    do {
      try withinLimit {
        status = tool.finish(engine, after: stop == nil ? .success : .interrupted) {
          late.failures.append(TestRecord.Problem($0))
        }
      }
    } catch {
      late.failures.append(TestRecord.Problem(ScriptError(error, at: .none), in: session.sources))
      if stop == nil { status = .scriptError }
    }
    if late.hasFailed { add(late) }
    return status != .interrupted || exitStatus != nil
  }

  /// - Throws: `.interrupted` when `body` has taken longer than `--time-limit`, at the location where it was stopped.
  private func withinLimit(_ body: () throws -> Void) throws {
    guard let seconds = request.limitSeconds else { return try body() }
    let start = clock.monotonicNanoseconds()
    let outcome = Result { try TimeLimit.watching(.seconds(seconds), engine.session.cancellation, on: .system, body) }
    guard Double(clock.monotonicNanoseconds() - start) >= seconds * 1e9 else { return try outcome.get() }
    let text = "the time limit of \(Cell.double(seconds).text) s is over"
    if case .failure(let error) = outcome { throw ScriptError.interruption(text, causing: error) }
    throw ScriptError(.interrupted, text, at: .none)
  }

  private func add(_ result: TestCaseResult, _ sources: SourceLibrary) {
    guard result.isCase || !result.failures.isEmpty else { return }
    add(
      TestRecord(
        name: result.name ?? (result.isCase ? "(line \(result.line))" : "(before the cases)"), line: result.line,
        failures: result.failures.map { TestRecord.Problem($0.error, in: sources, mismatch: $0.mismatch) },
        warnings: result.warnings.map { TestRecord.Problem($0, in: sources, severity: "warning") }))
  }

  private func add(_ record: TestRecord) {
    var record = record
    let now = clock.monotonicNanoseconds()
    (record.nanoseconds, record.output) = (now - caseStart, output.take())
    caseStart = now
    file.records.append(record)
  }
}

/// Keeps the last lines that a case shows. Threads of `peach` may print at the same time.
private final class TestOutputSink: OutputSink {
  private let bytes = Mutex<[UInt8]>([])
  private static let bytesMax = 1 << 16

  func show(_ value: borrowing Cell, in session: SessionContext) throws { add(try ConsoleDisplay.text(value)) }
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) { add(text) }

  private func add(_ line: String) {
    bytes.withLock { bytes in
      bytes += line.utf8
      bytes.append(0x0A)
      if bytes.count > 2 * Self.bytesMax { bytes = Array("…".utf8) + bytes.suffix(Self.bytesMax) }
    }
  }

  func take() -> String {
    bytes.withLock { bytes in
      defer { bytes = [] }
      return String(decoding: bytes, as: UTF8.self)
    }
  }
}
