import WeirHost

/// A folder of a data directory that a setting can move out of it. A backup copies its contents to the usual place.
///
/// A file of the data directory has the path, because `weir backup` may run without the configuration.
package enum OutsideFolder: String, CaseIterable, Sendable {
  case persistence, streamlog

  var recordName: String { "." + rawValue }

  /// The format mark, which the path follows.
  private static let mark: [UInt8] = Array("weirdir1\n".utf8)

  /// Records the location of the folder, or removes the record if the folder lies inside the data directory.
  package func record(_ location: String, in home: String, on disk: any Disk) throws(HostError) {
    let (path, bytes) = (FilePath.join(home, recordName), Self.mark + LocalDisk.absolute(location).utf8)
    guard !LocalDisk.isPath(location, within: home) else { return try disk.removeTree(path) }
    if try disk.exists(path), try disk.contents(of: path) == bytes { return }
    try disk.makeDurableDirectories(home)
    try disk.replace(path, with: bytes)
  }

  /// - Returns: nil if the folder is not outside.
  /// - Throws: `.io` if it is missing, so that no backup replaces its last copy by nothing.
  fileprivate func location(for home: String, on disk: any Disk) throws -> String? {
    let path: String = FilePath.join(home, recordName)
    guard try disk.exists(path) else { return nil }
    let bytes: [UInt8] = try disk.contents(of: path)
    guard bytes.starts(with: Self.mark) else {
      throw KernelError(.io, "'\(path)' is damaged, or was written by a newer Weir")
    }
    let location: String = String(decoding: bytes.dropFirst(Self.mark.count), as: UTF8.self)
    guard try disk.exists(location) else {
      throw KernelError(.io, "the folder '\(location)' is missing (to accept the loss, remove '\(path)')")
    }
    return location
  }

  /// Whether an entry is a stream table, or an offset. Both kinds may share a folder, also with other files.
  fileprivate func owns(_ entry: String, on disk: any Disk) throws -> Bool {
    guard self == .persistence else { return entry.hasSuffix(".offset") }
    return try disk.exists(FilePath.join(entry, "schema")) || disk.exists(FilePath.join(entry, "index.log"))
  }
}

/// The files of a data directory, with those of its outside folders. An outside entry hides an inner one of its name.
struct HomeTree: FileTree {
  let base: any FileTree
  let disk: any Disk

  func walk(_ root: String, _ visit: (String, TreeFile?) throws -> Bool) throws {
    var outside: [(folder: String, location: String)] = []
    var entries: Set<String> = []
    for folder in OutsideFolder.allCases {
      guard let location = try folder.location(for: root, on: disk) else { continue }
      outside.append((folder.rawValue, location))
      for name in try disk.list(location) where try folder.owns(FilePath.join(location, name), on: disk) {
        entries.insert(FilePath.join(folder.rawValue, name))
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
