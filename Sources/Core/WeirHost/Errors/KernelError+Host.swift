extension KernelError {
  /// Converts an error of the operating system to an error of the script.
  package init(_ error: HostError) {
    let hint: String? = error == .missing(error.operation, "") ? "the file name is an empty string" : nil
    self =
      error.isInterruption ? Interruption.error : KernelError(.io, error.description, hint: hint, cause: error.cause)
  }

  /// Keeps a `KernelError`, and converts any other error to one of kind `.io`.
  package init(converting error: any Error) {
    let known: KernelError? = error as? KernelError ?? (error as? HostError).map { KernelError($0) }
    self = known ?? KernelError(.io, "\(error)", cause: .of(error))
  }
}

/// Calls `body`, and converts a `HostError` to a `KernelError` of kind `.io`.
package func onDisk<Result>(_ body: () throws -> Result) throws -> Result {
  do { return try body() } catch let error as HostError { throw KernelError(error) }
}
