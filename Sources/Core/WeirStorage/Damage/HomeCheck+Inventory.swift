import WeirHost
import WeirLog

extension HomeCheck {
  /// Checks that the objects of an inventory exist. A rescue puts spare copies back, before the stores read them.
  package func checkInventory(of root: String) throws {
    let inventory = Inventory(of: root, on: disk)
    cover(inventory.folder)
    for listed in try inventory.entries() {
      try attempt(of: listed.owner) {
        if let entry = try inventory.entry(at: listed.location) { try check(entry) }
      } rescue: { [self] rescue in
        try restore(listed, rescue)
      }
    }
  }

  /// Compares the text files with an ending with their spare copies. See `Inventory.checkedContents`.
  package func checkTexts(ending: String, isValid: ([UInt8], [UInt8]) throws -> Bool) throws {
    let inventory: Inventory = Inventory(of: directory, on: disk)
    for entry in try inventory.entries() where entry.kind == .text && entry.path.hasSuffix(ending) {
      try attempt(of: entry.owner) {
        guard try disk.exists(entry.path) else { return }
        _ = try inventory.checkedContents(of: entry.path, isValid: isValid) { notices.append($0) }
      } rescue: { [self] rescue in
        try restore(entry, rescue)
      }
    }
  }

  private func check(_ entry: Inventory.Entry) throws {
    let advice = "to accept the loss, remove '\(entry.location)'"
    guard !entry.isOfLoss else {
      throw KernelError.corruption("'\(entry.path)' was lost, and has been created again (\(advice))")
    }
    guard try disk.exists(entry.path) else {
      let missing = FilePlace(entry.path).missing
      throw try hasRemains(entry) && entry.kind == .manifest ? missing : .corruption("\(missing.text) (\(advice))")
    }
    guard entry.kind == .manifest else { return }
    let bytes = try disk.copiedContents(of: entry.path)
    try FramedFile.verify(entry.path, as: .manifest, on: disk)
    // No checksum covers the mark. Its next version may have the same contents.
    let isNextVersion = bytes.prefix(7) == entry.spare.prefix(7) && bytes[7] &- 1 == entry.spare.dropFirst(7).first
    let wrongBits: Int = entry.differingBits(in: bytes.prefix(8))
    if !isNextVersion, wrongBits == 1 || wrongBits > 1 && bytes.dropFirst(8) == entry.spare.dropFirst(8) {
      throw FilePlace(entry.path).damaged("it is no file of this kind")
    }
  }

  private func hasRemains(_ entry: Inventory.Entry) throws -> Bool {
    let folder = FilePath.parent(of: entry.path)
    return try disk.exists(folder) && !disk.list(folder).isEmpty
  }

  private func restore(_ entry: Inventory.Entry, _ rescue: HomeRescue) throws {
    guard !entry.isOfLoss, entry.kind != .presence, try entry.kind != .manifest || hasRemains(entry) else {
      try disk.remove(entry.location)
      if !entry.isOfLoss { rescue.lostPaths.append(entry.path) }
      return rescue.report("lost with '\(entry.path)'" + (entry.isOfLoss ? ", and created again since" : ""))
    }
    let remains: [UInt8] = try disk.exists(entry.path) ? disk.copiedContents(of: entry.path) : []
    if entry.kind == .manifest, try repair(manifest: entry, rescue) { return }
    try disk.makeDirectories(FilePath.parent(of: entry.path))
    try disk.replace(entry.path, with: entry.spare)
    guard entry.kind == .manifest else { return rescue.report("'\(entry.path)' is restored from its spare copy") }
    let doubt: String =
      "then the last definitions are missing, dropped ones are back, and a write to several tables may be in only some"
    rescue.noteRestored(entry.path, from: entry.spare, remains: remains, ifBehind: doubt)
  }

  /// Keeps the contents of a manifest where its checksum confirms them, because the spare copy may be older.
  private func repair(manifest entry: Inventory.Entry, _ rescue: HomeRescue) throws -> Bool {
    guard try disk.exists(entry.path) else { return false }
    if try rescue.correct(manifest: entry.path), try failure(of: { try check(entry) }) == nil { return true }
    try disk.replace(entry.path, with: Array(entry.spare.prefix(8) + disk.copiedContents(of: entry.path).dropFirst(8)))
    guard try failure(of: { try check(entry) }) == nil else { return false }
    rescue.report("the format mark of '\(entry.path)' is corrected")
    return true
  }
}
