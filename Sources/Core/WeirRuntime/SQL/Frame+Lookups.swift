import WeirTables

// The steps of a look-up by key that use the evaluator. They are in this module, because the small functions of frames
// and nodes are inlined only here.
extension Frame {
  /// The table of a query for rows by key; nil while a report of how queries run is being made.
  /// - Parameter needsVersion: set if the query must not read the present rows, as a look-up does.
  package func table(forLookup source: borrowing ChildList<Node>, needsVersion: inout Bool) throws -> Cell? {
    guard !isWatched else { return nil }
    let isNested: Bool = statement != nil
    let value: Cell = isNested ? try table(source[0].takeUnretainedValue()) : try source[0].eval(self)
    if isNested || TableTransaction.isRunning { needsVersion = needsSnapshot(of: value) }
    if value.unretainedTable?._withUnsafeGuaranteedRef({ $0.hasRowsOnDisk }) == true { needsVersion = true }
    if let read, let table = value.table, try read.open(table, at: table.unnotedSnapshot) != nil { needsVersion = true }
    return value
  }

  /// Calls `body` with the values of the nodes.
  @inline(__always)
  package func withValues(
    of nodes: borrowing ChildList<Node>, _ body: (UnsafeMutablePointer<Cell>) throws -> Cell?
  ) throws -> Cell? {
    let values: UnsafeMutablePointer<Cell> = try state.pointee.push(nodes.count)
    var ready: Int = 0
    defer {
      emptyCells(values, count: ready)
      state.pointee.pop(to: values)
    }
    while ready < nodes.count {
      try nodes[ready].evaluate(self, into: values + ready)
      ready &+= 1
    }
    try state.pointee.checkCancellation()
    return try body(values)
  }

  /// `PointReader.element` for the key that the nodes give.
  package func element(
    of table: Unmanaged<Table>, withKey key: borrowing ChildList<Node>, _ reader: PointReader
  ) throws -> Cell? {
    let count: Int = key.count
    return try withValues(of: key) { values in
      try table._withUnsafeGuaranteedRef { try reader.element(of: $0, withKey: values, count) }.map { .vector($0) }
    }
  }
}
