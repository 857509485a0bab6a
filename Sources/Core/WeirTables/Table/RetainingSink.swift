/// The sink of a stream table whose queries also read the rows that have left its memory.
package protocol RetainingSink: ChangeSink {
  /// Whether the table has been given no limit for its rows in memory.
  var showsRetainedRows: Bool { get }

  /// The retained rows before a snapshot, and then its own; nil if there are none before it.
  func retainedRows(upTo snapshot: TableSnapshot) throws -> (any PartitionView & SegmentedTable)?
}

extension Table {
  /// Nil for a table whose queries see only the rows in memory.
  package var retainingSink: (any RetainingSink)? {
    guard kind.isStream, let sink = sink as? any RetainingSink, sink.showsRetainedRows else { return nil }
    return sink
  }

  /// Whether a query may have to read rows that have left the memory.
  package var showsRowsOnDisk: Bool { kind.isStream && sink != nil && snapshot.firstOffset > 0 && retainingSink != nil }
}
