import WeirRunning

/// The deliveries of one batch to several receivers. Only an interruption keeps the batch from the later ones.
///
///     for output in outputs { try branches.serve { try write(to: output) } }
///     try branches.throwFailure()
struct Branches {
  private var failure: (any Error)?

  @inline(__always)
  mutating func serve(_ deliver: () throws -> Void) throws {
    do { try deliver() } catch { try note(error) }
  }

  /// - Throws: an interruption.
  @inline(never)
  mutating func note(_ error: any Error) throws {
    let failureClass: FailureClass = FailureClass(of: error)
    guard failureClass != .stop(.interruption) else { throw error }
    if failure == nil || failureClass == .stop(.storage) { failure = error }
  }

  /// Throws an error that stops checkpoints, or else the first one.
  func throwFailure() throws { if let failure { throw failure } }
}
