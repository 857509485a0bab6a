import WeirHost

/// A read-only view of the copy that a backup is about to commit: its staged files over those of the earlier copy.
///
/// The files appear under the paths that they have in the home.
final class StagedCopy: Disk {
  private let home: String
  private let disk: any Disk
  /// The real path of each file and directory.
  private let locations: [String: String]
  private let names: [String: [String]]

  /// - Parameter staged: the relative paths that are in the staging folder.
  init(of home: String, in folder: BackupFolder, _ entries: [BackupFolder.Entry], staged: Set<String>) {
    var locations = [home: folder.directory]
    var names: [String: [String]] = [home: []]
    for entry in entries {
      let path = FilePath.join(home, entry.path)
      locations[path] = FilePath.join(staged.contains(entry.path) ? folder.staging : folder.directory, entry.path)
      if entry.isDirectory { names[path] = [] }
      let parent = FilePath.parent(of: path)
      names[parent]?.append(String(decoding: path.utf8.dropFirst(parent.utf8.count + 1), as: UTF8.self))
    }
    self.home = home
    disk = folder.disk
    self.locations = locations
    self.names = names
  }

  private func location(of path: String) throws(HostError) -> String {
    guard let location = locations[path] else { throw .missing("open", path) }
    return location
  }

  func open(_ path: String, _ mode: OpenMode) throws(HostError) -> any OpenFile {
    guard mode == .read else { throw .readOnly(path) }
    return try disk.open(try location(of: path), .read)
  }

  func map(_ path: String) throws(HostError) -> MappedFile { try disk.map(try location(of: path)) }

  func status(of path: String) throws(HostError) -> FileStatus? {
    guard let location = locations[path] else { return nil }
    return try disk.status(of: location)
  }

  func list(_ directory: String) throws(HostError) -> [String] {
    guard let listed = names[directory] else { throw .missing("list", directory) }
    return listed
  }

  func linkTarget(of path: String) -> String? { nil }
  func canonical(_ path: String) -> String { path }

  func openShared(_ path: String) throws(HostError) -> any OpenFile { throw .readOnly(path) }
  func setModified(_ time: Int64, of path: String) throws(HostError) { throw .readOnly(path) }
  func rename(_ path: String, to target: String) throws(HostError) { throw .readOnly(path) }
  func remove(_ path: String) throws(HostError) { throw .readOnly(path) }
  func removeDirectory(_ path: String) throws(HostError) { throw .readOnly(path) }
  func makeDirectory(_ path: String) throws(HostError) { throw .readOnly(path) }
  func syncDirectory(_ path: String) throws(HostError) { throw .readOnly(path) }
  func syncPath(to directory: String) throws(HostError) { throw .readOnly(directory) }
  func sync(_ paths: [String]) throws(HostError) { throw .readOnly(home) }
  func lock(_ path: String) throws(HostError) -> LockAttempt { throw .readOnly(path) }
}
