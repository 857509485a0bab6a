import WeirHost
import WeirLog

/// The walk over a home that `weir verify`, backups and `weir recover` share. Each kind of store names its objects,
/// their checks and their rescues:
///
///     try check.attempt(of: "the table t") { try verify(folder) } rescue: { try $0.leaveOut(folder) }
///     check.cover(folder)
///
/// Files that no manifest lists, as a crash leaves them, are no damage.
package final class HomeCheck {
  package let directory: String
  package let disk: any Disk
  /// Set if the directory is a private copy, in which each failed check is followed by its rescue.
  package let rescue: HomeRescue?
  package private(set) var failures: [String] = []
  /// The changes of files that may be either edits or damage.
  package internal(set) var notices: [String] = []
  package private(set) var fileCount = 0
  package private(set) var byteCount = 0
  /// The files that an earlier backup has checked. Of column files and segments among them, no byte is read.
  package internal(set) var checkedFiles: Set<String> = []
  /// The files and folders that a store has checked.
  private var covered: Set<String> = []
  private var reasons: Set<String> = []

  /// A server may replace a file while it is read. Damage gives an error each time.
  private static let attemptsMax = 3

  package init(_ directory: String, on disk: any Disk, rescue: HomeRescue? = nil) {
    self.directory = directory
    self.disk = disk
    self.rescue = rescue
  }

  /// Runs one check, and records its error or runs its rescue.
  /// - Parameter owner: the object that is checked, such as "the table t of dfs://a".
  /// - Returns: whether the check has passed.
  /// - Throws: `.interrupted`, a lack of resources, and the errors of a rescue.
  @discardableResult
  package func attempt(
    of owner: @autoclosure () -> String? = nil, _ check: () throws -> Void,
    rescue repair: ((HomeRescue) throws -> Void)? = nil
  ) throws -> Bool {
    guard let reason = try failure(of: check) else { return true }
    if let rescue, let repair {
      rescue.begin(owner(), reason: reason)
      try repair(rescue)
    } else if reasons.insert(reason).inserted || owner() != nil {
      let text = (owner().map { $0 + ": " } ?? "") + reason
      if !failures.contains(text) { failures.append(text) }
    }
    return false
  }

  /// The text of the error of a check; nil if it passes.
  package func failure(of check: () throws -> Void) throws -> String? {
    var text = ""
    for _ in 0..<(rescue == nil ? Self.attemptsMax : 1) {
      do {
        try check()
        return nil
      } catch {
        try Interruption.check()
        let known = KernelError(converting: error)
        // A lack of resources says nothing about the file, so it is no damage and must not cost any rows.
        if known.kind == .memory || known.isShortage || [.diskFull, .systemLimit].contains(known.cause) { throw error }
        text = known.text
      }
    }
    return text
  }

  /// Leaves a file or folder out of the checks of the remaining files.
  package func cover(_ path: String) { covered.insert(path) }

  package func path(_ relative: String) -> String { FilePath.join(directory, relative) }

  /// Checks a folder that is a home of its own, and records its failures.
  package func checkPart(_ folder: String, _ body: (HomeCheck) throws -> Void) throws {
    let part = HomeCheck(folder, on: disk, rescue: rescue)
    part.checkedFiles = checkedFiles
    part.covered = covered
    try body(part)
    notices += part.notices
    failures += part.failures.filter { !failures.contains($0) }
    cover(folder)
  }

  /// Checks the list of a copy, the inventory, the stores of other modules, `dfs://` databases, MVCC tables, and then
  /// the checksums of the remaining files.
  /// - Parameter other: checks a file that is no manifest, log or column.
  /// - Throws: `.io` when the directory cannot be read.
  package func checkFiles(other: (String) throws -> Void, stores: () throws -> Void = {}) throws {
    try HomeRescue.requireFinished(directory, on: disk)
    try checkCopy()
    try checkInventory(of: directory)
    try stores()
    try DatabaseCheck(self, directory).run()
    try PresentFiles(on: disk).walk(directory) { relative, file in
      guard !HomeBackup.isSkipped(relative, isDirectory: file == nil) else { return false }
      let path = path(relative)
      let isCovered = covered.contains(path) || covered.contains(FilePath.parent(of: path))
      guard let file else {
        if isCovered || path.hasSuffix(".table") || FilePath.name(of: path) == Inventory.folderName {
          cover(path)
        } else {
          try DatabaseCheck(self, path).run()
          try checkVersionedTable(in: path)
        }
        return true
      }
      fileCount += 1
      byteCount += file.size
      guard !isCovered else { return true }
      try attempt {
        do { try check(path, other) } catch { if try disk.exists(path) { throw error } }
      } rescue: {
        try $0.leaveOut(path)
      }
      return true
    }
  }

  private func check(_ path: String, _ other: (String) throws -> Void) throws {
    guard !path.hasSuffix(".tmp"), !path.hasSuffix(".new"), !path.hasSuffix(".segment") else { return }
    if let kind = try FramedFile.kind(of: path, on: disk) {
      try FramedFile.verify(path, as: kind, on: disk)
    } else if path.hasSuffix(".col") {
      if try ColumnFile.isComplete(path, on: disk) { try ColumnFile.verify(path, on: disk, identity: nil) }
    } else {
      try other(path)
    }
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
