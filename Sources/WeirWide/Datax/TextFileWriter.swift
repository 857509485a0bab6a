import WeirHost
import WeirTables

/// `txtfilewriter`: one file for each channel.
///
/// A file has a hidden name until the job has written all lines, so a killed job leaves no partial file in sight.
final class TextFileWriter: JobWriter {
  private let host: Host
  private let folder: String
  private let prefix: String
  private let mode: String
  private let header: [String]
  private let text: LineText
  /// The names of the files that are not finished; the last one is being written.
  private var names: [String] = []
  private var file: (any OpenFile)?
  private var fileSize = 0

  private static let blockBytes = 1 << 18

  init(_ parameters: JobNode, _ host: Host) throws {
    self.host = host
    (folder, prefix) = (try parameters["path"].requiredText(), try parameters["fileName"].requiredText())
    mode = try Self.word(try parameters["writeMode"].required(), among: ["truncate", "append", "nonConflict"])
    guard !prefix.utf8.contains(where: { $0 == UInt8(ascii: "/") || $0 == 0 }) else {
      throw parameters["fileName"].error(.badParameter, "a name without `/` is expected, got '\(prefix)'")
    }
    if let encoding = try parameters["encoding"].text(), !["utf-8", "utf8"].contains(encoding.lowercased()) {
      throw parameters["encoding"].error(.unsupported, "files are written in UTF-8 only, got '\(encoding)'")
    }
    guard parameters["compress"].isEmpty else {
      throw parameters["compress"].error(.unsupported, "files are not compressed")
    }
    header = try parameters["header"].list().map { try $0.verbatim() ?? "" }
    text = LineText(
      delimiter: try parameters["fieldDelimiter"].verbatim().flatMap { $0.isEmpty ? nil : $0 } ?? ",",
      null: try parameters["nullFormat"].verbatim() ?? "null",
      isCSV: try Self.word(parameters["fileFormat"], among: ["text", "csv"]) == "csv")
    guard !folder.utf8.contains(0), try host.disk.status(of: folder)?.kind ?? .directory == .directory else {
      throw parameters["path"].error(.badParameter, "'\(folder)' is not a folder")
    }
    if mode == "nonConflict", let name = try files(beginningWith: prefix).first {
      throw parameters["fileName"].error(.filesExist, "'\(name)' exists in '\(folder)', and writeMode is nonConflict")
    }
  }

  /// One of some words, in any case; the first of them when the value is empty.
  private static func word(_ node: JobNode, among words: [String]) throws -> String {
    let text = try node.text() ?? words[0]
    guard let word = words.first(where: { $0.lowercased() == text.lowercased() }) else {
      throw node.error(.badParameter, "it is one of \(words.joined(separator: ", ")), got '\(text)'")
    }
    return word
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
    try endFile()
    var random = host.entropy.makeRandom(for: "file names")
    var name: String
    // A simulated run draws the same numbers as the run before it.
    repeat {
      name = prefix + "__" + String(random.next() | 1 << 63, radix: 16)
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
      try host.disk.rename(hiddenPath(name), to: path(name))
      names.removeLast()
    }
    try host.disk.syncDirectory(folder)
  }

  func close() {
    // Files are left only after an error, and that error is the one to report.
    for name in names { try? host.disk.remove(hiddenPath(name)) }
  }
}
