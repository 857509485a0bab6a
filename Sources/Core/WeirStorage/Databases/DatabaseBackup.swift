import WeirHost
import WeirLog
import WeirTables

/// Copies of a database's tables in a directory of its own: one file for each partition, and a list of them for each
/// table. A copy holds the rows as they were read; it does not depend on the files of the database.
package struct DatabaseBackup {
  static let databaseName = "database.backup"
  /// The file that says how the copies of a directory are made.
  static let methodName = "method.backup"
  private static let listEnding = ".table"
  private static let markerEnding = ".unfinished"

  /// How copies are made. It is the same for all copies in a directory.
  enum Method: String {
    /// Of whole partitions, by the path of their database.
    case dbPath
    /// Of the rows of a query.
    case sqlObj
  }

  /// The path of the database that the copies are of.
  package let directory: String
  /// With the copies of all databases.
  let root: String
  let folder: String
  let disk: any Disk
  /// Told how many partitions of a table a backup or a restore has done.
  package var progress: (_ table: String, _ done: Int, _ total: Int) -> Void = { _, _, _ in }

  package init(_ folder: String, of directory: String, on disk: any Disk) {
    self.directory = directory
    root = folder
    self.folder = FilePath.join(folder, PathWord.encoded(directory))
    self.disk = disk
  }

  /// The databases with copies in a directory, in alphabetical order.
  /// - Throws: `.name` when there is none, `.io` when the first backup of a database did not finish.
  package static func directories(in folder: String, on disk: any Disk) throws -> [String] {
    let directories = try names(in: folder, on: disk).compactMap { name -> String? in
      let own = FilePath.join(folder, name)
      let files = try names(in: own, on: disk)
      if files.contains(databaseName) {
        return try DatabaseState(reading: FilePath.join(own, databaseName), on: disk).directory
      }
      guard files.contains(where: { $0.hasSuffix(markerEnding) || $0.hasSuffix(".rows") }) else { return nil }
      throw KernelError(.io, "the backup in '\(own)' is unfinished", hint: "run the backup again")
    }
    guard !directories.isEmpty else { throw KernelError(.name, "There is no backup in '\(folder)'.") }
    return directories.sorted()
  }

  /// The entries of a directory; none if it is missing or a file.
  static func names(in folder: String, on disk: any Disk) throws -> [String] {
    try onDisk { try disk.status(of: folder)?.kind == .directory ? try disk.list(folder) : [] }
  }

  // MARK: Files

  var statePath: String { FilePath.join(folder, DatabaseBackup.databaseName) }
  func listPath(_ table: String) -> String { path(table, DatabaseBackup.listEnding) }
  func rowsPath(_ table: String, _ file: Int) -> String { path(table, ".\(file).rows") }
  /// The file that exists while the backup as a whole lacks the table, or has it from another time than the others.
  func markerPath(_ table: String) -> String { path(table, DatabaseBackup.markerEnding) }

  private func path(_ table: String, _ ending: String) -> String {
    FilePath.join(folder, PathWord.encoded(table) + ending)
  }

  /// The database at its latest backup.
  func state() throws -> DatabaseState { try DatabaseState(reading: statePath, on: disk) }

  /// The files that belong to tables, by the encoded name of the table.
  func tableFiles() throws -> [String: [String]] {
    let endings = [DatabaseBackup.listEnding, DatabaseBackup.markerEnding, ".rows", ".stamps"]
    var files: [String: [String]] = [:]
    for name in try DatabaseBackup.names(in: folder, on: disk)
    where endings.contains(where: { name.hasSuffix($0) || name.hasSuffix($0 + ".tmp") }) {
      files[String(name.prefix { $0 != "." }), default: []].append(name)
    }
    return files
  }

  /// How the copies of the directory were made; nil where there are none.
  func method() throws -> String? {
    let path = FilePath.join(root, DatabaseBackup.methodName)
    return try onDisk { try disk.exists(path) ? String(decoding: try disk.contents(of: path), as: UTF8.self) : nil }
  }

  /// Whether the copies hold rows of queries, and not whole partitions.
  package func isOfQueries() throws -> Bool { try method() == Method.sqlObj.rawValue }

  // MARK: Lists

  /// - Throws: `.name` when the directory has no backup of the database, `.io` when its state is missing or damaged.
  package func requireExistence() throws {
    if try onDisk({ try disk.exists(statePath) }) {
      _ = try state()
      return
    }
    guard try tableFiles().isEmpty else {
      throw KernelError(.io, "the backup of \(directory) in '\(root)' is unfinished", hint: "run the backup again")
    }
    throw KernelError(.name, "There is no backup of \(directory) in '\(root)'.")
  }

  /// The tables with copies, in alphabetical order.
  /// - Throws: `.name` when there is no backup of the database, `.io` when it is unfinished.
  package func tableNames() throws -> [String] {
    try requireExistence()
    let files = try tableFiles()
    var unfinished = files.keys.filter { table in
      let own = files[table, default: []]
      return own.contains(table + DatabaseBackup.markerEnding) || !own.contains(table + DatabaseBackup.listEnding)
    }
    // Release 0.4.0 wrote the state of the database before the first table.
    if files.isEmpty { unfinished = Array(try state().tables.keys) }
    if let table = unfinished.min() {
      throw KernelError(
        .io, "the backup of the table \(table) of \(directory) in '\(root)' is unfinished",
        hint: "run the backup again, or name one of the other tables")
    }
    return try files.keys.map {
      try BackupList.tableName(in: FilePath.join(folder, $0 + DatabaseBackup.listEnding), on: disk)
    }.sorted()
  }

  func list(_ table: String) throws -> BackupList? {
    guard try onDisk({ try disk.exists(listPath(table)) }) else { return nil }
    return try BackupList(of: table, in: self)
  }

  func required(_ table: String) throws -> BackupList {
    guard let list = try list(table) else {
      throw KernelError(.name, "There is no backup of the table \(table) of \(directory).")
    }
    return list
  }

  /// The copied partitions of a table, in the order of their paths.
  /// - Throws: `.name` when the table has no copy.
  package func partitions(of table: String) throws -> [PartitionCopy] { try required(table).copiesByPath }

  /// The columns of a table when it was copied.
  package func columns(of table: String) throws -> TableSnapshot { try required(table).definition.shape() }

  /// The rows of a copied partition.
  /// - Throws: `.io` when its file is missing or damaged.
  package func rows(of table: String, in copy: PartitionCopy) throws -> TableSnapshot {
    try AccessGate.require(.read, to: SecuredObject(.partitioned, database: directory, table: table))
    let path = rowsPath(table, copy.file)
    let bytes = try onDisk { try disk.contents(of: path) }
    guard bytes.count >= SavedValue.headerBytes else { throw FilePlace(path, 0).damaged("it is cut off") }
    let (header, body) = (Array(bytes.prefix(SavedValue.headerBytes)), Array(bytes.dropFirst(SavedValue.headerBytes)))
    guard try SavedValue.bodyBytes(header: header, in: path, at: 0) == body.count else {
      throw FilePlace(path, 0).damaged("it is cut off")
    }
    guard let rows = try SavedValue.decode(header: header, body: body, in: path, at: 0).table?.snapshot else {
      throw FilePlace(path, 0).damaged("it holds no table")
    }
    guard rows.rowCount == copy.rowCount else { throw FilePlace(path, 0).damaged("it has not \(copy.rowCount) rows") }
    return rows
  }
}
