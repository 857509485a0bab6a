import WeirHost
import WeirLog

extension DatabaseHome {
  /// Replaces the damaged manifest of a closed database by its spare copy, or corrects one wrong bit.
  /// - Parameter tables: those whose rows a restore is about to replace.
  /// - Returns: false if the file is unchanged.
  func repairManifest(in folder: String, beforeReplacing tables: [String]) throws -> Bool {
    let path = FilePath.join(folder, Database.manifestName)
    let remains: [UInt8] = try disk.exists(path) ? disk.copiedContents(of: path) : []
    // A crash can leave an older spare copy. An equal header, which has the checksum, rules that out.
    if let spare = try inventory.entry(of: path)?.spare,
      try remains.prefix(16) == spare.prefix(16) || remains.dropFirst(16) == spare.dropFirst(16)
        || describes(spare, folder, withOnly: tables)
    {
      try disk.replace(path, with: spare)
      return true
    }
    return try ManifestFile.correctBit(in: path, on: disk)
  }

  /// Whether a manifest has all tables and partitions of a folder, and no table but those named.
  private func describes(_ manifest: [UInt8], _ folder: String, withOnly tables: [String]) throws -> Bool {
    let memory = MemoryDisk()
    try memory.write(manifest, to: "/spare")
    let state = try DatabaseState(reading: "/spare", on: memory)
    guard state.pending.isEmpty, Set(state.tables.keys).isSubset(of: tables) else { return false }
    let known = Set(state.tables.values.map { Database.manifestPath(of: $0, in: folder) })
    let present = try disk.paths(in: folder, of: .file).filter {
      $0.hasSuffix(".manifest") && FilePath.name(of: $0) != Database.manifestName
    }
    guard known == Set(present) else { return false }
    for table in state.tables.values {
      for partition in try DatabaseTableVersion(of: table, state, in: folder, on: disk).partitions.all {
        if zip(state.levels, partition.labels).contains(where: { $0.place(of: $1) == nil }) { return false }
      }
    }
    return true
  }
}
