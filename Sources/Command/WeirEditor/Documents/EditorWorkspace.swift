import Weir
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The open documents, the folders of the project, and the analysis of its scripts.
final class EditorWorkspace {
  /// Larger files are not analysed.
  static let fileBytesMax = 16 << 20

  let host: Host
  /// The folders that the editor has open.
  var roots: [String] = []
  /// The directories of `--module-dir`; without them modules are looked for around each file.
  var moduleDirectories: [String] = []
  /// The open documents, the one that was changed last at the end.
  private(set) var documents: [EditorDocument] = []
  /// Whether functions that only Weir has get a warning.
  var isPortable = false
  /// The size and time of each file when an analysis last asked for it.
  private var versions: [String: [Int64]] = [:]
  /// A replaced analysis, kept until the client has its answer: freeing it takes time.
  var retired: EditorDocument.Revision?
  private let settings: SiteSettings

  init(host: Host) {
    self.host = host
    // Databases stay closed: opening one takes its lock and starts its streams.
    var settings = SiteSettings(isReadOnly: true)
    settings.databaseDisk = MemoryDisk()
    self.settings = settings
  }

  // MARK: Documents

  func openDocument(_ uri: String) -> EditorDocument? {
    let path = EditorURI.path(of: uri) ?? uri
    return documents.first { $0.path == path }
  }

  /// The open document, or else the file.
  func document(_ uri: String) throws(EditorRequestError) -> EditorDocument? {
    if let open = openDocument(uri) { return open }
    guard let path = EditorURI.path(of: uri) else { return nil }
    do { return try fileText(path).map { EditorDocument(uri: uri, text: $0) } } catch {
      throw EditorRequestError(.requestFailed, ScriptError(error, at: .none).text)
    }
  }

  /// Adds an open document, or notes its change.
  func update(_ document: EditorDocument) {
    close(document)
    document.noteEdit()
    documents.append(document)
  }

  func close(_ document: EditorDocument) {
    documents.removeAll { $0.path == document.path }
    for other in documents where other.dependencies.contains(document.path) { other.noteChangedDependency() }
  }

  /// Analyses again all documents that read other files.
  func noteChangeOnDisk() {
    for document in documents where !document.dependencies.isEmpty { document.noteChangedDependency() }
  }

  /// Notes a change on disk if a module or included file of an open document has changed, come or gone.
  func checkFilesOnDisk() {
    let paths = Set(documents.flatMap(\.dependencies))
    let present = Dictionary(uniqueKeysWithValues: paths.map { ($0, version(of: $0)) })
    if present.contains(where: { path, version in versions[path].map { $0 != version } ?? false }) {
      noteChangeOnDisk()
    }
    versions = present
  }

  /// Empty for a file that is missing, or whose error the analysis reports.
  private func version(of path: String) -> [Int64] {
    (try? host.disk.status(of: path)).map { [Int64($0.size), $0.modified] } ?? []
  }

  /// The URI under which the client knows a file.
  func uri(of path: String) -> String { documents.first { $0.path == path }?.uri ?? EditorURI.uri(of: path) }

  /// The text of a file in any encoding that scripts may have; nil when there is no such file.
  func fileText(_ path: String) throws -> String? {
    guard let status = try host.disk.status(of: path) else { return nil }
    // A device or pipe may never end.
    guard status.kind == .file, status.size <= Self.fileBytesMax else {
      throw KernelError(.io, "'\(path)' is not a regular file of at most \(Self.fileBytesMax >> 20) MiB")
    }
    return try DecodedText.string(try host.disk.copiedContents(of: path), path: path)
  }

  // MARK: Analysis

  /// Smaller texts are always analysed whole.
  private static let partialBytesMin = 32 << 10

  /// The analysis of the whole present text.
  func analysis(of document: EditorDocument) -> ScriptAnalysis {
    if document.isCurrent, let revision = document.revision, revision.skipped.isEmpty { return revision.analysis }
    return analyze(document, skipping: [])
  }

  /// An analysis of the present text that may leave out function bodies, except the one at `offset`. A body without
  /// findings stays so while neither it nor the definitions that it may name change.
  func partialAnalysis(of document: EditorDocument, at offset: Int = -1) -> ScriptAnalysis {
    if document.isCurrent, let revision = document.revision, revision.covers(offset) { return revision.analysis }
    let bodies = document.unchangedBodies.filter { !$0.touches(offset) }
    guard !bodies.isEmpty, let before = document.revision?.analysis else { return analyze(document, skipping: []) }
    let files = document.dependencies
    let partial = analyze(document, skipping: bodies)
    let keepsNames = partial.definedNames.isSuperset(of: before.definedNames) && document.dependencies == files
    return keepsNames ? partial : analyze(document, skipping: [])
  }

