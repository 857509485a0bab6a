import WeirRuntime
import WeirTables

extension SeriesSite {
  /// The counts of one stream. Names have their database, as in `power.meters`.
  package struct StreamProgress: Sendable {
    package let name: String
    package let status: String
    package let source: String
    /// Empty for a stream that only notifies.
    package let target: String
    /// The rows that the stream has taken in, in this process.
    package let rows: Int
    package let backlogRows: Int
    package let lateRows: Int
    package let error: String
    package let receivers: [ReceiverProgress]
  }

  /// The counts of the events for one address of `notify`.
  package struct ReceiverProgress: Sendable {
    package let name: String
    package let sent: Int
    package let queued: Int
    package let dropped: Int
    package let error: String

    init(_ route: NoticeRoute) {
      let state = route.state
      name = route.name
      sent = state.sentCount
      queued = state.events.count
      dropped = state.droppedCount
      error = route.refusal ?? state.failure ?? ""
    }
  }

  /// The streams whose source the user may read. Waits for running writes, but lets no stream work.
  package func streamProgress() throws -> [StreamProgress] {
    try lock.withLock(on: .all) {
      try streams.compactMap { stream in
        if let source = stream.source.secured, try !AccessGate.permits(.read, to: source) { return nil }
        return StreamProgress(
          name: "\(stream.database).\(stream.name)", status: stream.state,
          source: "\(stream.sourceDatabase).\(stream.source.name)",
          target: stream.targetName.isEmpty ? "" : "\(stream.targetDatabase).\(stream.targetName)",
          rows: stream.receivedRowCount,
          backlogRows: stream.lagRows,
          lateRows: ((stream.core as? WindowStreamCore)?.agenda.lateRows.count ?? 0) + stream.untreated.count,
          error: stream.errorText ?? "", receivers: stream.outbox?.routes.map(ReceiverProgress.init) ?? [])
      }
    }
  }
}

extension StreamSource {
  fileprivate var secured: SecuredObject? {
    table.map { SeriesSite.Found.table($0).secured } ?? family.map { SeriesSite.Found.family($0).secured }
  }
}
