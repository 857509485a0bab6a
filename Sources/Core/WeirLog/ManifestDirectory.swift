import WeirHost

/// A directory whose data files count while its manifest is there.
///
/// A drop renames the manifest first, and removes it last. So data files without either name have lost their manifest,
/// and are never taken for the remains of a drop.
package struct ManifestDirectory {
  private let directory: String
  private let manifestName: String
  private let disk: any Disk

  package init(_ directory: String, manifestName: String, on disk: any Disk) {
    self.directory = directory
    self.manifestName = manifestName
    self.disk = disk
  }

  private var droppedName: String { manifestName + ".dropped" }
  private func path(_ name: String) -> String { FilePath.join(directory, name) }

  /// Whether the manifest is missing although data files are there.
  /// - Parameter isData: is asked for the names in the directory.
  package func hasLostManifest(isData: (String) throws -> Bool) throws -> Bool {
    guard try disk.status(of: directory)?.kind == .directory else { return false }
    let names = try disk.list(directory)
    return try !names.contains(manifestName) && !names.contains(droppedName) && names.contains(where: isData)
  }

  package var lostManifestError: KernelError {
    KernelError(
      .io,
      "the file '\(path(manifestName))' is missing, but data files are beside it: restore it from a copy, or remove "
        + "the directory '\(directory)'", hint: "`weir recover` rescues the readable data", cause: .corruption)
  }

  /// Begins a drop: from here on the data files do not count.
  package func markDropped() throws(HostError) {
    if try disk.exists(path(manifestName)) { try disk.rename(path(manifestName), to: path(droppedName)) }
  }

  /// Removes the directory, if it is there.
  package func remove() throws(HostError) {
    guard try disk.exists(directory) else { return }
    try markDropped()
    try disk.syncDirectory(directory)
    for name in try disk.list(directory) where name != droppedName { try disk.removeTree(path(name)) }
    try disk.syncDirectory(directory)
    try disk.removeTree(directory)
  }
}
