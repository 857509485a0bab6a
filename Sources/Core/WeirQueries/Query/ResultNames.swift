import WeirRuntime
import WeirSyntax

/// Resolves the names that a query gives to its results, once its columns are known. A column or variable of the same
/// name always comes first.
///
///     select twice = x * 2 from t where twice > 10   // select x * 2 as twice from t where x * 2 > 10
struct ResultNames {
  private let binder: QueryBinder
  private let outer: OuterRow?

  /// - Parameter outer: for a correlated subquery the row of the query around it.
  init(_ binder: QueryBinder, outer: OuterRow?) {
    self.binder = binder
    self.outer = outer
  }

  private var session: SessionContext { binder.lowerer.session }

  func resolve(_ written: SelectStatement) throws -> SelectStatement {
    var statement = written
    statement.items = try written.items.map(named)
    let results = (statement.items + statement.grouping.flatMap(\.keys)).filter { $0.aliases.count == 1 }
    guard !results.isEmpty else { return statement }
    statement.conditions = try written.conditions.map { try replacing(results, in: $0) }
    return statement
  }

  /// Reads `col0` as the column `C0`, like `TableSnapshot.existingColumnIndex`, where it means nothing else.
  func resolveMatrixColumns(_ statement: SelectStatement) throws -> SelectStatement {
    let items: [SelectItem] = statement.items + statement.grouping.flatMap(\.keys)
    let results: [String] = items.flatMap(\.aliases).map { $0.text.lowercased() }
    var resolved: SelectStatement = try TreeRewriter { part in
      switch part.kind {
      case .select, .exists, .quantified, .lambda, .metacode: return part
      default: break
      }
      guard let name = ResultNames.word(part), name.hasPrefix("col"), let number = UInt(name.dropFirst(3)),
        binder.columns.names.contains("C\(number)"), !hasValue(name), !results.contains(name),
        binder.lowerer.functionNode(name, binder.scope, at: part.span) == nil
      else { return nil }
      return Expression(.name(Name("C\(number)")), span: part.span)
    }.rewrite(statement)
    // These parts read other tables.
    resolved.source = statement.source
    resolved.commonTables = statement.commonTables
    resolved.setOperations = statement.setOperations
    return resolved
  }

  /// Whether a name is that of a column, a variable, a shared object or a constant.
  private func hasValue(_ name: String) -> Bool {
    var around = outer?.columns
    while let columns = around {
      if columns.index(of: name) != nil { return true }
      around = columns.outer?.columns
    }
    return binder.columns.index(of: name) != nil || binder.lowerer.isVariable(name, binder.scope)
      || session.shared.value(name) != nil || ReservedConstants.value(name) != nil
  }

  /// `name = expression` as an item with an alias. The parser has read a comparison, which may be only the first
  /// operand of the item, as in `ok = a > 1 and b < 2`.
  private func named(_ item: SelectItem) throws -> SelectItem {
    guard item.aliases.isEmpty, session.text(of: item.span).utf8.contains(UInt8(ascii: "=")) else { return item }
    var alias: Identifier?
    let expression = try TreeRewriter { part in
      guard let (first, rest) = ResultNames.equation(part), first.span.start == item.span.start,
        let name = ResultNames.word(first), hasOneEqualsSign(after: first)
      else { return nil }
      guard !hasValue(name) else {
        try session.refuse(
          .sqlHabit, at: first.span,
          "`\(name)` exists, so `\(name) = …` compares it and does not name the result",
          spelling: "write `… as \(name)` to name the result, or `==` to compare")
        return part
      }
      alias = Identifier(name, span: first.span)
      return rest
    }.rewrite(item.expression)
    return alias.map { SelectItem(expression: expression, aliases: [$0], span: item.span) } ?? item
  }

  private static func word(_ expression: Expression) -> String? {
    if case .name(let name) = expression.kind, !name.isQualified { name.text } else { nil }
  }

  /// The first operand of comparisons that begin with an equation, and the expression after its sign.
  private static func equation(_ expression: Expression) -> (first: Expression, rest: Expression)? {
    switch expression.kind {
    case .binary(.equal, let first, let rest): return (first, rest)
    case .comparisons(let first, let links) where links.count > 1 && links[0].comparison == .equal:
      let rest: Expression.Kind =
        links.count == 2
        ? .binary(links[1].comparison, links[0].operand, links[1].operand)
        : .comparisons(links[0].operand, Array(links.dropFirst()))
      return (first, Expression(rest, span: links[0].operand.span.through(expression.span)))
    default: return nil
    }
  }

  private func hasOneEqualsSign(after name: Expression) -> Bool {
    guard let bytes = session.sources[name.span]?.bytes else { return false }
    let sign = bytes.dropFirst(name.span.range.upperBound).drop { $0 <= UInt8(ascii: " ") }.prefix(2)
    return sign.first == UInt8(ascii: "=") && sign.last != UInt8(ascii: "=")
  }

  /// A condition with the expressions of the results that it names. Only results that are computed row by row have a
  /// value before the rows are filtered.
  private func replacing(_ results: [SelectItem], in condition: Expression) throws -> Expression {
    var callees: Set<SourceSpan> = []
    return try TreeRewriter { part in
      switch part.kind {
      case .select, .exists, .quantified, .lambda, .metacode, .member: return part
      case .call(let callee, _), .prefix(let callee, _), .infix(_, let callee, _): callees.insert(callee.span)
      default: break
      }
      guard let name = ResultNames.word(part), !callees.contains(part.span), binder.columns.index(of: name) == nil,
        let result = results.first(where: { $0.aliases[0].text.lowercased() == name.lowercased() }), !hasValue(name),
        case let properties = ExpressionProperties(result.expression, binder), properties.isRowwise,
        !properties.hasSubquery
      else { return nil }
      return result.expression
    }.rewrite(condition)
  }
}
