import WeirHost
import WeirSyntax

extension SessionContext {
  /// Adds the location of the statement that the calling thread runs, and none of its text, which may hold secrets.
  package static func addRunningStatement(to report: inout CrashReport) {
    guard let session = ofTask.valueAtCrash else { return }
    let (statement, call) = (session.state.pointee.statementSpan, session.state.pointee.callSpan)
    // A job or a handler has no top-level statement.
    let span = statement == .none ? call : statement
    guard let source = session.sources.textAtCrash(of: span) else { return }
    let (line, column) = source.position(of: span.start)
    report.add(" in the statement at ")
    report.add(source.name)
    report.add(":")
    report.add(line)
    report.add(":")
    report.add(column)
  }
}

extension Frame {
  /// Runs `body` as the statement that a report of a crash names.
  @inline(__always)
  package func running<Value: ~Copyable>(at span: SourceSpan, _ body: () throws -> Value) rethrows -> Value {
    let outer = exchange(&state.pointee.statementSpan, with: span)
    defer { state.pointee.statementSpan = outer }
    return try body()
  }
}
