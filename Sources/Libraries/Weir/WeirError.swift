import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// An error of a script, with its location.
///
/// ```swift
/// do {
///   try session.evaluate("1 +")
/// } catch let error as WeirError where error.code == .syntax {
///   print(error.place?.line ?? 0)
/// }
/// ```
public struct WeirError: Error, CustomStringConvertible {
  /// A location in a script.
  public struct Place: Equatable, Sendable {
    /// The name given to `evaluate`.
    public let source: String
    /// Line and column from 1; the column counts characters.
    public let line: Int
    public let column: Int
  }

  /// The kinds of errors. The raw values are those of `kind`.
  public enum Code: String, Sendable, CaseIterable {
    case syntax, name, type, shape, value, range, overflow, memory, io, unsupported, interrupted, depth, arguments
    case immutable, assertion, runtime, user, exit
    /// An operator does not support its operands.
    case operation = "operator"
  }

  /// `kind` for a `switch`, or for `catch let error as WeirError where error.code == .syntax`.
  public var code: Code { Code(rawValue: kind) ?? .user }
  /// The kind of the error, such as `type`, `name` or `interrupted`; `exit` when the script called `exit`.
  public let kind: String
  /// The error message, one sentence.
  public let message: String
  /// The location; nil for errors outside of a script, such as a call from Swift.
  public let place: Place?
  /// The complete message for people: location, text, source line and caret. For a script with syntax errors, all of
  /// them.
  public let description: String
  /// The other errors of a script that did not run because of several, in their order.
  public let others: [WeirError]
  /// What the script gave to `exit`; nil for other errors.
  public let exitStatus: Int?
  /// The error as scripts know it, and the texts that its place refers to; nil for one from outside of a script.
  private let origin: (error: ScriptError, sources: SourceLibrary)?

  /// The error that a function of `register` has thrown; nil for other errors.
  public var underlyingError: (any Error)? {
    if case .hostFunction(_, let thrown)? = cause { thrown?.error } else { nil }
  }

  package var cause: ErrorCause? { origin?.error.cause }

  package init(_ error: any Error, in context: SessionContext) {
    self.init(ScriptError.list(error), in: context)
  }

  /// - Precondition: there is an error.
  private init(_ errors: [ScriptError], in context: SessionContext) {
    exitStatus = errors[0].kind == .interrupted ? context.cancellation.exitStatus.map { Int($0) } : nil
    place = Place(errors[0], in: context)
    if let exitStatus {
      kind = "exit"
      message = "the script called exit(\(exitStatus))"
      description = message
    } else {
      kind = errors[0].kind.rawValue
      message = errors[0].text
      description = errors.map { DiagnosticRenderer.render($0, in: context.sources) }.joined(separator: "\n")
    }
    others = errors.dropFirst().map { WeirError([$0], in: context) }
    origin = (errors[0], context.sources)
  }

  package init(_ code: Code, _ message: String) { self.init(kind: code.rawValue, message: message) }

  package init(kind: String, message: String) {
    self.kind = kind
    self.message = message
    place = nil
    description = "\(kind) error: \(message)"
    others = []
    exitStatus = nil
    origin = nil
  }

  /// The error within a script that called the host program. It keeps its place in a text that the script's session
  /// knows.
  func asScriptError(in session: SessionContext) -> ScriptError {
    guard let origin else {
      let cause = ErrorCause.hostFunction(0, ThrownError(self))
      return ScriptError(ScriptError.Kind(rawValue: kind) ?? .user, message, at: .none, cause: cause)
    }
    guard origin.sources !== session.sources else { return origin.error }
    return ScriptError(origin.error.kind, message, at: .none, hint: origin.error.hint, cause: origin.error.cause)
  }
}

extension WeirError.Place {
  fileprivate init?(_ error: ScriptError, in context: SessionContext) {
    guard let source = context.sources[error.span] else { return nil }
    let position = source.position(of: error.span.start)
    self.init(source: source.name, line: position.line, column: position.column)
  }
}

extension WeirError {
  /// Runs `body` and gives its errors as this type: they have no place, because no script runs.
  static func catching<Result: ~Copyable>(_ body: () throws -> Result) throws -> Result {
    do {
      return try body()
    } catch let error as KernelError {
      throw WeirError(kind: error.kind.rawValue, message: error.text)
    }
  }
}
