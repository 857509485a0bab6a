import WeirSyntax
import WeirTables

/// The identity of one `< … >` in a script. All code that it makes has the same tree.
package final class CodeLiteral: Sendable {
  /// The captured names that are attributes of the class around it.
  package let attributeNames: Set<String>

  init(attributeNames: Set<String>) { self.attributeNames = attributeNames }
}

/// `< … >`: makes the code, with the present values of the local variables that it names and with the columns that its
/// macros stand for.
final class MetacodeNode: Node {
  let content: Metacode
  /// The local variables of the function around, or the attributes of the class, that are named inside.
  let captured: [(name: String, place: Place)]
  /// The functions of modules that are named inside.
  let functions: [(name: String, function: Function)]
  /// The built-ins that are named inside, in a module or in stored code. The caller's functions must not hide them.
  let builtins: [(name: String, function: Function)]
  /// The variables behind `_$x` and `_$$x`.
  let macros: [(name: String, node: Node)]
  private let literal: CodeLiteral?

  init(
    _ content: Metacode, captured: [(name: String, place: Place)], functions: [(name: String, function: Function)],
    builtins: [(name: String, function: Function)], macros: [(name: String, node: Node)], span: SourceSpan
  ) {
    self.content = content
    self.captured = captured
    self.functions = functions
    self.builtins = builtins
    self.macros = macros
    let attributes = captured.filter { if case .field = $0.place.kind { true } else { false } }
    literal = macros.isEmpty ? CodeLiteral(attributeNames: Set(attributes.map(\.name))) : nil
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    var variables: CapturedVariables = [:]
    for (name, function) in functions { variables[name] = EmbeddedValue(.function(function)) }
    for (name, builtin) in builtins
    where frame.session.functions[name] is ScriptFunction || frame.session.received[name] != nil {
      variables[name] = EmbeddedValue(.function(builtin))
    }
    for (name, place) in captured where !place.cell(frame).pointee.isMissing {
      variables[name] = EmbeddedValue(try WholeTableNode.whole(place.cell(frame).pointee.copy()))
    }
    guard !macros.isEmpty else { return .code(CodeObject(content, variables: variables, literal: literal)) }
    let macros = try expansion(frame)
    do { return .code(try CodeObject(expanding: content, macros, variables: variables)) } catch { throw placed(error) }
  }

  private func expansion(_ frame: Frame) throws -> MacroExpansion {
    var values: [String: [String]] = [:]
    for (name, node) in macros {
      let value = try node.eval(frame)
      guard let names = try value.texts() else {
        throw ScriptError(
          .type, "`_$\(name)` needs a string or strings in `\(name)`, got \(ValueDescription.short(value))",
          at: node.span)
      }
      values[name] = names
    }
    return MacroExpansion(values: values)
  }
}
