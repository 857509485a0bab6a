import WeirSyntax
import WeirTables

/// `transaction { … }`: all of its changes of tables stay, or none when a statement fails or `rollback` ends it.
///
/// One inside of another is a part of it: its commit counts only if the outer one commits.
final class TransactionAction: Action {
  let body: Action
  let isCommitted: Bool

  init(_ body: Action, isCommitted: Bool, span: SourceSpan) {
    self.body = body
    self.isCommitted = isCommitted
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let session = frame.session
    // Other threads would wait for the tables that this one has changed.
    let canSpread = session.canSpread
    session.canSpread = false
    defer { session.canSpread = canSpread }
    do {
      let completion: Completion = try TableTransaction.perform(isCommitted: isCommitted) { try body.run(frame) }
      if isCommitted { try session.syncCommit() }
      return completion
    } catch { throw placed(error) }
  }
}

extension SessionContext {
  /// Runs the calls of a host program as one transaction, in which a change that cannot be rolled back is an error.
  package func performTransaction(_ body: () throws -> Void) throws {
    let couldSpread: Bool = exchange(&canSpread, with: false)
    defer { canSpread = couldSpread }
    try enterFromOutside {
      // Each statement waits for the handlers of earlier rows, which may need a table that the transaction has locked.
      if !TableTransaction.isRunning { try site.services.settle() }
      try TableTransaction.performStrictly(body)
      try syncCommit()
    }
  }

  /// The outermost commit makes all rows that the session has written durable.
  fileprivate func syncCommit() throws {
    if !TableTransaction.isRunning { try SessionWrites.current?.flush(syncs: true, on: host) }
  }
}
