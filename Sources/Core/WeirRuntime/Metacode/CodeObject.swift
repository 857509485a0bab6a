import WeirSyntax
import WeirTables

/// Metacode: a syntax tree as a value, with the local variables that it captured.
///
/// Immutable. `eval` resolves other names where the code runs: columns first, then the session's variables.
package final class CodeObject: HeapObject, TextRepresentable, @unchecked Sendable {
  // Unchecked: as `EmbeddedValue`.
  package let content: Metacode
  package let variables: CapturedVariables
  /// How many pieces of metacode are put together one around the other.
  let depth: Int
  /// An upper bound of the expressions in assembled code, in which a piece counts each time it is used; else nil.
  let partCount: Int?
  /// The `< … >` that made this code; nil for code that functions or macros have assembled.
  package let literal: CodeLiteral?
  /// The code before its macros were expanded, so that it can be read again; nil for code without macros.
  let template: (content: Metacode, macros: MacroExpansion)?

  init(expanding content: Metacode, _ macros: MacroExpansion, variables: CapturedVariables) throws {
    self.content = try macros.expand(content)
    self.variables = variables
    depth = 0
    partCount = nil
    literal = nil
    template = (content, macros)
  }

  package init(
    _ content: Metacode, variables: CapturedVariables = [:], depth: Int = 0, partCount: Int? = nil,
    literal: CodeLiteral? = nil
  ) {
    self.partCount = partCount
    template = nil
    self.literal = literal
    self.content = content
    self.variables = variables
    self.depth = depth
  }

  package func copiedForAssignment() -> Cell { .code(self) }

  package var displayText: String { TreePrinter.metacode(.display).text(content) }

  /// The items without the brackets around them: `sum(price), avg(price)`.
  package var plainText: String {
    if case .statement = content { return TreePrinter.metacode.text(content) }
    if case .expression(let expression) = content { return TreePrinter.metacode.text(expression) }
    return items.map { TreePrinter.metacode.text($0.expression) }.joined(separator: ", ")
  }

  /// Whether functions of a script are part of it, which only the session that made them can call.
  var holdsScriptFunctions: Bool {
    variables.values.contains(where: \.isScriptFunction)
      || content.hasPart { part in
        if case .embedded(let value as EmbeddedValue) = part.kind { value.isScriptFunction } else { false }
      }
  }

  /// The items of a list `<[a, b as n]>` or `parseExpr("[a, b as n]")`; a single item for other metacode.
  package var items: [SelectItem] {
    switch content {
    case .expression(let expression):
      expression.listItems ?? [SelectItem(expression: expression, span: expression.span)]
    case .item(let item): [item]
    case .list(let items): items
    case .statement(let statement): statement.expression.map { [SelectItem(expression: $0, span: $0.span)] } ?? []
    }
  }

  /// `<[1, 2, 3]>` as a vector and not as a list of three metrics; other metacode as it is.
  package var withConstantsAsVector: CodeObject {
    guard case .list(let items) = content, items.count > 1, items.allSatisfy(\.isPlainConstant) else { return self }
    return CodeObject(.expression(Expression(.vector(items.map(\.expression)), span: items[0].span)))
  }

  /// The expression without its alias; a list as a tuple, nil for a statement without a value.
  package var expression: Expression? {
    switch content {
    case .expression(let expression): expression
    case .item(let item): item.expression
    case .list(let items): Expression(.tuple(items.map(\.expression)))
    case .statement(let statement): statement.expression
    }
  }
}

extension Statement {
  /// The expression that the statement is.
  package var expression: Expression? {
    if case .expression(let expression) = kind { return expression }
    return nil
  }
}

extension SelectItem {
  fileprivate var isPlainConstant: Bool { if case .constant = expression.kind { aliases.isEmpty } else { false } }
}

extension Expression {
  /// The elements of `[a, b as n]` as items. Nil for other expressions; a vector of constants is a value.
  fileprivate var listItems: [SelectItem]? {
    guard case .vector(let elements) = kind, !isConstantVector else { return nil }
    let items = elements.compactMap { element -> SelectItem? in
      guard let element else { return nil }
      guard case .named(let value, let alias) = element.kind else {
        return SelectItem(expression: element, span: element.span)
      }
      return SelectItem(expression: value, aliases: [alias], span: element.span)
    }
    return items.count == elements.count ? items : nil
  }

  /// Whether this is a vector that is written out, such as `1 2 3` or `[1, 2, 3]`, or comes from a variable.
  package var isConstantVector: Bool {
    switch kind {
    case .constants: true
    case .vector(let elements): elements.allSatisfy { if case .constant? = $0?.kind { true } else { false } }
    case .embedded(let value): (value as? EmbeddedValue)?.cell.vector != nil
    default: false
    }
  }
}

extension TreePrinter {
  /// For labels and messages.
  package static var metacode: TreePrinter { metacode(.label) }

  /// A printer that writes an embedded value as its name or its text.
  package static func metacode(_ fidelity: Fidelity) -> TreePrinter {
    TreePrinter(fidelity) { ($0 as? EmbeddedValue)?.text ?? "<value>" }
  }
}

extension Cell {
  package static func code(_ code: CodeObject) -> Cell { Cell(object: code, kind: .code) }

  package var code: CodeObject? { heapKind == .code ? unsafeObject(as: CodeObject.self) : nil }
}
