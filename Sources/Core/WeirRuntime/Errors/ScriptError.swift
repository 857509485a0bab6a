import WeirHost
import WeirSyntax
import WeirTables

/// An error with its location in the script, as `try` catches it.
package struct ScriptError: CausedError, Sendable {
  package enum Kind: String, Sendable {
    case syntax, name, type, shape, value, range, overflow, memory, io, unsupported, interrupted, depth, arguments,
      immutable, assertion, runtime, user
    /// An operator does not support its operands.
    case operation = "operator"
  }

  package struct Note: Sendable {
    package var text: String
    package var span: SourceSpan
  }

  package var kind: Kind
  package var text: String
  package var span: SourceSpan
  package var notes: [Note] = []
  /// The script functions that the error passed through.
  package var calls = CallChain()
  /// A suggestion for a correction.
  package var hint: String?
  /// The reason, where code has to recognise it.
  package var cause: ErrorCause?
  /// The calls that the error has ended, the innermost first; empty unless the site has a debugger.
  package var frames: [ScriptFrame] = []
  /// The `number` of the session of a job that the error has ended. The debugger has taken the frames of that job.
  package var endedSession: Int?

  @inline(never)
  package init(missing: ErrorCause.Object, _ text: String, at span: SourceSpan, hint: String? = nil) {
    self.init(.name, text, at: span, hint: hint, cause: .missing(missing))
  }

  @inline(never)
  package init(_ kind: Kind, _ text: String, at span: SourceSpan, hint: String? = nil, cause: ErrorCause?) {
    self.init(kind, text, at: span, hint: hint)
    self.cause = cause
  }

  /// The error for a name that no variable or function has.
  package static func unknownName(_ name: String, at span: SourceSpan, hint: String? = nil) -> ScriptError {
    ScriptError(.name, "Cannot recognize the token \(name)", at: span, hint: hint, cause: .unknownName)
  }

  @inline(never)
  package init(_ kind: Kind, _ text: String, at span: SourceSpan, hint: String? = nil) {
    self.kind = kind
    self.text = text
    self.span = span
    self.hint = hint
  }

  /// The kind of the error, as scripts and machine-readable output show it.
  package var code: String {
    kind == .user ? "USER" : "SYSTEM_" + kind.rawValue.prefix(1).uppercased() + kind.rawValue.dropFirst()
  }

  /// `error as? ScriptError` without the runtime's cast, which would run several times for each `throw`.
  @inline(__always)
  init?(exactly error: any Error) {
    func open<Thrown: Error>(_ thrown: Thrown) -> ScriptError? {
      guard Thrown.self == ScriptError.self else { return nil }
      return withUnsafePointer(to: thrown) { UnsafeRawPointer($0).load(as: ScriptError.self) }
    }
    guard let own = open(error) else { return nil }
    self = own
  }

  /// Adds the location of a call to a kernel's error. An error that has a location keeps it.
  @inline(never)
  package init(_ error: any Error, at span: SourceSpan) {
    if let own = ScriptError(exactly: error) {
      self = own
      if self.span == .none { self.span = span }
      calls.place(at: span)
      return
    }
    switch error {
    case let error as KernelError:
      self.init(
        Kind(rawValue: error.kind.rawValue) ?? .value, error.text, at: span, hint: error.hint, cause: error.cause)
    case let error as HostError: self.init(KernelError(error), at: span)
    case let error as SyntaxError:
      self.init(.syntax, error.message, at: error.span, hint: error.hint)
      notes = error.notes.map { Note(text: $0.message, span: $0.span) }
    case let error as UnitErrors where !error.errors.isEmpty: self = error.errors[0]
    default: self.init(.io, "\(error)", at: span, cause: .of(error))
    }
  }
}

extension ScriptError: CustomStringConvertible {
  package var description: String { text + (hint.map { (text.hasSuffix(".") ? " " : "; ") + $0 } ?? "") }
}
