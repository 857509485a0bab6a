import Synchronization
import WeirHost
import WeirSyntax

/// The probes of one tool: the debugger, the profiler or coverage. The tools themselves are parts of the command.
///
///     settings.probes = ScriptProbes(.counting)
///     …
///     for point in probes.points { print(point.line, point.hits.load(ordering: .relaxed)) }
///
/// While `isOn`, the sessions of a site with these settings run copies of their statements that have probes. Remote
/// sessions never do.
package final class ScriptProbes: Sendable {
  package enum Mode: Sendable {
    /// Each task keeps its present statements in a `SampleStack`. Loops are compiled as usual.
    case sampling
    /// Each statement adds to the `hits` of its point.
    case counting
    /// Each task keeps its frames in a `TaskTrace`, and statements call the observer.
    case tracing(any ProbeObserver)
  }

  private struct Location: Hashable {
    let file: String
    let line: Int
    let column: Int
    let function: String?
    let isEntry: Bool
    /// The start of the line, which tells texts with one name apart, such as the entries of the prompt.
    var text: [UInt8] = []
  }

  private struct Pauses {
    var start: Int64?
    var totalNanoseconds: Int64 = 0
  }

  /// After this many points, texts with one name share their points: a script may generate texts without end.
  static let textPointsMax = 50_000

  let mode: Mode
  package let samples = SampleStacks()
  /// A session reads it when it begins a text, a job or a batch of rows.
  package let isOn = Atomic(true)
  /// Makes each line in each task call the observer. A signal handler may set it.
  package let isHalting = Atomic(false)
  /// Held while a function gets its probes, because sessions can share a function.
  let writing = Mutex(())
  private let known = Mutex<[Location: ProbePoint]>([:])
  private let pauses = Mutex(Pauses())
  private let hasPaused = Atomic(false)
  /// By the locations of their loops.
  let loopReports: Mutex<[SourceSpan: LoopReport]> = Mutex([:])

  package init(_ mode: Mode) { self.mode = mode }

  package var observer: (any ProbeObserver)? { if case .tracing(let observer) = mode { observer } else { nil } }
  var isSampling: Bool { if case .sampling = mode { true } else { false } }

  /// The points of all statements that have a probe, in no order.
  package var points: [ProbePoint] { known.withLock { Array($0.values) } }

  /// The point of a statement. Sessions and sites that lower the same file get the same point.
  /// - Parameter entryLine: for the first statement of a function, the line of the definition.
  func point(at offset: UInt32, in source: SourceText, function: String?, entryLine: Int?) -> ProbePoint {
    let start = source.startOfLine(at: offset)
    let line = source.position(of: UInt32(start)).line
    var location = Location(
      file: source.name, line: line, column: Int(offset) - start, function: function, isEntry: entryLine != nil)
    return known.withLock { known in
      if isSampling, known.count < Self.textPointsMax {
        location.text = Array(source.bytes[start...].prefix(100).prefix { $0 != 0x0A })
      }
      if let point = known[location] { return point }
      let point = ProbePoint(UInt32(known.count + 1), line: line, in: source, function: function, entryLine: entryLine)
      known[location] = point
      return point
    }
  }

  /// Counts a statement of a `@state` function as run, when an engine compiles it.
  package func countCompiled(at span: SourceSpan, in source: SourceText) {
    guard case .counting = mode else { return }
    let start: Int = source.startOfLine(at: span.start)
    let line: Int = source.position(of: UInt32(start)).line
    known.withLock { known in
      for (location, point) in known where location.line == line && location.function != nil {
        if location.file == source.name { point.hits.wrappingAdd(1, ordering: .relaxed) }
      }
    }
  }

  /// Records that the debugger stops the tasks, or lets them continue.
  package func setPaused(_ isPaused: Bool, on clock: any Clock) {
    hasPaused.store(true, ordering: .sequentiallyConsistent)
    pauses.withLock { pauses in
      let now = clock.monotonicNanoseconds()
      pauses.totalNanoseconds += now - (pauses.start ?? now)
      pauses.start = isPaused ? now : nil
    }
  }

  /// A monotonic time that stands still while the debugger stops the tasks, for limits that a pause must not exceed.
  package func runningNanoseconds(on clock: any Clock) -> Int64 {
    guard hasPaused.load(ordering: .sequentiallyConsistent) else { return clock.monotonicNanoseconds() }
    return pauses.withLock { ($0.start ?? clock.monotonicNanoseconds()) - $0.totalNanoseconds }
  }
}

/// The location of a statement that has a probe.
package final class ProbePoint: Sendable {
  /// Identifies the point in a `SampleStack`; never 0.
  package let number: UInt32
  /// The first text of its name that had a statement here.
  package let source: SourceText
  package let line: Int
  /// Nil at the top level of a script.
  package let function: String?
  /// The line of the function's definition if this is its first statement, else nil.
  package let entryLine: Int?
  package let hits = Atomic(0)
  /// Whether the statement calls the observer, which clears the flag of points without a breakpoint.
  package let isArmed = Atomic(true)

  /// The name of functions that have none.
  package static let anonymous = "<lambda>"

  init(_ number: UInt32, line: Int, in source: SourceText, function: String?, entryLine: Int?) {
    self.number = number
    self.source = source
    self.line = line
    self.function = function
    self.entryLine = entryLine
  }
}

/// The debugger, as the probes see it. Each task calls it on its own thread.
package protocol ProbeObserver: AnyObject, Sendable {
  /// Called before the first statement of a line, if the point is armed, the task is stepping, or all tasks halt.
  /// - Throws: to end the task.
  func reach(_ point: ProbePoint, in trace: TaskTrace) throws

  /// Called when a task that is stepping has left its outermost function.
  func didStepOut(of trace: TaskTrace)

  /// Called with the error that ends a job or a call of a handler.
  func didFail(_ error: ScriptError, in session: SessionContext)
}

/// The frames of a task, across the sessions that it enters. Only that task uses it.
package final class TaskTrace {
  /// The outermost frame comes first.
  package internal(set) var frames: [ScriptFrame] = []
  /// Lines call the observer while the task has at most this many frames; nil when it is not stepping.
  package var stepDepth: Int?

  private static let ofTask = TaskLocal<TaskTrace>()

  package static var current: TaskTrace {
    if let trace = ofTask.value { return trace }
    let trace = TaskTrace()
    ofTask.value = trace
    return trace
  }
}
