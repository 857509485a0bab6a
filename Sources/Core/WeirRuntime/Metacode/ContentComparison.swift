import WeirSyntax
import WeirTables

/// Code is the same when it has the same structure, and its names stand for the same values.
extension CodeObject: ContentComparable {
  package func hasSameContent(as other: AnyObject) -> Bool {
    guard let other = other as? CodeObject, variables.count == other.variables.count else { return false }
    for (name, value) in variables where other.variables[name].map({ $0.isSame(as: value) }) != true { return false }
    return ExpressionKey(content) == ExpressionKey(other.content)
      || ExpressionKey(sourceOf: content) == ExpressionKey(sourceOf: other.content)
  }
}

/// Functions of a script are the same when their texts are and what they captured is.
extension ScriptFunction: ContentComparable {
  package func hasSameContent(as other: AnyObject) throws -> Bool {
    guard let other = other as? ScriptFunction, name == other.name else { return false }
    let keys = [definition, other.definition].lazy.map {
      ExpressionKey(sourceOf: .expression(Expression(.lambda($0))))
    }
    if code !== other.code, keys[0] != keys[1] { return false }
    return try hasSameCaptures(as: other)
  }
}

/// Partial applications are the same when they fix the same arguments of the same function.
extension PartialFunction: ContentComparable {
  package func hasSameContent(as other: AnyObject) throws -> Bool {
    guard let other = other as? PartialFunction else { return false }
    return try ObjectEquality.equals(.function(target), .function(other.target), tolerance: 0)
      && hasSameArguments(as: other)
  }
}
