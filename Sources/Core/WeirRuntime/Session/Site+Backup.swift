import WeirHost
import WeirStorage

extension Site {
  /// Copies the home, with every row that was acknowledged before this call. A node of a served cluster copies the
  /// home of its controller, of which its own is a part.
  /// - Parameter check: called between two steps; its error stops the backup.
  package func backUpHome(
    to target: String, rereads: Bool, _ catalog: FunctionCatalog, notify: @escaping ([String]) -> Void,
    check: @escaping () throws -> Void = { try Interruption.check() }
  ) throws -> HomeBackup.Report {
    if let controller = settings.controller?() {
      return try controller.backUpHome(to: target, rereads: rereads, catalog, notify: notify, check: check)
    }
    try services.writeQueuedRows()
    try settings.recordOutsideFolders(on: host.disk)
    let options = HomeBackup.Options(rereads: rereads, verify: catalog.copyCheck, notify: notify, check: check)
    return try HomeBackup.run(databases.home, to: target, options)
  }

  /// Runs a script's removal of a path, so that backups do not take it for a loss.
  package func dropping(_ path: String, by removal: () throws -> Void) throws {
    try databases.home.inventory.dropping(path, by: removal)
  }

  /// Lets a copy serve as the home. A failure is reported again by the first write.
  /// In a watched directory, the list of the copy's files stays until that write.
  static func prepareHome(_ settings: SiteSettings, on disk: any Disk) {
    let folder = BackupFolder(settings.directory, on: disk)
    guard (try? folder.exists()) == true else { return }
    let keepsList: Bool = settings.isReadOnly || settings.isWatched(on: disk)
    do { try folder.prepareForUse(isReadOnly: keepsList) } catch { settings.notify("weir: \(error)") }
  }
}

extension SiteSettings {
  /// - Throws: `.io` if `weir recover` has not finished writing the home.
  package func requireCompleteHome(on disk: any Disk) throws { try HomeRescue.requireFinished(directory, on: disk) }
}
