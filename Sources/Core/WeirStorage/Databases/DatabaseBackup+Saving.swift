import WeirHost
import WeirLog
import WeirTables

// A backup writes the rows of all its tables first, and then replaces their lists. A failure in the first phase leaves
// the earlier backup whole. Marker files make a failure in the second phase known.
extension DatabaseBackup {
  /// The rows that a backup copies.
  package enum Scope {
    /// All partitions of the tables.
    /// - Parameter removesStale: removes the copies of partitions that the tables do not have.
    case tables(removesStale: Bool)
    /// As `tables`, for all tables of the database. `removesStale` also removes the copies of dropped tables.
    case database(removesStale: Bool)
    /// The partitions with these paths.
    case partitions(Set<String>)
    /// The result of a query of one table.
    case query(TableSnapshot, hasConditions: Bool)

    var removesStale: Bool {
      switch self {
      case .tables(let removesStale), .database(let removesStale): removesStale
      case .partitions, .query: false
      }
    }
  }

  /// Copies partitions of tables.
  /// - Parameters:
  ///   - names: of the tables; nil for all.
  ///   - isForced: copies also partitions that have not changed since their last copy.
  ///   - time: nanoseconds since 1970 UTC.
  /// - Returns: the number of copied partitions.
  package func save(
    _ names: [String]?, of database: Database, _ databases: DatabaseCatalog, _ scope: Scope, isForced: Bool, time: Int64
  ) throws -> Int {
    try databases.withTables(names, in: database) { for table in $0 { try table.require(.read) } }
    try onDisk {
      for path in [root, folder] { try disk.makePrivateDirectory(path) }
      try disk.makeDurableDirectories(folder)
    }
    var count = 0
    try databases.home.backupLock.hold(root, on: disk, isWriting: true) {
      if case .query = scope { try require(.sqlObj) } else { try require(.dbPath) }
      try KernelError.rereading {
        var (parts, state) = ([TableBackup](), database.current)
        // The versions keep their files, so the rows are copied without a lock on the database.
        try databases.withTables(names, in: database) { tables in
          parts = try tables.map { try TableBackup($0, scope, in: self) }
          state = database.current
        }
        state.pending = [:]
        count = try save(parts, state, scope, isForced: isForced, time: time)
      }
    }
    return count
  }

  private func save(
    _ parts: [TableBackup], _ state: DatabaseState, _ scope: Scope, isForced: Bool, time: Int64
  ) throws -> Int {
    let dropped = try droppedTables(besides: parts.map(\.list.name), scope)
    try mark(parts.filter(\.isFirst).map(\.list.name))
    let count = try parts.reduce(0) { try $0 + $1.copyRows(isForced: isForced, time: time) }
    let lists = try parts.map { (name: $0.list.name, bytes: try $0.list.framed()) }
    if parts.count > 1 { try mark(parts.filter { !$0.isFirst }.map(\.list.name)) }
    try state.write(to: statePath, on: disk)
    for (index, list) in lists.enumerated() {
      do { try disk.commit(list.bytes, to: listPath(list.name)) } catch  where index > 0 {
        throw KernelError.unknownOutcome(of: error)
      }
    }
    do { try removeUnlistedFiles(parts.map(\.list), dropped) } catch { throw KernelError.unknownOutcome(of: error) }
    return count
  }

  /// Records how the copies of the directory are made.
  /// - Throws: `.value` when the existing copies were made otherwise.
  private func require(_ method: Method) throws {
    guard let known = try self.method() else {
      let path = FilePath.join(root, DatabaseBackup.methodName)
      return try onDisk { try disk.replace(path, with: Array(method.rawValue.utf8)) }
    }
    guard known == method.rawValue else {
      throw KernelError.value(
        "the copies in this directory were made by `\(known)`, and `\(method.rawValue)` needs a directory of its own")
    }
  }

  /// The encoded names of the tables whose copies this backup removes.
  private func droppedTables(besides names: [String], _ scope: Scope) throws -> [String] {
    guard case .database(removesStale: true) = scope else { return [] }
    return Set(try tableFiles().keys).subtracting(names.map(PathWord.encoded)).sorted()
  }

