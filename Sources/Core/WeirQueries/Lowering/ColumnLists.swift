import WeirRuntime
import WeirSyntax
import WeirTables

/// Several columns that a query names at once: `price1...price5`, or `_$$names` in metacode.
///
/// Within an expression they are a tuple of columns. An operator on them gives a result column for each.
struct ColumnLists {
  /// The function of a name.
  let function: (String) -> Function?

  private static let lengthMax = 32_768

  /// Replaces the lists by tuples, and items that give several columns by an item for each.
  var rewriter: TreeRewriter {
    TreeRewriter(
      replace: { expression in
        switch expression.kind {
        case .columnRange: Expression(.tuple(try self.columns(expression) ?? []), span: expression.span)
        case .call(let callee, let arguments): try self.spreadCall(callee, arguments, expression.span)
        case .select, .exists, .quantified, .metacode: expression
        default: nil
        }
      }, expand: { item, _ in try self.expand(item) })
  }

  // MARK: Arguments

  /// `rowSum(v1...v3)` is `rowSum(v1, v2, v3)`; a function without room for so many arguments gets the tuple.
  /// - Returns: nil when no argument is a list.
  private func spreadCall(_ callee: Expression, _ arguments: [Argument], _ span: SourceSpan) throws -> Expression? {
    guard arguments.contains(where: { $0.value?.isColumnRange ?? false }), takesEach(callee, arguments.count) else {
      return nil
    }
    let spread = try arguments.flatMap { argument -> [Argument] in
      guard let value = argument.value else { return [argument] }
      if value.isColumnRange { return (try columns(value) ?? []).map { Argument(value: $0) } }
      return [Argument(keyword: argument.keyword, value: try rewriter.rewrite(value), aliases: argument.aliases)]
    }
    return Expression(.call(callee, spread), span: span)
  }

  private func takesEach(_ callee: Expression, _ count: Int) -> Bool {
    guard case .name(let name) = callee.kind, let parameters = function(name.text)?.parameters else { return false }
    return parameters.most == nil || parameters.required > count
  }

  // MARK: Items

  private func expand(_ item: SelectItem) throws -> [SelectItem] {
    var aliases = item.aliases
    if let range = item.aliasRange {
      aliases = try ColumnLists.names(from: range.first.text, to: range.last.text, at: item.span).map {
        Identifier($0, span: range.first.span)
      }
    }
    var one = item
    (one.aliases, one.aliasRange) = (aliases, nil)
    switch try columns(in: item.expression) {
    case nil:
      one.expression = try rewriter.rewrite(item.expression)
      return [one]
    case .together(let names):
      one.expression = try rewriter.rewrite(item.expression)
      if aliases.isEmpty { one.aliases = names.map { Identifier($0, span: item.span) } }
      return [one]
    case .each(let members):
      guard aliases.isEmpty || aliases.count == members.count else {
        throw ScriptError(.shape, "\(aliases.count) names for \(members.count) columns", at: item.span)
      }
      return try members.enumerated().map { index, member in
        SelectItem(
          expression: try rewriter.rewrite(member), aliases: aliases.isEmpty ? [] : [aliases[index]], span: item.span)
      }
    }
  }

  /// The result columns of an expression with lists.
  private enum Members {
    case each([Expression])
    /// The value is a tuple of columns with these names: an operand may be a tuple that has a value for each column.
    case together([String])
  }

