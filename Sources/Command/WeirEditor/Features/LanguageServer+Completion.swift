import Weir
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSeries
import WeirSyntax

/// The candidates of one completion: those that begin with the word at the cursor, each name once, in groups of
/// falling relevance.
private struct CompletionList {
  /// The `CompletionItemKind` of the protocol.
  enum Kind: Int {
    case method = 2, function = 3, field = 5, variable = 6, `class` = 7, module = 9, property = 10, keyword = 14
    case constant = 21, table = 22
  }

  private let prefix: [UInt8]
  private var seen: Set<String> = []
  private var group = 0
  private(set) var items: [JSONValue] = []

  init(prefix: String) { self.prefix = prefix.utf8.map { $0 | 0x20 } }

  /// Case is ignored.
  func matches(_ name: String) -> Bool { name.utf8.starts(with: prefix) { $0 | 0x20 == $1 } }

  /// - Parameter help: the kind of built-in, for `completionItem/resolve`.
  mutating func add(_ name: String, _ kind: Kind, detail: @autoclosure () -> String? = nil, help: String? = nil) {
    guard matches(name), seen.insert(name).inserted else { return }
    items.append([
      "label": .string(name), "kind": .whole(kind.rawValue), "detail": detail().map(JSONValue.string),
      "sortText": .string("\(group)\(name)"), "data": help.map(JSONValue.string),
    ])
  }

  mutating func endGroup() { group += 1 }

  mutating func add(_ symbols: [ScriptSymbol]) {
    for symbol in symbols.filter({ matches($0.name) }).uniqued.sorted(by: { $0.name < $1.name }) {
      let kind: Kind =
        switch symbol.kind {
        case .variable, .parameter: .variable
        case .constant: .constant
        case .function, .builtin: .function
        case .class: .class
        case .method: .method
        case .attribute, .column: .field
        case .module: .module
        case .table: .table
        }
      add(symbol.name, kind, detail: EditorHelp.heading(of: symbol, nil))
    }
    endGroup()
  }
}

extension LanguageServer {
  func completion(at cursor: EditorCursor) -> JSONValue {
    var list = CompletionList(prefix: cursor.prefix)
    if let table = cursor.indexedName {
      let offset = UInt32(cursor.offset)
      let analysis = workspace.partialAnalysis(of: cursor.document, at: cursor.offset)
      list.add(analysis.symbol(named: table, at: offset)?.members(at: offset) ?? [])
    } else if !cursor.isInLiteral {
      complete(&list, at: cursor)
    }
    // After a backspace the client has to ask again.
    return ["isIncomplete": cursor.prefix.isEmpty ? false : true, "items": .array(list.items)]
  }

  private func complete(_ list: inout CompletionList, at cursor: EditorCursor) {
    let (path, start) = cursor.modulePath(before: cursor.before)
    if start > 0, cursor.tokens[start - 1].keyword == .use, cursor.statement.lowerBound == start - 1 {
      return addModuleFiles(below: path, to: &list, cursor.document)
    }
    guard !cursor.followsPartOfLiteral else { return }
    let (analysis, offset) = (analysisForCompletion(at: cursor), UInt32(cursor.wordStart))
    guard path.isEmpty else {
      let module = path.joined(separator: "::")
      list.add(analysis.symbols(inModule: module))
      for (name, parameters) in Self.builtins where name.hasPrefix(module + "::") {
        list.add(String(name.dropFirst(module.count + 2)), .function, detail: name + parameters)
      }
      return addModuleWords(analysis.moduleNames, below: path, to: &list)
    }
    let visible = analysis.visibleSymbols(at: offset)
    let tables = cursor.tableWords.compactMap { word in
      analysis.symbol(named: word.name, at: offset).map { (columns: $0.members(at: offset), alias: word.alias) }
    }
    if cursor.previous()?.kind == .dot {
      let aliased = tables.first { $0.alias != nil && $0.alias == cursor.owner?.text }?.columns
      let members =
        aliased ?? cursor.owner.flatMap { analysis.symbol(named: $0, at: offset) }?.members(at: offset) ?? []
      list.add(members)
      // Any function takes its first argument from before the dot. Without a letter the members are what is meant.
      guard members.isEmpty || !cursor.prefix.isEmpty else { return }
      list.add(visible.filter { $0.definition != nil })
      return addBuiltins(to: &list, cursor)
    }
    list.add(columns(of: tables.map(\.columns), orAmong: visible, cursor, at: offset))
    addParameterNames(to: &list, cursor, analysis)
    list.add(visible)
    addModuleWords(analysis.moduleNames, below: [], to: &list)
    addBuiltins(to: &list, cursor)
    addWords(to: &list, cursor.prefix)
  }

  /// While a word is typed, the analysis of the text without its last letters still holds, and saves the time of a new
  /// one.
  private func analysisForCompletion(at cursor: EditorCursor) -> ScriptAnalysis {
    let (document, bytes) = (cursor.document, cursor.document.text.bytes)
    let start = cursor.previous().flatMap { $0.kind == .dot ? Int($0.start) : nil } ?? cursor.wordStart
    guard !document.isCurrent, let revision = document.revision, revision.covers(start), case let old = revision.bytes,
      old.count != bytes.count, case let end = old.count - (bytes.count - cursor.offset), end >= start,
      old[start..<end].allSatisfy({ $0 > 47 || $0 == UInt8(ascii: ".") }), old[..<start] == bytes[..<start],
      old[end...] == bytes[cursor.offset...]
    else { return workspace.partialAnalysis(of: document, at: cursor.offset) }
    return revision.analysis
  }

