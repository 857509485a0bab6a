import WeirHost
import WeirLog

/// Copies a home into a `BackupFolder`, from a snapshot of the disk. Writers of this process go on meanwhile.
/// The new copy replaces the earlier one only if it passes a `HomeCheck`.
///
///     let report = try HomeBackup.run(home, to: "/backups/weir")
package final class HomeBackup {
  package struct Report: Sendable, Equatable {
    package var files = 0
    package var bytes = 0
    /// The part that the earlier copy did not have.
    package var copiedFiles = 0
    package var copiedBytes = 0
  }

  package typealias Verifier = (HomeCheck) throws -> Void

  package struct Options {
    /// Whether unchanged files are compared with the earlier copy too, which repairs that copy.
    let rereads: Bool
    let verify: Verifier
    /// Called between two steps; its error stops the backup.
    let check: () throws -> Void
    /// Called before the copy if no session can write to the home.
    package var prepareFreeHome: () throws -> Void = {}

    /// - Parameter notify: gets the `HomeCheck.notices` of the new copy.
    package init(
      rereads: Bool = false, verify: Verifier? = nil, notify: @escaping ([String]) -> Void = { _ in },
      check: @escaping () throws -> Void = { try Interruption.check() }
    ) {
      self.rereads = rereads
      self.verify = { (found: HomeCheck) in
        if let verify { try verify(found) } else { try found.checkFiles { _ in } }
        notify(found.notices)
      }
      self.check = check
    }
  }

  /// The notice for a target that looks like a URL; nil for any other.
  package static func notice(forTarget folder: String) -> String? {
    let scheme: Substring = folder.prefix { $0.isLetter || $0.isNumber }
    guard !scheme.isEmpty, folder.dropFirst(scheme.count).hasPrefix("://") else { return nil }
    return "'\(folder)' is a local directory; nothing is sent to \(scheme.lowercased() == "s3" ? "S3" : "a server")"
  }

  private let home: String
  private let folder: BackupFolder
  private let disk: any Disk
  private let check: () throws -> Void
  private let earlier: [String: BackupFolder.Entry]
  private var entries: [BackupFolder.Entry] = []
  private var report = Report()
  private var stagedDirectories: Set<String> = []
  /// The relative paths of the files and directories in the staging folder.
  private var stagedPaths: Set<String> = []
  /// The files that have been taken from the earlier copy unread.
  private var unreadFiles: Set<String> = []
  private var unsynced: [String] = []
  private var unsyncedBytes = 0
  private let chunk = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)
  private let oldChunk = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)

  private static let chunkBytes = 1 << 20
  /// A writer's own sync waits for the unwritten bytes of other files on some file systems, so they stay few.
  private static let unsyncedBytesMax = 8 << 20
  private static let unsyncedFilesMax = 128
  private static let attemptsMax = 3
  /// The folders that only the holder of the home's lock changes.
  private static let lockedFolders = ["dfs", "series", "wide"]

  private init(_ home: String, _ folder: BackupFolder, _ options: Options) {
    self.home = home
    self.folder = folder
    check = options.check
    disk = folder.disk
    // Without a readable list, all files are compared by their contents.
    let listed = options.rereads ? [] : (try? folder.entries()) ?? []
    earlier = Dictionary(listed.map { ($0.path, $0) }) { first, _ in first }
  }

  deinit {
    chunk.deallocate()
    oldChunk.deallocate()
  }

  /// - Throws: `.value` for a folder that cannot take the copy, `.io`. The folder then has its earlier copy.
  package static func run(_ home: DatabaseHome, to target: String, _ options: Options = Options()) throws -> Report {
    // Sessions queue here. The lock of the folder keeps other processes out.
    let claims = LockClaims(exclusive: [.directory(FilePath.join(home.directory, BackupFolder.ownName))])
    return try home.locks.hold(claims, .unlimited, in: target) { try runAlone(home, to: target, options) }
  }

  private static func runAlone(_ home: DatabaseHome, to target: String, _ options: Options) throws -> Report {
    try onDisk {
      let disk = home.disk
      guard try home.exists() else { throw KernelError(.io, "there is no home directory '\(home.directory)'") }
      let lock = try home.excludeOtherWriters()
      let source = try disk.canonical(home.directory)
      if lock != nil { try options.prepareFreeHome() }
      let folder = BackupFolder(try resolved(target, beside: source, on: disk), on: disk)
      return try withExtendedLifetime((lock, try folder.open(for: source))) {
        do { return try copy(source, to: folder, options) } catch {
          // The first error is the one to report. The next backup removes files that stay.
          try? folder.abandon()
          throw error
        }
      }
    }
  }

  /// Makes the target directory. A new or empty one becomes private to its owner.
  package static func resolved(_ target: String, beside home: String, on disk: any Disk) throws -> String {
    guard !target.isEmpty else { throw KernelError.value("the folder of a backup needs a name") }
    var existing = target
    while try !disk.exists(existing), FilePath.parent(of: existing) != existing {
      existing = FilePath.parent(of: existing)
    }
    func contains(_ outer: String, _ inner: String) -> Bool { (inner + "/").hasPrefix(FilePath.join(outer, "")) }
    let overlap = KernelError.value("the copy '\(target)' and the home '\(home)' must not lie within each other")
    guard !contains(home, try disk.canonical(existing)) else { throw overlap }
    try disk.makeDurableDirectories(target)
    let path = try disk.canonical(target)
    guard !contains(home, path), !contains(path, home) else { throw overlap }
    if try disk.list(path).allSatisfy({ $0 == "lost+found" }) { try disk.closeToOthers(path) }
    return path
  }

  private static func copy(_ home: String, to folder: BackupFolder, _ options: Options) throws -> Report {
    var changed = ""
    for _ in 0..<attemptsMax {
      let backup = HomeBackup(home, folder, options)
      let difference = try folder.disk.withSnapshot { files in
        let tree = HomeTree(base: files, disk: folder.disk)
        try backup.stage(tree)
        return try backup.firstForeignChange(in: tree)
      }
      guard let difference else {
        try backup.requireIntact(options.verify)
        try backup.sync()
        try folder.disk.sync(backup.stagedDirectories.sorted() + [folder.staging])
        try options.check()
        try folder.commit(backup.entries)
        return backup.report
      }
      changed = difference
      try folder.abandon()
      try folder.disk.makeDurableDirectories(folder.staging)
    }
    throw KernelError(
      .io, "another process keeps changing '\(FilePath.join(home, changed))', so there is no consistent copy",
      hint: "pause its writers")
  }

  /// - Throws: `.io` with the first damaged or missing files of the copy that a commit would make.
  private func requireIntact(_ verify: Verifier) throws {
    let found = HomeCheck(home, on: StagedCopy(of: home, in: folder, entries, staged: stagedPaths))
    found.checkedFiles = unreadFiles
    try verify(found)
    guard !found.failures.isEmpty else { return }
    let failures = found.failures.prefix(3).joined(separator: "; ")
    throw KernelError(
      .io, "the data directory is damaged, so the backup in '\(folder.directory)' is unchanged: \(failures)",
      hint: "`weir verify` lists all damage, and `weir recover` rescues the rest", cause: .corruption)
  }

  /// Whether a path is left out: locks, requests for backups, and the records of a home that is a copy itself.
  package static func isSkipped(_ path: String, isDirectory: Bool) -> Bool {
    if isDirectory { return path == BackupFolder.ownName || path == "lost+found" }
    return path == "lock" || path.hasSuffix("/lock") || path.hasSuffix(".lock") || isRecord(path)
  }

  /// Whether a file only serves backups: a request, or the path of an `OutsideFolder`.
  static func isRecord(_ path: String) -> Bool {
    path.hasPrefix(BackupRequest.prefix) || OutsideFolder.allCases.contains { path.hasPrefix($0.recordName) }
  }

  // MARK: Copying

  private func stage(_ tree: any FileTree) throws {
    try tree.walk(home) { path, file in
      guard !Self.isSkipped(path, isDirectory: file == nil) else { return false }
      try check()
      guard let file else {
        entries.append(BackupFolder.Entry(path: path))
        if try disk.entryKind(of: FilePath.join(folder.directory, path)) != .directory { try stage(directory: path) }
        return true
      }
      let checksum = try checksumIfUnchanged(file, path) ?? stage(file, path)
      entries.append(BackupFolder.Entry(path: path, size: file.size, modified: file.modified, checksum: checksum))
      report.files += 1
      report.bytes += file.size
      return true
    }
  }

  private func stage(directory path: String) throws {
    let staged = FilePath.join(folder.staging, path)
    guard path != ".", stagedDirectories.insert(staged).inserted else { return }
    try stage(directory: FilePath.parent(of: path))
    stagedPaths.insert(path)
    try disk.makeDirectory(staged)
  }

  /// - Returns: nil when the earlier copy lacks the file, or has other bytes.
  private func checksumIfUnchanged(_ file: TreeFile, _ path: String) throws -> UInt32? {
    let old = FilePath.join(folder.directory, path)
    guard let status = try disk.status(of: old), status.kind == .file, status.size == file.size else { return nil }
    // Logs are written through mapped memory, which leaves their time as it is. These files are written once.
    let isWrittenOnce = path.hasSuffix(".segment") || FilePath.parent(of: path).hasSuffix(".table")
    if isWrittenOnce, let known = earlier[path], known.size == file.size, known.modified == file.modified,
      file.modified != 0
    {
      unreadFiles.insert(FilePath.join(home, path))
      return known.checksum
    }
    let copy = try disk.open(old, .read)
    return try read(file) { bytes, offset in
      let count = try copy.read(into: UnsafeMutableRawBufferPointer(rebasing: oldChunk[..<bytes.count]), at: offset)
      return bytes.hasSameBytes(as: UnsafeRawBufferPointer(rebasing: oldChunk[..<count]))
    }
  }

  /// - Returns: the checksum.
  private func stage(_ file: TreeFile, _ path: String) throws -> UInt32 {
    try stage(directory: FilePath.parent(of: path))
    stagedPaths.insert(path)
    // A copy has every table and the keys of all accounts.
    let copy = try disk.open(FilePath.join(folder.staging, path), .ownerOnly)
    let checksum = try read(file) { bytes, offset in
      try copy.write(bytes, at: offset)
      unsyncedBytes += bytes.count
      if unsyncedBytes >= Self.unsyncedBytesMax {
        try copy.sync()
        try sync()
      }
      return true
    }
    unsynced.append(copy.path)
    if unsynced.count >= Self.unsyncedFilesMax { try sync() }
    report.copiedFiles += 1
    report.copiedBytes += file.size
    return checksum ?? 0
  }

  private func sync() throws {
    try disk.sync(unsynced)
    unsynced = []
    unsyncedBytes = 0
  }

  /// Passes the chunks of a file to `body`, with their offsets.
  /// - Returns: the checksum of the file; nil when `body` has returned false.
  private func read(_ file: TreeFile, _ body: (UnsafeRawBufferPointer, Int) throws -> Bool) throws -> UInt32? {
    var checksum: UInt32 = 0
    for offset in stride(from: 0, to: file.size, by: Self.chunkBytes) {
      try check()
      let bytes = UnsafeMutableRawBufferPointer(rebasing: chunk[..<min(Self.chunkBytes, file.size - offset)])
      try file.read(bytes, offset)
      guard try body(UnsafeRawBufferPointer(bytes), offset) else { return nil }
      checksum = Checksum.of(UnsafeRawBufferPointer(bytes), start: checksum)
    }
    return checksum
  }

  // MARK: Other processes

  /// Search clusters and persisted stream tables have locks of their own, so other processes may write them, which no
  /// snapshot hides. Their files are read again: if none has changed, all had these contents at one instant.
  /// - Returns: the path of a file that differs.
  private func firstForeignChange(in tree: any FileTree) throws -> String? {
    func isLocked(_ path: String) -> Bool { Self.lockedFolders.contains(String(path.prefix { $0 != "/" })) }
    var expected = entries.filter { !isLocked($0.path) }[...]
    var changed: String?
    try tree.walk(home) { path, file in
      guard changed == nil, !Self.isSkipped(path, isDirectory: file == nil), !isLocked(path) else { return false }
      let (entry, checksum) = (expected.popFirst(), try file.flatMap { try read($0) { _, _ in true } })
      if entry?.path != path || entry?.checksum != checksum ?? 0 { changed = path }
      return true
    }
    return changed ?? expected.first?.path
  }
}
