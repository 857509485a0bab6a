import Testing
import WeirHost
import WeirStorage

@Suite struct HomeBackupTests {
  private static let first = ["kept": "1", "changed": "2", "gone/a": "3", "turns": "file", "both/a": "4"]
  private static let second = ["kept": "1", "changed": "5", "new/deep/b": "6", "turns/c": "folder", "both/b": "7"]

  private func fill(_ files: [String: String], on disk: MemoryDisk) throws {
    try disk.removeTree("/home")
    for (name, text) in files.sorted(by: { $0.key < $1.key }) {
      try disk.makeDurableDirectories(FilePath.parent(of: "/home/" + name))
      try disk.replace("/home/" + name, with: Array(text.utf8))
    }
  }

  @discardableResult
  private func backUp(on disk: MemoryDisk) throws -> HomeBackup.Report {
    try HomeBackup.run(DatabaseHome("/home", on: disk, isReadOnly: true), to: "/copy")
  }

  /// A disk with a backup of `first`, and a home with `second`.
  private func prepared() throws -> MemoryDisk {
    let disk = MemoryDisk()
    try fill(Self.first, on: disk)
    try backUp(on: disk)
    try fill(Self.second, on: disk)
    return disk
  }

  private func verifiedCopy(on disk: MemoryDisk) throws -> [String: String] {
    let check = HomeCheck("/copy", on: disk)
    try check.checkFiles { _ in }
    #expect(check.failures == [])
    var files: [String: String] = [:]
    try PresentFiles(on: disk).walk("/copy") { path, file in
      guard !HomeBackup.isSkipped(path, isDirectory: file == nil) else { return false }
      if file != nil { files[path] = String(decoding: try disk.contents(of: "/copy/" + path), as: UTF8.self) }
      return true
    }
    return files
  }

  @Test func aSecondBackupCopiesTheChanges() throws {
    let disk = try prepared()
    let report = try backUp(on: disk)
    #expect(report.files == 5 && report.copiedFiles == 4)
    disk.losePower()
    #expect(try verifiedCopy(on: disk) == Self.second)
  }

  @Test(arguments: [nil, 1, 2, 3, 4, 5] as [UInt64?]) func aCrashAtAnyStepLeavesOneWholeCopy(seed: UInt64?) throws {
    var outcomes: Set<[String: String]> = []
    for step in 1... {
      let disk = try prepared()
      disk.inject(DiskFaults(lastChange: step))
      guard (try? backUp(on: disk)) == nil else { break }
      disk.losePower(seed: seed.map { $0 * 1000 + UInt64(step) })
      outcomes.insert(try verifiedCopy(on: disk))
      try backUp(on: disk)
      #expect(try verifiedCopy(on: disk) == Self.second, "step \(step)")
    }
    #expect(outcomes == [Self.first, Self.second])
  }

  @Test func aFullDiskLeavesTheEarlierCopy() throws {
    let disk = try prepared()
    for room in [0, 3, 20] {
      disk.inject(DiskFaults(capacityBytes: disk.usedBytes + room))
      #expect(#expect(throws: KernelError.self) { try backUp(on: disk) }?.cause == .diskFull)
      #expect(try verifiedCopy(on: disk) == Self.first)
    }
  }
}
