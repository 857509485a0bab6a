import WeirHost

extension KernelError {
  /// The error for a statement that would give a wrong result or lose data. No setting or comment lifts it.
  ///
  ///     throw KernelError(refusing: .lostValue, "70000 does not fit", spelling: "write `short(x)` to wrap it")
  ///
  /// - Parameter spelling: tells how to say the thing on purpose.
  package init(refusing mistake: Warning, _ text: String, spelling: String) {
    self.init(.value, text, hint: spelling, cause: .refused(mistake.rawValue))
  }
}
