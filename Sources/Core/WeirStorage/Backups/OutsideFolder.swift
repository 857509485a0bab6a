import WeirHost

/// A folder of a data directory that a setting can move out of it. A backup copies its contents to the usual place.
///
/// A file of the data directory has the path, because `weir backup` may run without the configuration.
package enum OutsideFolder: String, CaseIterable, Sendable {
  case persistence, streamlog

  var recordName: String { "." + rawValue }

  /// The format mark. A byte tells whether the last writer has used the inner folder instead, and the path follows.
  private static let mark: [UInt8] = Array("weirdir1\n".utf8)

  /// Records the location of the folder, or notes that the inner folder is in use. The outside one still has its data
  /// then, so its path stays.
  package func record(_ location: String, in home: String, on disk: any Disk) throws(HostError) {
    let path: String = FilePath.join(home, recordName)
    let present: [UInt8] = try disk.exists(path) ? disk.contents(of: path) : []
    var bytes: [UInt8] = Self.mark + [0] + LocalDisk.absolute(location).utf8
    if LocalDisk.isPath(location, within: home) {
      guard present.starts(with: Self.mark) else { return }
      bytes = Self.mark + [1] + present.dropFirst(Self.mark.count + 1)
    }
    guard bytes != present else { return }
    try disk.makeDurableDirectories(home)
    try disk.replace(path, with: bytes)
  }

  /// - Returns: nil if the folder is not outside.
  /// - Throws: `.io` if it is missing, so that no backup replaces its last copy by nothing.
  fileprivate func location(for home: String, on disk: any Disk) throws -> (path: String, isInUse: Bool)? {
    let path: String = FilePath.join(home, recordName)
    guard try disk.exists(path) else { return nil }
    let bytes: [UInt8] = try disk.contents(of: path)
    guard bytes.starts(with: Self.mark) else {
      throw KernelError(.io, "'\(path)' is damaged, or was written by a newer Weir")
    }
    let location: String = String(decoding: bytes.dropFirst(Self.mark.count + 1), as: UTF8.self)
    guard try disk.exists(location) else {
      throw KernelError(.io, "the folder '\(location)' is missing (to accept the loss, remove '\(path)')")
    }
    return (location, bytes.dropFirst(Self.mark.count).first == 0)
  }

  /// Whether an entry is a stream table, or an offset. Both kinds may share a folder, also with other files.
  fileprivate func owns(_ entry: String, on disk: any Disk) throws -> Bool {
    guard self == .persistence else { return entry.hasSuffix(".offset") }
    return try disk.exists(FilePath.join(entry, "schema")) || disk.exists(FilePath.join(entry, "index.log"))
  }
}

/// The files of a data directory, with those of its outside folders. Of two entries with one name, that
/// of the folder in use counts.
struct HomeTree: FileTree {
  let base: any FileTree
  let disk: any Disk

  func walk(_ root: String, _ visit: (String, TreeFile?) throws -> Bool) throws {
    var outside: [(folder: String, location: String)] = []
    var entries: Set<String> = []
    for folder in OutsideFolder.allCases {
      guard let (location, isInUse) = try folder.location(for: root, on: disk) else { continue }
      outside.append((folder.rawValue, location))
      for name in try disk.list(location) where try folder.owns(FilePath.join(location, name), on: disk) {
        let entry: String = FilePath.join(folder.rawValue, name)
        if try isInUse || !disk.exists(FilePath.join(root, entry)) { entries.insert(entry) }
      }
    }
    var visited: Set<String> = []
    try base.walk(root) { path, file in
      if OutsideFolder(rawValue: path) != nil { visited.insert(path) }
      return try !entries.contains(path) && visit(path, file)
    }
    for (folder, location) in outside where try visited.contains(folder) || visit(folder, nil) {
      try base.walk(location) { path, file in
        let inner: String = FilePath.join(folder, path)
        return try (path.contains("/") || entries.contains(inner)) && visit(inner, file)
      }
    }
  }
}
