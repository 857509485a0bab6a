import WeirSyntax
import WeirTables

/// `share t as n`.
final class ShareAction: Action {
  let node: Node
  let name: String

  init(_ node: Node, name: String, span: SourceSpan) {
    self.node = node
    self.name = name
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let value = try node.eval(frame)
    do { try frame.session.share(value, as: name) } catch { throw placed(error) }
    return .normal
  }
}

/// `undef x, y`, `undef all`.
final class UndefAction: Action {
  /// Nil for all.
  let names: [String]?
  let scope: Scope

  init(names: [String]?, scope: Scope, span: SourceSpan) {
    self.names = names
    self.scope = scope
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let session = frame.session
    guard let names else {
      for name in session.globals.definedNames { session.globals.remove(name) }
      session.undefineFunctions()
      session.modules.opened = [:]
      session.modules.carried = [:]
      return .normal
    }
    for name in names {
      if session.globals.constants.contains(name), scope.isTopLevel { throw placed(KernelError.constant(name)) }
      if let slot = scope.slot(of: name) {
        frame.locals[slot] = .missing
      } else if session.globals.isDefined(name) {
        session.globals.remove(name)
      } else {
        session.functions.removeValue(forKey: name)
      }
    }
    return .normal
  }
}

extension SessionContext {
  /// Removes the functions and classes of the session. A unit defines its own before it runs, so those that follow the
  /// running statement of the script stay.
  package func undefineFunctions() {
    let running: SourceSpan = state.pointee.statementSpan
    functions = functions.filter { _, function in
      let place: SourceSpan? =
        (function as? ScriptFunction)?.definition.span ?? (function as? ClassObject)?.definition.span
      return running != .none && place.map { $0.file == running.file && $0.start > running.start } == true
    }
  }
}
