import WeirHost
import WeirTables

extension Database {
  /// Deletes the remains of incomplete writes: files that no manifest lists, and empty directories. Other files stay,
  /// because a local database may share its directory with them.
  /// - Precondition: this process has not written to the database: no manifest would list the files of a running write.
  func sweep() throws {
    try renewSpare()
    let numbers = Set(current.tables.values)
    var known: Set<String> = []
    var directories: Set<String> = []
    var unreadable: Set<String> = []
    for number in numbers.sorted() {
      let version: DatabaseTableVersion
      do { version = try readVersion(of: number) } catch let error as KernelError where error.isOfUnreadableFile {
        // The table keeps all its files, and reports the error when it is opened.
        unreadable.insert(Database.folder(of: number))
        known.formUnion(try Database.logs(of: number, in: path, on: disk))
        continue
      }
      // After a crash, the spare copy may name files that are about to be removed.
      try onDisk { try SpareManifest(of: manifestPath(of: number), on: disk).renew() }
      if let log = logPath(of: number, in: version) { known.formUnion([log] + version.superseded.map(\.path)) }
      for partition in version.partitions.all {
        let files = partition.files.filter { $0.stored.held == nil }
        guard !files.isEmpty else { continue }
        for file in files { known.insert(file.path) }
        var directory = path
        for name in partition.labels + [Database.folder(of: number)] {
          directory = FilePath.join(directory, name)
          directories.insert(directory)
        }
      }
    }
    let pending = current.pending.keys.filter { !unreadable.contains(Database.folder(of: $0)) }.sorted()
    if !pending.isEmpty { settle(pending) { try readVersion(of: $0) } }
    try Sweep(disk: disk, tables: numbers, database: self, usedDirectories: directories) {
      known.contains($0) || !unreadable.isEmpty && unreadable.contains(FilePath.name(of: FilePath.parent(of: $0)))
    }.run(in: path)
  }

  /// Moves the pending versions of tables into their own manifests.
  /// - Precondition: nobody publishes these tables meanwhile.
  func settle(_ tables: [Int], version: (Int) throws -> DatabaseTableVersion) {
    do {
      try onDisk { try prepareForWriting() }
      for table in tables where name(of: table) != nil {
        // A version with a log is later than the pending one, and has its manifest.
        let newest: DatabaseTableVersion = try version(table)
        if newest.logBase == nil { try newest.write(to: manifestPath(of: table), on: disk) }
      }
      try commit { state in for table in tables { state.pending[table] = nil } }
    } catch {
      // The versions are committed, and readers find them where they are. The sweep of the next process tries again.
    }
  }

  /// Removes the manifests of a database that is gone, and the directories that its files have left.
  static func removeEmptyDirectories(in path: String, on disk: any Disk) throws {
    try Sweep(disk: disk, tables: []) { _ in true }.run(in: path)
  }

  /// Completes the drop of a database. Column files are deleted when their readers end.
  static func finishDrop(in path: String, on disk: any Disk) throws {
    try removeEmptyDirectories(in: path, on: disk)
    try onDisk {
      // The mark goes last: manifests of tables without it are those of a database that lost its own.
      try disk.syncDirectory(path)
      try disk.remove(FilePath.join(path, droppedName))
    }
  }

  /// Drops a database that cannot be opened.
  static func removeFiles(in path: String, on disk: any Disk) throws {
    let (manifest, dropped) = (FilePath.join(path, manifestName), FilePath.join(path, droppedName))
    try onDisk { try disk.exists(manifest) ? disk.rename(manifest, to: dropped) : disk.write([], to: dropped) }
    try disk.syncCommit(in: path)
    try Sweep(disk: disk, tables: []) { _ in false }.run(in: path)
    try finishDrop(in: path, on: disk)
  }

