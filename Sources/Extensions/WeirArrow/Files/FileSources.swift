import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Opens the files that a string after `from` names: a file, a pattern or a folder.
package enum FileSources {
  private static let parquetEndings = [".parquet", ".parq", ".pq"]
  private static let textEndings = [".csv", ".tsv", ".csv.gz", ".tsv.gz"]

  /// The files as a table. All of them are reached through the session's disk, so its rules hold.
  /// - Throws: `.io` when there is no such file.
  package static func open(_ name: String, in session: SessionContext) throws -> Cell {
    if name == "-" { return try loadWhole(.string(name), in: session) }
    return try session.holdingFile(name) { try open(name, at: $0, in: session) }
  }

  private static func open(_ name: String, at source: DataFile, in session: SessionContext) throws -> Cell {
    let paths = try paths(source.path, on: source.disk, in: session)
    let hasKeys: Bool = paths.count > 1 && paths.contains { FilePath.parent(of: $0).contains("=") }
    guard source.disk is any URLDisk, hasKeys, has(parquetEndings + textEndings, paths[0]) else {
      return try open(name, paths, among: [], on: source.disk, in: session)
    }
    let files = PartitionedObjects(paths, declaresTypes: has(parquetEndings, paths[0]), threads: session.host.threads) {
      try open(name, $0, among: paths, on: source.disk, in: session)
    }
    return Cell(object: files, kind: .resource)
  }

  private static func open(
    _ name: String, _ paths: [String], among listed: [String], on disk: any Disk, in session: SessionContext
  ) throws -> Cell {
    var files: any FileParts
    if try isParquet(paths[0], on: disk) {
      files = try ParquetParts(paths, on: disk, in: session)
    } else if try isArrow(paths[0], on: disk) {
      files = try ArrowParts(paths, on: disk, in: session)
    } else if try isReadWhole(paths, on: disk, TextFormat(for: session)) {
      // The patterns of `loadText` have no `**`.
      return try loadWhole(name.contains("**") ? .vector(StringVector(paths)) : .string(name), in: session)
    } else {
      let filled = try TextParts(paths, on: disk, in: session, skipsBlankFiles: true)
      // Some of the listed objects may all be blank. Otherwise, a blank file gives its error.
      let isBlank: Bool = filled.paths.isEmpty && listed.isEmpty
      files = isBlank ? try TextParts(paths, on: disk, in: session, skipsBlankFiles: false) : filled
    }
    if files.union.warning() != nil {
      let keyed: PartlyStoredKeys? = try PartlyStoredKeys(files)
      if let keyed { files = keyed }
      if let warning = files.union.warning(supplied: keyed?.supplied ?? [:]) { try session.warn(warning) }
    }
    return Cell(object: try FileTable(files, among: listed, threads: session.host.threads), kind: .resource)
  }

  /// At least one path, in the order of their bytes. Refuses a folder with other files that look like data.
  private static func paths(_ name: String, on disk: any Disk, in session: SessionContext) throws -> [String] {
    var paths: [String] = []
    var others: [String] = []
    var tables: TableFormats = TableFormats(on: disk)
    for path in try matches(name, in: nil, on: disk) {
      try Interruption.check()
      guard let status = try disk.status(of: path) else { continue }
      guard status.kind == .directory else {
        // Spark leaves `_SUCCESS` beside its files, and files without rows.
        if path == name || status.size > 0 && !isHidden(path) { paths.append(path) }
        continue
      }
      let files = try entries(below: path, on: disk) { tables.look(into: $0, names: $1) }
        .filter { $0.status.kind == .file && $0.status.size > 0 }
      let kinds = [parquetEndings, textEndings].map { endings in files.map(\.path).filter { has(endings, $0) } }
      guard kinds.contains(where: \.isEmpty) else {
        let pattern = FilePath.join(path, "**/*.parquet")
        throw KernelError(
          .io, "'\(path)' has both Parquet and CSV files", hint: "choose with a pattern: \"\(pattern)\"")
      }
      paths += kinds.joined()
      others += files.map(\.path).filter { !has(parquetEndings + textEndings, $0) }
    }
    var seen: Set<ByteKey> = []
    paths = paths.filter { seen.insert(ByteKey($0)).inserted }.sorted { $0.bytesPrecede($1) }
    var skipped = SkippedFiles(on: disk, beside: paths.first.map { has(parquetEndings, $0) ? .parquet : .delimited })
    // One file that is named is read as it is, and a text file is no part of such a table.
    let stored: [String] = paths.filter { !has(textEndings + [".json", ".jsonl"], $0) }
    if paths != [name], !stored.isEmpty, let (text, hint) = tables.refusal(for: stored) {
      try session.refuse(.tableFormat, at: .none, text, spelling: hint)
    }
    try skipped.add(others.filter { seen.insert(ByteKey($0)).inserted }.sorted { $0.bytesPrecede($1) })
    let isFolder: Bool = try (paths.isEmpty || !others.isEmpty) && disk.status(of: name)?.kind == .directory
    let root: String = isFolder ? escaped(name) : name
    let refusal: (text: String, hint: String)? = skipped.refusal(of: name, patternRoot: root)
    guard !paths.isEmpty else {
      let text: String = isFolder ? "there is no Parquet or CSV file in '\(name)'" : "no file matches '\(name)'"
      throw KernelError(.io, text, hint: refusal.map { "\($0.text); \($0.hint)" })
    }
    if let (text, hint) = refusal {
      let ending: String = (parquetEndings + textEndings).first(where: paths[0].lowercased().hasSuffix) ?? ""
      let own: String = FilePath.join(root, "**/*" + paths[0].suffix(ending.count))
      try session.refuse(.skippedFiles, at: .none, text, spelling: "\(hint), or only the others with \"\(own)\"")
    }
    return paths
  }

  /// `**` stands for any number of folders.
  /// - Parameter folder: the start of a relative pattern; nil for a whole one.
  private static func matches(_ pattern: String, in folder: String?, on disk: any Disk) throws -> [String] {
    let words = pattern.split(separator: "/", omittingEmptySubsequences: false)
    guard let stars = words.firstIndex(of: "**") else {
      guard let folder else { return try disk.paths(matching: pattern) }
      let literal: String = FilePath.entry(pattern, of: folder)
      // A file may have a name such as `a[1].csv`.
      if try pattern.contains("[") && disk.exists(literal) { return [literal] }
      return try disk.paths(matching: words.filter { !$0.isEmpty }.map(String.init), in: folder)
    }
    let head = words[..<stars].joined(separator: "/") + "/"
    let tail = words[(stars + 1)...].joined(separator: "/")
    let roots: [String] = stars == 0 ? [folder ?? "."] : try matches(head, in: folder, on: disk)
    return try roots.filter { try disk.status(of: $0)?.kind == .directory }.flatMap { root in
      guard !tail.isEmpty else { return [root] }
      let folders = try entries(below: root, on: disk).filter { $0.status.kind == .directory }.map(\.path)
      return try ([root] + folders).flatMap { try matches(tail, in: $0, on: disk) }
    }
  }

  /// A pattern that matches only this path, also if a folder has a name such as `[old]`.
  static func escaped(_ path: String) -> String {
    path.unicodeScalars.map { $0 == "\\" ? "[\\\\]" : "*?[".unicodeScalars.contains($0) ? "[\($0)]" : String($0) }
      .joined()
  }

  /// The files and folders at any depth, without hidden ones. A folder that links lead to again is left out.
  /// - Parameter visit: gets each folder with all names in it.
  private static func entries(
    below root: String, on disk: any Disk, visit: (String, [String]) -> Void = { _, _ in }
  ) throws -> [(path: String, status: FileStatus)] {
    var (found, folders) = ([(path: String, status: FileStatus)](), [root])
    var seen: Set = [ByteKey(try disk.canonical(root))]
    while let folder = folders.popLast() {
      try Interruption.check()
      let names: [String] = try disk.list(folder)
      visit(folder, names)
      for name in names where !isHidden(name) {
        let path = FilePath.entry(name, of: folder)
        guard let status = try disk.status(of: path) else { continue }
        if status.kind == .directory {
          guard seen.insert(ByteKey(try disk.canonical(path))).inserted else { continue }
          folders.append(path)
        }
        found.append((path, status))
      }
    }
    return found
  }

  /// Writers keep their logs and unfinished files under names that begin with `.` or `_`.
  private static func isHidden(_ path: String) -> Bool {
    guard let name = path.split(separator: "/").last else { return false }
    return name.hasPrefix(".") || name.hasPrefix("_") && !name.contains("=")
  }

  private static func has(_ endings: [String], _ path: String) -> Bool {
    endings.contains(where: path.lowercased().hasSuffix)
  }

  private static func isParquet(_ path: String, on disk: any Disk) throws -> Bool {
    if has(parquetEndings, path) || has(textEndings, path) { return has(parquetEndings, path) }
    guard try disk.status(of: path)?.kind == .file else { return false }
    let file = try disk.map(path)
    return withExtendedLifetime(file) { file.bytes.starts(with: ParquetFooter.magic + [0x15]) }
  }

  private static func isArrow(_ path: String, on disk: any Disk) throws -> Bool {
    guard !has(textEndings, path), try disk.status(of: path)?.kind == .file else { return false }
    let file = try disk.map(path)
    return withExtendedLifetime(file) { IPCFile.begins(file.bytes) }
  }

  /// True for JSON, for workbooks, and for a pipe, which can be read only once.
  /// The first file that is not blank decides.
  private static func isReadWhole(_ paths: [String], on disk: any Disk, _ format: TextFormat) throws -> Bool {
    for path in paths {
      guard try disk.status(of: path)?.kind == .file else { return true }
      guard !has(textEndings, path) else { return false }
      let file = try disk.map(path)
      if ZipArchive.begins(file.bytes), try ZipArchive(file, path: path).isDocument { return true }
      let input = try TextInput(file, path: path, format: format)
      if !input.isBlank { return input.isJSON || input.isJSONArrays }
    }
    return false
  }

  private static func loadWhole(_ files: consuming Cell, in session: SessionContext) throws -> Cell {
    guard let loadText = session.catalog.function("loadText") else { throw KernelError.unsupported("no `loadText`") }
    let arguments = ArgumentSlab(count: 1)
    arguments[0] = files
    let outer: Bool = exchange(&session.refusesInvalidBytes, with: true)
    defer { session.refusesInvalidBytes = outer }
    return try withExtendedLifetime(arguments) { try session.call(loadText, arguments.cells, count: 1) }
  }
}

