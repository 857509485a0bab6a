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
    document.invalidate()
    documents.append(document)
  }

  func close(_ document: EditorDocument) {
    documents.removeAll { $0.path == document.path }
    for other in documents where other.dependencies.contains(document.path) { other.invalidate() }
  }

  /// Analyses again all documents that read other files.
  func noteChangeOnDisk() {
    for document in documents where !document.dependencies.isEmpty { document.invalidate() }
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

  /// The analysis of the present text. It has a session of its own, which runs nothing and holds nothing.
  func analysis(of document: EditorDocument) -> ScriptAnalysis {
    if document.isCurrent, let analysis = document.analysis { return analysis }
    var dependencies: Set<String> = []
    var options = AnalysisOptions()
    options.isEditing = true
    options.textOfFile = { [unowned self] path in
      dependencies.insert(path)
      return try documents.first { $0.path == path }?.text.string ?? fileText(path)
    }
    let directories = searchDirectories(for: document)
    let session = SessionFactory(catalog: LanguageCatalog.functions, moduleDirectories: directories)
      .makeSession(at: Site(on: host, settings: settings))
    let text = document.text.bytes.count <= Self.fileBytesMax ? document.text.string : ""
    let analysis = session.analyze(text, name: document.path, options: options)
    (document.analysis, document.isCurrent, document.dependencies) = (analysis, true, dependencies)
    return analysis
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
    let tokens = tokenize(source)
    guard tokens[0].keyword == .module else { return nil }
    let words = tokens.dropFirst().prefix { !$0.hasNewlineBefore && [.identifier, .doubleColon].contains($0.kind) }
    let ending = "/" + words.filter { $0.kind == .identifier }.map(source.text).joined(separator: "/") + ".dos"
    return path.hasSuffix(ending) ? FilePath.normalized(String(path.dropLast(ending.count - 1))) : nil
  }

  /// Enough for the comments before the first statement.
  private static let headBytes = 16 << 10
}

extension SourceText {
  func text(_ token: Token) -> String { text(SourceSpan(start: token.start, end: token.end)) }
}