  /// A query whose `from` is still to be written can be about any table.
  private func columns(
    of tables: [[ScriptSymbol]], orAmong visible: [ScriptSymbol], _ cursor: EditorCursor, at offset: UInt32
  ) -> [ScriptSymbol] {
    guard ![.from, .into, .join, .update].contains(cursor.previous()?.keyword) else { return [] }
    let words = cursor.tokens[cursor.statement].map(\.keyword)
    let lacksTable = (words.contains(.select) || words.contains(.exec)) && !words.contains(.from)
    let candidates = lacksTable ? visible.flatMap { $0.members(at: offset) } : Array(tables.joined())
    return candidates.filter { $0.kind == .column }
  }

  private func addParameterNames(to list: inout CompletionList, _ cursor: EditorCursor, _ analysis: ScriptAnalysis) {
    guard [.comma, .leftParenthesis].contains(cursor.previous()?.kind), !cursor.prefix.isEmpty, let call = cursor.call,
      let help = callee(of: call, cursor, analysis, at: UInt32(cursor.wordStart))?.help
    else { return }
    for parameter in help.parameters where !parameter.label.contains("...") {
      list.add(parameter.name + "=", .property)
    }
    list.endGroup()
  }

  private static let builtins: [(name: String, parameters: Substring)] = LanguageCatalog.declarations.flatMap {
    builtin in
    let parameters = builtin.signature.drop { $0 != "(" }
    return ([builtin.name] + builtin.aliases).map { (name: $0, parameters: parameters) }
  }

  private func addBuiltins(to list: inout CompletionList, _ cursor: EditorCursor) {
    if cursor.isInTimeSeries {
      for function in SeriesFunctionDeclaration.all {
        list.add(function.name, .function, detail: function.signature, help: "series")
      }
      list.endGroup()
    }
    for (name, parameters) in Self.builtins { list.add(name, .function, detail: name + parameters, help: "script") }
    list.endGroup()
  }

  /// Keywords and constants. Words of queries are offered in capitals to one who begins them so.
  private func addWords(to list: inout CompletionList, _ prefix: String) {
    let isUpper = !prefix.isEmpty && !prefix.contains(where: \.isLowercase)
    for name in ScriptAnalysis.constantNames + ["NULL"] { list.add(name, .constant) }
    for keyword in Keyword.allCases where keyword != .none {
      list.add(isUpper ? keyword.rawValue.uppercased() : keyword.rawValue, .keyword)
    }
  }

  private func addModuleWords(_ modules: [String], below path: [String], to list: inout CompletionList) {
    for words in modules.map({ $0.split(separator: "::").map(String.init) })
    where words.count > path.count && words.starts(with: path) {
      list.add(words[path.count], .module)
    }
    list.endGroup()
  }

  /// The modules and folders that may follow `use a::`.
  private func addModuleFiles(below path: [String], to list: inout CompletionList, _ document: EditorDocument) {
    let disk = workspace.host.disk
    for directory in workspace.searchDirectories(for: document) {
      let folder = path.reduce(directory, FilePath.join)
      // Most search directories do not exist.
      for name in (try? disk.list(folder)) ?? [] where !name.hasPrefix(".") {
        let isModule = name.hasSuffix(".dos") || name.hasSuffix(".dom")
        guard isModule || (try? disk.status(of: FilePath.join(folder, name)))?.kind == .directory else { continue }
        list.add(String(name.dropLast(isModule ? 4 : 0)), .module)
      }
    }
  }

  /// Adds the help on a built-in to the item that the user has selected.
  func resolveCompletion(_ item: JSONValue) -> JSONValue {
    let name = item.member("label")?.text ?? ""
    let help = item.member("data")?.text.flatMap {
      $0 == "series" ? EditorHelp(seriesFunction: name) : EditorHelp(builtin: name)
    }
    return [
      "label": .string(name), "kind": item.member("kind")?.number.map(JSONValue.number),
      "detail": item.member("detail")?.text.map(JSONValue.string),
      "sortText": item.member("sortText")?.text.map(JSONValue.string),
      "documentation": help?.markup(isMarkdown: client.showsMarkdown, withHeading: false),
    ]
  }
}

extension EditorCursor {
  /// `t` when the cursor is in the string of `t["…"]` or of ``t[`…]``.
  fileprivate var indexedName: Name? {
    guard word == nil, let key = previous(), previous(2)?.kind == .leftBracket, previous(3)?.kind == .identifier else {
      return nil
    }
    let isInside = key.kind == .word ? offset <= key.end : key.kind == .doubleQuoted && offset < key.end
    return isInside ? name(at: before - 3) : nil
  }

  /// Whether the last sign is one at which editors ask for completion, but belongs to a pair, range or date.
  fileprivate var followsPartOfLiteral: Bool {
    guard word == nil, let sign = previous(), sign.end == offset else { return false }
    return [.colon, .doubleDot].contains(sign.kind)
      || sign.kind == .dot && [.number, .temporal].contains(previous(2)?.kind)
  }
}
