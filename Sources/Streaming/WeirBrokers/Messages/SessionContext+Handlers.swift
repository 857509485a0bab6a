import WeirHost
import WeirRuntime
import WeirTables

extension SessionContext {
  /// A session with the rights of this one, for functions that a connection calls on a thread of its own.
  func makeHandlerSession() -> SessionContext {
    SessionFactory(inheriting: self).makeSession(at: site, output: BackgroundOutput())
  }

  /// A built-in function, whatever the script has defined under its name.
  func builtin(named name: String) throws -> Function {
    guard let function = catalog.function(name) else { throw KernelError(.name, "`\(name)` is missing") }
    return function
  }
}

/// Sends the prints of a handler to the person who has subscribed.
private final class BackgroundOutput: OutputSink {
  func show(_ value: borrowing Cell, in session: SessionContext) {}
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) { session.printInBackground(text) }
}
