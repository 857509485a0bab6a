import WeirQueries
import WeirRuntime
import WeirSyntax

/// Resolves the names of an expression by the rules of this dialect, to give it an `ExpressionKey`.
///
///     let names = SeriesNames(source, context)
///     names.key(of: SUM(m.V)) == names.key(of: sum(v))
///
/// Columns and the dialect's own functions are case-insensitive. Variables and script functions are not.
package struct SeriesNames {
  /// Nil where the columns are unknown. Each name that is no variable then counts as a column.
  private var source: SeriesSource?
  private let isVariable: (String) -> Bool
  private var session: SessionContext?
  /// Set for a stream whose saved state follows the spelling of its expressions.
  private var formerStream: ScriptCaller?

  package init(isVariable: @escaping (String) -> Bool = { _ in false }) { self.isVariable = isVariable }

  init(_ source: SeriesSource, _ context: QueryContext) {
    self.source = source
    isVariable = { [variables = context.variables] in variables[$0] != nil }
    session = context.caller?.statementSession
    if context.owner.legacy.sharesStatesBySpelling, context.caller?.isLasting == true { formerStream = context.caller }
  }

  package func key(of expression: Expression) -> ExpressionKey {
    let rows = source.map { RowScope($0, hasWindow: false) }
    return ExpressionKey(expression) { part, isCalled in isCalled ? function(part) : operand(part, rows) }
  }

  /// An expression of `partition by` or `state_window`, which items may repeat.
  struct Clause {
    let key: ExpressionKey
    let label: String
  }

  func clause(_ expression: Expression) -> Clause { Clause(key: key(of: expression), label: expression.seriesLabel) }

  /// The index of the clause that an expression repeats.
  func index(of expression: Expression, among clauses: [Clause]) -> Int? {
    guard !clauses.isEmpty else { return nil }
    let key = key(of: expression)
    guard let formerStream else { return clauses.firstIndex { $0.key == key } }
    let label = expression.seriesLabel
    let index = clauses.firstIndex { $0.label == label }
    if let index, clauses[index].key != key { formerStream.noteCollision(of: expression) }
    return index
  }

  /// Whether two evaluations of an expression may differ.
  func isVolatile(_ expression: Expression) throws -> Bool {
    if expression.callsVolatile { return true }
    guard let session, !expression.isOwn else { return false }
    return try expression.calledNames.contains { name in
      guard !QueryClauses.isKnown(name.lowercased()), let function = session.function(named: name) else { return false }
      return try session.properties(of: function).stability == .volatile
    }
  }

  private func function(_ callee: Expression) -> ExpressionKey.Meaning? {
    guard let name = callee.seriesName?.text else { return nil }
    let word = name.lowercased()
    if QueryClauses.isKnown(word) || ExpressionBinder.words.contains(word) { return .word(word) }
    return isVariable(name) ? nil : session?.function(named: name).map { .function($0) }
  }

  private func operand(_ part: Expression, _ rows: RowScope?) -> ExpressionKey.Meaning? {
    guard let name = part.tableName else {
      guard case .constant(let constant) = part.kind else { return nil }
      // Both kinds of quotes make a string.
      if case .string(let literal) = constant { return .word("'" + literal.text) }
      return .literal
    }
    let table = name.qualifiers.first?.text
    if let index = rows?.index(of: name.last, in: table) { return .column(index) }
    guard table == nil, name.last.isQuoted || !isVariable(name.last.text) else { return nil }
    let word = name.last.seriesText
    let isOwn = word.hasPrefix("_") || word.hasPrefix("%%") || word == "now" || word == "today"
    return rows == nil || name.last.isQuoted || isOwn ? .word(word) : nil
  }
}

extension RowScope {
  /// The column of a name; nil if there is none, or several. Binding the name reports that.
  fileprivate func index(of name: Identifier, in table: String?) -> Int? {
    do { return try column(name, of: table)?.column } catch { return nil }
  }
}

extension Expression {
  /// A short form for messages and for the names of columns. Different expressions may have one label.
  ///
  /// Stored streams depend on it: see `BindingResults` and `SavedRowLayout`.
  var seriesLabel: String {
    switch kind {
    case .quotedColumn(let name): name
    case .constant(.string(let literal)) where literal.style == .closedWord || literal.style == .word: literal.text
    case .name(let name): name.text.lowercased()
    case .call(let function, let arguments):
      (function.seriesName?.text.lowercased() ?? "")
        + "(\(arguments.map { $0.value?.seriesLabel ?? "" }.joined(separator: ",")))"
    case .binary(let operation, let left, let right): "(\(left.seriesLabel)\(operation.rawValue)\(right.seriesLabel))"
    case .cast(let operand, let type):
      "cast(\(operand.seriesLabel),\(type.words.joined(separator: " ").lowercased())\(type.parameters))"
    default: TreePrinter().text(self)
    }
  }
}
