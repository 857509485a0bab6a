import WeirHost
import WeirLog
import WeirTables

/// Columns in a file with a checksum, whose former version is kept beside it.
package struct StateFile {
  private static let kind: FormatMark = "WEIRSTAT"

  private let path: String
  private let old: String
  private let temporary: String
  private let disk: any Disk

  /// - Parameter name: the files are `<name>.snapshot`, `<name>.old` and, while one is written, `<name>.tmp`.
  package init(_ name: String, in directory: String, on disk: any Disk) {
    path = FilePath.join(directory, name + ".snapshot")
    old = FilePath.join(directory, name + ".old")
    temporary = FilePath.join(directory, name + ".tmp")
    self.disk = disk
  }

  /// Writes a new version. A crash leaves the former one or the new one.
  package func write(_ columns: [Vector]) throws {
    var encoder = ByteEncoder()
    encoder.add(UInt32(columns.count))
    for column in columns { try encoder.add(column) }
    let bytes = ManifestFile.framed(encoder.bytes, kind: StateFile.kind)
    try onDisk {
      try disk.write(bytes, to: temporary)
      try disk.sync([temporary])
      if try disk.exists(path) { try disk.rename(path, to: old) }
      try disk.rename(temporary, to: path)
      try disk.makeDurableDirectories(FilePath.parent(of: path))
    }
  }

  /// The columns of the last version; nil where there is none.
  /// - Throws: `.io` for a damaged file.
  package func read() throws -> [Vector]? {
    // Between two renames there is the former version only.
    guard let present = try onDisk({ try disk.exists(path) ? path : try disk.exists(old) ? old : nil }) else {
      return nil
    }
    return try ManifestFile.read(present, kind: StateFile.kind, on: disk) { decoder in
      let count = Int(try decoder.number(UInt32.self))
      var columns: [Vector] = []
      for _ in 0..<count { columns.append(try decoder.vector()) }
      return columns
    }
  }
}
