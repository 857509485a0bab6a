import WeirSyntax
import WeirTables

extension SessionContext {
  /// The function that gives the value of an expression for values of some names.
  ///
  /// Names of functions may be written in any case, as in queries.
  /// - Throws: `ScriptError` for names that have no meaning.
  package func function(of parameters: [String], giving body: Expression) throws -> Function {
    var names = NameCollector()
    names.visit(body)
    let spelling = FunctionSpelling(
      names.names.subtracting(parameters), Lowerer(session: self), Scope(enclosing: nil, isTopLevel: true))
    let definition = FunctionDefinition(
      name: nil, parameters: parameters.map { Parameter(name: Identifier($0, span: body.span)) },
      body: .expression(try spelling?.rewriter.rewrite(body) ?? body), span: body.span,
      source: sources[body.span] ?? SourceText(name: "", text: "", file: SourceLibrary.noFile))
    let code = CodeObject(.expression(Expression(.lambda(definition), span: body.span)))
    guard let function = try evaluate(code).function else {
      throw ScriptError(.type, "this expression is not a function of its columns", at: body.span)
    }
    return function
  }
}
