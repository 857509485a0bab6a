import WeirHost
import WeirTables

/// Runs kernels, and puts the name of `function` before the text of their errors.
package func naming<Result: ~Copyable>(_ function: String, _ body: () throws -> Result) throws -> Result {
  do {
    return try body()
  } catch let error as HostError {
    throw KernelError(error).prefixed("\(function): ")
  } catch let error as KernelError {
    throw error.begins(withName: function) ? error : error.prefixed("\(function): ")
  }
}
