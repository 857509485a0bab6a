import WeirSyntax
import WeirTables

// Checks what the parser has assumed about names and dialects, and has the text read again where it was wrong. This is
// the one place that decides between a call, a vector and a subtraction. It runs before any other look at a statement.
extension Lowerer {
  /// The statement as it reads with the names of `scope`.
  /// - Parameter isRunningCode: for metacode that runs. Its names got their shapes where it was written, but its tables
  ///   are found now.
  package func resolved(_ statement: Statement, _ scope: Scope, isRunningCode: Bool = false) -> Statement {
    guard let ambiguity = statement.ambiguity, let choices = corrections(of: ambiguity, scope, isRunningCode) else {
      return statement
    }
    return readAgain(scope) { try ambiguity.statement(choices, $0) } ?? statement
  }

  /// - Parameter scope: of the function, with its parameters.
  func resolved(_ written: FunctionDefinition, _ scope: Scope) -> FunctionDefinition {
    guard let ambiguity = written.ambiguity, let choices = corrections(of: ambiguity, scope),
      let again = readAgain(scope, { try ambiguity.function(choices, $0) })
    else { return written }
    var definition = written
    // A method has `self` before the parameters of its text.
    definition.parameters = written.parameters.dropLast(again.parameters.count) + again.parameters
    definition.body = again.body
    return definition
  }

  func resolved(_ item: SelectItem, _ ambiguity: Ambiguity?, _ scope: Scope) -> SelectItem {
    guard let ambiguity, let choices = corrections(of: ambiguity, scope) else { return item }
    return readAgain(scope) { try ambiguity.item(choices, $0) } ?? item
  }

  /// - Returns: nil after an error, which is reported.
  private func readAgain<Tree>(_ scope: Scope, _ read: (ParserOptions) throws -> Tree) -> Tree? {
    // Only this task parses with them.
    nonisolated(unsafe) let (lowerer, scope) = (self, scope)
    do {
      return try read(ParserOptions(ofTask: { lowerer.isFunction($0, scope) }, session.timeSeriesNames))
    } catch {
      report(ScriptError(error, at: (error as? SyntaxError)?.span ?? .none))
      return nil
    }
  }

  /// Nil if all assumptions were right.
  private func corrections(
    of ambiguity: Ambiguity, _ scope: Scope, _ isRunningCode: Bool = false
  ) -> Ambiguity.Choices? {
    var choices = Ambiguity.Choices()
    for name in ambiguity.names where !isRunningCode {
      // A column may have the name of a function; `QueryColumns.refuseMinus` tells once the columns are known.
      let isWrong = name.isFunction ? isVariable(name.text, scope) : !name.mayBeColumn && isFunction(name.text, scope)
      if isWrong { choices.isFunction[name.text] = !name.isFunction }
    }
    var areQueriesRight = true
    var around: [QueryTables] = []
    // A query without a table follows the statement around it, so the outer ones come first.
    for query in ambiguity.queries.reversed() {
      while let outer = around.last, outer.span.start > query.statement.span.start { around.removeLast() }
      let tables = QueryTables(query, within: around.last, isLater: query.isQuoted && !isRunningCode, self, scope)
      around.append(tables)
      let reading = tables.reading ?? (ambiguity.isInSQLFile || session.prefersTimeSeries ? .timeSeries : .script)
      choices.readings[query.statement.span.start] = reading
      if reading != query.reading { areQueriesRight = false }
      if let guess = query.guess, contradicts(tables, guess) { report(ScriptError(guess.error, at: guess.span)) }
    }
    return areQueriesRight && choices.isFunction.isEmpty ? nil : choices
  }

  /// Whether the tables contradict a guess of the lexer. Other tokens would be needed, so there is no remedy.
  private func contradicts(_ tables: QueryTables, _ guess: Ambiguity.LexicalGuess) -> Bool {
    guard case .comment(let hasFrom) = guess.kind else { return tables.reading == .timeSeries }
    return tables.reading == nil ? hasFrom : tables.areOrdinary
  }

  /// `f -x` as a call of `f`. A variable that gets this name after the text was read makes the call an error.
  func guardingMinus(_ call: Node, of callee: Expression, _ scope: Scope) -> Node {
    guard case .name(let name) = callee.kind, name.isCalledWithMinus, !name.isQualified else { return call }
    let variable = variable(name.text, scope, at: callee.span)
    guard variable != nil || scope.isTopLevel && scope.columns == nil else { return call }
    return MinusCallNode(call, name: name.text, variable: variable, at: callee.span)
  }

  /// The error of `abs - x`, whose left side is a function; nil for any other subtraction.
  func subtractionFromFunction(_ left: Expression, _ scope: Scope) -> ScriptError? {
    guard scope.columns != nil, let name = left.lastOperand.plainName, isFunction(name, scope),
      let node = lower(left.lastOperand, scope) as? ConstantNode, node.value.function != nil
    else { return nil }
    return ScriptError(
      .type, "`\(name)` is a function and no column, so the minus after it is ambiguous", at: left.lastOperand.span,
      hint: "write `\(name)(-x)` to call it")
  }
}

extension Expression {
  /// The operand directly before an operator that follows this expression: `c` of `a + b * c`.
  package var lastOperand: Expression {
    if case .binary(_, _, let right) = kind { right.lastOperand } else { self }
  }
}

/// `count -1` as a call, which is refused while a variable of that name holds no function.
final class MinusCallNode: Node {
  private let call: Node
  private let name: String
  /// Nil if no variable had the name when the call was lowered.
  private let variable: Node?

  init(_ call: Node, name: String, variable: Node?, at span: SourceSpan) {
    self.call = call
    self.name = name
    self.variable = variable
    super.init(span: span)
  }

  override var isCall: Bool { true }

  override func eval(_ frame: Frame) throws -> Cell {
    let value: Cell? = if let variable { try variable.eval(frame) } else { frame.session.globals.value(name) }
    if let value, value.function == nil { throw ScriptError.ambiguousMinus(after: name, "a variable", at: span) }
    return try call.eval(frame)
  }
}

extension ScriptError {
  /// - Parameter meaning: the other meaning of the name, such as "a column".
  package static func ambiguousMinus(after name: String, _ meaning: String, at span: SourceSpan) -> ScriptError {
    ScriptError(
      .syntax, "`\(name)` is \(meaning) and a function, so the minus after it has two meanings", at: span,
      hint: "write `\(name) - x` to subtract, or `\(name)(-x)` to call")
  }
}
