import Synchronization

/// The directories that this process makes for one run and then removes. Nothing in them is synced.
enum TemporaryDirectories {
  private static let paths: Mutex<Set<String>> = Mutex([])

  /// - Parameter path: a directory in `SystemProcess.temporaryDirectory`, which need not exist yet.
  static func insert(_ path: String) {
    let absolute: String = LocalDisk.absolute(path)
    // Some stores resolve the links in their paths. Without the parent, the first write reports the error.
    let parent: String? = try? LocalDisk().canonical(FilePath.parent(of: absolute))
    let resolved: String? = parent.map { FilePath.join($0, FilePath.name(of: absolute)) }
    paths.withLock { $0.formUnion([path, absolute, resolved ?? absolute]) }
  }

  /// Called when a directory was removed, because its name may be used again.
  static func remove(_ path: String) { paths.withLock { _ = $0.remove(path) } }

  /// Whether a path is such a directory, or lies in one.
  static func contain(_ path: String) -> Bool {
    paths.withLock { paths in
      guard !paths.isEmpty else { return false }
      let normal: String = FilePath.normalized(path) + "/"
      return normal.utf8.indices.contains { normal.utf8[$0] == 0x2F && paths.contains(String(normal[..<$0])) }
    }
  }
}
