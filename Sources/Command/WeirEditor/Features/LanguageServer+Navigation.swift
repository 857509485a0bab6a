import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSyntax

// Definitions, references and the outline.
extension LanguageServer {
  struct Target {
    let symbol: ScriptSymbol
    let range: Range<Int>
    /// False for a word in a statement that does not parse, which is resolved by its spelling.
    let isRecorded: Bool
  }

  /// The identity of a symbol in the analyses of all files: the location of its definition, or the name of a built-in.
  private struct SymbolKey: Equatable {
    let name: String
    let path: String?
    let offset: UInt32

    init(_ symbol: ScriptSymbol, in analysis: ScriptAnalysis) {
      (name, path, offset) = (symbol.name, analysis.source(of: symbol.span)?.name, symbol.span.start)
    }
  }

  /// The symbol whose name the cursor is in or touches.
  func target(at cursor: EditorCursor, in analysis: ScriptAnalysis) -> Target? {
    let offset = UInt32(cursor.offset)
    let touched = analysis.uses.filter { $0.span.start <= offset && offset <= $0.span.end }
    if let use = touched.max(by: { $0.span.start < $1.span.start }) {
      return Target(symbol: use.symbol, range: use.span.range, isRecorded: true)
    }
    guard let word = cursor.word else { return nil }
    let (name, isCalled) = (cursor.name(at: word), cursor.tokens[word + 1].kind == .leftParenthesis)
    let member = cursor.owner.flatMap { analysis.symbol(named: $0, at: offset)?.members(at: offset).named(name.text) }
    guard member != nil || cursor.previous()?.kind != .dot || isCalled else { return nil }
    let range = Int(cursor.tokens[word].start)..<Int(cursor.tokens[word].end)
    let symbol = member ?? analysis.symbol(named: name, at: offset, isCalled: isCalled)
    return symbol.map { Target(symbol: $0, range: range, isRecorded: false) }
  }

  /// Nil for a span in a text that has no file, such as a function view.
  func location(of span: SourceSpan, in analysis: ScriptAnalysis, _ document: EditorDocument) -> JSONValue? {
    if span.file == analysis.source.file {
      return ["uri": .string(document.uri), "range": document.text.range(of: span)]
    }
    guard let source = analysis.source(of: span), source.name.hasPrefix("/") else { return nil }
    return ["uri": .string(workspace.uri(of: source.name)), "range": EditorText(source.bytes).range(of: span)]
  }

  func definition(at cursor: EditorCursor) -> JSONValue? {
    let analysis = workspace.analysis(of: cursor.document)
    guard let target = target(at: cursor, in: analysis) else { return includedFile(at: cursor) }
    return location(of: target.symbol.span, in: analysis, cursor.document)
  }

  /// The start of the file whose name in `#include "…"` the cursor is in.
  private func includedFile(at cursor: EditorCursor) -> JSONValue? {
    guard cursor.previous(3)?.kind == .hash, let name = cursor.previous(), cursor.offset < name.end else { return nil }
    let relative = String(cursor.source.text(name).dropFirst().dropLast())
    let path = FilePath.normalized(FilePath.join(FilePath.parent(of: cursor.document.path), relative))
    guard cursor.document.dependencies.contains(path) else { return nil }
    return ["uri": .string(workspace.uri(of: path)), "range": cursor.document.text.range(of: 0..<0)]
  }

  // MARK: References

  private func spans(of key: SymbolKey, in analysis: ScriptAnalysis) -> [SourceSpan] {
    analysis.uses.filter { $0.symbol.name == key.name && SymbolKey($0.symbol, in: analysis) == key }
      .map(\.span).sorted { $0.start < $1.start }
  }

  func highlights(at cursor: EditorCursor) -> JSONValue? {
    let analysis = workspace.analysis(of: cursor.document)
    guard let symbol = target(at: cursor, in: analysis)?.symbol else { return nil }
    let spans = spans(of: SymbolKey(symbol, in: analysis), in: analysis)
    return .array(spans.map { ["range": cursor.document.text.range(of: $0)] })
  }

  func references(at cursor: EditorCursor, withDefinition: Bool) -> JSONValue? {
    let own = workspace.analysis(of: cursor.document)
    guard let symbol = target(at: cursor, in: own)?.symbol else { return nil }
    let key = SymbolKey(symbol, in: own)
    let isLocal = [.parameter, .builtin].contains(symbol.kind) || key.path == nil
    var locations: [JSONValue] = []
    func collect(_ document: EditorDocument) {
      for span in spans(of: key, in: workspace.analysis(of: document)) {
        guard withDefinition || document.path != key.path || span.start != key.offset else { continue }
        locations.append(["uri": .string(document.uri), "range": document.text.range(of: span)])
      }
    }
    collect(cursor.document)
    if !isLocal { forEachOtherScript(than: cursor.document, thatMayName: key, collect) }
    return .array(locations)
  }

