/// An error of a kernel: its kind and text. Kernels know rows, types and shapes; the evaluator adds the location in the
/// script.
///
/// Kernels throw nothing else. Their `throws` is untyped all the same, because a typed one would have to be repeated in
/// every closure.
package struct KernelError: Error, Sendable {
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
  /// Another process replaced the file during the read. A retry reads the new file.
  package var isPassing = false
  /// There was no room for what was to be written.
  package var isDiskFull = false
  /// The kind of object that a `.name` error did not find. Clients get a code for each.
  package var missing: Missing?

  package enum Missing: Sendable { case database, table, column }

  @inline(never)
  package init(missing: Missing, _ text: String, hint: String? = nil) {
    self.init(.name, text, hint: hint)
    self.missing = missing
  }

  @inline(never)
  package init(_ kind: Kind, _ text: String, hint: String? = nil) {
    self.kind = kind
    self.text = text
    self.hint = hint
  }

  package static func type(_ text: String) -> KernelError { KernelError(.type, text) }
  package static func operation(_ text: String) -> KernelError { KernelError(.operation, text) }
  package static func shape(_ text: String) -> KernelError { KernelError(.shape, text) }
  package static func value(_ text: String) -> KernelError { KernelError(.value, text) }
  package static func range(_ text: String) -> KernelError { KernelError(.range, text) }
  package static func unsupported(_ text: String) -> KernelError { KernelError(.unsupported, text) }
  package static func arguments(_ text: String) -> KernelError { KernelError(.arguments, text) }
  package static func memory(_ text: String) -> KernelError { KernelError(.memory, text) }
}

extension KernelError: CustomStringConvertible {
  package var description: String { text + (hint.map { "; " + $0 } ?? "") }

  /// The error of a failed write that could not be undone either. It is not marked as a full disk, so that nothing
  /// repeats the write.
  package static func unknownOutcome(of error: any Error) -> KernelError {
    KernelError(.io, "\(error); the outcome is unknown: the change may be stored, so check before you repeat it")
  }
}

extension KernelError {
  /// How often something is read that another process replaces meanwhile.
  private static let readingsMax = 16

  /// Runs `read`, and retries once when the file was replaced during the read.
  package static func rereading<Result>(_ isPassing: (any Error) -> Bool, _ read: () throws -> Result) throws -> Result
  {
    for _ in 1..<readingsMax {
      do { return try read() } catch  where isPassing(error) { try Interruption.check() }
    }
    return try read()
  }
}
