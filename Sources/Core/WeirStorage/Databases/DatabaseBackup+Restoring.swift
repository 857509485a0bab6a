import WeirHost
import WeirTables

// A restore is one commit. It reproduces the rows of the backup, or fails before that commit.
extension DatabaseBackup {
  /// The request to restore one table.
  package struct Restoration {
    /// The effect on the rows that the target table has.
    package enum Mode {
      /// Replaces the chosen partitions: `restore`.
      /// - Parameters:
      ///   - isForced: replaces also partitions that have the rows of their copies.
      ///   - removesOthers: removes the partitions that are not among the copies.
      case partitions(isForced: Bool, removesOthers: Bool)
      /// Replaces the table by a backup of the whole table, and otherwise only the copied partitions: `restoreTable`.
      case table
      /// Fails if a row would be removed: `migrate`.
      case migration
      /// Adds the rows to the existing ones.
      case append
    }

    let table: String
    let newName: String
    let mode: Mode
    /// The copies to restore; nil for all.
    package var paths: Set<String>?
    /// Whether the user has passed the target table itself. Its columns may then have other names.
    package var isIntoOutputTable = false

    package init(_ table: String, as newName: String, _ mode: Mode) {
      self.table = table
      self.newName = newName
      self.mode = mode
    }

    fileprivate func replacesAllRows(by list: BackupList) -> Bool {
      switch mode {
      case .table, .partitions: list.isWhole && list.copiesByPath.allSatisfy { paths?.contains($0.path) ?? true }
      case .migration, .append: false
      }
    }
  }

  package struct RestoreReport {
    /// The paths of the restored copies.
    package var paths: [String] = []
    package var notices: [String] = []
  }

  /// Restores tables in one commit. Missing tables are created, and so is their database.
  /// - Parameter target: the path of the database.
  package func restore(
    _ tables: [Restoration], into target: String, _ databases: DatabaseCatalog
  ) throws -> RestoreReport {
    let lists = try tables.map { try required($0.table) }
    var report = RestoreReport()
    func open(
      _ request: Restoration, _ list: BackupList, in database: Database, _ commit: DatabaseCommit
    ) throws
      -> DatabaseTable
    {
      let name = request.newName
      let damaged = try databases.damagedTable(name, in: database)
      if damaged == nil, database.tableNumber(name) != nil { return try databases.table(name, in: database) }
      guard damaged == nil || request.replacesAllRows(by: list) else {
        throw KernelError(
          .io, "the table \(name) of \(database.directory) is damaged, and this restore replaces only a part of it",
          hint: "use `restoreTable` with a backup of the whole table, or call `dropTable` first")
      }
      let table = try commit.create(name, keepingIdentitiesOf: list.definition, replacingDamaged: damaged)
      if table.definition.duplicates != list.definition.duplicates {
        report.notices.append(Database.keyNotice(list.definition.sortColumns, of: name))
      }
      return table
    }
    func fill(_ database: Database) throws {
      try databases.reserving(tables.map(\.newName), in: database) {
        try databases.commit(in: database) { commit in
          for (request, list) in zip(tables, lists) {
            let table = try open(request, list, in: database, commit)
            try table.check(.insert)
            if case .append = request.mode {} else { try table.check(.delete) }
            commit.write(to: table) { write in
              report.paths += try TableRestore(request, list, from: self, into: table).run(&write)
            }
          }
        }
      }
    }
    var existing: Database?
    do { existing = try databases.existing(target) } catch let error as KernelError where error.cause == .corruption {
      let replaced = zip(tables, lists).filter { $0.replacesAllRows(by: $1) }.map(\.0.newName)
      guard try databases.repairManifest(of: target, beforeReplacing: replaced) else {
        // Nothing tells whether the database has tables that the backup lacks.
        throw error.hinting("call `dropDatabase` before the restore, or rescue the tables with `weir recover`")
      }
      existing = try databases.existing(target)
    }
    if let database = existing {
      try fill(database)
    } else {
      let state = try stateForNewDatabase(lists.first?.origin)
      _ = try databases.make(
        target, levels: state.levels.map(\.scheme), sequenceCount: state.sequenceCount, engine: state.engine,
        atomicity: state.atomicity, granularity: state.granularity, fill: fill)
    }
    let manifest = FilePath.join(try DatabasePlace(target, home: databases.home).path, Database.manifestName)
    try databases.afterCommit { try databases.home.inventory.noteRestore(of: manifest) }
    return report
  }

