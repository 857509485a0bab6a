import WeirSeries
import WeirTables

/// The rows that come to a table, in their order. Each batch has all rows that were unread.
///
/// ```swift
/// for try await batch in try await shared.subscribe(to: "ticks", from: .first) {
///   print(batch.count)
///   break
/// }
/// ```
///
/// One loop reads the sequence. Leaving it, or cancelling its task, unsubscribes and lets the writers go on. After the
/// session is closed, the loop gets the unread rows and ends. A sequence that may lack rows ends with an error.
public struct RowBatches: AsyncSequence, Sendable {
  /// The first row of a subscription.
  public enum Start: Sendable, Hashable {
    /// The next row that is appended.
    case next
    /// The oldest row that the table has.
    case first
    /// The row with this number; the first row that the table ever got has 0.
    case offset(Int)
  }

  public struct AsyncIterator: AsyncIteratorProtocol {
    fileprivate let lease: RowFeed.Lease
    /// The lease of the sequence, which may be gone before the loop ends.
    fileprivate let outer: RowFeed.Lease
    fileprivate let zone: SessionZone

    /// - Throws: `CancellationError`; `WeirError` of kind `runtime` when a script has ended the subscription or
    ///   dropped the table, and when the session was closed before all its rows had come.
    public mutating func next() async throws -> Rows? {
      guard let rows = try await lease.feed.next() else { return nil }
      guard let times = ColumnOrigin.ofTimes(in: zone) else { return rows }
      var table = rows.table
      var origins = table.columns.map { $0.type.hasDate ? times : nil }
      for index in origins.indices where lease.feed.hasInstants {
        guard let shown = try WeirError.catching({ try times.showing(table.columns[index]) }) else { continue }
        table.columns[index] = shown.times
        origins[index] = shown.origin
      }
      var local = Rows(table)
      local.origins = origins
      return local
    }
  }

  public static let defaultCapacity = 100_000

  let lease: RowFeed.Lease
  /// The zone of the subscriber.
  let zone: SessionZone

  public func makeAsyncIterator() -> AsyncIterator {
    AsyncIterator(lease: RowFeed.Lease(lease.feed), outer: lease, zone: zone)
  }

  /// Gives the subscription row by row: see ``Rows/decode(_:)``.
  public func decoding<Record: Decodable>(_ type: Record.Type) -> DecodedRows<Record> { DecodedRows(batches: self) }
}

/// The rows of a subscription as Swift values.
///
/// ```swift
/// for try await trade in try await shared.subscribe(to: "ticks", from: .first).decoding(Trade.self) {
///   print(trade.price)
///   break
/// }
/// ```
public struct DecodedRows<Record: Decodable>: AsyncSequence, Sendable {
  public struct AsyncIterator: AsyncIteratorProtocol {
    fileprivate var batches: RowBatches.AsyncIterator
    fileprivate var reader: RecordReader?
    fileprivate var row = 0

    /// - Throws: as ``RowBatches``, and for a row that does not decode.
    public mutating func next() async throws -> Record? {
      try Task.checkCancellation()
      while true {
        if let reader, row < reader.rows.count {
          row += 1
          return try reader.record(Record.self, at: row - 1)
        }
        guard let rows = try await batches.next() else { return nil }
        reader = RecordReader(rows)
        row = 0
      }
    }
  }

  fileprivate let batches: RowBatches

  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(batches: batches.makeAsyncIterator()) }
}