  /// Removes the files of a table that cannot be opened, and that the database no longer names.
  static func removeFiles(of table: Int, in path: String, on disk: any Disk) throws {
    func removeFolders(below directory: String) throws {
      try disk.removeTree(FilePath.join(directory, folder(of: table)))
      for inner in try disk.paths(in: directory, of: .directory) where !FilePath.name(of: inner).contains(".") {
        // A local database may share its directory with links and other databases.
        guard try disk.linkTarget(of: inner) == nil, try disk.paths(in: inner, of: .file).isEmpty else { continue }
        try removeFolders(below: inner)
      }
    }
    try removeFolders(below: path)
    try removeManifest(of: table, in: path, on: disk)
  }

  static func removeManifest(of table: Int, in path: String, on disk: any Disk) throws {
    let manifest: String = manifestPath(of: table, in: path)
    for file in try [manifest + SpareManifest.suffix, manifest] + logs(of: table, in: path, on: disk) {
      try disk.removeTree(file)
    }
  }

  static func logs(of table: Int, in path: String, on disk: any Disk) throws -> [String] {
    try onDisk { try disk.list(path) }.filter { TableLog.table(ofFile: $0) == table }.map { FilePath.join(path, $0) }
  }

  /// The name of the database in a folder of `dfs`, for one whose manifest cannot tell it.
  package static func name(ofFolder path: String) -> String {
    DatabasePlace.scheme + PathWord.decoded(FilePath.name(of: path))
  }

  /// Whether the manifest of a database is there.
  /// - Throws: `.io` when manifests of tables are there without it.
  static func hasManifest(in path: String, on disk: any Disk) throws -> Bool {
    try onDisk {
      let manifest = FilePath.join(path, manifestName)
      if try disk.exists(manifest) { return true }
      guard try disk.status(of: path)?.kind == .directory, try !disk.exists(FilePath.join(path, droppedName)) else {
        return false
      }
      guard try disk.list(path).contains(where: Sweep.isManifestOfTable) else { return false }
      // Another process may just have finished a new database, or have begun to make one after a drop.
      if try disk.exists(FilePath.join(path, droppedName)) { return false }
      if try disk.exists(manifest) { return true }
      throw KernelError(
        .io,
        "the file '\(manifest)' is missing, but tables of the database are there: restore it from a copy",
        hint: "`weir recover` rescues the tables, and `dropDatabase` removes them", cause: .corruption)
    }
  }

  /// The highest table number with files in a directory, 0 for none. New tables get higher numbers, because old files
  /// may still have readers.
  static func highestTable(in path: String, on disk: any Disk) throws -> Int {
    EmptyDirectories.claim(path)
    defer { EmptyDirectories.release(path) }
    return try onDisk { try Sweep(disk: disk, tables: []) { _ in true }.highestTable(path) }
  }
}

/// Walks through the directories of a database. They are known by their names: those of tables end in `.table`, those
/// of partitions have no point.
private struct Sweep {
  let disk: any Disk
  /// Those that there are.
  let tables: Set<Int>
  /// The database whose manifests decide what stays. They are made durable before a file is removed.
  var database: Database?
  /// The directories on the paths of the files that manifests list.
  var usedDirectories: Set<String> = []
  /// Whether a column's file stays.
  let keeps: (String) -> Bool

  /// Sweeps the directory of a database. Readers of dropped files remove no directory meanwhile.
  func run(in path: String) throws {
    EmptyDirectories.claim(path)
    defer { EmptyDirectories.release(path) }
    _ = try onDisk { try run(path, isTop: true) }
  }

