import Synchronization
import WeirHost
import WeirTables

/// Text files with the same columns, which are read part by part. No file stays open or in memory.
///
/// ```swift
/// let files = try TextFileSet(["a.csv", "b.csv"], TextFormat(), on: host)
/// let prices = try files.read([1], of: files.parts[0], warn: show).columns[0]
/// ```
package struct TextFileSet: Sendable {
  package struct Part: Sendable {
    package let path: String
    /// Nil for the whole file; an error for a file that cannot be read.
    fileprivate let records: Result<TextPart?, any Error>
  }

  /// The columns, with the types that hold the samples of all files.
  package private(set) var columns: [TextColumn] = []
  package private(set) var parts: [Part] = []
  package private(set) var notices: [String] = []
  package private(set) var warnings: [TextWarning] = []
  private let format: TextFormat
  private let host: Host
  /// The name, size and time of each file.
  private var versions: [String: String] = [:]

  private static let partBytes = 16 << 20
  private static let misfitFilesMax = 4096
  /// The forms of the cells that did not fit their sampled type, by the version of their file and by column. A query
  /// that meets such a cell starts again, and then finds a type that holds it.
  private static let misfits = Mutex<[String: [String: ColumnSample]]>([:])

  /// A file that cannot be read, or has other columns than the first, fails only when its part is read.
  /// - Throws: the error of the first file, if none can be read.
  /// - Precondition: there is a path.
  package init(_ paths: [String], _ format: TextFormat, on host: Host) throws {
    precondition(!paths.isEmpty, "a set of no files")
    (self.format, self.host) = (format, host)
    var first: TextLoader?
    var sample: TextSample?
    for path in paths {
      try Interruption.check()
      do {
        let loader = try loader(of: path, isReadInParts: true)
        let indices = try first.map(loader.indices(ofColumnsIn:))
        let own = loader.sample(from: loader.body)
        if let indices { sample?.add(own, indices: indices) } else { (first, sample) = (loader, own) }
        let status = try host.disk.status(of: path)
        versions[path] = "\(status?.size ?? 0) \(status?.modified ?? 0) \(try host.disk.canonical(path))"
        // A converted file is held in memory whole.
        let isWhole = loader.input.isCopy || loader.text.byteCount <= Self.partBytes
        let records: [TextPart?] = isWhole ? [nil] : loader.parts(of: Self.partBytes)
        parts += records.map { Part(path: path, records: .success($0)) }
      } catch {
        parts.append(Part(path: path, records: .failure(error)))
      }
    }
    guard let first, let sample else {
      _ = try parts[0].records.get()
      return
    }
    columns = first.columns(sample.columns, sample.marks)
    for known in Self.misfits.withLock({ all in paths.compactMap { versions[$0].flatMap { all[$0] } } }) {
      for index in columns.indices {
        if let forms = known[columns[index].name] { _ = columns[index].widen(by: forms) }
      }
    }
    notices = TextLoader.notices([first], columns)
    warnings = TextLoader.warnings([first], columns)
  }

  private func loader(of path: String, isReadInParts: Bool = false) throws -> TextLoader {
    var format = format
    format.isReadInParts = isReadInParts
    format.nullPadding = nil
    return try TextLoader(TextInput(host.disk.map(path), path: path), format, threads: host.threads)
  }

  /// Some columns of a part. Without any, the rows are only counted.
  /// - Parameter warn: is called if the part has short records, which are padded.
  /// - Throws: an error with the cause `changedInput` for a cell that needs a wider type, which a new set then has.
  package func read(
    _ indices: [Int], of part: Part, warn: (TextWarning) throws -> Void
  ) throws -> (rowCount: Int, columns: [Vector]) {
    let records = try part.records.get()
    let loader = try records.map { try TextLoader($0, on: host.disk, threads: host.threads) } ?? loader(of: part.path)
    guard Set(loader.names) == Set(columns.map(\.name)) else { throw KernelError(.io, "'\(part.path)' has changed") }
    let columns = try loader.locating(columns, of: part.path)
    let assembly = try loader.parse(indices.map { columns[$0] }, of: columns)
    var failure: KernelError?
    for index in indices {
      var column = columns[index]
      guard let (piece, cell, forms) = assembly.misfits(of: column), let forms, column.widen(by: forms) else {
        continue
      }
      remember(forms, column: column.name, of: part.path)
      failure = loader.error(cell, piece, columns[index], "run the statement again, or use `loadText`")
        .caused(by: .changedInput)
    }
    if let failure { throw failure }
    let vectors = try assembly.vectors(host.threads)
    try loader.requireAllBytes()
    let faults = TextFaults()
    try faults.add(assembly, [], of: loader)
    if let location = faults.firstShort {
      let text: String = "\(location): rows such as this one have too few cells, and the missing ones are null"
      try warn(TextWarning(text: text, hint: "`loadText` has `nullPadding` and `rejects`"))
    }
    return (assembly.rowCount, vectors)
  }

  private func remember(_ forms: ColumnSample, column: String, of path: String) {
    let version = versions[path] ?? path
    Self.misfits.withLock { all in
      if all.count >= Self.misfitFilesMax { all = [:] }
      all[version, default: [:]][column, default: forms.blank].add(forms)
    }
  }
}
