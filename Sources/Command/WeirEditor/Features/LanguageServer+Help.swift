import WeirAnalytics
import WeirRuntime
import WeirSyntax

// Hover and signature help.
extension LanguageServer {
  func hover(at cursor: EditorCursor) -> JSONValue? {
    let analysis = workspace.analysis(of: cursor.document)
    let target = target(at: cursor, in: analysis)
    guard let range = target?.range ?? cursor.word.map({ Int(cursor.tokens[$0].start)..<Int(cursor.tokens[$0].end) })
    else { return nil }
    let word = String(decoding: cursor.source.bytes[range], as: UTF8.self)
    // Some words of queries are also the names of functions.
    let isKeyword = cursor.word.map {
      cursor.tokens[$0].keyword != .none && cursor.tokens[$0 + 1].kind != .leftParenthesis
    }
    let topic = target?.isRecorded != true && isKeyword == true ? options.topic(word) : nil
    guard let help = topic ?? help(on: target?.symbol, written: word, cursor, analysis) ?? options.topic(word) else {
      return nil
    }
    return ["contents": help.markup(isMarkdown: client.showsMarkdown), "range": cursor.document.text.range(of: range)]
  }

  /// In a time-series statement the functions of that dialect come before the built-ins.
  private func help(
    on symbol: ScriptSymbol?, written: String, _ cursor: EditorCursor, _ analysis: ScriptAnalysis
  )
    -> EditorHelp?
  {
    let series = EditorHelp(seriesFunction: written)
    guard let symbol else { return cursor.isInTimeSeries ? series : nil }
    return (cursor.isInTimeSeries && symbol.kind == .builtin ? series : nil)
      ?? EditorHelp(symbol, written: written, in: analysis)
  }

  /// The help on the function whose arguments the cursor is in.
  /// - Returns: also the number of parameters that are given before the parenthesis: 1 for `x.f(`.
  func callee(
    of call: EditorCursor.CallSite, _ cursor: EditorCursor, _ analysis: ScriptAnalysis, at offset: UInt32
  )
    -> (help: EditorHelp, implicit: Int)?
  {
    let (name, start) = (cursor.name(at: call.callee), cursor.modulePath(before: call.callee).start)
    let followsDot = start > 1 && cursor.tokens[start - 1].kind == .dot
    let owner = followsDot ? analysis.symbol(named: cursor.name(at: start - 2), at: offset) : nil
    let method = owner?.members(at: offset).first { $0.kind == .method && $0.name == name.text }
    let symbol = method ?? analysis.symbol(named: name, at: offset, isCalled: true)
    guard symbol.map({ $0.definition != nil || $0.function != nil }) ?? true else { return nil }
    return help(on: symbol, written: name.text, cursor, analysis).map { ($0, followsDot && method == nil ? 1 : 0) }
  }

  func signatureHelp(at cursor: EditorCursor) -> JSONValue? {
    guard let call = cursor.call else { return nil }
    let analysis = workspace.partialAnalysis(of: cursor.document, at: cursor.offset)
    guard let (help, implicit) = callee(of: call, cursor, analysis, at: UInt32(cursor.offset)) else { return nil }
    let named = help.parameters.firstIndex { $0.name.lowercased() == call.keyword?.lowercased() }
    let last = help.parameters.last?.label.contains("...") == true ? help.parameters.count - 1 : Int.max
    let active = JSONValue.whole(named ?? min(last, call.argument + implicit))
    let signature: JSONValue = [
      "label": .string(help.heading), "parameters": .array(help.parameters.map { ["label": .string($0.label)] }),
      "documentation": help.markup(isMarkdown: client.showsMarkdown, withHeading: false),
    ]
    return ["signatures": [signature], "activeSignature": .whole(0), "activeParameter": active]
  }
}
