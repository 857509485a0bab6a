import WeirHost

/// The version of a table that other tasks read while a transaction changes it.
final class CommittedVersion {
  let savepoint: Savepoint
  private let transaction: TableTransaction

  init(_ savepoint: Savepoint, until transaction: TableTransaction) {
    self.savepoint = savepoint
    self.transaction = transaction
  }

  /// Whether the calling task reads this version. A commit ends that for all tables of the transaction at once.
  var isRead: Bool { !transaction.isCommitted && !transaction.isOfCaller }
}

// A transaction notes the rows that it reads before it locks a table, so that it loses no update of another session.
extension Table {
  /// The transaction of the calling task, if other sessions can still change the rows that it reads here.
  @inline(__always)
  package var trackingTransaction: TableTransaction? {
    guard let transaction = TableTransaction.ofThisTask else { return nil }
    return admitsOtherUpdates ? transaction : nil
  }

  /// Whether another session can update or delete rows now.
  package var admitsOtherUpdates: Bool { waitsForWriters && !kind.isStream && !lock.isHeldByThisTask }

  /// Notes all rows as read, before a look-up that does not take the snapshot.
  @inline(__always)
  func noteRead() { trackingTransaction?.noteRead(nil, of: unnotedSnapshot, in: self) }

  /// Whether `requireUnchanged` can fail, so that a write has to tell which rows it changes.
  /// - Precondition: the lock is held for a change.
  var hasOutdatedReads: Bool { TableTransaction.ofThisTask?.outdatedReads(of: self) != nil }

  /// Checks rows that a statement is about to update or delete.
  /// - Parameter rows: their numbers in the present snapshot, in any order; nil for all.
  /// - Throws: `.value` if the transaction has read one of them before another session changed it.
  /// - Precondition: the lock is held for the change.
  package func requireUnchanged(_ rows: @autoclosure () -> [Int]?) throws {
    guard var reads = TableTransaction.ofThisTask?.outdatedReads(of: self), !reads.outdated.isEmpty else { return }
    try reads.advance(to: snapshot)
    guard rows()?.contains(where: reads.outdated.contains) ?? !reads.outdated.isEmpty else { return }
    throw Table.serializationFailure
  }

  /// Checks the key columns of rows that a statement is about to write, so that it does not undo a delete.
  /// - Throws: `.value` if the transaction has read a row with one of the keys before another session deleted it.
  func requireUndeleted(_ keys: @autoclosure () -> [Vector]) throws {
    guard let reads = TableTransaction.ofThisTask?.outdatedReads(of: self) else { return }
    guard try reads.rowsWithDeletedKeys(among: keys()).isEmpty else { throw Table.serializationFailure }
  }

  private static let serializationFailure = KernelError(
    .value, "could not serialize access: another session has changed a row since this transaction read it",
    hint: "run the transaction again")
}
