import WeirHost

/// Keeps other accounts of the machine out of a data directory.
package enum PrivateHome {
  /// Records that the mode has been set, so that a later `chmod` of the owner lasts. Backups skip its ending.
  private static let markName: String = "private.lock"

  private static let ownNames: [String] = [
    "accounts", "catalogs", "cluster", "clusters", "dfs", "feeds", "functionViews", "hdfs", "marketHoliday", "notify",
    "persistence", "scheduledJobs", "search", "series", "streamGraphs", "streamlog", "topics", "wide", "reserve.lock",
    "lock", "lost+found", Inventory.folderName, BackupFolder.ownName,
  ]

  /// Creates the directory with the mode 0700. An existing one gets that mode once, if it holds only Weir's files.
  /// - Parameter configured: the paths that settings name, relative to the directory.
  /// - Returns: whether an existing directory has been closed.
  package static func prepare(_ home: String, configured: [String], on disk: any Disk) throws(HostError) -> Bool {
    try disk.makePrivateDirectory(home)
    let mark: String = FilePath.join(home, markName)
    guard try disk.status(of: home)?.kind == .directory, try !disk.exists(mark) else { return false }
    let known: [String] = ownNames + configured.map { String($0.prefix { $0 != "/" }) }
    for name in try disk.list(home) {
      let isOwn: Bool = known.contains { name == $0 || name == $0 + ".tmp" } || HomeBackup.isRecord(name)
      guard isOwn else { return false }
    }
    let isClosed: Bool = try disk.closeToOthers(home)
    // A full disk must not keep a process from dropping tables. The next process then writes the mark.
    do { _ = try disk.open(mark, .readWrite) } catch  where error.cause == .diskFull {}
    return isClosed
  }
}
