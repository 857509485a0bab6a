import Weir
import WeirAnalytics
import WeirRuntime
import WeirSyntax

extension LanguageServer {
  private typealias PlacedFinding = (finding: AnalysisFinding, span: SourceSpan, message: String)

  /// The most diagnostics of one document.
  private static let diagnosticsMax = 500

  func diagnostics(of document: EditorDocument) -> [JSONValue] {
    guard document.text.bytes.count <= EditorWorkspace.fileBytesMax else {
      let message = "a file of more than \(EditorWorkspace.fileBytesMax >> 20) MiB is not analysed"
      return [["range": document.text.range(of: 0..<0), "severity": .whole(3), "message": .string(message)]]
    }
    let analysis = workspace.partialAnalysis(of: document)
    let findings = workspace.findings(of: analysis)
    let shown = placed(findings, in: analysis).prefix(Self.diagnosticsMax).map { finding, span, message -> JSONValue in
      let error = finding.error
      let related = error.notes.filter { $0.span != span }.compactMap { note -> JSONValue? in
        location(of: note.span, in: analysis, document).map { ["location": $0, "message": .string(note.text)] }
      }
      return [
        "range": document.text.range(of: span), "severity": .whole(severity(of: finding, in: analysis)),
        "code": .string(error.kind.rawValue), "source": "weir", "message": .string(message),
        "relatedInformation": related.isEmpty ? nil : .array(related),
      ]
    }
    let hints = (document.revision?.hints ?? []).prefix(Self.diagnosticsMax - shown.count)
    return shown + hints.map { diagnostic(of: $0, in: document) }
  }

  /// A misspelling is a warning (2), and any other hint has the lowest severity (4). The tag 1 dims unnecessary code.
  func diagnostic(of hint: ScriptHint, in document: EditorDocument) -> JSONValue {
    [
      "range": document.text.range(of: hint.span), "severity": .whole(hint.suggestion == nil ? 4 : 2),
      "code": .string(hint.rule.rawValue), "source": "weir", "message": .string(hint.error.description),
      "tags": hint.rule == .unknownColumn ? nil : .array([.whole(1)]),
    ]
  }

  /// The findings to show, in the order of their locations in the document.
  private func placed(_ findings: [AnalysisFinding], in analysis: ScriptAnalysis) -> [PlacedFinding] {
    var reportedImports: Set<SourceSpan> = []
    let entries = analysis.source.unexpected(findings, \.error).compactMap { finding -> PlacedFinding? in
      let error = finding.error
      guard error.span.file != analysis.source.file else { return (finding, error.span, error.description) }
      // The first error of a module or included file is shown at the statement that reads the file.
      let span = error.notes.last { $0.span.file == analysis.source.file }?.span ?? .none
      guard finding.severity != .warning, let other = analysis.source(of: error.span),
        reportedImports.insert(span).inserted
      else { return nil }
      return (finding, span, "\(other.name):\(other.position(of: error.span.start).line): \(error.description)")
    }
    return entries.sorted { $0.span.start < $1.span.start }
  }

  /// 1 is an error, 2 a warning. An unknown name stops the script, unless statements before a `go` define it when they
  /// run, or it is that of a database.
  private func severity(of finding: AnalysisFinding, in analysis: ScriptAnalysis) -> Int {
    guard finding.severity == .note else { return finding.severity == .error ? 1 : 2 }
    let span = finding.error.span
    guard finding.error.kind == .name, span.start < analysis.firstUnitEnd ?? .max else { return 2 }
    let words = analysis.source.text(span).lowercased()
    return words.hasPrefix("use ") && !words.contains("::") ? 2 : 1
  }
}

extension SourceText {
  /// Leaves out the findings that their test case asks for: all with `syntaxError=1`, and with `exception=1` all but
  /// syntax errors and unknown names.
  package func unexpected<Finding>(_ findings: [Finding], _ error: (Finding) -> ScriptError) -> [Finding] {
    guard !findings.isEmpty else { return [] }
    var (end, left) = (0, findings)
    for part in TestCaseSplitter.parts(of: String(decoding: bytes, as: UTF8.self)) {
      let range = end..<end + part.text.utf8.count
      end = range.upperBound
      let head = part.text.prefix { !$0.isNewline }.filter { !$0.isWhitespace }
      let wantsSyntaxError = head.contains("syntaxError=1")
      guard head.hasPrefix("@testing"), wantsSyntaxError || head.contains("exception=1") else { continue }
      left.removeAll { finding in
        let error = error(finding)
        return error.span.file == file && range.contains(Int(error.span.start))
          && (wantsSyntaxError || ![.syntax, .name].contains(error.kind))
      }
    }
    return left
  }
}

extension ScriptAnalysis {
  /// A warning for each function, argument and form of SQL that DolphinDB does not have, and for each limit of
  /// DolphinDB and TDengine.
  package var portabilityWarnings: [AnalysisFinding] {
    ownFunctionWarnings
      + ownForms.sorted { ($0.key.start, $0.key.end) < ($1.key.start, $1.key.end) }.map { span, form in
        AnalysisFinding(severity: .warning, error: ScriptError(.unsupported, "only Weir has \(form)", at: span))
      }
      + refusalWarnings
  }

  private var refusalWarnings: [AnalysisFinding] {
    let refusals = (serverRefusals + seriesRefusals).sorted { $0.span.start < $1.span.start }
    return refusals.map { AnalysisFinding(severity: .warning, error: $0) }
  }

  private var ownFunctionWarnings: [AnalysisFinding] {
    uses.filter { $0.symbol.kind == .builtin }.sorted { $0.span.start < $1.span.start }.compactMap { use in
      // An alias may be Weir's own, and a query may write a name in any case.
      let names = [source.text(use.span), use.symbol.name]
      let isAlias = (use.symbol.function as? BuiltinFunction)?.declaration.aliases.contains(names[0]) == true
      guard let name = names.prefix(isAlias ? 1 : 2).first(where: LanguageCatalog.ownNames.contains) else { return nil }
      let error = ScriptError(.unsupported, "only Weir has the function `\(name)`", at: use.span)
      return AnalysisFinding(severity: .warning, error: error)
    }
  }
}