  /// The latest state has the partitions of all tables, unless the database was recreated with another scheme.
  private func stateForNewDatabase(_ origin: DatabaseState?) throws -> DatabaseState {
    let latest = try state()
    guard let origin else { return latest }
    let isSameDatabase =
      latest.engine == origin.engine && latest.sequenceCount == origin.sequenceCount && latest.hasLevels(like: origin)
      && zip(latest.levels, origin.levels).allSatisfy { $0.scheme.kind != .range || $0.labels.count >= $1.labels.count }
    return isSameDatabase ? latest : origin
  }
}

/// Writes the copies of one table into a table that is locked for writers.
private final class TableRestore {
  private let request: DatabaseBackup.Restoration
  private let list: BackupList
  private let backup: DatabaseBackup
  private let table: DatabaseTable
  private let view: DatabaseTableView
  /// Whether the paths of the backup are those of the table.
  private let hasSamePaths: Bool

  init(
    _ request: DatabaseBackup.Restoration, _ list: BackupList, from backup: DatabaseBackup, into table: DatabaseTable
  ) throws {
    self.request = request
    self.list = list
    self.backup = backup
    self.table = table
    view = try table.view()
    hasSamePaths = list.isPartitioned(like: view.definition, in: table.database.current)
  }

  /// - Returns: the paths of the restored copies, in alphabetical order.
  func run(_ write: inout PartitionWrite) throws -> [String] {
    let copies = chosenCopies()
    let replaced = try removeRows(for: copies, &write)
    var paths: [String] = []
    // One copy is in memory at a time.
    for (index, copy) in copies.enumerated() {
      backup.progress(request.newName, index, copies.count)
      let (rows, width) = try columns(of: copy)
      if let old = replaced?.rows[copy.path] {
        if try isUnchanged(old, rows) { continue }
        if keepsLiveRows(under: copy) { try requireNoLoss(of: old, in: rows, copy) }
        if hasSamePaths { write.removeRows(in: [copy.path]) }
      }
      try append(rows, width: width, of: copy, &write)
      paths.append(copy.path)
    }
    backup.progress(request.newName, copies.count, copies.count)
    return paths.sorted()
  }

  /// The requested copies in the order in which their table was read, which a target with fewer partitions keeps.
  private func chosenCopies() -> [PartitionCopy] {
    let chosen = list.copiesByPath.filter { request.paths?.contains($0.path) ?? true }
    let ranks = chosen.map { PartitionRank($0.path.split(separator: "/").map(String.init), list.origin.levels) }
    return chosen.indices.sorted { ranks[$0].precedes(ranks[$1], paths: (chosen[$0].path, chosen[$1].path)) }
      .map { chosen[$0] }
  }

  // MARK: Existing rows

  private var removesOthers: Bool {
    switch request.mode {
    case .partitions(_, let removesOthers): removesOthers
    case .table: list.isWhole
    case .migration, .append: false
    }
  }

  /// Whether the restore must fail rather than remove a row that the copy lacks.
  private func keepsLiveRows(under copy: PartitionCopy) -> Bool {
    switch request.mode {
    case .migration: true
    case .table: !copy.isComplete
    case .partitions, .append: false
    }
  }

  /// Removes the rows that the restore replaces, except the partitions at the paths of copies: these may be unchanged.
  /// - Returns: the rows that each copy replaces; nil if they do not matter.
  private func removeRows(for copies: [PartitionCopy], _ write: inout PartitionWrite) throws -> ReplacedRows? {
    if case .append = request.mode { return nil }
    let paths = Set(copies.map(\.path))
    if removesOthers {
      write.removeRows(in: view.partitions.map(\.path).filter { !hasSamePaths || !paths.contains($0) })
      guard hasSamePaths else { return nil }
    }
    if hasSamePaths { return ReplacedRows(partitionsAt: paths, of: view) }
    let replaced = try ReplacedRows(belongingTo: paths, of: list, in: view, table.database)
    try replaced.remove(from: view, &write)
    return replaced
  }

  private func isUnchanged(_ old: [ReplacedRows.Part], _ rows: [Vector]) throws -> Bool {
    guard case .partitions(isForced: false, _) = request.mode, hasSamePaths else { return false }
    do {
      for part in old {
        for (file, columns) in view.partitions[part.partition].storedFiles { try file.verify(columns) }
      }
    } catch  where ErrorCause.of(error) == .corruption { return false }
    return try liveColumns(old).elementsEqual(rows) { try $0.count == $1.count && $0.storedBytes() == $1.storedBytes() }
  }

