import Synchronization
import WeirTables

/// Fills a cached table: calls its function in the session that reads it, with the rights of its author.
package final class CachedRows: ReadPreparation {
  private let function: Parcel
  private let definitions: Definitions
  private let author: SessionFactory
  private let retentionNanoseconds: Int64
  /// When the rows were made, on the clock that only goes forward.
  private let made: Mutex<Int64>

  private init(_ function: Function, seconds: Int, in session: SessionContext) throws {
    self.function = try Parcel(.function(function))
    definitions = Definitions(of: session)
    author = SessionFactory(inheriting: session)
    retentionNanoseconds = Int64(
      clamping: seconds.multipliedReportingOverflow(by: 1_000_000_000).overflow ? .max : seconds * 1_000_000_000)
    made = Mutex(session.host.clock.monotonicNanoseconds())
  }

  /// Makes a table with the present result of `function`.
  /// - Throws: `.type` when the result is not a table.
  package static func makeTable(_ function: Function, retentionSeconds: Int, in session: SessionContext) throws -> Table
  {
    let rows = try CachedRows(function, seconds: retentionSeconds, in: session)
    let first = try rows.result(of: function, session)
    return Table(first, kind: .cached, preparation: rows)
  }

  /// Calls the function again when the rows are older than the retention time.
  package func prepare(_ table: Table, for reader: any TableReader) throws {
    guard var session = reader as? SessionContext else { return }
    let now = session.host.clock.monotonicNanoseconds()
    let isMine = made.withLock { made in
      guard now - made >= retentionNanoseconds else { return false }
      made = now
      return true
    }
    guard isMine else { return }
    if session.principal.identity.name != author.identity.name && AccessGate.isActive || session.restriction != nil {
      session = author.makeSession(at: session.site, output: session.output, cancellation: session.cancellation)
      session.measureStack()
    }
    try session.receive(definitions)
    guard let function = try function.unpack(in: session).function else { return }
    try session.principal.acting { try table.refill(try result(of: function, session)) }
  }

  private func result(of function: Function, _ session: SessionContext) throws -> TableSnapshot {
    let slab = ArgumentSlab(count: 0)
    let value = try session.call(function, slab.cells, count: 0)
    guard let table = value.table else {
      throw KernelError.type("cachedTable: `updateFunc` must give a table, got \(ValueDescription.short(value))")
    }
    return table.snapshot
  }
}
