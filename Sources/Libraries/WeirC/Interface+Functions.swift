import CWeir
import Weir
import WeirHost
import WeirRuntime
import WeirTables

// The functions of weir.h for functions of the host program. The header documents them.

/// One call of a `weir_function`.
private final class ForeignCall {
  /// The error of `weir_fail`.
  var failure: KernelError?

  static let current = TaskLocal<ForeignCall>()

  static func perform(
    _ function: weir_function, _ context: UnsafeMutableRawPointer?, _ arguments: [Value?], _ origin: ForeignOrigin,
    _ gate: CallbackGate
  ) throws -> Value {
    let pointers = arguments.map { $0.map { ForeignValue($0, from: origin).retained() } }
    defer { for pointer in pointers { ForeignValue.taking(pointer) } }
    let call = ForeignCall()
    var result: OpaquePointer?
    let isCalled = gate.pass { current.withValue(call) { function(context, pointers, pointers.count, &result) } }
    let value = ForeignValue.taking(result)
    guard isCalled else { throw KernelError(.runtime, "the session of this function is closed") }
    if let failure = call.failure { throw failure }
    return try value?.value(for: origin) ?? .null
  }
}

/// The context of a `weir_function`, which is released with the function.
private final class ForeignContext: @unchecked Sendable {
  // Unchecked: the host program makes its callbacks thread-safe.
  let pointer: UnsafeMutableRawPointer?
  let gate: CallbackGate
  private let release: (@convention(c) (UnsafeMutableRawPointer?) -> Void)?

  init(
    _ pointer: UnsafeMutableRawPointer?, _ gate: CallbackGate,
    release: (@convention(c) (UnsafeMutableRawPointer?) -> Void)?
  ) {
    self.pointer = pointer
    self.gate = gate
    self.release = release
  }

  deinit { if let release { gate.pass { [pointer] in release(pointer) } } }
}

@c @implementation
package func weir_new_function(
  _ session: OpaquePointer?, _ signature: UnsafePointer<CChar>?, _ function: weir_function?,
  _ context: UnsafeMutableRawPointer?, _ result: ForeignResult?
) -> Int32 {
  weir_new_owned_function(session, signature, function, context, nil, result)
}

@c @implementation
package func weir_new_owned_function(
  _ session: OpaquePointer?, _ signature: UnsafePointer<CChar>?, _ function: weir_function?,
  _ context: UnsafeMutableRawPointer?, _ release: (@convention(c) (UnsafeMutableRawPointer?) -> Void)?,
  _ result: ForeignResult?
) -> Int32 {
  ForeignValue.give(result, ForeignSession.of(session)) {
    let (session, function) = (try required(ForeignSession.of(session), "session"), try required(function, "function"))
    let (origin, owned) = (session.origin, ForeignContext(context, try session.openWorkspace().gate, release: release))
    let made = try HostFunction.make(requiredText(signature, "signature")) { arguments in
      try withExtendedLifetime(owned) {
        try ForeignCall.perform(function, owned.pointer, arguments, origin, owned.gate)
      }
    }
    return ForeignValue(Value(.function(made)))
  }
}

@c @implementation
package func weir_register(
  _ session: OpaquePointer?, _ signature: UnsafePointer<CChar>?, _ function: weir_function?,
  _ context: UnsafeMutableRawPointer?
) -> Int32 {
  var value: OpaquePointer?
  guard weir_new_function(session, signature, function, context, &value) == 0 else { return 1 }
  defer { weir_release(value) }
  return weir_set(session, ForeignValue.of(value)?.value.cell.function?.name ?? "", value)
}

@c @implementation
package func weir_fail(_ message: UnsafePointer<CChar>?) { weir_fail_with(message, 0) }

@c @implementation
package func weir_fail_with(_ message: UnsafePointer<CChar>?, _ number: Int32) {
  let text: String = message.map(SystemProcess.text) ?? "the function failed"
  ForeignCall.current.value?.failure = KernelError(.user, text, cause: .hostFunction(number))
}

@c @implementation
package func weir_in_task(_ session: OpaquePointer?) -> Bool { ForeignSession.of(session)?.isInTask ?? false }
