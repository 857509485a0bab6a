import WeirHost

/// A text file to be written. A name that ends in `.gz` gets gzip.
package struct TextDestination {
  private let path: String
  private let file: UserFile
  private let isCompressed: Bool

  /// Endings that promise a binary format.
  private static let binaryEndings = ["xlsx", "xlsm", "ods", "parquet", "feather", "arrow", "zip", "zst", "xz", "bz2"]

  /// - Throws: `.unsupported` for the name of a binary format.
  package init(_ path: String, on disk: any Disk) throws {
    let name = path.lowercased()
    if let ending = TextDestination.binaryEndings.first(where: { name.hasSuffix("." + $0) }) {
      let hint =
        ["xlsx", "xlsm", "ods"].contains(ending)
        ? "spreadsheets open a .csv file that `saveText` writes with `spreadsheet=true`"
        : ending == "parquet"
          ? "`parquet::saveParquet(table, fileName)` writes one"
          : ["feather", "arrow"].contains(ending)
            ? "`feather::save(table, filePath)` writes one" : "write .csv or .csv.gz"
      throw KernelError.unsupported("'\(path)' would be text, not a .\(ending) file; \(hint)")
    }
    self.path = path
    file = try UserFile(path, on: disk)
    isCompressed = name.hasSuffix(".gz")
  }

  /// Replaces the file with `head` and the chunks of `produce`; see `UserFile.replace`.
  package func replace(head: [UInt8], _ produce: (UserFile.Sink) throws -> Void = { _ in }) throws {
    let gzip = isCompressed ? try GzipStream(compressing: true) : nil
    try file.replace { sink in
      try head.withUnsafeBytes { try TextDestination.pass($0, through: gzip, endsMember: false, to: sink) }
      try withoutActuallyEscaping(sink) { sink in
        try produce { try TextDestination.pass($0, through: gzip, endsMember: false, to: sink) }
      }
      try TextDestination.pass(UnsafeRawBufferPointer(start: nil, count: 0), through: gzip, endsMember: true, to: sink)
    }
  }

  /// Appends the chunks of `produce`, after `head` when the file is empty; see `UserFile.append`. A last line without
  /// its end gets one.
  /// - Parameter check: gets the ends of a file that is not empty, before anything is written.
  /// - Throws: `.io` when the file has an encoding in which the chunks would be other characters.
  func append(head: [UInt8], check: (TextEnds) throws -> Void, _ produce: (UserFile.Sink) throws -> Void) throws {
    // Each chunk is a gzip member of its own, because chunks of other writers may come between.
    let gzip = isCompressed ? try GzipStream(compressing: true) : nil
    func stored(_ bytes: [UInt8]) -> [UInt8] { bytes.withUnsafeBytes { gzip?.compress($0, endsMember: true) } ?? bytes }
    var ends: TextEnds?
    func joint(_ existing: any OpenFile) throws -> [UInt8] {
      let found = try TextEnds(existing, path: path, isCompressed: isCompressed)
      try check(found)
      ends = found
      return found.lacksLineEnd ? stored([10]) : []
    }
    try file.append(head: stored(head), joint: joint) { sink in
      try withoutActuallyEscaping(sink) { sink in
        try produce { chunk in
          guard !chunk.isEmpty else { return }
          try ends?.requireSameEncoding(chunk)
          try TextDestination.pass(chunk, through: gzip, endsMember: true, to: sink)
        }
      }
    }
  }

  private static func pass(
    _ bytes: UnsafeRawBufferPointer, through gzip: GzipStream?, endsMember: Bool, to sink: UserFile.Sink
  ) throws {
    guard let gzip else { return try sink(bytes) }
    try gzip.compress(bytes, endsMember: endsMember).withUnsafeBytes(sink)
  }
}