  private func mark(_ tables: [String]) throws {
    guard !tables.isEmpty else { return }
    try onDisk {
      for table in tables { _ = try disk.open(markerPath(table), .truncate) }
      try disk.syncDirectory(folder)
    }
  }

  /// Removes replaced copies, markers, the remains of failed backups, and the files of dropped tables.
  private func removeUnlistedFiles(_ lists: [BackupList], _ dropped: [String]) throws {
    let files = try tableFiles()
    // The list of a dropped table goes first, so that no list names a missing file.
    var unlisted = dropped.flatMap { files[$0, default: []].sorted(by: >) }.map { FilePath.join(folder, $0) }
    for list in lists {
      var listed = Set(list.copies.values.map { rowsPath(list.name, $0.file) } + [listPath(list.name)])
      if list.copies.isEmpty {
        // The loss of a list is noticed by the files that remain, so a table without rows keeps an empty one.
        let empty = FilePath.join(folder, PathWord.encoded(list.name) + ".empty.rows")
        try onDisk { try disk.replace(empty, with: []) }
        listed.insert(empty)
      }
      let own = files[PathWord.encoded(list.name), default: []].sorted().map { FilePath.join(folder, $0) }
      unlisted += own.filter { !listed.contains($0) }
    }
    guard !unlisted.isEmpty else { return }
    try onDisk {
      for path in unlisted { try disk.remove(path) }
      try disk.syncDirectory(folder)
    }
  }
}

/// The backup of one table while it is made. It copies one version of the table, whatever writers do meanwhile.
private final class TableBackup {
  /// The rows of one partition that are to be copied.
  private struct Source {
    let path: String
    let version: Int
    let isComplete: Bool
    let stamp: [UInt8]
    let read: () throws -> TableSnapshot
  }

  private(set) var list: BackupList
  /// Whether the directory has no earlier backup of the table.
  let isFirst: Bool
  private let backup: DatabaseBackup
  private let sources: [Source]
  private let columns: [DatabaseColumn]
  private let hasIdentities: Bool

  /// Plans the backup, and changes no file.
  /// - Throws: `.value` if copies of another partition scheme would stay beside the new ones.
  init(_ table: DatabaseTable, _ scope: DatabaseBackup.Scope, in backup: DatabaseBackup) throws {
    try table.require(.read)
    let view = try table.view()
    let name = table.name ?? ""
    let earlier = try backup.list(name)
    let own = view.definition.columns
    var isOfWholeTable = true
    switch scope {
    case .tables, .database:
      sources = TableBackup.sources(in: view) { _ in true }
      columns = own
    case .partitions(let paths):
      sources = TableBackup.sources(in: view) { paths.contains($0) }
      columns = own
      isOfWholeTable = false
    case .query(let rows, let hasConditions):
      columns = try rows.names.indices.map { index in
        try view.shape.columnIndex(rows.names[index]).map { own[$0] }
          ?? DatabaseColumn(number: index, name: rows.names[index], like: rows.columns[index])
      }
      sources = try TableBackup.sources(of: rows, as: columns, table, view)
      isOfWholeTable = !hasConditions
    }
    self.backup = backup
    isFirst = earlier == nil
    hasIdentities = columns.allSatisfy(own.contains)
    list = BackupList(name, view.definition, origin: table.database.current)
    list.nextFile = earlier?.nextFile ?? 0
    let copied = Set(sources.map(\.path))
    list.copies = (earlier?.copies ?? [:]).filter { !scope.removesStale || copied.contains($0.key) }
    if let earlier, list.copies.keys.contains(where: { !copied.contains($0) }),
      !earlier.isPartitioned(like: view.definition, in: list.origin)
    {
      throw KernelError(
        .value, "'\(backup.root)' has a backup of the table \(name) with other partitions",
        hint: "use another directory, or back up the whole table with `snapshot=true`")
    }
    var complete = list.copies.mapValues(\.isComplete)
    for source in sources { complete[source.path] = source.isComplete }
    // A query of a SEQ table has all rows in one copy.
    let coversTable = complete[""] == true || view.partitions.allSatisfy { complete[$0.path] == true }
    list.isWhole = coversTable && (isOfWholeTable || earlier?.isWhole == true)
  }

