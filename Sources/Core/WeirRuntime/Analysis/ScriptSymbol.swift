import WeirSyntax

/// A thing that a script can name: a variable, function, column or module.
package final class ScriptSymbol {
  package enum Kind: String {
    case variable, constant, parameter, function, `class`, method, attribute, module, table, column
    case builtin = "built-in function"
  }

  /// The category of a value, as far as the text tells it.
  enum ValueKind { case number, date }

  package let name: String
  package internal(set) var kind: Kind
  /// The name in the definition, or in the first assignment; `.none` for a built-in.
  package let span: SourceSpan
  /// The whole definition.
  package internal(set) var extent: SourceSpan
  /// The definition of a function, of the constructor of a class, or of the lambda that a variable holds.
  package internal(set) var definition: FunctionDefinition?
  package internal(set) var function: Function?
  /// The declared type of a column or attribute.
  package internal(set) var type: String?
  /// The expression of the latest assignment.
  var value: Expression?
  var valueKind: ValueKind?
  var isRead = false
  /// The columns or members, and the offset in the text from which the symbol has them.
  private var shapes: [(offset: UInt32, members: [ScriptSymbol])] = []

  init(_ name: String, _ kind: Kind, at span: SourceSpan, extent: SourceSpan? = nil) {
    (self.name, self.kind, self.span, self.extent) = (name, kind, span, extent ?? span)
  }

  /// The columns of a table, or the attributes and methods of a class or instance, after the latest assignment.
  package var members: [ScriptSymbol] { shapes.last?.members ?? [] }

  /// The members at an offset of the analysed text.
  package func members(at offset: UInt32) -> [ScriptSymbol] {
    (shapes.last { $0.offset <= offset } ?? shapes.first)?.members ?? []
  }

  func setMembers(_ members: [ScriptSymbol], from offset: UInt32 = 0) {
    if !members.isEmpty || !self.members.isEmpty { shapes.append((offset, members)) }
  }
}

/// An occurrence of a symbol's name in the analysed text.
package struct SymbolUse {
  package let span: SourceSpan
  package let symbol: ScriptSymbol
}

extension [ScriptSymbol] {
  /// The symbol with a name; case is ignored where none has exactly that name.
  package func named(_ name: String) -> ScriptSymbol? {
    first { $0.name == name }
      ?? first { $0.name.utf8.count == name.utf8.count && $0.name.lowercased() == name.lowercased() }
  }

  /// The first symbol of each name.
  package var uniqued: [ScriptSymbol] {
    var seen: Set<String> = []
    return filter { seen.insert($0.name).inserted }
  }
}
