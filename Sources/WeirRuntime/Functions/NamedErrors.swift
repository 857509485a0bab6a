import WeirHost
import WeirTables

/// Runs kernels, and puts the name of `function` before the text of their errors.
package func naming<Result: ~Copyable>(_ function: String, _ body: () throws -> Result) throws -> Result {
  do {
    return try body()
  } catch let error as HostError {
    throw KernelError(.io, "\(function): \(error.description)")
  } catch let error as KernelError {
    var named = KernelError(
      error.kind, error.text.hasPrefix(function) ? error.text : "\(function): \(error.text)", hint: error.hint)
    named.isPassing = error.isPassing
    named.isDiskFull = error.isDiskFull
    named.missing = error.missing
    throw named
  }
}
