import CLibrary

extension Disk {
  /// Reads a whole file.
  package func contents(of path: String) throws(HostError) -> [UInt8] {
    let file = try map(path)
    return Array(file.bytes)
  }

  /// Reads a whole file that another process may be writing: at most the bytes that it had when it was opened.
  package func copiedContents(of path: String) throws(HostError) -> [UInt8] {
    let file = try open(path, .read)
    var bytes = [UInt8](repeating: 0, count: try file.size())
    let result = bytes.withUnsafeMutableBytes { buffer in
      Result { () throws(HostError) in try file.read(into: buffer, at: 0) }
    }
    bytes.removeLast(bytes.count - (try result.get()))
    return bytes
  }

  /// Writes a whole file; an existing file is overwritten in place.
  package func write(_ bytes: [UInt8], to path: String) throws(HostError) {
    try open(path, .truncate).write(bytes, at: 0)
  }

  /// Resolves symbolic links, also when the final target does not exist. To replace a file behind a link, replace this
  /// path: replacing the link would leave the target unchanged.
  package func followingLinks(_ path: String) throws(HostError) -> String {
    var path = path
    for _ in 0..<linksMax {
      guard let target = try linkTarget(of: path) else { return path }
      path = FilePath.join(FilePath.parent(of: path), target)
    }
    throw HostError("follow the links of", path: path, code: ELOOP)
  }

  /// As many as Linux follows.
  private var linksMax: Int { 40 }

  /// Expands a pattern with `*`, `?` or `[..]`, in ascending order. Gives the path itself when it has no such
  /// characters, or when a file with exactly this name exists.
  package func paths(matching pattern: String) throws(HostError) -> [String] {
    let isURL: Bool = URLPath.matches(pattern) && self is any URLDisk
    if !isURL, URLPath.matches(pattern), try !exists(pattern) { throw HostError("read", path: pattern, code: ENOENT) }
    guard pattern.utf8.contains(where: { "*?[".utf8.contains($0) }), try !exists(pattern) else { return [pattern] }
    let parts: [String] = pattern.split(separator: "/").map(String.init)
    let root: String = isURL ? parts.prefix(2).joined(separator: "//") : pattern.hasPrefix("/") ? "/" : ""
    return try paths(matching: Array(parts.dropFirst(isURL ? 2 : 0)), in: root)
  }

  /// Expands a pattern below a directory, whose own name is no pattern.
  /// - Parameter parts: the pattern's names between its slashes.
  package func paths(matching parts: [String], in root: String) throws(HostError) -> [String] {
    var found: [String] = [root]
    for (index, part) in parts.enumerated() {
      var next: [String] = []
      for directory in found {
        if !part.utf8.contains(where: { "*?[".utf8.contains($0) }) {
          // Only the listing of a bucket shows an object whose name stands after two slashes.
          let path: String = FilePath.join(directory, part)
          guard self is any URLDisk, index == parts.count - 1, try !exists(path) else {
            next.append(path)
            continue
          }
        }
        guard try status(of: directory.isEmpty ? "." : directory)?.kind == .directory else { continue }
        for name in try list(directory.isEmpty ? "." : directory)
        where fnmatch(part, String(name.drop { $0 == "/" }), FNM_PERIOD) == 0 {
          next.append(FilePath.entry(name, of: directory))
        }
      }
      found = next
    }
    var present: [String] = []
    for path in found where try exists(path) { present.append(path) }
    return present
  }

  /// Replaces a file atomically: after a crash it has the old or the new contents. Writes a temporary file, syncs it,
  /// renames it, and syncs the directory.
  package func replace(_ path: String, with bytes: [UInt8]) throws(HostError) {
    try syncDirectory(FilePath.parent(of: try replaceUnsynced(path, with: bytes)))
  }

  /// Replaces a file as `replace` does, for a caller that does not undo a failure.
  /// - Throws: `.io`. The file is unchanged then, unless the error says that the outcome is unknown.
  package func commit(_ bytes: [UInt8], to path: String) throws {
    try syncCommit(in: FilePath.parent(of: try onDisk { try replaceUnsynced(path, with: bytes) }))
  }

  /// Syncs a directory after the change of a name that commits a statement.
  /// - Throws: `.io`, with an unknown outcome.
  package func syncCommit(in directory: String) throws {
    do { try syncDirectory(directory) } catch { throw KernelError.unknownOutcome(of: error) }
  }

  /// - Returns: the path of the file, after links.
  private func replaceUnsynced(_ path: String, with bytes: [UInt8]) throws(HostError) -> String {
    let path = try followingLinks(path)
    let temporary = path + ".tmp"
    do {
      let file = try open(temporary, .truncate)
      try file.write(bytes, at: 0)
      try file.sync()
      try rename(temporary, to: path)
    } catch { throw error.naming(path, for: temporary) }
    return path
  }

  /// Syncs the files one after another.
  package func sync(_ paths: [String]) throws(HostError) {
    for path in paths {
      if try status(of: path)?.kind == .directory { try syncDirectory(path) } else { try open(path, .read).sync() }
    }
  }

