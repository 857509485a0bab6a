import WeirHost
import WeirTables

/// Finds the files that a command names: plain paths, `file://`, `hdfs://`, and the files that the binary carries.
package struct SearchPaths: Sendable {
  package let disk: any Disk
  /// Weir's home, and the folder that relative paths start from. Both are absolute.
  package let home: String
  package var folder: String

  /// Schemas and settings are read whole.
  private static let textBytesMax = 16 << 20

  package init(disk: any Disk, home: String) throws {
    self.disk = disk
    folder = try disk.canonical(".")
    self.home = FilePath.normalized(FilePath.join(folder, home))
  }

  /// The absolute path on the disk.
  package func resolved(_ path: String) throws -> String {
    guard !path.isEmpty, !path.utf8.contains(0) else { throw SearchFailure("\(path.cited) is no path") }
    let scheme = path.prefix { $0.isLetter }
    guard path.dropFirst(scheme.count).hasPrefix("://") else { return FilePath.normalized(FilePath.join(folder, path)) }
    let rest = path.dropFirst(scheme.count + 3)
    if scheme == "file" { return FilePath.normalized(FilePath.join(folder, String(rest))) }
    guard scheme == "hdfs" else { throw SearchFailure("'\(path)': a path is plain, file:// or hdfs://") }
    // Bytes, because a combining mark after a slash would hide it from a search for characters.
    let authority = String(decoding: rest.utf8.prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self)
    var names: [Substring.UTF8View.SubSequence] = []
    for name in rest.utf8.split(separator: UInt8(ascii: "/")).dropFirst() where !name.elementsEqual(".".utf8) {
      if !name.elementsEqual("..".utf8) {
        names.append(name)
      } else if names.popLast() == nil {
        throw SearchFailure("'\(path)' leaves hdfs://\(authority)")
      }
    }
    guard !["", ".", ".."].contains(authority) else { throw SearchFailure("'\(path)' is not hdfs://AUTHORITY/PATH") }
    return ([home, "hdfs", authority] + names.map { String(decoding: $0, as: UTF8.self) }).joined(separator: "/")
  }

  /// The one name of a folder, whatever links lead to it.
  package func identity(of path: String) throws -> String {
    guard try disk.exists(path) else {
      let parent = FilePath.parent(of: path)
      return parent == path ? path : FilePath.join(try identity(of: parent), FilePath.relative(path, from: parent))
    }
    return try disk.canonical(path)
  }

  func exists(_ path: String) throws -> Bool { try disk.exists(path) || SearchInstallation.carriedFile(path) != nil }

  func map(_ path: String) throws -> MappedFile {
    let kind = try disk.status(of: path)?.kind
    if kind == nil, let text = SearchInstallation.carriedFile(path) {
      return Array(text.utf8).withUnsafeBytes { MappedFile(copying: $0) }
    }
    // A pipe or a device may never end, and the server reads it instead of the command.
    guard kind == nil || kind == .file else { throw SearchFailure("cannot read '\(path)': it is not a regular file") }
    return try disk.map(path)
  }

  func text(_ path: String) throws -> String {
    let file = try map(path)
    guard file.bytes.count <= Self.textBytesMax else { throw SearchFailure("'\(path)' is larger than 16 MiB") }
    file.watch()
    return try withExtendedLifetime(file) { try DecodedText.string(Array(file.bytes), path: path) }
  }

  /// A file, or the files of a folder in the order of their names. Hidden files, such as checksums, are left out.
  func dataFiles(_ path: String) throws -> [String] {
    guard try disk.status(of: path)?.kind == .directory else { return [path] }
    return try disk.list(path).filter { !$0.hasPrefix(".") }.map { FilePath.join(path, $0) }.filter {
      try disk.status(of: $0)?.kind != .directory
    }
  }
}
