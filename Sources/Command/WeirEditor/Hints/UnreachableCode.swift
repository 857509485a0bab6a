import WeirSyntax

/// Finds the statements of a block that follow `return`, `throw`, `break` or `continue`.
///
/// The top level is left out: a later cell or test case runs by itself.
enum UnreachableCode {
  static func hints(in script: ParsedScript) -> [ScriptHint] {
    script.nodes.blocks.compactMap { block in
      guard let exit = block.dropLast().firstIndex(where: leavesBlock), let last = block.last else { return nil }
      let cause =
        switch block[exit].kind {
        case .ifElse, .tryCatch, .block: "every branch above leaves the block"
        default: "it follows `\(script.source.text(script.tokens[script.token(at: block[exit].span.start)]))`"
        }
      return ScriptHint(
        rule: .unreachableCode, text: "this code never runs: \(cause)", span: block[exit + 1].span.through(last.span))
    }
  }

  private static func leavesBlock(_ statement: Statement) -> Bool {
    switch statement.kind {
    case .returnValues, .throwValue, .breakLoop, .continueLoop: true
    case .block(let body): body.contains(where: leavesBlock)
    case .ifElse(let branches, let otherwise?):
      (branches.map(\.body) + [otherwise]).allSatisfy { $0.contains(where: leavesBlock) }
    case .tryCatch(let body, _, let handler): body.contains(where: leavesBlock) && handler.contains(where: leavesBlock)
    default: false
    }
  }
}
