import WeirHost
import WeirLog

/// Checks the checksums of a home or a copy, and collects the damage. Files that no manifest lists, as a crash leaves
/// them, are no damage. Modules above this one check their own files through `attempt`.
package final class HomeCheck {
  package let directory: String
  package let disk: any Disk
  package private(set) var failures: [String] = []
  package private(set) var fileCount = 0
  package private(set) var byteCount = 0
  /// The files that an earlier backup has checked. Of column files and segments among them, no byte is read.
  package internal(set) var checkedFiles: Set<String> = []

  /// A server may replace a file while it is read. Damage gives an error each time.
  private static let attemptsMax = 3

  package init(_ directory: String, on disk: any Disk) {
    self.directory = directory
    self.disk = disk
  }

  /// Runs one check, and records its error.
  /// - Throws: `.interrupted`
  package func attempt(_ check: () throws -> Void) throws {
    for attempt in 1...Self.attemptsMax {
      do { return try check() } catch {
        try Interruption.check()
        if attempt == Self.attemptsMax, !failures.contains("\(error)") { failures.append("\(error)") }
      }
    }
  }

  /// Checks a folder that is a home of its own, and records its failures.
  package func checkPart(_ folder: String, _ body: (HomeCheck) throws -> Void) throws {
    let part = HomeCheck(folder, on: disk)
    part.checkedFiles = checkedFiles
    try attempt { try body(part) }
    failures += part.failures.filter { !failures.contains($0) }
  }

  /// Checks the list of a copy, `dfs://` databases, and all manifests, logs and column files.
  /// - Parameter other: checks any other file.
  /// - Throws: `.io` when the directory cannot be read.
  package func checkFiles(other: (String) throws -> Void) throws {
    try checkCopy()
    try PresentFiles(on: disk).walk(directory) { relative, file in
      guard !HomeBackup.isSkipped(relative, isDirectory: file == nil) else { return false }
      let path = FilePath.join(directory, relative)
      guard let file else {
        if !path.hasSuffix(".table") { try checkDatabase(in: path) }
        return true
      }
      fileCount += 1
      byteCount += file.size
      try attempt {
        do { try check(path, relative, other) } catch { if try disk.exists(path) { throw error } }
      }
      return true
    }
  }

  private func check(_ path: String, _ relative: String, _ other: (String) throws -> Void) throws {
    let isDraft = path.hasSuffix(".tmp") || path.hasSuffix(".new")
    guard !isDraft, !path.hasSuffix(".segment"), !FilePath.parent(of: path).hasSuffix(".table") else { return }
    if let kind = try Self.kind(named: relative) ?? FramedFile.kind(of: path, on: disk) {
      try FramedFile.verify(path, as: kind, on: disk)
    } else if path.hasSuffix(".col") {
      if try ColumnFile.isComplete(path, on: disk) { try ColumnFile.verify(path, on: disk, identity: nil) }
    } else {
      try other(path)
    }
    if relative.hasPrefix("persistence/"), path.hasSuffix("/index.log") {
      try checkStreamTable(in: FilePath.parent(of: path))
    }
  }

  /// The kind that a file must have by its place, even if its first bytes are damaged.
  private static func kind(named path: String) -> FramedFile.Kind? {
    let names = path.split(separator: "/")
    guard let name = names.last, let folder = names.first else { return nil }
    if path == "catalogs" || path == "accounts" { return .manifest }
    guard names.count > 2, folder == "wide" || folder == "persistence" || folder == "raft" else { return nil }
    if folder == "raft", name == "snapshot" { return .manifest }
    if name == "schema" || name == "table" { return .manifest }
    return name != "index.log" && (name.hasSuffix(".log") || name.hasSuffix(".rows")) ? .log : nil
  }

  /// Checks that a persisted stream table has its schema and all data files.
  private func checkStreamTable(in folder: String) throws {
    guard try !disk.exists(FilePath.join(folder, "schema.dropped")) else { return }
    let schema = FilePath.join(folder, "schema")
    guard try disk.exists(schema) else { throw KernelError(.io, "the file '\(schema)' is missing") }
    try SegmentedLog.requireFiles(in: folder, on: disk)
  }

  // MARK: Databases

  private func checkDatabase(in path: String) throws {
    var tables: [Int] = []
    try attempt { tables = try state(in: path)?.tables.values.sorted() ?? [] }
    for table in tables {
      var files: [String: ColumnFile.Identity] = [:]
      try attempt { files = try columnFiles(of: table, in: path) }
      for (file, identity) in files.sorted(by: { $0.key < $1.key }) where !checkedFiles.contains(file) {
        try attempt {
          do { try ColumnFile.verify(file, on: disk, identity: identity) } catch {
            // A writer may have merged the file into another one since.
            if try columnFiles(of: table, in: path)[file] != nil { throw error }
          }
        }
      }
    }
  }

  private func state(in path: String) throws -> DatabaseState? {
    guard try Database.hasManifest(in: path, on: disk) else { return nil }
    return try DatabaseState(reading: FilePath.join(path, Database.manifestName), on: disk)
  }

  private func columnFiles(of table: Int, in path: String) throws -> [String: ColumnFile.Identity] {
    guard let state = try state(in: path), state.tables.values.contains(table) else { return [:] }
    let version = try DatabaseTableVersion(of: table, state, in: path, on: disk)
    return Dictionary(version.files.map { ($0.path, $0.identity) }) { first, _ in first }
  }

  // MARK: Copies

  /// Compares a copy with its list, which also finds missing files and covers those without checksums of their own.
  private func checkCopy() throws {
    let folder = BackupFolder(directory, on: disk)
    guard try folder.exists() else { return }
    try folder.prepareForUse(isReadOnly: true)
    var entries: [BackupFolder.Entry] = []
    try attempt {
      if let listed = try folder.entries() { return entries = listed }
      guard try disk.list(directory).allSatisfy({ [BackupFolder.ownName, "lock", "lost+found"].contains($0) }) else {
        return
      }
      throw KernelError(.io, "no backup into '\(directory)' was completed")
    }
    for entry in entries { try attempt { try check(entry) } }
  }

  private func check(_ entry: BackupFolder.Entry) throws {
    let path = FilePath.join(directory, entry.path)
    guard try disk.exists(path) else { throw KernelError(.io, "'\(path)' is missing") }
    guard !entry.isDirectory else { return }
    let file = try disk.map(path)
    file.watch()
    try withExtendedLifetime(file) {
      guard file.bytes.count != entry.size || Checksum.of(file.bytes) != entry.checksum else { return }
      throw KernelError(.io, "the file '\(path)' is damaged: it differs from the file that the backup wrote")
    }
  }
}
