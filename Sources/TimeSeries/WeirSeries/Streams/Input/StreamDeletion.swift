import WeirHost

/// The rows that a delete takes from one stream. They are read from a snapshot, so they need not be in the head.
struct StreamDeletion {
  let stream: SeriesStream
  private let ranges: [TableTimes]
  private let snapshot: SeriesSnapshot

  /// - Parameter ranges: by ascending table; at least one.
  /// - Precondition: the table still has the rows.
  init(_ ranges: [TableTimes], for stream: SeriesStream) throws {
    self.stream = stream
    self.ranges = ranges
    snapshot = try SeriesSnapshot(stream.source.source, tables: ranges.map(\.table))
  }

  /// Lets the stream take the rows out. One that is suspended notes only their first timestamp.
  func give(now: Int64) {
    let source = stream.source
    if stream.suspension == nil {
      do {
        let scan = try TableScan(snapshot, ranges: ranges, areUnique: true, threads: SerialThreads())
        let rows = try SourceReader(scan, of: source.source, source.used).rows()
        guard rows.count > 0 else { return }
        let none = try source.read(RowNumbers())
        return stream.take(aligned: StreamInput(deleted: rows, replaced: nil, inserted: none, stored: none), now: now)
      } catch { stream.handle(IncompleteState(cause: error), now: now) }
    }
    let first = ranges.reduce(Int64.max) { min($0, $1.times.lowerBound) } / snapshot.precision.stored(Int64(1))
    stream.unwrittenFrom = min(stream.unwrittenFrom, stream.firstIntervalStart(over: first))
  }
}
