import WeirRuntime
import WeirSyntax
import WeirTables

extension RowProgramBuilder {
  /// `C(…).append(x)`: the method of an object of a script's class. Each group of rows has an object of its own.
  /// - Returns: nil when the target is no new object.
  func valueOfObject(
    _ target: Expression, _ method: Name, _ arguments: [Argument], _ names: ProgramNames, at span: SourceSpan
  ) throws -> Expression? {
    guard case .call(let callee, let initial) = target.kind, let name = callee.plainName, !names.isLocal(name),
      let classObject = binder().lowerer.function(named: name) as? ClassObject
    else { return nil }
    try requireStates(name, at: span)
    let constants = try RowProgramBuilder.ordered(initial, classObject, at: target.span).map { argument in
      guard let argument else { return EmbeddedValue(.missing) }
      guard let value = try constant(try plain(argument, names)) else {
        throw ScriptError(.value, "\(name): the arguments must be the same for all rows", at: argument.span)
      }
      return EmbeddedValue(value)
    }
    var columns: [Expression] = []
    let values = try arguments.map { argument in
      guard argument.keyword == nil, let value = argument.value else {
        throw ScriptError(.arguments, "\(name).\(method.text) takes its arguments in their order", at: span)
      }
      let expression = try plain(value, names)
      if let value = try constant(expression) { return EmbeddedValue(value) as EmbeddedValue? }
      columns.append(try computed(expression))
      return nil
    }
    let embedded = constants.map { Argument(value: Expression(.embedded($0))) }
    let call = Expression(
      .methodCall(Expression(.call(callee, embedded)), method: method, columns.map { Argument(value: $0) }), span: span)
    return try running(call, over: columns, hasKnownType: false) { [session] _ in
      try ObjectStates(of: classObject, constants, method: method.text, values, in: session).function()
    }
  }
}
