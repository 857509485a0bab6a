import WeirAnalytics
import WeirHost
import WeirRuntime

/// The language server: the Language Server Protocol 3.17 over a pair of streams, one message after another.
package final class LanguageServer {
  package struct Options {
    package var version = ""
    package var moduleDirectories: [String] = []
    /// Whether functions that only Weir has get a warning.
    package var isPortable = false
    package var indent = IndentUnit.standard
    /// Explains a keyword.
    package var topic: (_ word: String) -> EditorHelp? = { _ in nil }
    /// Lists the scripts below a folder.
    package var scripts: (_ folder: String) throws -> [String] = { _ in [] }

    package init() {}
  }

  private enum Phase { case starting, serving, shutDown }

  /// The time for which diagnostics wait for the next message: editors ask for completion right after a change.
  private static let pauseMilliseconds = 2

  /// The idle time after which a partial analysis is replaced by a whole one.
  private static let idleMilliseconds = 500

  let options: Options
  let workspace: EditorWorkspace
  private let send: (JSONValue) -> Void
  private var reader = EditorMessageReader()
  private var phase = Phase.starting
  private var hasExited = false
  /// Whether the client shows Markdown, and symbols as a tree.
  private(set) var client = (showsMarkdown: true, nestsSymbols: false)

  /// The editor's own tab size is ignored, so that a formatted file passes `weir fmt --check`.
  private(set) var indent = IndentUnit.standard

  /// - Parameter send: takes a message to the client.
  package init(host: Host, options: Options, send: @escaping (JSONValue) -> Void) {
    (self.options, self.send, workspace) = (options, send, EditorWorkspace(host: host))
  }

  /// Serves until `exit` or the end of the input.
  /// - Returns: whether the client has asked for `shutdown` before.
  package func serve(_ input: StandardInput) throws(HostError) -> Bool {
    while !hasExited {
      while hasWork, !input.waitForBytes(milliseconds: Self.pauseMilliseconds) { publishNextDiagnostics() }
      workspace.retired = nil
      while phase == .serving,
        let document = workspace.documents.last(where: { $0.revision?.skipped.isEmpty == false }),
        !input.waitForBytes(milliseconds: Self.idleMilliseconds)
      {
        _ = workspace.analysis(of: document)
        let complete = diagnostics(of: document)
        if JSONValue.array(complete).serialized != document.published { publish(complete, for: document) }
      }
      // Few editors report the changes of files that they have not opened.
      while phase == .serving, !input.waitForBytes(milliseconds: Self.idleMilliseconds) {
        workspace.checkFilesOnDisk()
        publishDiagnostics()
      }
      let bytes = try input.nextChunk()
      if bytes.isEmpty { break }
      workspace.checkFilesOnDisk()
      receive(bytes)
    }
    publishDiagnostics()
    return phase == .shutDown
  }

  /// Handles one message of a client that has no stream, and publishes the diagnostics that are due.
  package func handle(_ message: JSONValue) {
    dispatch(message)
    publishDiagnostics()
    workspace.retired = nil
  }

  /// Handles all messages that these bytes complete.
  private func receive(_ bytes: [UInt8]) {
    reader.add(bytes)
    while !hasExited, let message = reader.next() {
      switch message {
      case .malformed(let reason): respond(to: .null, with: .failure(EditorRequestError(.parseError, reason)))
      case .body(let text):
        do { dispatch(try JSONParser.document(text)) } catch {
          respond(to: .null, with: .failure(EditorRequestError(.parseError, ScriptError(error, at: .none).text)))
        }
      }
    }
  }

  /// Whether a document waits for its diagnostics.
  private var hasWork: Bool { phase == .serving && workspace.documents.contains(where: \.needsDiagnostics) }

  private func publishDiagnostics() { while hasWork { publishNextDiagnostics() } }

  private func publishNextDiagnostics() {
    guard let document = workspace.documents.last(where: \.needsDiagnostics) else { return }
    document.needsDiagnostics = false
    publish(diagnostics(of: document), for: document)
  }

  // MARK: JSON-RPC

  private func dispatch(_ message: JSONValue) {
    let id = message.member("id")?.requestID
    guard let method = message.member("method")?.text else {
      // The server sends no requests, so no response is awaited.
      if message.member("result") != nil || message.member("error") != nil { return }
      return respond(to: id ?? .null, with: .failure(EditorRequestError(.invalidRequest, "a message needs a method")))
    }
    let parameters = message.member("params") ?? .null
    if let id {
      let result = Result { () throws(EditorRequestError) in try answer(method, parameters) }
      return respond(to: id, with: result)
    }
    do { try observe(method, parameters) } catch { log("\(method): \(error.message)") }
  }

  private func respond(to id: JSONValue, with result: Result<JSONValue, EditorRequestError>) {
    send(.response(to: id, result))
  }

  private func notify(_ method: String, _ parameters: JSONValue) {
    send(["jsonrpc": "2.0", "method": .string(method), "params": parameters])
  }

  /// Writes a warning to the editor's log.
  func log(_ text: String) { notify("window/logMessage", ["type": .whole(2), "message": .string(text)]) }

  // MARK: Requests

  private func answer(_ method: String, _ parameters: JSONValue) throws(EditorRequestError) -> JSONValue {
    // Diagnostics wait for completion alone, which may not need a new analysis.
    if !method.contains("completion") { publishDiagnostics() }
    switch (phase, method) {
    case (.starting, "initialize"): return initialize(parameters)
    case (.starting, _): throw EditorRequestError(.serverNotInitialized, "`initialize` comes first")
    case (.shutDown, _): throw EditorRequestError(.invalidRequest, "the server is shut down")
    case (_, "initialize"): throw EditorRequestError(.invalidRequest, "the server is initialized already")
    case (_, "shutdown"):
      phase = .shutDown
      return .null
    case (_, "completionItem/resolve"): return resolveCompletion(parameters)
    case (_, "textDocument/documentSymbol"): return try workspace.document(uri(in: parameters)).map(symbols) ?? .null
    case (_, "textDocument/completion"): return try cursor(parameters).map(completion) ?? .null
    case (_, "textDocument/signatureHelp"): return try cursor(parameters).flatMap(signatureHelp) ?? .null
    case (_, "textDocument/hover"): return try cursor(parameters).flatMap(hover) ?? .null
    case (_, "textDocument/definition"): return try cursor(parameters).flatMap(definition) ?? .null
    case (_, "textDocument/documentHighlight"): return try cursor(parameters).flatMap(highlights) ?? .null
    case (_, "textDocument/formatting"), (_, "textDocument/rangeFormatting"):
      guard let document = try workspace.document(uri(in: parameters)) else { return .null }
      return try formatting(of: document, in: parameters.member("range"))
    case (_, "textDocument/codeAction"):
      guard let document = try workspace.document(uri(in: parameters)) else { return .null }
      return try quickFixes(of: document, in: parameters.member("range"))
    case (_, "textDocument/references"):
      let withDefinition = parameters.member(at: "context", "includeDeclaration")?.isTrue ?? true
      return try cursor(parameters).flatMap { references(at: $0, withDefinition: withDefinition) } ?? .null
    case (_, "textDocument/rename"):
      guard let cursor = try cursor(parameters) else { return .null }
      return try rename(at: cursor, to: parameters.member("newName")?.text ?? "")
    default: throw EditorRequestError(.methodNotFound, "there is no method `\(method)`")
    }
  }

  private func uri(in parameters: JSONValue) throws(EditorRequestError) -> String {
    guard let uri = parameters.member(at: "textDocument", "uri")?.text else {
      throw EditorRequestError(.invalidParams, "`textDocument.uri` is missing")
    }
    return uri
  }

  /// Nil for a document that is neither open nor a file.
  private func cursor(_ parameters: JSONValue) throws(EditorRequestError) -> EditorCursor? {
    guard let document = try workspace.document(uri(in: parameters)) else { return nil }
    return EditorCursor(in: document, at: try document.text.offset(of: parameters.member("position")))
  }

  private func initialize(_ parameters: JSONValue) -> JSONValue {
    phase = .serving
    let folders = (parameters.member("workspaceFolders")?.elements ?? []).compactMap { $0.member("uri")?.text }
    workspace.roots = (folders.isEmpty ? [parameters.member("rootUri")?.text ?? ""] : folders).compactMap(
      EditorURI.path)
    let settings = parameters.member("initializationOptions")
    let named = settings?.member("moduleDirectories")?.elements?.compactMap(\.text) ?? []
    // A working directory that has been removed leaves the paths relative.
    let base = workspace.roots.first ?? (try? workspace.host.disk.canonical(".")) ?? "."
    workspace.moduleDirectories = (options.moduleDirectories + named).map {
      FilePath.normalized(FilePath.join(base, $0))
    }
    workspace.isPortable = options.isPortable || settings?.member("portable")?.isTrue == true
    indent = options.indent
    if let setting = settings?.member("indent"), !setting.isNull {
      let unit = IndentUnit(setting.text ?? setting.serialized)
      if unit == nil { log("`indent` takes a number from 1 to 8 or \"tab\", not \(setting.serialized)") }
      indent = unit ?? indent
    }
    let abilities = parameters.member(at: "capabilities", "textDocument")
    let formats = abilities?.member(at: "hover", "contentFormat")?.elements?.compactMap(\.text)
    client.showsMarkdown = formats?.contains("markdown") ?? true
    client.nestsSymbols = abilities?.member(at: "documentSymbol", "hierarchicalDocumentSymbolSupport")?.isTrue == true
    return ["capabilities": Self.capabilities, "serverInfo": ["name": "weir", "version": .string(options.version)]]
  }

  private static var capabilities: JSONValue {
    let synchronization: JSONValue = ["openClose": true, "change": .whole(2), "save": true]
    let completion: JSONValue = ["triggerCharacters": [".", ":"], "resolveProvider": true]
    let signatures: JSONValue = ["triggerCharacters": ["(", ","]]
    return [
      "positionEncoding": "utf-16", "textDocumentSync": synchronization, "completionProvider": completion,
      "signatureHelpProvider": signatures, "hoverProvider": true, "definitionProvider": true,
      "referencesProvider": true, "documentHighlightProvider": true, "documentSymbolProvider": true,
      "renameProvider": true, "documentFormattingProvider": true, "documentRangeFormattingProvider": true,
      "codeActionProvider": ["codeActionKinds": ["quickfix"]],
    ]
  }

  // MARK: Notifications

  private func observe(_ method: String, _ parameters: JSONValue) throws(EditorRequestError) {
    if method == "exit" { hasExited = true }
    guard phase == .serving else { return }
    let version = parameters.member(at: "textDocument", "version")?.wholeNumber
    switch method {
    case "textDocument/didOpen":
      guard let text = parameters.member(at: "textDocument", "text")?.text else {
        throw EditorRequestError(.invalidParams, "`textDocument.text` is missing")
      }
      let document = EditorDocument(uri: try uri(in: parameters), text: text)
      document.version = version
      workspace.update(document)
    case "textDocument/didChange": try change(try openDocument(parameters), parameters, to: version)
    case "textDocument/didClose":
      let document = try openDocument(parameters)
      workspace.close(document)
      document.version = nil
      publish([], for: document)
    case "textDocument/didSave", "workspace/didChangeWatchedFiles": workspace.noteChangeOnDisk()
    default: return
    }
  }

  private func openDocument(_ parameters: JSONValue) throws(EditorRequestError) -> EditorDocument {
    guard let document = workspace.openDocument(try uri(in: parameters)) else {
      throw EditorRequestError(.invalidParams, "the document is not open")
    }
    return document
  }

  /// Applies all changes of a notification, or none.
  private func change(_ document: EditorDocument, _ parameters: JSONValue, to version: Int?) throws(EditorRequestError)
  {
    guard let changes = parameters.member("contentChanges")?.elements else {
      throw EditorRequestError(.invalidParams, "`contentChanges` is missing")
    }
    if let version, let known = document.version, version < known {
      throw EditorRequestError(.invalidParams, "version \(version) comes after version \(known), and is ignored")
    }
    var text = document.text
    for change in changes { text = try text.applying(change) }
    (document.text, document.version) = (text, version)
    workspace.update(document)
  }

  private func publish(_ diagnostics: [JSONValue], for document: EditorDocument) {
    let version = document.version.map(JSONValue.whole)
    document.published = JSONValue.array(diagnostics).serialized
    notify(
      "textDocument/publishDiagnostics",
      ["uri": .string(document.uri), "version": version, "diagnostics": .array(diagnostics)])
  }
}