  /// The edits that rename a variable, parameter or function. Columns and members may be named where the analysis does
  /// not know their table or class, so they are refused.
  func rename(at cursor: EditorCursor, to name: String) throws(EditorRequestError) -> JSONValue {
    let own = workspace.analysis(of: cursor.document)
    guard let symbol = target(at: cursor, in: own)?.symbol,
      [.variable, .constant, .parameter, .function].contains(symbol.kind)
    else { throw EditorRequestError(.invalidParams, "only variables, parameters and your functions can be renamed") }
    guard name.first?.isLetter == true, name.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" }),
      Keyword(rawValue: name) == nil
    else { throw EditorRequestError(.invalidParams, "`\(name)` is no name") }
    let key = SymbolKey(symbol, in: own)
    var changes: [(String, JSONValue)] = []
    func collect(_ document: EditorDocument) {
      let edits = spans(of: key, in: workspace.analysis(of: document)).map { span -> JSONValue in
        ["range": document.text.range(of: span), "newText": .string(name)]
      }
      if !edits.isEmpty { changes.append((document.uri, .array(edits))) }
    }
    collect(cursor.document)
    if symbol.kind != .parameter, key.path != nil {
      forEachOtherScript(than: cursor.document, thatMayName: key, collect)
    }
    return ["changes": .fields(named: changes)]
  }

  /// Reads the scripts of the project, one at a time, that contain the name of a symbol and that of its file.
  private func forEachOtherScript(
    than document: EditorDocument, thatMayName key: SymbolKey, _ body: (EditorDocument) -> Void
  ) {
    var paths = Set(workspace.documents.map(\.path) + [key.path].compactMap(\.self))
    let own = document.path.hasPrefix("/") ? [FilePath.parent(of: document.path)] : []
    for folder in (workspace.roots.isEmpty ? own : workspace.roots) + workspace.moduleDirectories {
      do { paths.formUnion(try options.scripts(folder)) } catch { log("references may be missing: \(error)") }
    }
    for path in paths.subtracting([document.path]).sorted() {
      do {
        guard let other = try workspace.document(path.hasPrefix("/") ? workspace.uri(of: path) : path),
          other.text.bytes.contains(key.name.utf8),
          path == key.path || other.text.bytes.contains("use".utf8) || other.text.bytes.contains("#include".utf8)
        else { continue }
        body(other)
      } catch { log("references may be missing: \(error.message)") }
    }
  }

  // MARK: Outline

  func symbols(of document: EditorDocument) -> JSONValue {
    let analysis = workspace.analysis(of: document)
    func children(_ symbol: ScriptSymbol) -> [ScriptSymbol] {
      symbol.members.filter { $0.span.file == symbol.span.file && symbol.extent.range.contains(Int($0.span.start)) }
    }
    func tree(_ symbol: ScriptSymbol) -> JSONValue {
      let detail = symbol.definition == nil ? symbol.type : EditorHelp.heading(of: symbol, nil)
      return [
        "name": .string(symbol.name), "detail": detail.map(JSONValue.string), "kind": .whole(symbol.kind.symbolKind),
        "range": document.text.range(of: symbol.extent.through(symbol.span)),
        "selectionRange": document.text.range(of: symbol.span), "children": .array(children(symbol).map(tree)),
      ]
    }
    func entry(_ symbol: ScriptSymbol, in parent: String?) -> JSONValue {
      [
        "name": .string(symbol.name), "kind": .whole(symbol.kind.symbolKind),
        "location": location(of: symbol.extent, in: analysis, document), "containerName": parent.map(JSONValue.string),
      ]
    }
    // Clients refuse an empty name.
    let outline = analysis.outline.filter { !$0.name.allSatisfy(\.isWhitespace) }
    guard !client.nestsSymbols else { return .array(outline.map(tree)) }
    return .array(
      outline.flatMap { parent in [entry(parent, in: nil)] + children(parent).map { entry($0, in: parent.name) } })
  }
}

extension ScriptSymbol.Kind {
  /// The `SymbolKind` of the protocol.
  fileprivate var symbolKind: Int {
    switch self {
    case .module: 2
    case .class: 5
    case .method: 6
    case .attribute, .column: 8
    case .function, .builtin: 12
    case .variable, .parameter: 13
    case .constant: 14
    case .table: 23
    }
  }
}
