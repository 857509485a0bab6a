import WeirAnalytics
import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

/// The listed objects of a data set with Hive partitioning. A query opens those that its filter may match.
final class PartitionedObjects: HeapObject, UnopenedFiles {
  /// Parts that tell only their paths.
  private struct Listing: FileParts {
    let shape: TableSnapshot
    let paths: [String]

    var union: FileUnion { FileUnion() }
    func rowCount(of part: Int) -> Int { 0 }
    func read(_ columns: [Int], of part: Int) -> [Vector] { columns.map { shape.columns[$0] } }
    func valueRanges(of column: Int) -> (low: Vector, high: Vector)? { nil }
    func giveNotices(of column: Int) {}
  }

  let declaresTypes: Bool
  private let paths: [String]
  private let threads: any Threads
  private let openPaths: ([String]) throws -> Cell

  init(_ paths: [String], declaresTypes: Bool, threads: any Threads, open: @escaping ([String]) throws -> Cell) {
    self.declaresTypes = declaresTypes
    self.paths = paths
    self.threads = threads
    openPaths = open
  }

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  func listing(like opened: (any PartitionView)?) throws -> any PartitionView {
    let shape: TableSnapshot = (opened as? FileTable)?.files.shape ?? TableSnapshot(differentNames: [], columns: [])
    return try FileTable(Listing(shape: shape, paths: paths), threads: threads)
  }

  func open(_ parts: [Int]?) throws -> Cell { try openPaths(parts?.map { paths[$0] } ?? paths) }

  func hasFinalType(_ column: Int, in opened: any PartitionView) -> Bool {
    guard let files = (opened as? FileTable)?.files else { return false }
    // The keys come after the columns of the files, and all paths have decided their types.
    return column >= files.shape.columns.count || (files as? ParquetParts)?.hasFinalType(column) == true
  }
}
