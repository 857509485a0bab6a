import Weir
import WeirRuntime
import WeirSyntax

extension LanguageServer {
  /// The most diagnostics of one document.
  private static let diagnosticsMax = 500

  func diagnostics(of document: EditorDocument) -> [EditorJSON] {
    guard document.text.bytes.count <= EditorWorkspace.fileBytesMax else {
      let message = "a file of more than \(EditorWorkspace.fileBytesMax >> 20) MiB is not analysed"
      return [["range": document.text.range(of: 0..<0), "severity": .number(3), "message": .string(message)]]
    }
    let analysis = workspace.analysis(of: document)
    let findings = analysis.findings + (options.isPortable ? analysis.portabilityWarnings : [])
    var reportedImports: Set<SourceSpan> = []
    return findings.prefix(Self.diagnosticsMax).compactMap { finding in
      let error = finding.error
      var (span, message) = (error.span, error.description)
      if span.file != analysis.source.file {
        // The first error of a module or included file is shown at the statement that reads the file.
        span = error.notes.last { $0.span.file == analysis.source.file }?.span ?? .none
        guard let other = analysis.source(of: error.span), reportedImports.insert(span).inserted else { return nil }
        message = "\(other.name):\(other.position(of: error.span.start).line): \(message)"
      }
      let related = error.notes.filter { $0.span != span }.compactMap { note -> EditorJSON? in
        location(of: note.span, in: analysis, document).map { ["location": $0, "message": .string(note.text)] }
      }
      return [
        "range": document.text.range(of: span), "severity": .number(severity(of: finding, in: analysis)),
        "code": .string(error.kind.rawValue), "source": "weir", "message": .string(message),
        "relatedInformation": related.isEmpty ? nil : .array(related),
      ]
    }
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

extension ScriptAnalysis {
  /// A warning for each use of a function that DolphinDB does not have.
  package var portabilityWarnings: [AnalysisFinding] {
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
