import WeirHost

/// Finds the scripts in a folder and its subfolders.
enum ScriptFolder {
  /// The files below `path` whose names have one of the endings, sorted by name. Hidden files and folders are skipped,
  /// and a folder that links reach twice is read once.
  /// - Returns: `[path]` when it is not a folder.
  static func files(in path: String, endings: [String], on disk: any Disk) throws(HostError) -> [String] {
    guard try disk.status(of: path)?.kind == .directory else { return [path] }
    var (files, pending) = ([String](), [path])
    var visited: Set<String> = []
    while let folder = pending.popLast() {
      guard visited.insert(try disk.canonical(folder)).inserted else { continue }
      var subfolders: [String] = []
      for name in try disk.list(folder).sorted() where !name.hasPrefix(".") {
        let entry = FilePath.join(folder, name)
        // A link that leads nowhere has no status. If it is named like a script, reading it reports the error.
        let kind = (try? disk.status(of: entry))?.kind ?? .file
        if kind == .directory { subfolders.append(entry) }
        if kind == .file, endings.contains(where: name.hasSuffix) { files.append(entry) }
      }
      pending += subfolders.reversed()
    }
    return files
  }
}
