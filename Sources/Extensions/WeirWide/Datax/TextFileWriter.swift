import WeirHost
import WeirTables

/// The writers of text files: `txtfilewriter`, `osswriter`, and `streamwriter` with a path.
///
/// A file has a hidden name until the job has written all lines, so a killed job leaves no partial file in sight.
final class TextFileWriter: JobWriter {
  private let host: Host
  private let folder: String
  private let prefix: String
  private let text: LineText
  private var mode = "append"
  private var header: [String] = []
  private var suffix = ""
  /// Whether all channels write one file whose whole name is `prefix`. Otherwise each channel has a file.
  private var isSingle = false
  /// The names of the files that are not finished; the last one is being written.
  private var names: [String] = []
  private var file: (any OpenFile)?
  private var fileSize = 0

  private static let blockBytes = 1 << 18
  /// The keys that `txtfilewriter` and `osswriter` share. Lines have no dates to format.
  static let keys =
    "writeMode encoding compress header fieldDelimiter lineDelimiter nullFormat fileFormat suffix dateFormat format"

  private init(
    folder: String, name: String, _ nodes: (folder: JobNode, name: JobNode), _ text: LineText, _ host: Host
  ) throws {
    (self.folder, prefix, self.text, self.host) = (folder, name, text, host)
    try Self.requireFileName(name, nodes.name)
    guard !folder.utf8.contains(0), try host.disk.status(of: folder)?.kind ?? .directory == .directory else {
      throw nodes.folder.error(.badParameter, "'\(folder)' is not a folder")
    }
  }

  private static func requireFileName(_ name: String, _ node: JobNode) throws {
    guard name.utf8.contains(where: { $0 == UInt8(ascii: "/") || $0 == 0 }) else { return }
    throw node.error(.badParameter, "a name without `/` is expected, got '\(name)'")
  }

  static func textFiles(_ job: JobFile, _ host: Host) throws -> TextFileWriter {
    let all = job.writer.parameters
    let (folder, name) = (job.resolved(try all["path"].requiredText()), try all["fileName"].requiredText())
    let writer = try TextFileWriter(folder: folder, name: name, (all["path"], all["fileName"]), try lineText(all), host)
    try writer.takeOptions(all, nameNode: all["fileName"])
    return writer
  }

  /// `osswriter`: the object `a/b` of a bucket is the file `oss/BUCKET/a/b` in the home.
  static func objects(_ job: JobFile, home: String, _ host: Host) throws -> TextFileWriter {
    let all = job.writer.parameters
    if let format = try all["fileFormat"].text(), ["orc", "parquet"].contains(format.lowercased()) {
      throw all["fileFormat"].error(.unsupported, "objects are written as text or csv only, got '\(format)'")
    }
    let bucket = job.isDataWorks ? all["bucket"].or(all["datasource"]) : all["bucket"]
    let parts = try [bucket, all["object"]].flatMap { node in
      let parts = try node.requiredText().utf8.split(separator: UInt8(ascii: "/")).map {
        String(decoding: $0, as: UTF8.self)
      }
      guard !parts.isEmpty, !parts.contains(".."), !parts.contains(".") else {
        throw node.error(.badParameter, "names without `.` and `..` between the slashes are expected")
      }
      return parts
    }
    let writer = try TextFileWriter(
      folder: (["oss"] + parts.dropLast()).reduce(home) { FilePath.join($0, $1) }, name: parts[parts.count - 1],
      (all["object"], all["object"]), try lineText(all), host)
    writer.isSingle = try all["writeSingleObject"].flag() ?? false
    try writer.takeOptions(all, nameNode: all["object"])
    return writer
  }

  /// `streamwriter` with `path` and `fileName`.
  static func stream(_ job: JobFile, _ host: Host) throws -> TextFileWriter {
    let all = job.writer.parameters
    let writer = try TextFileWriter(
      folder: job.resolved(try all["path"].requiredText()), name: try all["fileName"].requiredText(),
      (all["path"], all["fileName"]), LineText(delimiter: try all["fieldDelimiter"].delimiter(default: "\t")), host)
    writer.isSingle = true
    return writer
  }

