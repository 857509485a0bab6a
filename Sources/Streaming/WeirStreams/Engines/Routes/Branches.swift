import WeirRunning

/// The deliveries of one batch to several receivers. One that fails for its values does not stop the others.
///
///     for output in outputs { try branches.serve { try write(to: output) } }
///     try branches.throwFirst()
struct Branches {
  private var first: (any Error)?

  @inline(__always)
  mutating func serve(_ deliver: () throws -> Void) throws {
    do { try deliver() } catch  where FailureClass(of: error) == .rejected { first = first ?? error }
  }

  func throwFirst() throws { if let first { throw first } }
}
