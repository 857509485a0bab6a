import WeirHost
import WeirLog
import WeirStorage

/// Checks and rescues the search tables of a home.
package enum SearchCheck {
  static func owner(_ table: String) -> String { "the search table \(table)" }

  package static func run(_ check: HomeCheck) throws {
    var (tables, topics): ([String], [String]) = ([], [])
    try PresentFiles(on: check.disk).walk(check.directory) { path, file in
      guard file == nil, !HomeBackup.isSkipped(path, isDirectory: true), !["dfs", "series", "wide"].contains(path)
      else { return false }
      switch FilePath.name(of: FilePath.parent(of: path)) {
      case "havenask-tables": tables.append(check.path(path))
      case "swift-topics": topics.append(check.path(path))
      default: return true
      }
      check.cover(check.path(path))
      return false
    }
    for topic in topics { try checkTopic(in: topic, of: topic, check) }
    for table in tables {
      // A table cannot open without its topic, whose loss has been reported.
      let topic = manifest(in: "/swift-topics/" + FilePath.name(of: table))
      if check.rescue?.lostPaths.contains(where: { $0.hasSuffix(topic) }) == true,
        try !topics.map(manifest).contains(where: { try $0.hasSuffix(topic) && check.disk.exists($0) })
      {
        try Inventory(of: check.directory, on: check.disk).remove(manifest(in: table))
        try check.disk.removeTree(table)
      }
      try checkTable(in: table, check)
    }
  }

  private static func checkTable(in folder: String, _ check: HomeCheck) throws {
    let (disk, name) = (check.disk, FilePath.name(of: folder))
    let documents = FilePath.join(folder, SearchTable.documentsName)
    try check.attempt(of: owner(name)) {
      let files = ManifestDirectory(folder, manifestName: SearchTopic.manifestName, on: disk)
      if try files.hasLostManifest(isData: { $0 == SearchTable.documentsName }) { throw files.lostManifestError }
      guard try disk.exists(manifest(in: folder)) else { return }
      let table = try SearchTableManifest.read(in: folder, on: disk)
      guard table.isFull, table.buildState == .finished, try !disk.exists(manifest(in: documents)) else { return }
      throw FilePlace(manifest(in: documents)).missing
    } rescue: { rescue in
      if try !rescue.correct(manifest: manifest(in: folder)) { try leaveOut(folder, check, rescue) }
    }
    try checkTopic(in: documents, of: folder, check)
  }

  /// - Parameter whole: the folder that is useless without the topic. It has the name of the table.
  private static func checkTopic(in folder: String, of whole: String, _ check: HomeCheck) throws {
    let owner = owner(FilePath.name(of: whole))
    var found: SearchTopic?
    try check.attempt(of: owner) {
      found = try SearchTopic.unopened(in: folder, on: check.disk)
    } rescue: { rescue in
      guard try rescue.correct(manifest: manifest(in: folder)) else { return try leaveOut(whole, check, rescue) }
      found = try SearchTopic.unopened(in: folder, on: check.disk)
    }
    guard let topic = found else { return }
    for partition in 0..<topic.partitionCount {
      try check.attempt(of: "\(owner), partition \(partition)") {
        if try check.disk.exists(manifest(in: folder)) { try topic.verify(partition) }
      } rescue: {
        try topic.rewrite(partition, $0)
      }
    }
  }

  private static func manifest(in folder: String) -> String { FilePath.join(folder, SearchTopic.manifestName) }

  private static func leaveOut(_ folder: String, _ check: HomeCheck, _ rescue: HomeRescue) throws {
    try Inventory(of: check.directory, on: check.disk).remove(manifest(in: folder))
    try rescue.leaveOut(manifest(in: folder), folder)
  }
}
