import WeirHost

/// Keeps other accounts of the machine out of a data directory.
package enum PrivateHome {
  /// Records that the mode has been set, so that a later `chmod` of the owner lasts. Backups skip its ending.
  private static let markName: String = "private.lock"

  private static let ownNames: [String] = [
    "accounts", "catalogs", "cluster", "clusters", "dfs", "feeds", "functionViews", "hdfs", "marketHoliday", "notify",
    "persistence", "scheduledJobs", "search", "series", "streamGraphs", "streamlog", "topics", "wide", "reserve.lock",
    "lock", "retention.lock", "lost+found", Inventory.folderName, BackupFolder.ownName,
  ]

  /// Creates the directory with the mode 0700. An existing one gets that mode once, if it holds only Weir's files.
  /// - Parameters:
  ///   - configured: the paths that settings name, relative to the directory.
  ///   - folders: covers Weir's folders if the directory stays open.
  /// - Returns: whether an existing directory has been closed.
  package static func prepare(
    _ home: String, configured: [String], _ folders: PrivateFolders, on disk: any Disk
  ) throws(HostError) -> Bool {
    try disk.makePrivateDirectory(home)
    guard try disk.status(of: home)?.kind == .directory else { return false }
    let mark: String = FilePath.join(home, markName)
    let isMarked: Bool = try disk.exists(mark)
    var isClosed: Bool = false
    if !isMarked, try hasOnlyOwnFiles(home, configured: configured, on: disk) {
      isClosed = try disk.closeToOthers(home)
      // A full disk must not keep a process from dropping tables. The next process then writes the mark.
      do { _ = try disk.open(mark, .readWrite) } catch  where error.cause == .diskFull {}
    }
    // An owner who has opened a private directory to its group wants that group to read the new folders too.
    if try disk.permissions(of: home) & (isMarked ? 0o007 : 0o077) != 0 {
      let paths: [String] = (ownNames + configured).filter { !$0.isEmpty }.map { FilePath.join(home, $0) }
      folders.cover(paths.filter { LocalDisk.isPath($0, within: home) })
    }
    return isClosed
  }

  private static func hasOnlyOwnFiles(
    _ home: String, configured: [String], on disk: any Disk
  ) throws(HostError) -> Bool {
    let known: [String] = ownNames + configured.map { String($0.prefix { $0 != "/" }) }
    return try disk.list(home).allSatisfy { name in
      known.contains { name == $0 || name == $0 + ".tmp" } || HomeBackup.isRecord(name)
    }
  }
}
