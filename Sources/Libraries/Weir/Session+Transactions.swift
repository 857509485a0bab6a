import WeirRuntime

extension Session {
  /// Runs `body` as one transaction, with the rules of the `transaction` block of scripts.
  ///
  /// ```swift
  /// try session.transaction {
  ///   try session.execute("update accounts set balance = balance - \(10) where id = \(1)")
  ///   try session.execute("update accounts set balance = balance + \(10) where id = \(2)")
  /// }
  /// ```
  ///
  /// The changes of tables in memory and of MVCC tables are committed when `body` returns, and rolled back when it
  /// throws. A write to any other table or to a stream engine throws a `WeirError` of kind `unsupported`, and changes
  /// nothing. Variables, definitions and files are not rolled back. A transaction within another one is a part of it.
  /// - Throws: what `body` throws; `WeirError` when the commit fails.
  @discardableResult
  public func transaction<Output>(_ body: () throws -> Output) throws -> Output {
    var outcome: Result<Output, any Error>?
    do {
      try run {
        try context.performTransaction {
          outcome = Result(catching: body)
          _ = try outcome?.get()
          // A session that is closed or asked to stop commits nothing more.
          try context.checkCancellation()
        }
      }
    } catch {
      // The error of `body` keeps its type.
      guard case .failure? = outcome else { throw error }
    }
    guard let outcome else { preconditionFailure("a transaction has ended without running its body") }
    return try outcome.get()
  }
}

extension AsyncSession {
  /// Runs `body` as one transaction, while no other call runs: see ``Session/transaction(_:)``. Cancelling the task
  /// rolls it back. The session must not leave `body`.
  @discardableResult
  public func transaction<Output: Sendable>(
    _ body: @escaping @Sendable (Session) throws -> Output
  ) async throws -> Output {
    try await withSession { session in try session.transaction { try body(session) } }
  }
}
