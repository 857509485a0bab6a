/// A table whose columns a statement may change.
protocol AlteredTable {
  var columns: [SeriesColumn] { get }
  var tags: [SeriesColumn] { get }
  var hasSecondKey: Bool { get }
  func addColumn(_ column: SeriesColumn) throws
  func dropColumn(_ index: Int)
  func renameColumn(_ index: Int, to name: String)
  func changeType(_ index: Int, to type: DataType)
}

extension SuperTable: AlteredTable {}

/// The columns and tags of a table.
package struct TableShape {
  package let columns: [SeriesColumn]
  package let tags: [SeriesColumn]
  package let hasSecondKey: Bool
}

extension SeriesMember {
  package var shape: TableShape {
    TableShape(columns: altered.columns, tags: altered.tags, hasSecondKey: altered.hasSecondKey)
  }

  var altered: any AlteredTable {
    switch self {
    case .table(let table): NormalTable(table)
    case .family(let family): family
    }
  }
}

/// A normal table as one without tags.
private struct NormalTable: AlteredTable {
  private let table: SeriesTable

  init(_ table: SeriesTable) { self.table = table }

  var columns: [SeriesColumn] { table.columns }
  var tags: [SeriesColumn] { [] }
  var hasSecondKey: Bool { table.hasSecondKey }
  func addColumn(_ column: SeriesColumn) throws { try table.addColumn(column) }
  func dropColumn(_ index: Int) { table.dropColumn(index) }
  func renameColumn(_ index: Int, to name: String) { table.renameColumn(index, to: name) }
  func changeType(_ index: Int, to type: DataType) { table.changeType(index, to: type) }
}