  private static func lineText(_ all: JobNode) throws -> LineText {
    if let encoding = try all["encoding"].text(), !["utf-8", "utf8"].contains(encoding.lowercased()) {
      throw all["encoding"].error(.unsupported, "files are written in UTF-8 only, got '\(encoding)'")
    }
    guard all["compress"].isEmpty else { throw all["compress"].error(.unsupported, "files are not compressed") }
    return LineText(
      delimiter: try all["fieldDelimiter"].delimiter(default: ","), null: try all["nullFormat"].verbatim() ?? "null",
      lineEnd: try all["lineDelimiter"].delimiter(default: "\n"),
      isCSV: try all["fileFormat"].word(among: ["text", "csv"]) == "csv")
  }

  private func takeOptions(_ all: JobNode, nameNode: JobNode) throws {
    mode = try all["writeMode"].required().word(among: ["truncate", "append", "nonConflict"])
    header = try all["header"].list().map { try $0.verbatim() ?? "" }
    suffix = try all["suffix"].text() ?? ""
    try Self.requireFileName(suffix, all["suffix"])
    if mode == "nonConflict", let name = try files(beginningWith: prefix).first {
      throw nameNode.error(.filesExist, "'\(name)' exists in '\(folder)', and writeMode is nonConflict")
    }
  }

  private func path(_ name: String) -> String { FilePath.join(folder, name) }
  private func hiddenPath(_ name: String) -> String { path(".\(name).tmp") }

  private func files(beginningWith start: String) throws -> [String] {
    guard try host.disk.exists(folder) else { return [] }
    return try host.disk.list(folder).filter {
      try $0.utf8.starts(with: start.utf8) && host.disk.status(of: path($0))?.kind == .file
    }
  }

  func begin() throws {
    try host.disk.makeDurableDirectories(folder)
    // With `append`, the hidden files may belong to another job that still runs.
    guard mode != "append" else { return }
    for name in try files(beginningWith: ".\(prefix)__") where name.hasSuffix(".tmp") {
      try host.disk.remove(path(name))
    }
    guard mode == "truncate" else { return }
    for name in try files(beginningWith: prefix) { try host.disk.remove(path(name)) }
  }

  func beginChannel() throws {
    guard !isSingle || file == nil else { return }
    try endFile()
    var random = host.entropy.makeRandom(for: "file names")
    var name: String
    // A simulated run draws the same numbers as the run before it.
    repeat {
      name = prefix + "__" + String(random.next() | 1 << 63, radix: 16) + suffix
    } while try host.disk.exists(path(name)) || host.disk.exists(hiddenPath(name))
    (file, fileSize) = (try host.disk.open(hiddenPath(name), .createNew), 0)
    names.append(name)
    guard !header.isEmpty else { return }
    let fields = header.map(ForeignBytes.bytes(of:))
    Array(fields.joined()).withUnsafeBufferPointer { all in
      var rest = all[...]
      let line = fields.map { field -> ColumnValue in
        defer { rest = rest.dropFirst(field.count) }
        return .text(TextBytes(rebasing: rest.prefix(field.count)))
      }
      line.withUnsafeBufferPointer(text.add)
    }
  }

  func add(_ line: ChangeLine) throws {
    text.add(line)
    if text.byteCount >= Self.blockBytes { try flush() }
  }

  private func flush() throws {
    try text.flush { bytes in
      try file?.write(UnsafeRawBufferPointer(bytes), at: fileSize)
      fileSize += bytes.count
    }
  }

  private func endFile() throws {
    try flush()
    try file?.sync()
    file = nil
  }

  func finish() throws {
    try endFile()
    while let name = names.last {
      try host.disk.rename(hiddenPath(name), to: path(isSingle ? prefix : name))
      names.removeLast()
    }
    try host.disk.syncDirectory(folder)
  }

  func close() {
    // Files are left only after an error, and that error is the one to report.
    for name in names { try? host.disk.remove(hiddenPath(name)) }
  }
}
