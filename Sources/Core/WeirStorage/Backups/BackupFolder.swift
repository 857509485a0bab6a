import WeirHost
import WeirLog

/// A folder with a copy of a home. It is a home itself, with these files in `.backup`:
///
/// | name | holds |
/// |---|---|
/// | `source` | the path of the home that is copied |
/// | `new/` | the new and changed files of a running backup |
/// | `commit` | the list of the next copy. With it the backup takes effect, and `new/` only has to be moved |
/// | `files` | the list of the present copy, until the folder is used as a home |
///
/// A kill before `commit` leaves the earlier copy. After it, the next process that uses the folder completes the move.
package struct BackupFolder {
  /// A file or directory of a copy.
  struct Entry: Equatable {
    let path: String
    /// -1 for a directory.
    var size = -1
    /// The time of the file in the source.
    var modified: Int64 = 0
    var checksum: UInt32 = 0

    var isDirectory: Bool { size < 0 }
  }

  let directory: String
  let disk: any Disk

  package static let ownName = ".backup"
  private static let kind: FormatMark = "weirbak1"

  package init(_ directory: String, on disk: any Disk) {
    self.directory = directory
    self.disk = disk
  }

  private func own(_ name: String) -> String { FilePath.join(directory, "\(Self.ownName)/\(name)") }

  var staging: String { own("new") }

  /// Whether a backup has begun in this folder.
  package func exists() throws -> Bool { try disk.exists(FilePath.join(directory, Self.ownName)) }

  /// Whether the last backup was interrupted while it moved its files.
  package func hasPendingCommit() throws -> Bool { try disk.exists(own("commit")) }

  /// Takes the lock of the folder. A backup whose command was killed gets a moment to stop.
  /// - Throws: `.io` when another process keeps it.
  func lock() throws -> any FileLock {
    var holder: Int?
    for _ in 0..<100 {
      switch try disk.lock(FilePath.join(directory, "lock")) {
      case .taken(let lock): return lock
      case .refused(let process): holder = process
      }
      try Interruption.check()
      disk.waitForOthers(milliseconds: 20)
    }
    throw KernelError(.io, "the backup in '\(directory)' is in use by the process \(holder.map(String.init) ?? "")")
  }

  // MARK: Writing

  /// Makes the folder ready for a backup of a home, and locks it.
  /// - Throws: `.value` for a folder with other contents, which a backup would remove.
  func open(for home: String) throws -> any FileLock {
    if try disk.exists(own("source")) {
      let source = String(decoding: try disk.contents(of: own("source")), as: UTF8.self)
      guard source.utf8.elementsEqual(home.utf8) else {
        throw KernelError(
          .value, "'\(directory)' has a backup of another home, '\(source)'", hint: "choose a new folder")
      }
    } else if try disk.list(directory).contains(where: { ![Self.ownName, "lock", "lost+found"].contains($0) }) {
      throw KernelError(.value, "'\(directory)' is not empty and has no backup", hint: "choose a new folder")
    }
    let lock = try lock()
    try complete()
    try disk.removeTree(staging)
    try disk.makeDurableDirectories(staging)
    if try !disk.exists(own("source")) { try disk.replace(own("source"), with: Array(home.utf8)) }
    return lock
  }

  /// Gives back the room of a backup that has failed before its commit.
  func abandon() throws {
    guard try !disk.exists(own("commit")) else { return }
    try disk.removeTree(staging)
    try disk.removeTree(own("commit.tmp"))
  }

  /// - Precondition: the files in `staging` are durable.
  func commit(_ entries: [Entry]) throws {
    var encoder = ByteEncoder()
    encoder.add(UInt64(entries.count))
    for entry in entries {
      encoder.add(entry.path)
      encoder.add(Int64(entry.size))
      encoder.add(entry.modified)
      encoder.add(entry.checksum)
    }
    try ManifestFile.replace(own("commit"), kind: Self.kind, with: encoder.bytes, on: disk)
    try complete()
  }

  /// Carries out a commit, if there is one. Each step may be repeated after a crash.
  /// - Precondition: the lock of the folder is held.
  func complete() throws {
    guard let entries = try entries(in: "commit") else { return }
    try disk.makeDurableDirectories(FilePath.join(directory, Self.ownName))
    try removeOthers(in: "", than: Dictionary(entries.map { ($0.path, $0.isDirectory) }) { first, _ in first })
    if try disk.exists(staging) { try move(staging, into: directory) }
    try disk.rename(own("commit"), to: own("files"))
    try disk.syncDirectory(FilePath.join(directory, Self.ownName))
    try disk.removeTree(staging)
  }

  /// - Parameter wanted: for each path whether it is a directory.
  private func removeOthers(in prefix: String, than wanted: [String: Bool]) throws {
    let parent = FilePath.join(directory, prefix)
    var hasRemoved = false
    for name in try disk.list(parent) where !prefix.isEmpty || ![Self.ownName, "lock", "lost+found"].contains(name) {
      let (path, relative) = (FilePath.join(parent, name), FilePath.join(prefix, name))
      let isDirectory = try disk.entryKind(of: path) == .directory
      if wanted[relative] != isDirectory {
        try disk.removeTree(path)
        hasRemoved = true
      } else if isDirectory {
        try removeOthers(in: relative, than: wanted)
      }
    }
    if hasRemoved { try disk.syncDirectory(parent) }
  }

  private func move(_ source: String, into target: String) throws {
    for name in try disk.list(source) {
      let (from, to) = (FilePath.join(source, name), FilePath.join(target, name))
      // A rename needs no room, so a full disk allows it.
      if try disk.entryKind(of: to) == .directory { try move(from, into: to) } else { try disk.rename(from, to: to) }
    }
    try disk.syncDirectory(target)
  }

  // MARK: Reading

  /// - Returns: nil when the list is missing.
  func entries(in list: String = "files") throws -> [Entry]? {
    guard try disk.exists(own(list)) else { return nil }
    return try ManifestFile.read(own(list), kind: Self.kind, on: disk) { decoder in
      var entries: [Entry] = []
      for _ in 0..<(try decoder.count()) {
        entries.append(
          Entry(
            path: try decoder.text(), size: Int(try decoder.number(Int64.self)), modified: try decoder.number(),
            checksum: try decoder.number()))
      }
      return entries
    }
  }

  /// Prepares any home for use. In a copy it completes an interrupted commit.
  /// - Parameter isReadOnly: false also removes the list of files, which the first write would make wrong.
  package func prepareForUse(isReadOnly: Bool) throws {
    guard try exists() else { return }
    if try disk.exists(own("commit")) { try withExtendedLifetime(try lock()) { try complete() } }
    if !isReadOnly { try removeList() }
  }

  /// Removes the list of files from a copy that is about to be written as a home.
  package func removeList() throws(HostError) { if try disk.exists(own("files")) { try disk.remove(own("files")) } }
}
