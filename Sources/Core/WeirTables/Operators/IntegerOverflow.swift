import CKernels
import WeirHost

/// The integer kernels of `+`, `-` and `*` wrap around, and count that they did. Their caller decides what follows.
///
///     let count = IntegerOverflow.count
///     let product = try OperatorKernel.apply(.multiply, prices, sizes)
///     if IntegerOverflow.count != count { throw IntegerOverflow.error(product.elementType) }
package enum IntegerOverflow {
  /// The overflows of vector kernels on the calling thread.
  package static var count: Int { weir_overflow_count() }

  package static func error(_ type: ElementType) -> KernelError {
    KernelError(refusing: .overflow, "a result is too large for \(type.name)", spelling: remedy(type))
  }

  package static func remedy(_ type: ElementType) -> String {
    "convert an operand with `\(type == .long ? "double" : "long")` first; `add`, `sub` and `mul` wrap around"
  }
}

extension Error {
  /// Whether it is an `IntegerOverflow.error`.
  package var isIntegerOverflow: Bool { ErrorCause.of(self) == .refused(Warning.overflow.rawValue) }
}
