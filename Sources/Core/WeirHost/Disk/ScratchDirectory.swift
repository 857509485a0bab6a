import CLibrary
import Synchronization

/// A path in the directory for temporary files. The first writer creates the directory. It is removed with this object,
/// or when the process exits.
package final class ScratchDirectory: Sendable {
  package let path: String

  /// The paths in use, each with the process that removes it. A forked child leaves those of its parent alone.
  private static let owners: Mutex<[String: Int]> = {
    atexit { ScratchDirectory.removeAll() }
    return Mutex([:])
  }()

  package init() {
    // Other accounts write into the parent, so they must not be able to guess the name.
    let name: String = "weir-" + String(SystemEntropy().nextSeed(for: "scratch"), radix: 16)
    path = LocalDisk.absolute(FilePath.join(SystemProcess.temporaryDirectory, name))
    Self.owners.withLock { $0[path] = SystemProcess.id }
    TemporaryDirectories.insert(path)
  }

  deinit { Self.remove(path) }

  static func removeAll() { for path in owners.withLock({ Array($0.keys) }) { remove(path) } }

  private static func remove(_ path: String) {
    guard owners.withLock({ $0.removeValue(forKey: path) }) == SystemProcess.id else { return }
    do { try Simulation.keepingTurn { try Host.system.disk.removeTree(path) } } catch {
      let errors: ByteStream = ByteStream(descriptor: STDERR_FILENO)
      errors.writeLine("weir: \(error)")
      errors.flush()
    }
  }
}
