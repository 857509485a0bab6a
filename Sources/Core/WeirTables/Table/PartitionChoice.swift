/// A read-only view of some partitions of a table.
package final class PartitionChoice: HeapObject, SegmentedTable {
  package enum Criterion: Sendable {
    /// The partition with this path.
    case path(String)
    /// All partitions with this index in the scheme of a level.
    case place(Int, level: Int)
    /// All partitions of one version.
    case version(any PartitionView)
  }

  private let table: any SegmentedTable
  private let criterion: Criterion

  package init(_ table: any SegmentedTable, _ criterion: Criterion) {
    (self.table, self.criterion) = (table, criterion)
  }

  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  package var typeName: String { table.typeName }
  package var kind: TableKind { table.kind }
  package func columnShape() throws -> TableSnapshot { try table.columnShape() }

  package func partitions() throws -> any PartitionView {
    if case .version(let view) = criterion { return view }
    let view = try table.partitions()
    let chosen = view.all.filter { partition in
      switch criterion {
      case .path(let path): view.path(of: partition) == path
      case .place(let place, let level): view.place(of: partition, at: level) == place
      case .version: true
      }
    }
    return ChosenView(view: view, chosen: chosen)
  }

  package func check(_ operation: TableOperation) throws { throw PartitionChoice.readOnly }
  package func append(_ columns: [Vector]) throws -> Int { throw PartitionChoice.readOnly }

  package func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws { throw PartitionChoice.readOnly }

  private static var readOnly: KernelError {
    KernelError(.immutable, "the partitions of a data source can only be read")
  }
}

private struct ChosenView: PartitionView {
  let view: any PartitionView
  /// Ascending.
  let chosen: [Int]

  var shape: TableSnapshot { view.shape }
  var levels: [PartitionLevel] { view.levels }
  var count: Int { chosen.count }
  var isExact: Bool { view.isExact }
  var countsAsLong: Bool { view.countsAsLong }
  func place(of partition: Int, at level: Int) -> Int { view.place(of: chosen[partition], at: level) }
  func path(of partition: Int) -> String { view.path(of: chosen[partition]) }
  func rowCount(of partition: Int) -> Int { view.rowCount(of: chosen[partition]) }
  func counted() throws -> any PartitionView { ChosenView(view: try view.counted(), chosen: chosen) }
  func frozen() throws -> any PartitionView { ChosenView(view: try view.frozen(), chosen: chosen) }
  func open(_ partition: Int) throws -> any PartitionRows { try view.open(chosen[partition]) }
}
