import WeirRuntime
import WeirSyntax
import WeirTables

/// The expressions that a value of metacode holds.
enum MetacodeItems {
  static func items(_ metacode: Metacode) -> [SelectItem]? {
    switch metacode {
    case .expression(let expression): [SelectItem(expression: expression, span: expression.span)]
    case .item(let item): [item]
    case .list(let items): items
    case .statement: nil
    }
  }

  /// The items of metacode, or of a tuple of it, and the variables that they have captured.
  /// - Throws: `.type` for what is no metacode of expressions.
  static func code(_ value: borrowing Cell, at span: SourceSpan, _ session: SessionContext) throws -> CodeObject {
    func check(_ value: borrowing Cell) throws {
      try ValueWalk.check()
      guard value.code == nil else { return }
      guard let tuple = value.tuple else {
        throw ScriptError(.type, "metacode is expected, got \(ValueDescription.short(value))", at: span)
      }
      for index in 0..<tuple.count { try check(tuple.cell(at: index)) }
    }
    try check(value)
    var assembly = CodeAssembly(session)
    let items = try assembly.items(value)
    return CodeObject(.list(items), variables: assembly.variables)
  }
}
