import Synchronization

/// Gives the mode 0700 to the local directories that this process makes at or below some paths.
///
///     let folders = PrivateFolders()
///     folders.cover([FilePath.join(home, "dfs")])
///
/// The rule ends with the last reference.
package final class PrivateFolders: Sendable {
  private struct Rule {
    weak var owner: PrivateFolders?
    /// Absolute paths that end with a slash.
    let roots: [String]
  }

  private static let rules: Mutex<[Rule]> = Mutex([])

  package init() {}

  package func cover(_ paths: [String]) {
    let rule: Rule = Rule(owner: self, roots: paths.map { FilePath.join(LocalDisk.absolute($0), "") })
    Self.rules.withLock { $0 = $0.filter { $0.owner != nil } + [rule] }
  }

  static func covers(_ directory: String) -> Bool {
    let roots: [String] = rules.withLock { $0.filter { $0.owner != nil }.flatMap(\.roots) }
    guard !roots.isEmpty else { return false }
    let path: String = LocalDisk.absolute(directory) + "/"
    return roots.contains { path.utf8.starts(with: $0.utf8) }
  }
}
