import Synchronization

/// Runs an action once, before this process first writes into a local directory or below it.
///
///     let watch = WriteWatch(below: home) { () throws(HostError) in try disk.makePrivateDirectory(home) }
///
/// Every writer calls `makeDirectories` first, which reports to the watches. A watch ends with its last reference.
package final class WriteWatch: Sendable {
  private struct Reference {
    weak var watch: WriteWatch?
  }

  private static let waiting: Mutex<[Reference]> = Mutex([])

  private let root: String
  private let action: @Sendable () throws(HostError) -> Void

  /// - Parameter action: its error fails the write, and the next write runs it again.
  package init(below root: String, _ action: @escaping @Sendable () throws(HostError) -> Void) {
    self.root = root
    self.action = action
    wait()
  }

  private func wait() { Self.waiting.withLock { $0 = $0.filter { $0.watch != nil } + [Reference(watch: self)] } }

  static func willWrite(in directory: String) throws(HostError) {
    while let watch = takeWatch(of: directory) {
      do throws(HostError) { try Simulation.keepingTurn(watch.action) } catch {
        watch.wait()
        throw error
      }
    }
  }

  private static func takeWatch(of directory: String) -> WriteWatch? {
    waiting.withLock { (waiting: inout [Reference]) -> WriteWatch? in
      let index: Int? = waiting.firstIndex { $0.watch.map { LocalDisk.isPath(directory, within: $0.root) } == true }
      return index.flatMap { waiting.remove(at: $0).watch }
    }
  }
}

extension LocalDisk {
  /// Whether a path names a directory or lies below it. Symbolic links are not followed.
  package static func isPath(_ path: String, within directory: String) -> Bool {
    (absolute(path) + "/").utf8.starts(with: FilePath.join(absolute(directory), "").utf8)
  }

  package static func absolute(_ path: String) -> String {
    let path: String = expanded(path)
    // Without a working directory, every use of a relative path fails later.
    let start: String = path.hasPrefix("/") ? "" : (try? Host.system.disk.canonical(".")) ?? ""
    return FilePath.normalized(FilePath.join(start, path))
  }
}
