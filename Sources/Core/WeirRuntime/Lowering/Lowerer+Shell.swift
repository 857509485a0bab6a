import WeirSyntax

// The habits of TDengine's shell. They concern statements at the top level, and sessions with a `ShellOutput`.
extension Lowerer {
  /// `quit` and `set max_binary_display_width`; nil for any other statement.
  func lowerShellStatement(_ statement: Statement, _ scope: Scope) -> Action? {
    let span = statement.span
    switch statement.kind {
    case .setDisplayWidth(let text):
      guard let width = Int(text), width > 0 else {
        return failedAction(.value, "`max_binary_display_width` is a number of characters, 1 or more", at: span)
      }
      return ShellAction(BlockAction([], span: span), after: { shell, _ in shell.cellWidth = width })
    case .expression(let expression) where session.output is any ShellOutput && quits(expression, scope):
      let exit = Expression(.name(Name("exit", isFunction: true)), span: span)
      return ExpressionAction(lower(Expression(.call(exit, []), span: span), scope))
    default: return nil
    }
  }

  /// Whether a word without another meaning asks to leave. `q` may be a mistyped variable, so it counts only in SQL.
  private func quits(_ expression: Expression, _ scope: Scope) -> Bool {
    guard case .name(let name) = expression.kind, !hidesTable(name.text, scope), !knowsTimeSeriesTable(name.text),
      name.text == "exit" || !isFunction(name.text, scope)
    else { return false }
    switch name.text.lowercased() {
    case "exit", "quit": return true
    case "q": return usesTimeSeries || session.sources[expression.span]?.isSQLFile == true
    default: return false
    }
  }

  /// The action of a statement, which also tells the shell of its `\G` or of the rows that it has changed.
  func reportingToShell(_ action: Action, of statement: Statement) -> Action {
    guard session.output is any ShellOutput else { return action }
    let verb: String? =
      switch statement.kind {
      case .insert where queries.isTimeSeries(action): "inserted"
      case .update: "updated"
      case .delete: "deleted"
      default: nil
      }
    if let verb {
      return ShellAction(action, after: { shell, session in shell.noteChangedRows(session.matchedRowCount, verb) })
    }
    return statement.isVertical ? ShellAction(action, isVertical: true) : action
  }
}

/// Runs a statement with a layout of the shell, and then reports to the shell.
private final class ShellAction: Action {
  let action: Action
  let isVertical: Bool
  let after: (any ShellOutput, SessionContext) -> Void

  init(
    _ action: Action, isVertical: Bool = false, after: @escaping (any ShellOutput, SessionContext) -> Void = { _, _ in }
  ) {
    self.action = action
    self.isVertical = isVertical
    self.after = after
    super.init(span: action.span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    guard let shell = frame.session.output as? any ShellOutput else { return try action.run(frame) }
    shell.isVertical = isVertical
    defer { shell.isVertical = false }
    let completion = try action.run(frame)
    after(shell, frame.session)
    return completion
  }
}