extension SessionContext {
  fileprivate func warn(_ warning: TextWarning) throws {
    if warning.isRefused { return try refuse(warning.kind, at: .none, warning.text, spelling: warning.hint) }
    try warn(warning.kind, at: .none, warning.text, hint: warning.hint, subject: warning.text)
  }
}

extension TextFormat {
  /// The format of the files of a query.
  fileprivate init(for session: SessionContext) throws {
    try self.init()
    encoding = session.site.settings.configuration.defaultEncoding
    refusesInvalidBytes = true
  }
}

/// CSV files as parts.
private final class TextParts: FileParts {
  let shape: TableSnapshot
  private let files: TextFileSet
  private let origin: WarningOrigin
  private let hasWarned: Atomic<Bool> = Atomic(false)
  private let site: Site
  private let noticeCount: Atomic<Int> = Atomic(0)

  init(_ paths: [String], on disk: any Disk, in session: SessionContext, skipsBlankFiles: Bool) throws {
    var format = try TextFormat(for: session)
    format.zone = session.zone.current
    origin = WarningOrigin(session, at: .none)
    site = session.site
    var host: Host = session.host
    host.disk = disk
    files = try TextFileSet(paths, format, on: host, skipsBlankFiles: skipsBlankFiles)
    shape = try TableSnapshot(names: files.columns.map(\.name), columns: files.columns.map { try .empty($0.type) })
    session.site.notifyOnce(files.notices)
    for warning in files.warnings { try session.warn(warning) }
  }

  var union: FileUnion { files.files }
  var storesRows: Bool { true }
  var paths: [String] { files.parts.map(\.path) }
  func rowCount(of part: Int) throws -> Int { try files.read([], of: files.parts[part], report: report).rowCount }
  func read(_ columns: [Int], of part: Int) throws -> [Vector] {
    try files.read(columns, of: files.parts[part], report: report).columns
  }
  func valueRanges(of column: Int) -> (low: Vector, high: Vector)? { nil }
  func giveNotices(of column: Int) throws { if let error = files.mixedZones[column] { throw error } }

  /// A few notices and one warning stand for all parts.
  private func report(_ notices: [String], _ warning: TextWarning?) throws {
    if !notices.isEmpty, noticeCount.add(1, ordering: .relaxed).newValue <= 8 { site.notifyOnce(notices) }
    guard let warning, origin.isFatal || !hasWarned.exchange(true, ordering: .relaxed) else { return }
    try origin.warn(warning.kind, warning.text, hint: warning.hint)
  }
}
