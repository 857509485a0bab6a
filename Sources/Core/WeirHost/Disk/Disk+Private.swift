import CLibrary

extension Disk {
  /// Whether the files are those of the machine.
  package var isLocal: Bool { ((self as? GuardedDisk)?.base ?? self) is LocalDisk }

  /// Makes a missing directory that only its owner can enter. Its parents get the usual mode.
  package func makePrivateDirectory(_ path: String) throws(HostError) {
    guard try !exists(path) else { return }
    try makeDirectories(path)
    try closeToOthers(path)
  }

  /// The permission bits of a directory. A disk in memory has no other accounts.
  package func permissions(of directory: String) throws(HostError) -> Int {
    guard isLocal else { return 0o700 }
    var status: stat = stat()
    guard stat(LocalDisk.native(directory), &status) == 0 else { throw .last("read the status of", directory) }
    return Int(status.st_mode & 0o777)
  }

  /// Takes all permissions on a directory from the group and from other accounts.
  /// - Returns: whether the mode has changed. Only the owner can change it, and some file systems have none.
  @discardableResult
  package func closeToOthers(_ directory: String) throws(HostError) -> Bool {
    guard isLocal else { return false }
    let path: [CChar] = LocalDisk.native(try allowedPath(directory, for: .write))
    var status: stat = stat()
    guard stat(path, &status) == 0 else { throw .last("read the status of", directory) }
    guard status.st_mode & S_IFMT == S_IFDIR, status.st_mode & 0o077 != 0 else { return false }
    if chmod(path, status.st_mode & 0o7700) == 0 { return true }
    guard [EPERM, ENOTSUP, EROFS].contains(errno) else { throw .last("change the mode of", directory) }
    return false
  }
}
