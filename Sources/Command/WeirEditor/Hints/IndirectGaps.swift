import WeirRuntime
import WeirSyntax

/// Finds the calls of functions from other files that need a function or plug-in which Weir lacks.
///
///     let gaps = IndirectGaps(in: session).find(in: analysis)
package final class IndirectGaps {
  private let session: SessionContext
  /// The analyses of modules and included files, by their names.
  private var analyses: [String: ScriptAnalysis] = [:]

  package init(in session: SessionContext) { self.session = session }

  /// One entry for each function of another file and each feature that it needs, at the function's first use.
  package func find(in analysis: ScriptAnalysis) -> [(title: String, error: ScriptError)] {
    var found: [(title: String, error: ScriptError)] = []
    var reported: Set<String> = []
    for use in analysis.uses.sorted(by: { $0.span.start < $1.span.start }) {
      guard let function = use.symbol.function as? ScriptFunction,
        function.definition.source.name != analysis.source.name, reported.insert(function.name).inserted
      else { continue }
      var titles: Set<String> = []
      for gap in gaps(reachedFrom: function.definition) where titles.insert(gap.title).inserted {
        let text: String = "`\(function.name)` needs \(gap.title), which Weir lacks"
        let hint = analysis.source(of: gap.span).map { "see \($0.name), line \($0.position(of: gap.span.start).line)" }
        found.append((gap.title, ScriptError(.unsupported, text, at: use.span, hint: hint)))
      }
    }
    return found
  }

  private func gaps(reachedFrom start: FunctionDefinition) -> [MissingFeature] {
    var gaps: [MissingFeature] = []
    var pending: [FunctionDefinition] = [start]
    var visited: Set<String> = []
    while let function = pending.popLast() {
      let source: SourceText = function.source
      guard visited.insert("\(source.name):\(function.span.start)").inserted else { continue }
      let analysis: ScriptAnalysis =
        analyses[source.name] ?? session.analyze(String(decoding: source.bytes, as: UTF8.self), name: source.name)
      analyses[source.name] = analysis
      let body: Range<Int> = function.span.range
      gaps += analysis.gaps.filter { $0.span.file == analysis.source.file && body.contains(Int($0.span.start)) }
      for use in analysis.uses.filter({ body.contains(Int($0.span.start)) }).sorted(by: { $0.span.end > $1.span.end }) {
        if let called = use.symbol.function as? ScriptFunction { pending.append(called.definition) }
      }
    }
    return gaps
  }
}
