/// The disk of remote sessions: it checks each path against `FileRules`, and passes the resolved path on.
package final class GuardedDisk: Disk {
  let base: any Disk
  private let rules: FileRules

  package init(_ base: any Disk, _ rules: FileRules) { (self.base, self.rules) = (base, rules) }

  /// - Returns: the path without `..` and links.
  /// - Throws: `HostError.notAllowed`.
  package func checked(_ path: String, for access: FileRules.Access) throws(HostError) -> String {
    try rules.check(path, for: access, on: base)
  }

  private func checkedEntry(_ path: String, for access: FileRules.Access) throws(HostError) -> String {
    try rules.check(path, for: access, followsLink: false, on: base)
  }

  package func open(_ path: String, _ mode: OpenMode) throws(HostError) -> any OpenFile {
    try base.open(try checked(path, for: mode == .read ? .read : .write), mode)
  }

  package func openShared(_ path: String) throws(HostError) -> any OpenFile {
    try base.openShared(try checked(path, for: .write))
  }

  package func map(_ path: String) throws(HostError) -> MappedFile { try base.map(try checked(path, for: .read)) }

  package func status(of path: String) throws(HostError) -> FileStatus? {
    try base.status(of: try checked(path, for: .read))
  }

  package func setModified(_ time: Int64, of path: String) throws(HostError) {
    try base.setModified(time, of: try checked(path, for: .write))
  }

  /// Leaves out the names that may not be read.
  package func list(_ directory: String) throws(HostError) -> [String] {
    let directory = try checked(directory, for: .read)
    return try base.list(directory).filter { (try? checked(directory + "/" + $0, for: .read)) != nil }
  }

  package func rename(_ path: String, to target: String) throws(HostError) {
    try base.rename(try checkedEntry(path, for: .move), to: try checkedEntry(target, for: .move))
  }

  package func remove(_ path: String) throws(HostError) { try base.remove(try checkedEntry(path, for: .move)) }

  package func removeDirectory(_ path: String) throws(HostError) {
    try base.removeDirectory(try checkedEntry(path, for: .move))
  }

  package func makeDirectory(_ path: String) throws(HostError) {
    try base.makeDirectory(try checkedEntry(path, for: .write))
  }

  package func syncDirectory(_ path: String) throws(HostError) { try base.syncDirectory(try checked(path, for: .read)) }

  /// The directories above an allowed one are synced too, which reveals nothing of them.
  package func syncPath(to directory: String) throws(HostError) {
    try base.syncPath(to: try checked(directory, for: .read))
  }

  package func sync(_ paths: [String]) throws(HostError) {
    try base.sync(try paths.map { (path) throws(HostError) in try checked(path, for: .read) })
  }

  package func lock(_ path: String) throws(HostError) -> LockAttempt { try base.lock(try checked(path, for: .write)) }

  package func linkTarget(of path: String) throws(HostError) -> String? {
    try base.linkTarget(of: try checkedEntry(path, for: .read))
  }

  package func canonical(_ path: String) throws(HostError) -> String {
    try base.canonical(try checked(path, for: .read))
  }
}

extension Disk {
  /// Checks a path that a library opens by itself. Only the disk of a remote session refuses any.
  /// - Returns: the path to open.
  package func allowedPath(_ path: String, for access: FileRules.Access) throws(HostError) -> String {
    try (self as? GuardedDisk)?.checked(path, for: access) ?? path
  }
}
