import WeirHost
import WeirLog

/// Checks and rescues the partitioned database in a directory, if there is one.
final class DatabaseCheck {
  private let check: HomeCheck
  private let path: String
  private var disk: any Disk { check.disk }
  private var manifest: String { FilePath.join(path, Database.manifestName) }
  private var isInHome: Bool { FilePath.parent(of: path) == check.path("dfs") }

  init(_ check: HomeCheck, _ path: String) {
    self.check = check
    self.path = path
  }

  private func state() throws -> DatabaseState? {
    try Database.hasManifest(in: path, on: disk) ? try DatabaseState(reading: manifest, on: disk) : nil
  }

  /// Nil for a table that has been dropped meanwhile.
  private func version(of table: Int) throws -> DatabaseTableVersion? {
    var version: DatabaseTableVersion? = try version(beforeLogOf: table)
    try version?.applyLog(of: table, in: path, on: disk)
    return version
  }

  private func version(beforeLogOf table: Int) throws -> DatabaseTableVersion? {
    guard let state = try state(), state.tables.values.contains(table) else { return nil }
    return try DatabaseTableVersion(beforeLogOf: table, state, in: path, on: disk)
  }

  func run() throws {
    var found: DatabaseState?
    if isInHome { check.cover(path) }
    let owner: String = "the database \(isInHome ? Database.name(ofFolder: path) : path)"
    let copy: SpareManifest = SpareManifest(of: manifest, on: disk)
    try check.attempt(of: owner) {
      found = try state()
    } rescue: { [self] rescue in
      if try check.repair(copy, rescue, read: { found = try state() }) { return }
      try Database.removeFiles(in: path, on: disk)
      try Inventory(of: check.directory, on: disk).remove(manifest)
      try rescue.leaveOut(consequence: "lost with all its tables")
    }
    guard var state = found else { return }
    if let rescue = check.rescue { try addUnlistedTables(to: &state, rescue) }
    for (name, table) in state.tables.sorted(by: { $0.value < $1.value }) {
      try checkTable(table, named: name, state)
    }
    try check.checkSpare(copy, of: owner)
  }

  /// A spare copy of the manifest may be older than the newest tables.
  @_optimize(size)
  private func addUnlistedTables(to state: inout DatabaseState, _ rescue: HomeRescue) throws {
    let highest = try Database.highestTable(in: path, on: disk)
    // A table's number is committed before its name.
    let first: Int = rescue.restoredPaths.contains(manifest) ? 1 : state.nextTable
    guard highest >= first else { return }
    for table in first...highest where try disk.exists(Database.manifestPath(of: table, in: path)) {
      guard !state.tables.values.contains(table) else { continue }
      state.tables["recovered_\(table)"] = table
      rescue.report("its name is lost", of: "the table recovered_\(table) of \(state.directory)")
    }
    state.nextTable = max(state.nextTable, highest + 1)
    try state.write(to: manifest, on: disk)
  }

  /// A spare copy of the manifest may also be older than the newest partitions.
  @_optimize(size)
  private func completeScheme(for table: DatabaseTableVersion, _ rescue: HomeRescue) throws -> [DatabaseLevel] {
    var state: DatabaseState = try DatabaseState(reading: manifest, on: disk)
    let earlier: [DatabaseLevel] = state.levels
    for partition in table.partitions.all {
      for (index, label) in zip(earlier.indices, partition.labels) where state.levels[index].place(of: label) == nil {
        if let level = try state.levels[index].restoring(label) { state.levels[index] = level }
      }
    }
    guard !earlier.elementsEqual(state.levels, by: ===) else { return earlier }
    try state.write(to: manifest, on: disk)
    rescue.report("its scheme is completed from the names of its partitions", of: "the database \(state.directory)")
    return state.levels
  }

  @_optimize(size)
  private func checkTable(_ table: Int, named name: String, _ database: DatabaseState) throws {
    let (owner, file) = ("the table \(name) of \(database.directory)", Database.manifestPath(of: table, in: path))
    let copy: SpareManifest = SpareManifest(of: file, on: disk)
    var found: DatabaseTableVersion?
    try check.attempt(of: owner) {
      found = try version(beforeLogOf: table)
    } rescue: { [self] rescue in
      if try check.repair(copy, rescue, read: { found = try version(beforeLogOf: table) }) { return }
      var next = try state()
      next?.tables[name] = nil
      next?.pending[table] = nil
      try next?.write(to: manifest, on: disk)
      try Database.removeFiles(of: table, in: path, on: disk)
      try rescue.leaveOut(consequence: "lost with all its partitions")
    }
    var isChanged = false
    if found?.logBase != nil {
      try check.attempt(of: owner) {
        found = try version(beforeLogOf: table)
        try found?.applyLog(of: table, in: path, on: disk)
      } rescue: { rescue in
        rescue.report("lost its latest small writes, because \(rescue.reason)")
        isChanged = true
      }
    }
    for log in try Database.logs(of: table, in: path, on: disk) { check.cover(log) }
    guard var next = found else { return }
    try check.checkSpare(copy, of: owner)
    let levels: [DatabaseLevel] = try check.rescue.map { try completeScheme(for: next, $0) } ?? []
    for partition in next.partitions.all {
      let place = owner + (partition.path.isEmpty ? "" : ", partition /\(partition.path)")
      var bad = try damagedSegments(of: partition, in: table, owner: place)
      guard let rescue = check.rescue else { continue }
      if zip(levels, partition.labels).contains(where: { $0.place(of: $1) == nil }) {
        rescue.begin(place, reason: "the scheme in '\(manifest)' lacks the partition")
        bad = Array(partition.segments.indices)
      }
      guard !bad.isEmpty else { continue }
      let reader: SegmentReader = SegmentReader(definition: next.definition, labels: partition.labels, levels: levels)
      let remains: PartitionRescue = try PartitionRescue(partition, without: bad, reader, check)
      let folder: PartitionFolder = PartitionFolder(partition.labels, table: table, in: path, on: disk)
      let rescued: DatabasePartition? = try remains.write(in: folder, nextFile: &next.nextFile)
      next.partitions[partition.path] = rescued
      rescue.report("\(remains.loss), because \(rescue.reason)")
      isChanged = true
    }
    guard isChanged else { return }
    try next.leaveLog(on: disk)
    try next.write(to: file, on: disk)
    for log in try Database.logs(of: table, in: path, on: disk) { try disk.remove(log) }
  }

  private func damagedSegments(of partition: DatabasePartition, in table: Int, owner: String) throws -> [Int] {
    var bad: [Int] = []
    for (index, segment) in partition.segments.enumerated() {
      for (file, columns) in segment.storedFiles where !check.checkedFiles.contains(file.path) {
        try check.attempt(of: owner) {
          do { try file.verify(columns) } catch {
            // A writer may have merged the file into another one since.
            let present = try version(of: table)?.partitions[partition.path]?.files ?? []
            if present.contains(where: { $0.path == file.path }) { throw error }
          }
        } rescue: { _ in
          bad.append(index)
        }
      }
    }
    return bad
  }
}
