import Synchronization
import WeirHost
import WeirTables

/// Text files that make one table, and are read part by part. No file stays open or in memory.
///
/// ```swift
/// let files = try TextFileSet(["a.csv", "b.csv"], TextFormat(), on: host, skipsBlankFiles: true)
/// let prices = try files.read([1], of: files.parts[0], report: show).columns[0]
/// ```
package struct TextFileSet: Sendable {
  package struct Part: Sendable {
    package let path: String
    /// An error for a file that cannot be read.
    fileprivate let records: Result<Records, any Error>
  }

  /// The facts that opening a file has shown about one of its parts.
  fileprivate struct Records: Sendable {
    /// Nil for a file that has to be converted, which is then held in memory whole.
    let range: TextPart?
    let isWholeFile: Bool
    let status: FileStatus?
    /// The name, size and time of the file.
    let version: ByteKey
    let names: [String]
    let layout: ColumnUnion.Layout
    /// Nil if the rows have not been counted.
    let rowCount: Int?
  }

  /// The columns, with the types that hold the samples of all files.
  package private(set) var columns: [TextColumn] = []
  package private(set) var files: FileUnion = FileUnion()
  /// None if all files are blank.
  package private(set) var parts: [Part] = []
  package private(set) var notices: [String] = []
  package private(set) var warnings: [TextWarning] = []
  /// See `ColumnUnion.mixedZones`.
  package private(set) var mixedZones: [KernelError?] = []
  private let format: TextFormat
  private let host: Host

  private static let partBytes = 16 << 20
  /// The rows of a file up to this size are counted while it is open, which costs less than opening it again.
  private static let countedBytesMax: Int = 1 << 20
  private static let misfitFilesMax = 4096
  /// The forms of the cells that did not fit their sampled type, by the version of their file and by column. A query
  /// that meets such a cell starts again, and then finds a type that holds it.
  private static let misfits = Mutex<[ByteKey: [String: ColumnSample]]>([:])

  /// A file that cannot be read, or shares no column with those before it, fails only when its part is read.
  /// - Throws: the error of the first file, if none can be read.
  /// - Precondition: there is a path.
  package init(
    _ paths: [String], _ format: TextFormat, on host: Host, skipsBlankFiles: Bool
  ) throws {
    precondition(!paths.isEmpty, "a set of no files")
    (self.format, self.host) = (format, host)
    var first: TextLoader?
    var union: ColumnUnion = try ColumnUnion()
    var versions: [ByteKey] = []
    for path in paths {
      try Interruption.check()
      do {
        let input: TextInput = try TextInput(host.disk.map(path), path: path, format: format)
        if skipsBlankFiles, input.isBlank { continue }
        let loader: TextLoader = try loader(of: input, isReadInParts: true)
        let status: FileStatus? = try host.disk.status(of: path)
        let version = ByteKey("\(status?.size ?? 0) \(status?.modified ?? 0) \(try host.disk.canonical(path))")
        let layout: ColumnUnion.Layout = try union.add(loader)
        if paths.count > 1 { union.locateExamples(in: loader) }
        if first != nil, notices.count < TextLoader.noticesMax { notices += loader.openingNotices }
        if first != nil, warnings.count < TextLoader.noticesMax { warnings += loader.layoutWarnings }
        first = first ?? loader
        versions.append(version)
        let ranges: [TextPart?] = loader.input.isCopy ? [nil] : loader.parts(of: Self.partBytes)
        let isCounted: Bool = loader.input.isCopy || loader.text.byteCount <= Self.countedBytesMax
        for range in ranges {
          let records = Records(
            range: range, isWholeFile: ranges.count == 1, status: status, version: version, names: loader.names,
            layout: layout, rowCount: isCounted ? loader.regularRowCount : nil)
          parts.append(Part(path: path, records: .success(records)))
        }
      } catch {
        parts.append(Part(path: path, records: .failure(error)))
      }
    }
    guard let first else {
      _ = try parts.first?.records.get()
      return
    }
    columns = union.columns
    files = union.files
    for known in Self.misfits.withLock({ all in versions.compactMap { all[$0] } }) {
      for index in columns.indices {
        if let forms = known[columns[index].name] { _ = columns[index].widen(by: forms) }
      }
    }
    notices = TextLoader.notices([first], columns) + notices
    warnings = TextLoader.warnings([first], columns) + warnings
    mixedZones = union.mixedZones
  }

  private func loader(of input: TextInput, isReadInParts: Bool = false) throws -> TextLoader {
    var format = format
    format.isReadInParts = isReadInParts
    format.nullPadding = nil
    return try TextLoader(input, format, threads: host.threads)
  }

  /// A whole file is opened anew if it has changed. Otherwise its encoding, delimiter and header are known.
  private func loader(of records: Records, path: String) throws -> TextLoader {
    func reopened() throws -> TextLoader { try loader(of: TextInput(host.disk.map(path), path: path, format: format)) }
    guard let range = records.range else { return try reopened() }
    if records.isWholeFile, case let status = try host.disk.status(of: path),
      status?.size != range.end || status?.modified != records.status?.modified
    {
      return try reopened()
    }
    return try TextLoader(range, on: host.disk, threads: host.threads)
  }

  /// Some columns of a part. Without any, the rows are only counted.
  /// - Parameter report: gets the notices about empty records, and the warning about short ones, which are padded.
  /// - Throws: an error with the cause `changedInput` for a cell that needs a wider type, which a new set then has.
  package func read(
    _ indices: [Int], of part: Part, report: ([String], TextWarning?) throws -> Void
  ) throws -> (rowCount: Int, columns: [Vector]) {
    let records = try part.records.get()
    if indices.isEmpty, let rowCount = records.rowCount { return (rowCount, []) }
    let loader: TextLoader = try loader(of: records, path: part.path)
    guard loader.names == records.names else { throw KernelError(.io, "'\(part.path)' has changed") }
    let columns: [TextColumn] = records.layout.locating(columns)
    let assembly = try loader.parse(indices.map { columns[$0] }, of: columns)
    var failure: KernelError?
    for index in indices {
      var column = columns[index]
      guard let (piece, cell, forms) = assembly.misfits(of: column), var forms, column.widen(by: forms) else {
        continue
      }
      forms.locateExamples(in: loader)
      remember(forms, column: column.name, of: records.version)
      failure = loader.error(cell, piece, columns[index], "run the statement again, or use `loadText`")
        .caused(by: .changedInput)
    }
    if let failure { throw failure }
    let vectors = try assembly.vectors(host.threads)
    try loader.requireAllBytes()
    let faults = TextFaults()
    try faults.add(assembly, [], of: loader)
    let padding: TextWarning? = faults.firstShort.map {
      TextWarning(
        text: "\($0): rows such as this one have too few cells, and the missing ones are null",
        hint: "`loadText` accepts them with `nullPadding=true`")
    }
    try report(faults.notices, padding)
    return (assembly.rowCount, vectors)
  }

  private func remember(_ forms: ColumnSample, column: String, of version: ByteKey) {
    Self.misfits.withLock { all in
      if all.count >= Self.misfitFilesMax { all = [:] }
      all[version, default: [:]][column, default: forms.blank].add(forms)
    }
  }
}