  private static func sources(in view: DatabaseTableView, where isChosen: (String) -> Bool) -> [Source] {
    view.partitions.enumerated().filter { isChosen($1.path) }.map { index, partition in
      Source(path: partition.path, version: partition.version, isComplete: true, stamp: partition.encoded) {
        try view.snapshot(of: index)
      }
    }
  }

  /// Splits the result of a query by the partitions of its table.
  private static func sources(
    of rows: TableSnapshot, as columns: [DatabaseColumn], _ table: DatabaseTable, _ view: DatabaseTableView
  ) throws -> [Source] {
    let own = view.definition.columns
    let targets = ColumnMatch(columns, to: own, positions: .ofAnyTable).targets
    let ordered = try own.indices.map { index -> Vector in
      if let source = targets.firstIndex(of: index) { return rows.columns[source] }
      guard !view.definition.partitionColumns.contains(own[index].name) else {
        throw KernelError.value("the query must select the partitioning column `\(own[index].name)`")
      }
      return try own[index].nulls(rows.rowCount)
    }
    let routed = try table.route(ordered)
    guard routed.rowCount == rows.rowCount else {
      throw KernelError.value("\(rows.rowCount - routed.rowCount) rows of the query belong to no partition")
    }
    let hasAllColumns = own.indices.allSatisfy { targets.contains($0) }
    return routed.pieces.map { piece in
      let partitions =
        piece.labels.isEmpty ? view.partitions : view.index(of: piece.labels).map { [view.partitions[$0]] }
      let rowCount = partitions?.reduce(0) { $0 + $1.rowCount }
      return Source(
        path: piece.labels.joined(separator: "/"), version: partitions?.first?.version ?? 0,
        isComplete: hasAllColumns && rowCount == piece.rows.count, stamp: []
      ) { try TableSnapshot(names: rows.names, columns: try rows.columns.map { try $0.gather(piece.rows) }) }
    }
  }

  /// Writes the files of the partitions that have changed, and enters them in `list`.
  /// - Returns: their number.
  func copyRows(isForced: Bool, time: Int64) throws -> Int {
    let firstFile = list.nextFile
    var doneCount: Int = 0
    defer { backup.progress(list.name, doneCount, sources.count) }
    for source in sources {
      backup.progress(list.name, doneCount, sources.count)
      var copy = try currentCopy(of: source, isForced: isForced, time: time)
      copy.columns = columns
      copy.hasIdentities = hasIdentities
      copy.isComplete = source.isComplete
      copy.stamp = source.stamp
      list.copies[source.path] = copy
      doneCount += 1
    }
    return list.nextFile - firstFile
  }

  /// Returns the existing copy of a partition if it has the same rows, and otherwise writes a new one.
  private func currentCopy(of source: Source, isForced: Bool, time: Int64) throws -> PartitionCopy {
    let disk = backup.disk
    // Equal versions prove nothing: an emptied partition and a recreated table count them anew.
    var known = list.copies[source.path]
    if let copy = known {
      let exists = try onDisk { try disk.exists(backup.rowsPath(list.name, copy.file)) }
      if isForced || !exists || copy.version != source.version { known = nil }
    }
    if let known, !source.stamp.isEmpty, known.stamp == source.stamp, known.columns == columns { return known }
    let rows = try source.read()
    let bytes = try SavedValue.encode(.table(Table(rows)))
    if let known, try onDisk({ try disk.contents(of: backup.rowsPath(list.name, known.file)) }) == bytes {
      return known
    }
    let copy = PartitionCopy(
      path: source.path, rowCount: rows.rowCount, version: source.version, time: time, file: list.nextFile,
      columns: columns)
    try onDisk { try disk.replace(backup.rowsPath(list.name, copy.file), with: bytes) }
    list.nextFile += 1
    return copy
  }
}
