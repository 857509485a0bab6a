import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// The folder `scheduledJobs` of a home. It has a file `NAME.job` for each job, and `NUMBER.run` for each finished run.
/// Only jobs are in the inventory, because runs expire.
package struct JobFolder: Sendable {
  let disk: any Disk
  let inventory: Inventory
  private let directory: String

  package init(in home: String, on disk: any Disk) {
    self.disk = disk
    inventory = Inventory(of: home, on: disk)
    directory = FilePath.join(home, "scheduledJobs")
  }

  func jobFiles() throws -> [String] {
    try disk.paths(in: directory, of: .file).filter { $0.hasSuffix(".job") }.sorted()
  }

  /// The numbers of the runs, ascending.
  func runNumbers() throws -> [Int] {
    try disk.paths(in: directory, of: .file).filter { $0.hasSuffix(".run") }.compactMap { Int(Self.name(of: $0)) }
      .sorted()
  }

  func path(ofRun number: Int) -> String { FilePath.join(directory, "\(number).run") }

  /// The name is the start of the id, with `_` for each character that is no ASCII letter, digit or hyphen.
  func path(ofJob id: String) -> String {
    let name: [Character] = id.prefix(60).map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") ? $0 : "_" }
    return FilePath.join(directory, String(name) + ".job")
  }

  /// Whether a job has this file, or had it until it was lost.
  func isTaken(_ path: String) throws -> Bool { try disk.exists(path) || inventory.entry(of: path) != nil }

  static func name(of path: String) -> String { String(FilePath.name(of: path).dropLast(4)) }
  static func owner(of path: String) -> String { "the scheduled job " + name(of: path) }

  /// Replaces a file atomically. Only its owner can read it, because the arguments of a job may be passwords.
  func write(_ contents: [UInt8], kind: FormatMark, to path: String) throws {
    try disk.makeDurableDirectories(directory)
    // The draft passes its permissions on to the file.
    _ = try onDisk { try disk.open(path + ".tmp", .ownerOnly) }
    try disk.commit(ManifestFile.framed(contents, kind: kind), to: path)
  }

  func remove(job path: String) throws {
    try inventory.remove(path)
    guard try disk.exists(path) else { return }
    try disk.removeTree(path)
    try disk.syncCommit(in: directory)
  }

  // MARK: Checks

  package func check(_ check: HomeCheck) throws {
    for path in try jobFiles() {
      try DefinitionCheck.attempt(path, of: Self.owner(of: path), check) { _ = try JobRecord.read(path, on: disk) }
    }
    for path in try runNumbers().map(path(ofRun:)) {
      try DefinitionCheck.attempt(path, of: "a result of a scheduled job", check) {
        _ = try JobRunRecord.read(path, on: disk)
      }
    }
  }

  package func addUnlisted() throws {
    for path in try jobFiles() { try inventory.addUnlisted(path, of: Self.owner(of: path), as: .presence) }
  }
}