  func findings(of analysis: ScriptAnalysis) -> [AnalysisFinding] {
    analysis.findings + (isPortable ? analysis.portabilityWarnings : [])
  }

  /// Each analysis has an empty session of its own, which runs nothing.
  private func analyze(_ document: EditorDocument, skipping bodies: [Range<Int>]) -> ScriptAnalysis {
    var dependencies: Set<String> = []
    var options = AnalysisOptions()
    options.isEditing = true
    options.textOfFile = { [unowned self] path in
      dependencies.insert(path)
      versions[path] = versions[path] ?? version(of: path)
      return try documents.first { $0.path == path }?.text.string ?? fileText(path)
    }
    let directories = searchDirectories(for: document)
    let session = SessionFactory(catalog: LanguageCatalog.functions, moduleDirectories: directories)
      .makeSession(at: Site(on: host, settings: settings))
    var bytes = document.text.bytes.count <= Self.fileBytesMax ? document.text.bytes : []
    // A lone CR ends a line, as it does when the file runs.
    for index in bytes.indices where bytes[index] == 13 && (index + 1 == bytes.count || bytes[index + 1] != 10) {
      bytes[index] = 10
    }
    for body in bodies where !bytes.isEmpty {
      for index in body where bytes[index] != 10 { bytes[index] = 32 }
    }
    let analysis = session.analyze(String(decoding: bytes, as: UTF8.self), name: document.path, options: options)
    let hints = analysis.hints()
    let clean = bytes.count < Self.partialBytesMin ? [] : bodies + cleanBodies(in: analysis, hints)
    retired = document.revision
    document.revision = .init(
      analysis: analysis, hints: hints, bytes: document.text.bytes, skipped: bodies, cleanBodies: clean)
    (document.isCurrent, document.dependencies) = (true, dependencies)
    return analysis
  }

  /// The statements of the functions that have no findings and define no tables.
  private func cleanBodies(in analysis: ScriptAnalysis, _ hints: [ScriptHint]) -> [Range<Int>] {
    let outline = analysis.outline
    let spans = findings(of: analysis).map(\.error.span) + hints.map(\.span)
    let marks = spans.map(\.start) + outline.filter { $0.kind == .table }.map(\.span.start)
    // The search below takes a step for each mark and function.
    guard marks.count < 500 else { return [] }
    return outline.compactMap { symbol in
      guard symbol.kind == .function, case .block(let body)? = symbol.definition?.body, let first = body.first,
        let last = body.last, !marks.contains(where: { symbol.extent.range.touches(Int($0)) })
      else { return nil }
      return first.span.through(last.span).range
    }
  }

  /// The folders `modules` beside the file and above it, and in the editor's folders: the script may be run from any of
  /// them. For a module also the folder in which its own name leads to it.
  func searchDirectories(for document: EditorDocument) -> [String] {
    guard moduleDirectories.isEmpty else { return moduleDirectories }
    var directories = ScriptFolderLayout.moduleRoot(of: document.path, text: document.text.bytes).map { [$0] } ?? []
    var folder = document.path
    while folder.hasPrefix("/"), folder != "/" {
      folder = FilePath.parent(of: folder)
      directories.append(FilePath.join(folder, "modules"))
      if roots.contains(folder) || roots.isEmpty && directories.count > 2 { break }
    }
    return directories + roots.map { FilePath.join($0, "modules") }.filter { !directories.contains($0) }
  }
}

/// The relation between the names of modules and their files.
package enum ScriptFolderLayout {
  /// `lib` for the file `lib/a/b.dos` that begins with `module a::b`; nil for any other file.
  package static func moduleRoot(of path: String, text: [UInt8]) -> String? {
    let source = SourceText(name: path, bytes: Array(text.prefix(headBytes)))
    let tokens = tokenize(source, .withoutSession)
    guard tokens[0].keyword == .module else { return nil }
    let words = tokens.dropFirst().prefix { !$0.hasNewlineBefore && [.identifier, .doubleColon].contains($0.kind) }
    let ending = "/" + words.filter { $0.kind == .identifier }.map(source.text).joined(separator: "/") + ".dos"
    return path.hasSuffix(ending) ? FilePath.normalized(String(path.dropLast(ending.count - 1))) : nil
  }

  /// Enough for the comments before the first statement.
  private static let headBytes = 16 << 10
}

extension ScriptAnalysis {
  /// The names that the body of a function can use: all of the top level but variables.
  fileprivate var definedNames: Set<String> {
    Set(moduleNames + outline.filter { ![.variable, .constant].contains($0.kind) }.map(\.name))
  }
}

extension SourceText {
  func text(_ token: Token) -> String { text(SourceSpan(start: token.start, end: token.end)) }
}
