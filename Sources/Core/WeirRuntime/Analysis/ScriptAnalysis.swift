import WeirSyntax

/// The settings of an analysis; see `SessionContext.analyze`.
package struct AnalysisOptions {
  /// For a text that is being typed: not even the default values of parameters are computed, an unknown word after
  /// `use` is taken for a time-series database, and only the first errors get suggestions.
  package var isEditing = false
  /// Gives the text of a module or included file in place of the disk; nil for the file on disk.
  package var textOfFile: (_ path: String) throws -> String? = { _ in nil }

  package init() {}
}

package struct AnalysisFinding {
  package enum Severity: String, Sendable {
    /// The text cannot run.
    case error
    /// The statement cannot run by itself: another script may define the name, another version run it, or `try` catch
    /// its wrong call.
    case note
    /// The text runs, and probably does something else than was meant.
    case warning
  }

  package let severity: Severity
  package let error: ScriptError

  package init(severity: Severity, error: ScriptError) { (self.severity, self.error) = (severity, error) }
}

/// The errors, symbols and references of a text that has not run. Names are resolved by the interpreter's `Lowerer`.
package final class ScriptAnalysis {
  /// In the order of their locations.
  package let findings: [AnalysisFinding]
  /// The offset of the first `go`: statements before it may define names when they run.
  package let firstUnitEnd: UInt32?
  private let lowerer: Lowerer
  private let recorder: SymbolRecorder

  fileprivate init(_ source: SourceText, in session: SessionContext, isEditing: Bool) {
    let (statements, syntaxErrors) = UnitReader(session).readSound(source)
    let (lowerer, recorder) = (Lowerer(session: session), SymbolRecorder(source))
    lowerer.recorder = recorder
    if isEditing {
      recorder.hintsLeft = Self.hintsMax
      lowerer.unitUsesDatabase = source.isSQLFile
    }
    _ = lowerer.lowerUnit(statements.filter { !$0.isGo })
    lowerer.finishAnalysis(recorder)
    let errors = (syntaxErrors + lowerer.errors).map { error in
      let isNote = error.kind == .name || error.kind == .unsupported
      return AnalysisFinding(severity: isNote ? .note : .error, error: error.explained(in: session.sources))
    }
    let warnings = recorder.warnings.values.sorted { $0.span.end < $1.span.end }
    let failures: [ScriptError] = Array(recorder.wrongCalls.values) + recorder.gaps.values.map(\.error)
    let calls = failures.sorted { $0.span.end < $1.span.end }.map {
      AnalysisFinding(severity: .note, error: $0)
    }
    findings = (errors + calls + warnings.map { AnalysisFinding(severity: .warning, error: $0) }).sorted {
      $0.error.span.start < $1.error.span.start
    }
    firstUnitEnd = statements.first { $0.isGo && $0.span.file == source.file }?.span.start
    (self.lowerer, self.recorder) = (lowerer, recorder)
  }

  private static let hintsMax = 20

  /// The words that stand for constants, such as `pi` and `VALUE`.
  package static var constantNames: [String] { ReservedConstants.names }

  package var source: SourceText { recorder.source }

  /// The analysed text, or that of a module or included file.
  package func source(of span: SourceSpan) -> SourceText? { lowerer.session.sources[span] }

  /// All references and definitions in the text, in no order.
  package var uses: some Collection<SymbolUse> { recorder.uses.values }

  /// The functions and plug-ins that the text names and Weir lacks, in the order of their locations.
  package var gaps: [MissingFeature] { recorder.gaps.values.sorted { $0.span.start < $1.span.start } }

  /// The arguments and forms of SQL in the text that DolphinDB does not have, in no order.
  package var ownForms: [SourceSpan: String] { recorder.ownForms.filter { $0.key.file == source.file } }

  /// The limits of DolphinDB that the text exceeds, in no order.
  package var serverRefusals: [ScriptError] {
    var seen: Set<SourceSpan> = []
    return recorder.checkedTexts.compactMap(lowerer.serverRefusal).filter {
      $0.span.file == source.file && seen.insert($0.span).inserted
    }
  }

  /// The limits of TDengine that statements of the text exceed, in no order.
  package var seriesRefusals: [ScriptError] {
    let session = lowerer.session
    return recorder.seriesStatements.values.filter { $0.span.file == source.file }.flatMap {
      session.timeSeries?.refusals(of: $0, in: session) ?? []
    }
  }

  /// The definitions at the top level of the text, in order.
  package var outline: [ScriptSymbol] { recorder.outline.filter { $0.span.file == source.file } }

  /// Resolves a name as if it stood at an offset: for statements that do not parse yet.
  package func symbol(named name: Name, at offset: UInt32, isCalled: Bool = false) -> ScriptSymbol? {
    lowerer.resolve(name, scope(at: offset), isCalled: isCalled, recorder)
  }

  /// The variables, members, tables and functions of scripts that are visible at an offset, the nearest first.
  package func visibleSymbols(at offset: UInt32) -> [ScriptSymbol] {
    var symbols: [ScriptSymbol] = []
    var around: Scope? = scope(at: offset)
    while let scope = around {
      let variables = (scope.isTopLevel ? recorder.globals : scope.symbols).values
      symbols += variables.filter { $0.span.file != source.file || $0.span.end < offset || $0.name == "self" }
      symbols += scope.classContext.map { recorder.symbol(of: $0.classObject).members } ?? []
      around = scope.enclosing
    }
    let functions = Array(lowerer.unitFunctions.values) + lowerer.imports.flatMap(\.functions.values)
    return (symbols + recorder.tables.values + functions.map(recorder.symbol)).uniqued
  }

  /// The modules that the text uses or defines.
  package var moduleNames: [String] { (lowerer.imports + [lowerer.module].compactMap(\.self)).map(\.name) }

  /// The functions and classes of a loaded module.
  package func symbols(inModule name: String) -> [ScriptSymbol] {
    let functions =
      name == lowerer.module?.name ? lowerer.unitFunctions : lowerer.session.modules.module(name)?.functions
    return functions?.values.map(recorder.symbol) ?? []
  }

  private func scope(at offset: UInt32) -> Scope {
    let innermost = recorder.scopes.last { contains($0.definition, offset) }
    return innermost?.scope ?? Scope(enclosing: nil, isTopLevel: true)
  }

  /// The blanks after an unfinished function belong to it.
  private func contains(_ definition: FunctionDefinition, _ offset: UInt32) -> Bool {
    let span = definition.span
    guard span.file == source.file, span.start < offset, offset <= source.bytes.count else { return false }
    guard offset >= span.end else { return true }
    let gap = source.bytes[Int(span.end)..<Int(offset)]
    guard case .block = definition.body else { return gap.allSatisfy { $0 == UInt8(ascii: " ") } }
    return source.bytes[Int(span.end) - 1] != UInt8(ascii: "}") && gap.allSatisfy { $0 <= 32 }
  }
}

extension SessionContext {
  /// Parses a text and resolves its names, without running a statement. Parsing goes on after errors.
  /// - Precondition: the session runs no script afterwards, because modules with errors stay loaded.
  package func analyze(_ text: String, name: String, options: AnalysisOptions = AnalysisOptions()) -> ScriptAnalysis {
    measureStack()
    modules.analysis = options
    return ScriptAnalysis(addSource(text, name: name), in: self, isEditing: options.isEditing)
  }
}