  /// - Returns: whether the directory is empty now.
  private func run(_ directory: String, isTop: Bool) throws(HostError) -> Bool {
    var isEmpty = true
    for name in try disk.list(directory) {
      let path = FilePath.join(directory, name)
      if isTop, hasNoLeftovers(path) {
        isEmpty = false
        continue
      }
      switch try disk.entryKind(of: path) {
      case .directory where Sweep.number(name, before: ".table") != nil:
        if try removeFiles(path) { try disk.removeDirectory(path) } else { isEmpty = false }
      case .directory where !name.contains("."):
        var isOurs = isTop ? try holdsTables(path) : true
        if isTop, isOurs, try mayBeOfUser(path) { isOurs = false }
        let isLeft = isOurs ? try run(path, isTop: false) : false
        if isLeft { try disk.removeDirectory(path) } else { isEmpty = false }
      case .file where isTop && isLeftover(path): try remove(path)
      default: isEmpty = false
      }
    }
    return isEmpty
  }

  /// Whether a directory has only files that manifests list, as nearly all have. That takes one listing of each
  /// directory in it, and no look at a file.
  private func hasNoLeftovers(_ directory: String) -> Bool {
    guard usedDirectories.contains(directory) else { return false }
    do {
      return try disk.list(directory).allSatisfy { name in
        let path = FilePath.join(directory, name)
        return keeps(path) || hasNoLeftovers(path)
      }
    } catch {
      // The sweep finds out what is there instead, and reports its own errors.
      return false
    }
  }

  /// Whether a directory belongs to a partition: it contains only directories of partitions and tables, and no files of
  /// users.
  private func holdsTables(_ directory: String) throws(HostError) -> Bool {
    for name in try disk.list(directory) {
      let path = FilePath.join(directory, name)
      guard try disk.status(of: path)?.kind == .directory else { return false }
      if Sweep.number(name, before: ".table") != nil { continue }
      guard !name.contains("."), try holdsTables(path) else { return false }
    }
    return true
  }

  /// Whether a directory without tables lies in an open local database, where a script may just have made it.
  private func mayBeOfUser(_ directory: String) throws(HostError) -> Bool {
    guard database?.isInHome == false else { return false }
    return try highestTable(directory, isTop: false) == 0
  }

  private func removeFiles(_ directory: String) throws(HostError) -> Bool {
    var isEmpty = true
    for name in try disk.list(directory) {
      let path = FilePath.join(directory, name)
      if keeps(path) || !name.hasPrefix("c") { isEmpty = false } else { try remove(path) }
    }
    return isEmpty
  }

  private func remove(_ path: String) throws(HostError) {
    try database?.prepareForWriting()
    try disk.remove(path)
  }

  /// Whether a file is the manifest of a dropped table, one that was being written, the spare copy of either, or a log
  /// that no manifest names.
  private func isLeftover(_ path: String) -> Bool {
    let file: String = FilePath.name(of: path)
    if let table = TableLog.table(ofFile: file) { return !tables.contains(table) || !keeps(path) }
    let isDraft: Bool = file.hasSuffix(".tmp")
    let complete: Substring = file.dropLast(isDraft ? ".tmp".count : 0)
    let isSpare: Bool = complete.hasSuffix(SpareManifest.suffix)
    let name: String = String(complete.dropLast(isSpare ? SpareManifest.suffix.count : 0))
    if let number = Sweep.number(name, before: ".manifest") { return isDraft || !tables.contains(number) }
    return [Database.manifestName, Database.droppedName].contains(name) && (isDraft || isSpare && database == nil)
  }

  func highestTable(_ directory: String, isTop: Bool = true) throws(HostError) -> Int {
    var highest = 0
    for name in try disk.list(directory) {
      highest = max(highest, Sweep.number(name, before: ".table") ?? Sweep.number(name, before: ".manifest") ?? 0)
      let path = FilePath.join(directory, name)
      if !name.contains("."), try disk.status(of: path)?.kind == .directory, isTop ? try holdsTables(path) : true {
        highest = max(highest, try highestTable(path, isTop: false))
      }
    }
    return highest
  }

  static func isManifestOfTable(_ name: String) -> Bool { number(name, before: ".manifest") != nil }

  private static func number(_ name: String, before suffix: String) -> Int? {
    name.hasSuffix(suffix) ? Int(name.dropLast(suffix.count)) : nil
  }
}
