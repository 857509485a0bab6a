import WeirSyntax
import WeirTables

/// A mistake that the text shows. Its error may have to wait until the code runs.
package struct Mistake {
  let kind: Warning
  let span: SourceSpan
  let text: String
  let spelling: String

  package init(_ kind: Warning, at span: SourceSpan, _ text: String, spelling: String) {
    self.kind = kind
    self.span = span
    self.text = text
    self.spelling = spelling
  }
}

extension SessionContext {
  package func refuse(_ mistake: Mistake) throws {
    try refuse(mistake.kind, at: mistake.span, mistake.text, spelling: mistake.spelling)
  }

  package func warn(_ mistake: Mistake) throws {
    try warn(mistake.kind, at: mistake.span, mistake.text, hint: mistake.spelling)
  }
}

extension Lowerer {
  /// Keeps the unit from running.
  func refuse(_ mistake: Mistake) {
    guard !errors.contains(where: { $0.span == mistake.span }) else { return }
    do { try session.refuse(mistake) } catch { report(ScriptError(error, at: mistake.span)) }
  }

  package func hint(_ mistake: Mistake) { hint(mistake.kind, at: mistake.span, mistake.text, advice: mistake.spelling) }

  /// Refuses a node. Stored code and modules have to load, so there it fails only when it runs.
  func refusing(_ mistake: Mistake, _ node: Node, _ scope: Scope) -> Node {
    guard scope.columns == nil, isReceived || module != nil, recorder == nil else {
      refuse(mistake)
      return node
    }
    return GuardNode(node, refusing: mistake)
  }

  /// Refuses a mistake in a statement, at once or when the statement runs.
  package func refusing(_ mistake: Mistake?, _ action: Action, _ scope: Scope) -> Action {
    guard let mistake else { return action }
    let failure: Node = refusing(mistake, ConstantNode(.void, span: mistake.span), scope)
    return BlockAction([ExpressionAction(failure), action], span: action.span)
  }
}

/// An operand whose value is checked before it is used.
package final class GuardNode: Node {
  private let operand: Node
  private let check: (borrowing Cell, Frame) throws -> Void

  init(_ operand: Node, check: @escaping (borrowing Cell, Frame) throws -> Void) {
    self.operand = operand
    self.check = check
    super.init(span: operand.span)
  }

  package convenience init(_ operand: Node, refusing mistake: Mistake) {
    self.init(operand) { _, frame in try frame.session.refuse(mistake) }
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    let value: Cell = try operand.eval(frame)
    try check(value, frame)
    return value
  }
}
