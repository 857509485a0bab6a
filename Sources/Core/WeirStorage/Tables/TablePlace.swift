import WeirHost
import WeirTables

/// The names of a table's files: `<directory>/<name>.tbl` says what it consists of, `<name>.sym` has the strings of its
/// symbols, and in `<name>/` are columns and logs.
struct TablePlace: Sendable, Equatable {
  let directory: String
  let name: String

  /// - Throws: `.value` for a name that no file can have.
  init(_ directory: String, _ name: String) throws {
    let isUsable =
      !name.isEmpty && name != "." && name != ".." && !name.utf8.contains { $0 == UInt8(ascii: "/") || $0 == 0 }
    guard isUsable else { throw KernelError.value("a table on disk cannot be called '\(name)'") }
    self.directory = directory
    self.name = name
  }

  var manifest: String { FilePath.join(directory, name + ".tbl") }
  var symbols: String { FilePath.join(directory, name + ".sym") }
  var folder: String { FilePath.join(directory, name) }

  func manifestWithSpare(on disk: any Disk) -> SpareManifest {
    SpareManifest(of: manifest, at: FilePath.join(folder, "manifest" + SpareManifest.suffix), on: disk)
  }

  /// Replaces the manifest and its spare copy.
  func replaceManifest(with contents: [UInt8], on disk: any Disk) throws {
    try manifestWithSpare(on: disk).replace(kind: TableManifest.kind, with: contents)
  }

  /// The lock file: the process that holds its lock may use the table.
  var lock: String { FilePath.join(folder, "lock") }

  /// The `LogEndMark` of the log.
  var endMark: String { FilePath.join(folder, "log.end") }

  func column(_ number: UInt64) -> String { FilePath.join(folder, "\(number).col") }
  func log(_ number: UInt64) -> String { FilePath.join(folder, "\(number).log") }

  /// Whether a file in the folder belongs to a table, by its name.
  static func isOwn(_ file: String) -> Bool {
    guard let dot = file.firstIndex(of: "."), file[dot...] == ".col" || file[dot...] == ".log" else { return false }
    return UInt64(file[..<dot]) != nil
  }

  func isThere(on disk: any Disk) throws -> Bool { try onDisk { try disk.exists(manifest) } }

  /// What tells the table from every other one, whatever path leads to it.
  /// - Precondition: the directory is there.
  func key(on disk: any Disk) throws -> String { FilePath.join(try onDisk { try disk.canonical(directory) }, name) }
}
