import WeirHost
import WeirTables

/// The rows of a partition that remain without its damaged segments.
///
///     let remains = try PartitionRescue(partition, without: [1], reader, check)
///     version.partitions[partition.path] = try remains.write(in: folder, nextFile: &version.nextFile)
///
/// The manifest has the number of rows that each segment adds, so the slots of later deltas keep their meaning. A delta
/// has whole rows, and thus also restores a row whose first version is lost.
struct PartitionRescue {
  private let partition: DatabasePartition
  private let reader: SegmentReader
  private let intact: [DatabaseSegment]
  /// The remaining rows in their order, as positions among the stored rows of the intact segments.
  private var rows: [Int] = []
  private var lostCount: Int = 0
  /// The numbers of the deletes and the updates that are lost.
  private var deleteCount: Int = 0
  private var updateCount: Int = 0
  /// The remaining rows that a lost delete or update may have named, as positions like `rows`.
  private var suspects: [Int] = []
  /// The first and the last key of the suspects, as a part of a sentence.
  private var range: String = ""

  /// The marks of a slot without a row.
  private static let lost: Int = -1
  private static let deleted: Int = -2

  /// - Parameter bad: the indices of the damaged segments.
  init(_ partition: DatabasePartition, without bad: [Int], _ reader: SegmentReader, _ check: HomeCheck) throws {
    self.partition = partition
    self.reader = reader
    intact = partition.segments.indices.filter { !bad.contains($0) }.map { partition.segments[$0] }
    guard partition.hasDeltas, !intact.isEmpty else {
      lostCount = partition.rowCount - intact.reduce(0) { $0 + $1.rowCount }
      return
    }
    try BufferPool.checkRoom(rowNumbers: 3 * (partition.rowCount + partition.deletedCount))
    // For each slot the position of its newest row, and whether a lost delta may have changed it since.
    var newest: [Int] = []
    var isSuspect: [Bool] = []
    var start: Int = 0
    for (index, segment) in partition.segments.enumerated() {
      let isIntact: Bool = !bad.contains(index)
      var slots: [Int] = []
      let failure: String? = try check.failure {
        let all: Vector = try segment.allSlots()
        slots = withExtendedLifetime(all) { Array(all.positions) }
      }
      if failure != nil || !slots.allSatisfy(newest.indices.contains) {
        slots = []
        deleteCount += segment.deletedCount
        isSuspect = [Bool](repeating: true, count: newest.count)
      }
      if !isIntact { updateCount += segment.replacingCount }
      for (row, slot) in slots.enumerated() {
        if row >= segment.replacingCount {
          newest[slot] = Self.deleted
        } else if isIntact {
          newest[slot] = start + row
        }
        isSuspect[slot] = !isIntact
      }
      for row in segment.replacingCount..<segment.rowCount {
        newest.append(isIntact ? start + row : Self.lost)
        isSuspect.append(false)
      }
      if isIntact { start += segment.rowCount }
    }
    lostCount = newest.count { $0 == Self.lost }
    rows = try ordered(newest.filter { $0 >= 0 })
    let doubted: Set<Int> = Set(newest.indices.filter { isSuspect[$0] }.map { newest[$0] })
    suspects = rows.filter(doubted.contains)
    range = try describeSuspects()
  }

  /// A column of all stored rows of the intact segments.
  private func stored(_ index: Int) throws -> Vector {
    let all: Vector = try reader.definition.columns[index].nulls(0)
    for segment in intact { try all.append(contentsOf: try reader.column(index, of: segment)) }
    return all
  }

  /// Sorts rows that are in the order of their slots. A deleted row that is back gives way to a later one with its key.
  private func ordered(_ rows: [Int]) throws -> [Int] {
    guard !reader.definition.sortColumns.isEmpty, !rows.isEmpty else { return rows }
    let keys: [Vector] = try reader.definition.sortIndices.map { try stored($0).gather(rows) }
    let order: [Int] = try SortKernel.order(keys: keys.map { SortKey($0) })
    guard reader.definition.dropsDuplicates else { return order.map { rows[$0] } }
    let compared: RowKeys = RowKeys(keys)
    return order.indices.filter { $0 + 1 == order.count || !compared.areEqual(order[$0], compared, order[$0 + 1]) }
      .map { rows[order[$0]] }
  }

  private func describeSuspects() throws -> String {
    guard let first = suspects.first, let last = suspects.last, !reader.definition.sortColumns.isEmpty else {
      return ""
    }
    let ends: [Vector] = try reader.definition.sortIndices.map { try stored($0).gather([first, last]) }
    let keys: [String] = [0, 1].map { row in ends.map { $0.text(at: row) }.joined(separator: ", ") }
    return " with (\(reader.definition.sortColumns.joined(separator: ", "))) from (\(keys[0])) to (\(keys[1]))"
  }

  /// The loss, for the report.
  var loss: String {
    let bound: String = deleteCount > 0 && lostCount > 0 ? "up to " : ""
    var text: String = "lost \(bound)\(min(lostCount, partition.rowCount)) of \(partition.rowCount) rows"
    guard !suspects.isEmpty else { return text }
    if updateCount > 0 { text += ", and up to \(min(updateCount, suspects.count)) rows have older values" }
    if deleteCount > 0 { text += ", and up to \(min(deleteCount, suspects.count)) deleted rows are back" }
    return text + ", among the \(suspects.count) rows\(range) that were written before the damaged file"
  }

  /// Returns the partition of the remaining rows; nil without any. One that had deltas gets new, durable files.
  /// - Parameter nextFile: the number of the table's next file.
  func write(in folder: PartitionFolder, nextFile: inout Int) throws -> DatabasePartition? {
    var segments: [DatabaseSegment] = intact
    if partition.hasDeltas { segments = rows.isEmpty ? [] : [try merged(in: folder, &nextFile)] }
    guard !segments.isEmpty else { return nil }
    return DatabasePartition(labels: partition.labels, segments: segments, version: partition.version + 1)
  }

  private func merged(in folder: PartitionFolder, _ nextFile: inout Int) throws -> DatabaseSegment {
    var files: [Int: DatabaseFile] = [:]
    // A partition whose files are held has no directory yet.
    try onDisk { try folder.disk.makeDurableDirectories(folder.path) }
    for (index, column) in reader.definition.columns.enumerated() {
      guard intact.contains(where: { $0.files[column.number] != nil }) else { continue }
      let content: DatabaseFile.Content = try DatabaseFile.Content(try column.own(try stored(index).gather(rows)))
      let file: PartitionFile = try PartitionFile(writing: [(column.number, content)], number: nextFile, in: folder)
      nextFile += 1
      files[column.number] = DatabaseFile(column: column.number, in: file, isKept: true)
      try onDisk { try folder.disk.sync([file.path, folder.path]) }
    }
    return DatabaseSegment(rowCount: rows.count, files: files)
  }
}
