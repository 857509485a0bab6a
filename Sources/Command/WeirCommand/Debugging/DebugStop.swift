import WeirRuntime
import WeirSyntax
import WeirTables

/// A task that has stopped, or an error after its task has ended. It is used on one thread.
struct DebugStop {
  enum Reason {
    case entry, step, pause
    /// - Parameter conditionError: the reason why the condition has no value.
    case breakpoint(Breakpoint, conditionError: String?)
    case failure(ScriptError)
  }

  let reason: Reason
  /// The innermost frame comes first. There is at least one.
  let frames: [DebugFrame]
  let task: DebugTask

  var failure: ScriptError? { if case .failure(let error) = reason { error } else { nil } }
}

/// How a stopped task continues.
enum DebugResumption {
  case run
  /// Stops at the next line that the task runs with at most this many frames.
  case step(depth: Int)
  case quit
}

/// The script, a job or a handler.
struct DebugTask {
  /// As in "the job `report`".
  let title: String
  /// The rows that a handler has got.
  var batch: EmbeddedValue?

  static let script = "the script"

  /// - Parameter sessions: those that the task has entered, the innermost first.
  init(_ sessions: [SessionContext]) {
    if let batch = sessions.lazy.compactMap(\.batch).first {
      title = "the handler of \(batch.topic)"
      self.batch = batch.rows
    } else {
      title = sessions.lazy.compactMap(\.job).first.map { "the job `\($0.id)`" } ?? Self.script
    }
  }
}

typealias DebugVariable = (name: String, value: EmbeddedValue)

/// The location of a frame.
struct DebugLocation: Sendable {
  /// Nil at the top level.
  var function: String?
  var module: String?
  let source: SourceText
  let span: SourceSpan

  var line: Int { source.position(of: span.start).line }
  var title: String { function ?? ProbePoint.topLevel }
}

extension ProbePoint {
  /// The name of the frame outside of all functions.
  static let topLevel = "<script>"
}

extension ScriptFrame {
  var location: DebugLocation { DebugLocation(function: function, module: module, source: source, span: span) }
}

/// A frame of a stop, in which statements can be evaluated.
final class DebugFrame {
  let location: DebugLocation
  let session: SessionContext
  /// The frame that gets assignments. Outer frames are in the middle of a statement, which may have borrowed a value.
  private let target: ScriptFrame?
  private let read: () -> [DebugVariable]
  private lazy var locals = read()

  /// - Parameter read: returns the local variables. It is called when they are first needed.
  init(
    _ location: DebugLocation, in session: SessionContext, assigningTo target: ScriptFrame? = nil,
    read: @escaping () -> [DebugVariable]
  ) {
    self.location = location
    self.session = session
    self.target = target
    self.read = read
  }

  var isTopLevel: Bool { location.function == nil }
  /// Whether an assignment changes what the script computes.
  var isAssignable: Bool { isTopLevel || target != nil }

  /// The local variables; at the top level, those of the session.
  var variables: [DebugVariable] { isTopLevel ? sessionVariables : locals }

  var sessionVariables: [DebugVariable] {
    session.globals.definedNames.map { ($0, EmbeddedValue(session.globals.value($0) ?? .void)) }
  }

  var sharedObjects: [DebugVariable] {
    session.shared.names.sorted().map { ($0, EmbeddedValue(session.shared.value($0) ?? .void)) }
  }

  /// - Returns: the value of the last statement, which is `.missing` unless that is an expression.
  func evaluate(_ text: String) throws -> EmbeddedValue {
    var values: CapturedVariables? = isTopLevel ? nil : Dictionary(uniqueKeysWithValues: locals.map { ($0, $1) })
    defer { if let values { update(values) } }
    return EmbeddedValue(try session.evaluate(text, locals: &values, module: location.module))
  }

  private func update(_ values: CapturedVariables) {
    let known = locals.map(\.name)
    locals = (known + Set(values.keys).subtracting(known).sorted()).compactMap { name in
      values[name].map { (name, $0) }
    }
    for (name, value) in locals { target?.assign(name, value) }
  }
}

/// An error with its frames, which may be opened later and in another session.
struct KeptFailure {
  private typealias Frame = (location: DebugLocation, variables: [(name: String, value: Parcel)])

  let error: ScriptError
  private var task: DebugTask
  private var frames: [Frame]

  /// - Parameter reader: the session that will open the frames, if it is known. Values of other sessions are copied.
  init(_ error: ScriptError, in session: SessionContext, reader: SessionContext?) {
    var plain = error
    plain.frames = []
    self.error = plain
    task = DebugTask([session])
    frames = error.frames.map { frame in
      let isOwn = frame.sessionNumber == reader?.number
      return (frame.location, frame.variables.map { ($0.name, isOwn ? .value($0.value) : Self.parcel(of: $0.value)) })
    }
  }

  var hasFrames: Bool { !frames.isEmpty }

  /// Adds the top level of the session as the outermost frame.
  mutating func addTopLevel(of session: SessionContext) {
    let span = error.calls.entries.last?.span ?? error.span
    if let source = session.sources[span] { frames.append((DebugLocation(source: source, span: span), [])) }
  }

  /// Adds the frames of the job for which `getJobReturn` has raised this error.
  mutating func addCause(_ cause: KeptFailure) {
    frames = cause.frames + frames
    task = cause.task
  }

  func opened(in session: SessionContext) -> DebugStop {
    let opened = frames.map { location, variables in
      DebugFrame(location, in: session) { variables.map { ($0.name, Self.value(of: $0.value, in: session)) } }
    }
    return DebugStop(reason: .failure(error), frames: opened, task: task)
  }

  /// A value that cannot leave its session becomes its description.
  private static func parcel(of value: EmbeddedValue) -> Parcel {
    do { return try Parcel(value.cell) } catch {
      return .value(EmbeddedValue(.string("<\(ValueDescription.short(value.cell)) of another session>")))
    }
  }

  private static func value(of parcel: Parcel, in session: SessionContext) -> EmbeddedValue {
    if case .value(let value) = parcel { return value }
    do { return EmbeddedValue(try session.enterFromOutside { try parcel.unpack(in: session) }) } catch {
      return EmbeddedValue(.string("<\(ScriptError.list(error)[0].text)>"))
    }
  }
}
