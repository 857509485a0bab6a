/// An error of a kernel: its kind and text. Kernels know rows, types and shapes; the evaluator adds the location in the
/// script.
///
/// Kernels throw nothing else. Their `throws` is untyped all the same, because a typed one would have to be repeated in
/// every closure.
package struct KernelError: CausedError, Sendable {
  /// The kind of an error, as scripts and machine-readable output show it.
  package enum Kind: String, Sendable {
    case type, shape, value, range, name, overflow, memory, io, unsupported, interrupted, depth, arguments, immutable,
      assertion, runtime, user
    /// An operator does not support its operands.
    case operation = "operator"
  }

  package let kind: Kind
  package let text: String
  /// A suggestion for a correction.
  package let hint: String?
  /// The reason, where code has to recognise it.
  package let cause: ErrorCause?

  @inline(never)
  package init(_ kind: Kind, _ text: String, hint: String? = nil, cause: ErrorCause?) {
    self.kind = kind
    self.text = text
    self.hint = hint
    self.cause = cause
  }

  @inline(never)
  package init(_ kind: Kind, _ text: String, hint: String? = nil) { self.init(kind, text, hint: hint, cause: nil) }

  @inline(never)
  package init(missing: ErrorCause.Object, _ text: String, hint: String? = nil) {
    self.init(.name, text, hint: hint, cause: .missing(missing))
  }

  @inline(never)
  package init(existing: ErrorCause.Object, _ text: String) { self.init(.name, text, cause: .existing(existing)) }

  @inline(never)
  package init(_ kind: Kind, _ text: String, rule: ErrorCause.Rule) { self.init(kind, text, cause: .violated(rule)) }

  package static func type(_ text: String) -> KernelError { KernelError(.type, text) }
  package static func operation(_ text: String) -> KernelError { KernelError(.operation, text) }
  package static func shape(_ text: String) -> KernelError { KernelError(.shape, text) }
  package static func value(_ text: String) -> KernelError { KernelError(.value, text) }
  package static func range(_ text: String) -> KernelError { KernelError(.range, text) }
  package static func unsupported(_ text: String) -> KernelError { KernelError(.unsupported, text) }
  package static func arguments(_ text: String) -> KernelError { KernelError(.arguments, text) }
  package static func memory(_ text: String) -> KernelError { KernelError(.memory, text) }

  /// DolphinDB's clients look for this mark at the start of a message.
  package static let noPrivilegeMark = "<NoPrivilege>"

  package static func noPrivilege(_ text: String) -> KernelError {
    KernelError(.value, noPrivilegeMark + text, cause: .noPrivilege)
  }
}

extension KernelError {
  /// Returns a copy of the error with `prefix` before its text.
  package func prefixed(_ prefix: String) -> KernelError { KernelError(kind, prefix + text, hint: hint, cause: cause) }

  /// Returns a copy of the error with another hint.
  package func hinting(_ hint: String?) -> KernelError { KernelError(kind, text, hint: hint, cause: cause) }

  /// Returns a copy of the error with another cause.
  package func caused(by cause: ErrorCause) -> KernelError { KernelError(kind, text, hint: hint, cause: cause) }

  /// Whether the text begins with the name of a function already, so that it must not get the name again.
  package func begins(withName name: String) -> Bool { text.hasPrefix(name) }
}

extension KernelError: CustomStringConvertible {
  package var description: String { text + (hint.map { "; " + $0 } ?? "") }

  /// The error of a failed write that could not be undone either. It is not marked as a full disk, so that nothing
  /// repeats the write.
  package static func unknownOutcome(of error: any Error) -> KernelError {
    if let known = error as? KernelError, known.cause == .uncertainOutcome { return known }
    let text: String = "\(error); the outcome is unknown: the change may be stored, so check before you repeat it"
    return KernelError(.io, text, cause: .uncertainOutcome)
  }
}

extension KernelError {
  /// How often something is read that another process replaces meanwhile.
  private static let readingsMax = 16

  /// Runs `read`, and runs it again while it fails because its input has changed.
  package static func rereading<Result>(
    after isPassing: (any Error) -> Bool = { ErrorCause.of($0) == .changedInput }, _ read: () throws -> Result
  ) throws -> Result {
    for _ in 1..<readingsMax {
      do { return try read() } catch  where isPassing(error) { try Interruption.check() }
    }
    return try read()
  }
}
