import WeirHost
import WeirRuntime
import WeirTables

/// The rows of a replicated stream table on the disk of one node, also those that have left its memory.
///
/// Rows are written in large blocks: before they leave the memory, for a snapshot of the group, and before the files
/// are read. Until then the Raft log has them.
package final class ReplicaFiles: @unchecked Sendable {
  // Unchecked: only the thread that applies Raft entries changes it.
  private let host: Host
  private let name: String
  private let shape: TableSnapshot
  private let options: PersistenceOptions
  private let fileBytes: Int
  package let directory: String
  /// The offset of the first row in `files`, whose own offsets begin with 0.
  private var base: Int
  private var files: StreamFiles

  /// Opens the files of a table, or makes them.
  /// - Parameters:
  ///   - directory: below that of other persisted tables.
  ///   - shape: the columns of the table.
  /// - Returns: nil where the configuration has no directory for persisted tables.
  /// - Throws: `.io`
  package init?(
    _ directory: String, of name: String, _ shape: TableSnapshot, retentionMinutes: Int, at site: Site
  ) throws {
    let settings = try PersistenceSettings(site.settings)
    guard let parent = settings.directory else { return nil }
    (self.name, self.shape, host, fileBytes) = (name, shape, site.host, settings.fileBytes)
    self.directory = FilePath.join(parent, directory)
    options = PersistenceOptions(retentionMinutes: retentionMinutes)
    base = try Self.bases(self.directory, on: host.disk).last ?? 0
    files = try Self.open(self.directory, from: base, of: name, shape, options, fileBytes, host)
  }

  /// Whether the nodes of a site have a directory for persisted tables.
  package static func areConfigured(at site: Site) throws -> Bool {
    try PersistenceSettings(site.settings).directory != nil
  }

  private static func open(
    _ directory: String, from base: Int, of name: String, _ shape: TableSnapshot, _ options: PersistenceOptions,
    _ fileBytes: Int, _ host: Host
  ) throws -> StreamFiles {
    try StreamFiles(
      FilePath.join(directory, "\(base)"), of: name, shape, options, fileBytes: fileBytes, preservesDamage: false,
      on: host)
  }

  /// The first offsets of the file sets on disk, ascending. A crash during a replacement leaves two.
  private static func bases(_ directory: String, on disk: any Disk) throws -> [Int] {
    guard try onDisk({ try disk.exists(directory) }) else { return [] }
    return try onDisk { try disk.list(directory) }.compactMap { Int($0) }.sorted()
  }

  /// Offsets of the rows that are there.
  package var offsets: Range<Int> {
    let own = files.offsets
    return base + own.lowerBound..<base + own.upperBound
  }

  /// Writes the rows of a table that are not there yet.
  /// - Throws: `.io`
  package func write(_ table: TableSnapshot) throws {
    let end = table.firstOffset + table.rowCount
    if table.firstOffset > offsets.upperBound { try beginAnew(at: table.firstOffset) }
    let first = offsets.upperBound
    guard first < end else { return }
    try add(table.columns.map { $0.slice(first - table.firstOffset, end - first) })
  }

  private func add(_ columns: [Vector]) throws {
    let (first, count) = (offsets.upperBound - base, columns.first?.count ?? 0)
    try files.append(MessageBlock(names: shape.names, columns: columns, offsets: first..<first + count))
  }

  /// Copies the missing rows before an offset from another node, as far as it has them.
  /// - Throws: `.io`
  package func fill(upTo end: Int, from other: ReplicaFiles) throws {
    guard other.offsets.contains(max(offsets.upperBound, other.offsets.lowerBound)) else { return }
    if other.offsets.lowerBound > offsets.upperBound { try beginAnew(at: other.offsets.lowerBound) }
    while offsets.upperBound < end, let rows = try other.rows(from: offsets.upperBound, rowsMax: Self.rowsAtOnce) {
      try add(rows.map { $0.slice(0, min($0.count, end - offsets.upperBound)) })
    }
  }

  private static let rowsAtOnce = 1 << 16

  /// Replaces the files by empty ones that begin with an offset: files have no gaps, and rows are missing.
  private func beginAnew(at offset: Int) throws {
    let earlier = files
    files = try Self.open(directory, from: offset, of: name, shape, options, fileBytes, host)
    base = offset
    earlier.close()
    try earlier.remove()
  }

  /// The rows from an offset on, one vector per column.
  /// - Returns: nil behind the last row.
  /// - Throws: `.value` for rows that are gone, `.io`.
  package func rows(from offset: Int, rowsMax: Int) throws -> [Vector]? {
    guard offset >= offsets.lowerBound else { throw MessageBlock.gone(offset, first: offsets.lowerBound) }
    guard let block = try files.rows(from: offset - base, rowsWanted: rowsMax) else { return nil }
    return block.columns.map { $0.slice(0, min($0.count, rowsMax)) }
  }

  /// - Throws: `.io`
  package func sync() throws { try files.markEnd() }

  /// Releases the lock of the files.
  package func close() { files.close() }

  /// - Throws: `.io`
  package func remove() throws {
    files.close()
    // After a crash, the node applies the log again, and opens whatever is left.
    try files.remove()
    try onDisk { try host.disk.removeTree(directory) }
  }
}

/// The facts about a replicated table for `getPersistenceMeta`.
package struct ReplicaDescription {
  let raftGroup: Int
  let tableID: Int
  let lastLogIndex: Int
  let retentionMinutes: Int
  let files: ReplicaFiles?

  package init(raftGroup: Int, tableID: Int, lastLogIndex: Int, retentionMinutes: Int, files: ReplicaFiles?) {
    (self.raftGroup, self.tableID, self.lastLogIndex) = (raftGroup, tableID, lastLogIndex)
    (self.retentionMinutes, self.files) = (retentionMinutes, files)
  }
}
