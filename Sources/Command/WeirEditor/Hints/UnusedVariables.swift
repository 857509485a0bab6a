import WeirRuntime
import WeirSyntax
import WeirTables

/// Finds variables that are assigned and never read.
///
/// Any other mention of the name counts as a read, also in a string: queries and metacode bind their names when they
/// run. Other scripts can read a variable of the top level, so it is reported only if it looks like a misspelling.
struct UnusedVariables {
  let script: ParsedScript
  let names: NameIndex

  /// Built-ins that read variables whose names the text may not have.
  private static let evaluators = ["eval", "parseExpr", "objByName", "objs", "runSQL"]

  func hints() -> [ScriptHint] {
    let nodes = script.nodes
    var writes = Set(nodes.keywords.map(\.span.start))
    var assignments: [(name: String, span: SourceSpan, statement: SourceSpan)] = []
    for statement in nodes.statements {
      guard case .assignment(let assignment) = statement.kind else { continue }
      for target in assignment.targets {
        guard let name = target.simpleName else { continue }
        writes.insert(target.span.start)
        // `a, b = f()` has to name both values.
        if assignment.targets.count == 1, !name.hasPrefix("_") {
          assignments.append((name, target.span, statement.span))
        }
      }
    }
    // A closure shares the variables of the function around it.
    var outermost: [SourceSpan] = []
    for span in nodes.functions.map(\.span).sorted(by: { $0.start < $1.start })
    where span.start >= outermost.last?.end ?? 0 { outermost.append(span) }
    let topLevel = Set(script.statements.map(\.span))
    var variables: [SourceSpan: [String]] = [:]
    for function in nodes.functions { variables[function.span] = function.parameters.map(\.name.text) }
    return assignments.compactMap { name, span, statement in
      guard let symbol = names.symbols[span.start], symbol.kind == .variable, symbol.span.start == span.start
      else { return nil }
      let function = outermost[..<outermost.partitionPoint { $0.start <= span.start }].last.flatMap {
        $0.end >= span.end ? $0 : nil
      }
      let scope = function ?? SourceSpan(start: 0, end: .max)
      defer { variables[scope, default: []].append(name) }
      guard Self.offsets(names.identifiers[name], in: scope).allSatisfy(writes.contains),
        Self.offsets(names.quoted[name.lowercased()], in: scope).isEmpty
      else { return nil }
      // `wrost = max(worst, x)` reads the variable that it means, and `if (x > worst) wrost = x` is in a block.
      let isNested = function != nil || !topLevel.contains(statement)
      let known = isNested ? Array(variables[scope, default: []].suffix(200)) : variablesRead(in: statement)
      let meant = NameIndex.nearest(to: name, among: known)
      let isEvaluated = Self.evaluators.contains { !Self.offsets(names.identifiers[$0], in: scope).isEmpty }
      guard meant != nil || function != nil && !isEvaluated else { return nil }
      return ScriptHint(
        rule: .unusedVariable, text: "the variable `\(name)` is assigned but never read", span: span, suggestion: meant)
    }
  }

  private func variablesRead(in span: SourceSpan) -> [String] {
    script.tokens[script.tokens(in: span)].compactMap { names.symbols[$0.start] }.filter { $0.kind == .variable }
      .map(\.name)
  }

  private static func offsets(_ all: [UInt32]?, in span: SourceSpan) -> ArraySlice<UInt32> {
    guard let all else { return [] }
    return all[all.partitionPoint { $0 < span.start }..<all.partitionPoint { $0 < span.end }]
  }
}