  private func liveColumns(_ parts: [ReplacedRows.Part]) throws -> [Vector] {
    try table.require(.read)
    return try DatabaseTable.joined(try parts.map { try $0.snapshot(in: view) }, view.shape).columns
  }

  private func requireNoLoss(of old: [ReplacedRows.Part], in rows: [Vector], _ copy: PartitionCopy) throws {
    let count = try ReplacedRows.count(of: try liveColumns(old), missingIn: rows)
    guard count > 0 else { return }
    throw KernelError(
      .value, "the table \(request.newName) has \(Self.rows(count)) that \(Self.describe(copy)) lacks",
      hint: "restore into another table, or replace the partition with `restore`")
  }

  // MARK: Copied rows

  /// Reads a copy as columns of the table.
  /// - Returns: also the number of leading columns to store. A table that still accepts rows without its newest columns
  ///   goes on doing so.
  private func columns(of copy: PartitionCopy) throws -> (rows: [Vector], width: Int) {
    let rows = try backup.rows(of: list.name, in: copy)
    var copied = copy.columns
    // A list of the earlier format has only the columns of its newest copy.
    if !copy.hasIdentities, copied.map(\.name) != rows.names {
      copied = try TableDefinition(shape: rows, partitionColumns: []).columns
    }
    guard copied.count == rows.columns.count else {
      throw KernelError(.io, "\(Self.describe(copy)) is damaged: it has not \(copied.count) columns")
    }
    let definition = view.definition
    let match = ColumnMatch(copied, to: definition.columns, positions: positions(for: copy))
    let olderCount = definition.acceptsOlderRows ? definition.olderCount : nil
    let width = max(olderCount ?? definition.columns.count, (match.targets.compactMap { $0 }.max() ?? 0) + 1)
    return (try match.columns(of: rows, for: definition).enumerated().map { try definition.columns[$0].own($1) }, width)
  }

  private func positions(for copy: PartitionCopy) -> ColumnMatch.Positions {
    if request.isIntoOutputTable { return .ofAnyTable }
    guard !copy.hasIdentities else { return .never }
    let isSource = list.origin.directory == table.database.directory && list.origin.tables[list.name] == table.number
    return .ofRenamedColumns(mayReuseNames: isSource)
  }

  /// - Throws: `.value` unless the table then has each of the rows.
  private func append(_ rows: [Vector], width: Int, of copy: PartitionCopy, _ write: inout PartitionWrite) throws {
    // No column tells the partitions of a SEQ database.
    let isSequence = hasSamePaths && view.definition.partitionColumns.isEmpty && !copy.path.isEmpty
    let routed =
      isSequence
      ? RoutedRows(pieces: [([copy.path], Array(0..<copy.rowCount))], rowCount: copy.rowCount) : try table.route(rows)
    guard routed.rowCount == copy.rowCount else {
      throw KernelError(
        .value,
        "\(table.database.directory) has no partition for \(Self.rows(copy.rowCount - routed.rowCount)) of "
          + Self.describe(copy), hint: "add the partitions, or restore into a new database")
    }
    if hasSamePaths, routed.pieces.contains(where: { $0.labels.joined(separator: "/") != copy.path }) {
      throw KernelError(
        .value, "\(Self.describe(copy)) has rows of other partitions", hint: "read it with `loadBackup`")
    }
    let before = routed.pieces.reduce(0) { $0 + write.rowCount(of: $1.labels) }
    try write.append(rows, routed, given: width, merges: false)
    let merged = before + copy.rowCount - routed.pieces.reduce(0) { $0 + write.rowCount(of: $1.labels) }
    guard merged == 0 else {
      let key = view.definition.sortColumns.joined(separator: ", ")
      throw KernelError(
        .value,
        "\(Self.rows(merged)) of \(Self.describe(copy)) would be merged with others, because the table "
          + "\(request.newName) keeps one row for each key (\(key))",
        hint: "restore into a table that keeps duplicates")
    }
  }

  private static func describe(_ copy: PartitionCopy) -> String {
    copy.path.isEmpty ? "the backup" : "the backup of the partition /\(copy.path)"
  }

  private static func rows(_ count: Int) -> String { count == 1 ? "1 row" : "\(count) rows" }
}
