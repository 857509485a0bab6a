/// A disk whose paths are URLs. It reads and replaces whole files, so `open` accepts only `.read`.
package protocol URLDisk: Disk {
  /// Replaces a file with the bytes that `produce` passes to its sink. After a failure the old file is unchanged.
  func upload(_ path: String, _ produce: (UserFile.Sink) throws -> Void) throws

  /// Opens a file for a few short reads, without a download where that is possible.
  func openRanges(_ path: String) throws -> any OpenFile

  /// An empty local file without a name.
  func temporaryFile() throws -> any OpenFile
}

/// The place of a file that a script names: on the session's disk, or at a URL.
package struct DataFile: Sendable {
  /// The path on `disk`. A URL lacks its password and its query here, so messages may show it.
  package let path: String
  package let disk: any Disk

  package init(_ path: String, on disk: any Disk) {
    self.path = path
    self.disk = disk
  }

  package func map() throws -> MappedFile { try disk.map(path) }

  /// Writes the whole file. A local one is overwritten in place.
  package func write(_ bytes: [UInt8]) throws {
    guard let remote = disk as? any URLDisk else { return try disk.write(bytes, to: path) }
    try remote.upload(path) { try bytes.withUnsafeBytes($0) }
  }
}
