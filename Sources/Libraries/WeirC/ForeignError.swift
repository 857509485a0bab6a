import CWeir
import Weir
import WeirHost
import WeirTables

/// A failure as `weir_error`.
final class ForeignError: @unchecked Sendable {
  // Unchecked: the memory does not change after `init`.
  let pointer = UnsafeMutablePointer<weir_error>.allocate(capacity: 1)
  private let texts: [ForeignText]

  static let ofThread = TaskLocal<ForeignError>()

  init(_ failure: any Error) {
    let kernel = failure as? KernelError
    let error = failure as? WeirError ?? WeirError(kind: kernel?.kind.rawValue ?? "io", message: "\(failure)")
    let cause: ErrorCause? = error.cause ?? ErrorCause.of(failure)
    var name: String? = ForeignError.causeNames.first { $0.cause == cause }?.name
    var number: Int32 = 0
    if case .refused(let mistake)? = cause { name = mistake }
    if case .hostFunction(let given, nil)? = cause {
      name = "host-function"
      number = given
    }
    texts = [error.kind, error.message, error.description, name ?? ""].map(ForeignText.init)
    pointer.initialize(
      to: weir_error(
        kind: texts[0].start, message: texts[1].start, text: texts[2].start,
        line: Int32(clamping: error.place?.line ?? 0), column: Int32(clamping: error.place?.column ?? 0),
        cause: name == nil ? nil : texts[3].start, number: number))
  }

  /// The causes that weir.h promises. The others are internal.
  private static let causeNames: [(cause: ErrorCause, name: String)] = [
    (.missing(.database), "missing-database"), (.missing(.table), "missing-table"),
    (.missing(.column), "missing-column"), (.unknownName, "unknown-name"), (.diskFull, "disk-full"),
    (.spillFailure, "spill-failure"), (.changedInput, "changed-input"), (.forbiddenPath, "forbidden-path"),
    (.missingLibrary, "missing-library"), (.noPrivilege, "no-privilege"), (.wrongLogin, "wrong-login"),
    (.notBuilt, "not-implemented"), (.unknownDateFormat, "unknown-date-format"),
    (.missing(.superTable), "missing-table"), (.missing(.tag), "missing-column"),
    (.writeConflict, "write-conflict"),
  ]

  deinit { pointer.deallocate() }

  /// Runs the body of a C function, and keeps its error for `weir_last_error`.
  /// - Returns: 0 for success.
  static func status(_ session: ForeignSession? = nil, _ body: () throws -> Void) -> Int32 {
    do {
      try RetainedRowScope.run(keepsRows: false, body)
      return 0
    } catch {
      let failure = ForeignError(error)
      ofThread.value = failure
      session?.lastError.withLock { $0 = failure }
      return 1
    }
  }
}

/// - Throws: `.arguments` for a null pointer.
func required<Pointer>(_ pointer: Pointer?, _ name: String) throws -> Pointer {
  guard let pointer else { throw KernelError.arguments("`\(name)` is NULL") }
  return pointer
}

/// The string of a C argument, whose bytes need not be UTF-8.
func requiredText(_ pointer: UnsafePointer<CChar>?, _ name: String) throws -> String {
  SystemProcess.text(try required(pointer, name))
}

@c @implementation
package func weir_last_error(_ session: OpaquePointer?) -> UnsafePointer<weir_error>? {
  let error = ForeignSession.of(session).map { $0.lastError.withLock { $0 } } ?? ForeignError.ofThread.value
  return UnsafePointer(error?.pointer)
}
