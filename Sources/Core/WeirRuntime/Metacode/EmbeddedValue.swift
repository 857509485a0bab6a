import WeirSyntax
import WeirTables

/// A run-time value in a syntax tree: an argument of `sql`, `expr` or `makeCall`, or a captured local variable.
package final class EmbeddedValue: @unchecked Sendable {
  // Unchecked: metacode belongs to one session.
  package let cell: Cell
  /// The variable name of a table: the code prints with this name, and columns can be qualified with it.
  package let name: String?
  /// The captured variable that it stands for. A column of that name hides it, as it hides the variable.
  package let variable: String?
  /// Set for the function of a call that stands for an operator of time-series tables.
  var seriesCall: SeriesCall?

  package init(_ cell: consuming Cell, name: String? = nil, variable: String? = nil) {
    self.variable = variable
    self.cell = cell
    self.name = name
  }

  /// The value as source text.
  package var text: String {
    if let name { return name }
    if cell.heapKind == .table { return "<table>" }
    if let script = cell.function as? ScriptFunction, script.definition.name == nil { return "{\(script.name)}" }
    var text = NestedText()
    text.add(cell)
    return text.content
  }

  var isScriptFunction: Bool { cell.function.map { !($0 is BuiltinFunction) } ?? false }

  /// Whether both are the same scalar or the same object.
  func isSame(as other: EmbeddedValue) -> Bool { cell.tag == other.cell.tag && cell.bits == other.cell.bits }
}

/// The captured local variables of metacode, by name.
package typealias CapturedVariables = [String: EmbeddedValue]

extension Expression {
  /// The word that an expression is in the text: a name, or the name that an embedded value goes by.
  package var plainName: String? {
    switch kind {
    case .name(let name): name.text
    case .embedded(let object): (object as? EmbeddedValue)?.name
    default: nil
    }
  }

  /// The embedded function, when the expression is one.
  package var embeddedFunction: Function? {
    guard case .embedded(let object) = kind, let value = object as? EmbeddedValue else { return nil }
    return value.cell.function
  }
}

extension Expression {
  /// A value in the place of a variable, the same for all rows.
  package var isEmbeddedScalar: Bool {
    guard case .embedded(let object) = kind, let value = object as? EmbeddedValue else { return false }
    return value.cell.isScalar
  }
}

/// An embedded value that a script can change in place, such as a table: itself, not a copy.
final class EmbeddedNode: Node {
  let value: EmbeddedValue

  init(_ value: EmbeddedValue, span: SourceSpan) {
    self.value = value
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell { value.cell.copy() }
}
