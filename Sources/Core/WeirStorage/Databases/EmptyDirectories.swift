import Synchronization
import WeirHost

/// Removes the directories of a partition with their last file, unless a writer is about to use them.
///
///     EmptyDirectories.claim(directory)
///     defer { EmptyDirectories.release(directory) }
///     try disk.makeDirectories(directory)
enum EmptyDirectories {
  /// Paths with a final slash, once for each claim.
  private static let claims = Mutex<[String]>([])

  /// Keeps a directory, its parents and the directories in it until `release`.
  static func claim(_ directory: String) { claims.withLock { $0.append(directory + "/") } }

  static func release(_ directory: String) {
    claims.withLock { claims in
      if let index = claims.firstIndex(of: directory + "/") { claims.remove(at: index) }
    }
  }

  /// Removes a directory and then its parents, as long as they are empty. One that cannot be removed now is removed
  /// by the sweep of the next process.
  /// - Parameter depth: the most directories to remove.
  static func remove(_ directory: String, depth: Int, on disk: any Disk) {
    claims.withLock { claims in
      var directory = directory
      for _ in 0..<depth {
        let path = directory + "/"
        guard !claims.contains(where: { $0.hasPrefix(path) || path.hasPrefix($0) }) else { return }
        do { try Simulation.keepingTurn { try disk.removeDirectory(directory) } } catch { return }
        directory = FilePath.parent(of: directory)
      }
    }
  }
}
