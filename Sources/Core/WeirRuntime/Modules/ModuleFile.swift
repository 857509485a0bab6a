import WeirHost

/// The file of a loaded module, which notices when it is edited.
final class ModuleFile {
  let path: String
  /// The contents that were loaded.
  let bytes: [UInt8]
  /// The status at the last check. The file is read again only when its status has changed.
  private var status: FileStatus?
  /// Whether the file differed from the loaded text at the last check.
  private(set) var isEdited = false

  init(_ path: String, on disk: any Disk) throws {
    // The working directory may change.
    self.path = try disk.canonical(path)
    status = try disk.status(of: path)
    bytes = try disk.copiedContents(of: path)
  }

  /// Updates `isEdited`. A file that is gone or unreadable counts as unchanged, because there is no newer code to load.
  /// - Returns: true once for each edit.
  func checkForEdit(on disk: any Disk) -> Bool {
    guard let present = try? disk.status(of: path), present != status, let edited = try? disk.copiedContents(of: path)
    else { return false }
    status = present
    isEdited = edited != bytes
    return isEdited
  }
}
