import WeirHost

/// Tells kernels, which have no session, that their task runs a function stored by release 0.4.0 or earlier. Then:
///
/// - Functions and operators compute with key columns too.
/// - The sum of two tables of times has times.
/// - A scalar is indexed as a vector of one element.
/// - `flatten` keeps an inner tuple of mixed types.
package final class FormerKernels: Sendable {
  package static let ofTask: TaskLocal<FormerKernels> = TaskLocal()
  package static let marker: FormerKernels = FormerKernels()
  /// The value for a task that keeps the present kernels, whatever the marks of its functions.
  package static let excluded: FormerKernels = FormerKernels()

  package static var areInUse: Bool { ofTask.value === marker }
}
