import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The session in which the expressions of a stream engine run, on the thread that appends rows. It has the functions
/// of the session that created the engine, and copies of the variables in the expressions. Tables and dictionaries are
/// not copied, as for the handler of a subscription.
final class ProgramSession {
  let session: SessionContext
  private let author: SessionContext

  /// - Throws: `ScriptError` when a module of the author cannot be taken along.
  init(author: SessionContext) throws {
    self.author = author
    session = SessionFactory.engineHelper(of: author, output: ProgramOutput(author.output))
    session.legacy = author.legacy
    MetricSessions.collector.value?.all.append(session)
    try session.receive(Definitions(of: author))
  }

  /// A value of the author as a part of an expression.
  /// - Throws: `ScriptError` for a value that cannot leave its session.
  func embedded(_ value: borrowing Cell, at span: SourceSpan) throws -> Expression {
    do {
      value.dictionary?.beginSharing()
      let parcel = try value.function.map { try Parcel(sharing: $0, of: author) } ?? Parcel(value)
      return Expression(.embedded(EmbeddedValue(try parcel.unpack(in: session))), span: span)
    } catch { throw ScriptError(error, at: span) }
  }

  /// The value of a name in metacode: a variable captured by the metacode, else a variable of the author; else missing.
  func variable(_ name: Name, _ variables: CapturedVariables) -> Cell {
    if let value = variables[name.text] { return value.cell.copy() }
    guard !name.isQualified else { return .missing }
    return author.globals.value(name.text) ?? author.shared.value(name.text) ?? .missing
  }

  /// That value as a part of an expression; nil when there is none.
  func value(of name: Name, _ variables: CapturedVariables, at span: SourceSpan) throws -> Expression? {
    let value = variable(name, variables)
    return value.isMissing ? nil : try embedded(value, at: span)
  }
}

/// The sessions that the metrics of new engines get while it is the collector of the task.
package final class MetricSessions {
  package static let collector: TaskLocal<MetricSessions> = TaskLocal<MetricSessions>()
  package var all: [SessionContext] = []

  package init() {}
}

/// The output of the author, but for trials.
private final class ProgramOutput: OutputSink {
  private let output: any OutputSink

  init(_ output: any OutputSink) { self.output = output }

  func show(_ value: borrowing Cell, in session: SessionContext) throws {
    if !TrialRun.isUnderWay { try output.show(value, in: session) }
  }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
    if !TrialRun.isUnderWay { output.print(text, value: value, in: session) }
  }
}