  /// Nil for an expression that gives one column.
  private func columns(in expression: Expression) throws -> Members? {
    switch expression.kind {
    case .columnRange: return .each(try columns(expression) ?? [])
    case .unary(let operation, let operand):
      guard case .each(let members)? = try operands(operand) else { return nil }
      return .each(members.map { Expression(.unary(operation, $0), span: expression.span) })
    case .binary(let operation, let left, let right):
      switch (try operands(left), try operands(right)) {
      case (nil, nil): return nil
      case (.each(let lefts)?, .each(let rights)?):
        guard lefts.count == rights.count else {
          throw ScriptError(.shape, "lists of \(lefts.count) and \(rights.count) columns", at: expression.span)
        }
        return .each(zip(lefts, rights).map { Expression(.binary(operation, $0, $1), span: expression.span) })
      case (.each(let members)?, nil):
        let pairs = members.map { Expression(.binary(operation, $0, right), span: expression.span) }
        return right.isConstant ? .each(pairs) : .together(names(pairs))
      case (nil, .each(let members)?):
        let pairs = members.map { Expression(.binary(operation, left, $0), span: expression.span) }
        return left.isConstant ? .each(pairs) : .together(names(pairs))
      case (.together(let names)?, _), (_, .together(let names)?): return .together(names)
      }
    default: return nil
    }
  }

  /// An operand of an operator: here a tuple that is written out is a list too.
  private func operands(_ expression: Expression) throws -> Members? {
    try columns(expression).map { .each($0) } ?? columns(in: expression)
  }

  /// The members of a range, or of a tuple that is written out; nil for any other expression.
  private func columns(_ expression: Expression) throws -> [Expression]? {
    switch expression.kind {
    case .columnRange(let first, let last):
      return try ColumnLists.names(from: first, to: last, at: expression.span).map {
        ColumnReference.make($0, span: expression.span)
      }
    case .tuple(let elements): return elements.count > 1 ? elements.compactMap { $0 } : nil
    default: return nil
    }
  }

  private func names(_ expressions: [Expression]) -> [String] {
    let columns = Set(expressions.flatMap { $0.operandNames })
    let shared = expressions.reduce(columns) { $0.intersection($1.operandNames) }
    let naming = ColumnNaming(text: { TreePrinter.metacode.text($0) }, isColumn: { !shared.contains($0) })
    return expressions.map { naming.name($0) }
  }

  // MARK: Names

  /// The names from the number of the first to that of the last, up or down; zeros in front are kept.
  static func names(from first: String, to last: String, at span: SourceSpan) throws -> [String] {
    let (stem, start) = split(first)
    let (otherStem, end) = split(last)
    guard stem == otherStem, let from = Int(start), let to = Int(end), abs(to - from) <= lengthMax else {
      throw ScriptError(
        .name, "`\(first)...\(last)` is not a range of columns", at: span,
        hint: "the names differ in the number at their end: `price1...price5`")
    }
    let width = start.first == "0" || end.first == "0" ? max(start.count, end.count) : 0
    return stride(from: from, through: to, by: to >= from ? 1 : -1).map { number in
      let digits = String(number)
      return stem + String(repeating: "0", count: max(0, width - digits.count)) + digits
    }
  }

  private static func split(_ name: String) -> (stem: String, digits: String) {
    let digits = String(name.reversed().prefix { $0.isASCII && $0.isNumber }.reversed())
    return (String(name.dropLast(digits.count)), digits)
  }
}

extension Expression {
  fileprivate var isColumnRange: Bool {
    if case .columnRange = kind { true } else { false }
  }

  fileprivate var isConstant: Bool {
    switch kind {
    case .constant: true
    case .unary(_, let operand): operand.isConstant
    case .binary(_, let left, let right): left.isConstant && right.isConstant
    default: false
    }
  }

  fileprivate var operandNames: Set<String> {
    var collector = NameCollector()
    collector.visit(self)
    return collector.names
  }

  /// Whether it operates on a tuple that is written out, as `_$$x * 2` does after its macro is replaced.
  fileprivate var operatesOnTuple: Bool {
    switch kind {
    case .unary(_, let operand): operand.isLongTuple || operand.operatesOnTuple
    case .binary(_, let left, let right):
      left.isLongTuple || right.isLongTuple || left.operatesOnTuple || right.operatesOnTuple
    default: false
    }
  }

  private var isLongTuple: Bool {
    guard case .tuple(let elements) = kind else { return false }
    return elements.count > 1
  }
}

extension SelectStatement {
  /// Whether an item operates on a tuple of columns.
  var operatesOnTuples: Bool { items.contains { $0.expression.operatesOnTuple } }
}