  package func exists(_ path: String) throws(HostError) -> Bool { try status(of: path) != nil }

  /// The paths of the entries of one kind in a directory; none if there is no such directory.
  package func paths(in directory: String, of kind: FileStatus.Kind) throws -> [String] {
    guard try status(of: directory)?.kind == .directory else { return [] }
    do {
      return try list(directory).map { FilePath.join(directory, $0) }.filter { try status(of: $0)?.kind == kind }
    } catch let error as HostError where error.isMissingFile { return [] }
  }

  /// Makes a directory and its missing parents; an existing directory is not an error.
  package func makeDirectories(_ path: String) throws(HostError) {
    if isLocal { try WriteWatch.willWrite(in: path) }
    if let status = try status(of: path) {
      guard status.kind == .directory else { throw HostError("make directory", path: path, code: ENOTDIR) }
      return
    }
    let parent = FilePath.parent(of: path)
    if parent != path { try makeDirectories(parent) }
    do {
      try makeDirectory(path)
    } catch  where error.code == EEXIST {
      // Another process has just made the directory.
    }
  }

  /// Makes a directory where it is missing, and returns when the names in it and on the path to it are durable.
  ///
  /// A name that exists need not be durable: the process that made it may have been killed before its sync. So every
  /// writer calls this before its first write to a directory, and before it removes a file on the word of another.
  package func makeDurableDirectories(_ path: String) throws(HostError) {
    try makeDirectories(path)
    try syncPath(to: path)
  }

  /// Waits while another process finishes its work on a file. Real time, also in a simulation, whose clock stands still
  /// meanwhile.
  package func waitForOthers(milliseconds: Int) { SystemClock().sleep(nanoseconds: Int64(milliseconds) * 1_000_000) }

  /// The kind of a directory entry itself: `.other` for a symbolic link, whatever it leads to; nil without an entry.
  package func entryKind(of path: String) throws(HostError) -> FileStatus.Kind? {
    try linkTarget(of: path) == nil ? try status(of: path)?.kind : .other
  }

  /// Removes a file, or a directory with all its contents. A symbolic link is removed, never followed.
  package func removeTree(_ path: String) throws(HostError) {
    // The system follows a link whose name ends with a slash.
    if path.count > 1, path.hasSuffix("/") { return try removeTree(String(path.dropLast())) }
    guard let kind = try entryKind(of: path) else { return }
    guard kind == .directory else { return try remove(path) }
    for name in try list(path) { try removeTree(FilePath.join(path, name)) }
    try removeDirectory(path)
  }
}

extension OpenFile {
  package func write(_ bytes: [UInt8], at offset: Int) throws(HostError) {
    // `withUnsafeBytes` of arrays rethrows untyped.
    let result = bytes.withUnsafeBytes { buffer in
      Result { () throws(HostError) in try write(buffer, at: offset) }
    }
    try result.get()
  }
}

/// Functions of paths, which are strings with `/` between the names.
package enum FilePath {
  /// The parent directory: `a` for `a/b`, `.` for `b`, `/` for `/b`.
  package static func parent(of path: String) -> String {
    let trimmed = path.count > 1 && path.hasSuffix("/") ? path.dropLast() : path[...]
    guard let slash = trimmed.lastIndex(of: "/") else { return "." }
    return slash == trimmed.startIndex ? "/" : String(trimmed[..<slash])
  }

  /// The last name: `b` for `a/b`.
  package static func name(of path: String) -> String { String(path.split(separator: "/").last ?? "") }

  /// `name` within `directory`; an absolute `name` is returned unchanged.
  package static func join(_ directory: String, _ name: String) -> String {
    if name.hasPrefix("/") || directory.isEmpty { return name }
    return directory.hasSuffix("/") ? directory + name : directory + "/" + name
  }

  /// The path of a name that `Disk.list` has returned. In a bucket such a name begins with a slash if its key has two.
  package static func entry(_ name: String, of directory: String) -> String { join(directory, "") + name }

  /// The path without `.`, and without `..` where the name before it is known.
  package static func normalized(_ path: String) -> String {
    var names: [Substring] = []
    for name in path.split(separator: "/") where name != "." {
      if name == "..", let last = names.last, last != ".." { names.removeLast() } else { names.append(name) }
    }
    let joined = names.joined(separator: "/")
    if path.hasPrefix("/") { return "/" + joined }
    return joined.isEmpty ? "." : joined
  }

  /// The relative path from a directory to another path, both absolute and normalised: `../b` from `/a` to `/b`, `.`
  /// when they are equal.
  package static func relative(_ path: String, from directory: String) -> String {
    let (target, start) = (path.split(separator: "/"), directory.split(separator: "/"))
    let shared = zip(target, start).prefix { $0 == $1 }.count
    let names = repeatElement("..", count: start.count - shared) + target[shared...].map(String.init)
    return names.isEmpty ? "." : names.joined(separator: "/")
  }
}
