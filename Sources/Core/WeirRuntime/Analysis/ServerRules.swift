import WeirSyntax
import WeirTables

/// The limits of DolphinDB's server, which the setting `portable` enforces. Each check throws the first refusal.
package protocol ServerRules: Sendable {
  /// Checks the limits that need no values.
  func check(_ text: CheckedText, _ lowerer: Lowerer) throws
  /// Checks a table that a statement is about to use, or the values of a `for` loop.
  func check(_ value: borrowing Cell, _ use: ValueUse) throws
  /// The check of the arguments of a built-in function; nil if it has no limits.
  func argumentCheck(of function: String) -> ArgumentCheck?
}

package typealias ArgumentCheck = @Sendable (borrowing Call) throws -> Void

/// A part of a script. The parts inside it are checked by themselves.
package enum CheckedText {
  case unit([Statement])
  case function(FunctionDefinition)
  /// The name of a function that is defined inside another one.
  case innerFunction(Identifier)
  case query(SelectStatement)
  case expression(Expression)
  /// A variable of the session that an anonymous function reads.
  case sessionVariable(Identifier)
}

/// The expression that has given a value to a running statement.
package struct ValueUse {
  package let statement: Statement
  package let span: SourceSpan
  /// The name that may stand before the columns of a table.
  package let qualifier: String?
  package let scope: Scope
  package let frame: Frame

  package var session: SessionContext { frame.session }
}

extension ScriptError {
  /// - Parameter rule: the vendor's error code, or the name of a rule that has none.
  package static func serverRefusal(_ rule: String, _ text: String, at span: SourceSpan = .none) -> ScriptError {
    ScriptError(.unsupported, "DolphinDB refuses this (\(rule)): \(text)", at: span)
  }
}

extension Lowerer {
  /// Reports a refusal under the setting `portable`. An analysis keeps the text, and checks it on request.
  func checkLimits(of text: @autoclosure () -> CheckedText) {
    if let recorder { return recorder.checkedTexts.append(text()) }
    guard isPortable, let error = serverRefusal(of: text()) else { return }
    if !errors.contains(where: { $0.span == error.span && $0.kind == .unsupported }) { report(error) }
  }

  /// Checks a name that has been resolved to a variable of `scope`.
  func checkCapture(of name: String, _ scope: Scope, at span: SourceSpan) {
    guard isPortable || recorder != nil, !isProbing, span != .none, scope.capturesFromSession(name) else { return }
    checkLimits(of: .sessionVariable(Identifier(name, span: span)))
  }

  @inline(never)
  func serverRefusal(of text: CheckedText) -> ScriptError? {
    do { try session.catalog.serverRules?.check(text, self) } catch { return ScriptError(error, at: .none) }
    return nil
  }

  /// Adds the checks of `checkedStatement` to the node of one of its values.
  @inline(never)
  package func checking(_ node: Node, _ expression: Expression, _ scope: Scope) -> Node {
    // The planner and typed loops look into these nodes.
    guard let statement = checkedStatement, let rules = session.catalog.serverRules,
      !(queries.isQuery(node) || node is RangeNode || node is PairNode)
    else { return node }
    let (span, qualifier) = (expression.span, queries.tableName(expression))
    return CheckedValueNode(node) { value, frame in
      try rules.check(
        value, ValueUse(statement: statement, span: span, qualifier: qualifier, scope: scope, frame: frame))
    }
  }

  /// Adds the checks of its arguments to a function.
  func checking(_ function: Function) -> Function {
    guard isPortable, function is BuiltinFunction,
      let check = session.catalog.serverRules?.argumentCheck(of: function.name)
    else { return function }
    return CheckedFunction(function, check)
  }

  /// The function that an expression calls by its name in any case, and the arguments; nil for other expressions.
  package func knownCall(_ expression: Expression) -> (name: String, function: Function?, arguments: [Argument])? {
    guard let call = WrittenCall(expression) else { return nil }
    if let function = call.callee.embeddedFunction { return (function.name, function, call.arguments) }
    guard case .name(let name) = call.callee.kind, name.modulePath.isEmpty else { return nil }
    let function = function(named: name.text) ?? session.catalog.name(inAnyCase: name.text).flatMap(languageFunction)
    return (function?.name ?? name.text.lowercased(), function, call.arguments)
  }

  /// The type of a literal scalar; nil for other expressions.
  package func literalType(of expression: Expression) -> ElementType? {
    guard case .constant(let constant) = expression.kind else { return nil }
    return (probing { lowerConstant(constant, at: expression.span) } as? ConstantNode)?.value.elementType
  }
}

private final class CheckedValueNode: Node {
  private let node: Node
  private let check: (borrowing Cell, Frame) throws -> Void
  /// The columns of the last table in memory that has passed. Other tables with them pass too.
  private var passedColumns: [String]?

  init(_ node: Node, check: @escaping (borrowing Cell, Frame) throws -> Void) {
    self.node = node
    self.check = check
    super.init(span: node.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try node.eval(frame)
    let columns = value.table?.columnNames
    guard columns == nil || columns != passedColumns else { return value }
    do { try check(value, frame) } catch { throw placed(error) }
    passedColumns = columns
    return value
  }
}

private final class CheckedFunction: Function, @unchecked Sendable {
  private let function: Function
  private let check: ArgumentCheck

  init(_ function: Function, _ check: @escaping ArgumentCheck) {
    self.function = function
    self.check = check
    super.init(name: function.name, parameters: function.parameters, isAggregate: function.isAggregate)
  }

  override func invoke(_ call: borrowing Call) throws -> Cell {
    try check(call)
    return try function.invoke(call)
  }
}
