import WeirHost
import WeirStorage

extension SiteSettings {
  /// The folders that settings can move, with their paths.
  private var movableFolders: [(folder: OutsideFolder, path: String)] {
    (persistenceDirectory.map { [(.persistence, $0)] } ?? []) + [(.streamlog, offsetDirectory)]
  }

  /// The nodes of a served cluster need no watches, because their folders lie in the directory of the controller.
  func isWatched(on disk: any Disk) -> Bool { disk.isLocal && !isReadOnly && controller == nil }

  /// Returns the watches that prepare the directories at their first write, whichever store writes first.
  package func watchDirectories(on disk: any Disk) -> [WriteWatch] {
    guard isWatched(on: disk) else { return [] }
    let (home, notify) = (directory, self.notify)
    let names: [String] = ["persistenceDir", "persistenceOffsetDir", "marketHolidayDir", "spillDir"]
    let configured: [String] = names.compactMap { configuration.values[$0] }
    let folders: PrivateFolders = PrivateFolders()
    let own: WriteWatch = WriteWatch(below: home) { () throws(HostError) in
      try BackupFolder(home, on: disk).removeList()
      guard try PrivateHome.prepare(home, configured: configured, folders, on: disk) else { return }
      notify("weir: the data directory '\(home)' is now private to its owner; `chmod` opens it again for other readers")
    }
    return [own]
      + movableFolders.map { folder, path in
        WriteWatch(below: path) { () throws(HostError) in
          if !LocalDisk.isPath(path, within: home) { try disk.makePrivateDirectory(path) }
          try folder.record(path, in: home, on: disk)
        }
      }
  }

  /// Records the existing folders outside the data directory, for a backup that runs before their first write.
  package func recordOutsideFolders(on disk: any Disk) throws {
    guard disk.isLocal, !isReadOnly else { return }
    try onDisk {
      for (folder, path) in movableFolders where try !LocalDisk.isPath(path, within: directory) && disk.exists(path) {
        try folder.record(path, in: directory, on: disk)
      }
    }
  }
}

extension SessionContext {
  /// The hint for the error that a database exists already. A client of a server cannot follow it.
  package var memoryHint: String? {
    isRemote || site.settings.isInMemory ? nil : "`--home :memory:` gives a run that starts empty and stores nothing"
  }
}
