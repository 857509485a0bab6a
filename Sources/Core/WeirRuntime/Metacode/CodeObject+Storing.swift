import WeirSyntax

// Stored code is a text, so it has a captured variable for each embedded value: `weirValue3`, or `weirValue3_k` for a
// value that stands for the variable `k`.
extension CodeObject {
  private static let valuePrefix: String = "weirValue"

  /// The code with captured variables in place of its embedded values.
  package func forStoring() throws -> CodeObject {
    var variables: CapturedVariables = variables
    var words: NameCollector = NameCollector()
    words.visit(content)
    let usedNames: Set<String> = words.allNames
    let rewriter: TreeRewriter = TreeRewriter(replace: { expression in
      guard case .embedded(let object) = expression.kind, let value = object as? EmbeddedValue else { return nil }
      // A value stands for a variable where that name has another meaning in the code.
      var name: String = "\(Self.valuePrefix)\(variables.count)" + (value.variable.map { "_" + $0 } ?? "")
      if value.variable == nil, let own = value.name, SessionContext.isIdentifier(own) {
        // The name of a table must not hide a variable or a shared table that the code also reads.
        name = usedNames.contains(own) || variables[own] != nil ? name + "_" + own : own
      }
      variables[name] = value
      return Expression(.name(Name(name)))
    })
    let content: Metacode = try rewriter.rewrite(content)
    return CodeObject(content, variables: variables)
  }

  /// Stored code with the values embedded again that stand for variables, so that columns of those names hide them.
  package func afterLoading() throws -> CodeObject {
    var values: CapturedVariables = [:]
    for (name, value) in variables where Self.namesValue(name) {
      guard let mark = name.firstIndex(of: "_") else { continue }
      let variable: String = String(name[mark...].dropFirst())
      // The name of a table qualifies its columns.
      let isTable: Bool = value.cell.table != nil || value.cell.segmentedTable != nil
      values[name] = EmbeddedValue(value.cell.copy(), name: isTable ? variable : nil, variable: variable)
    }
    return try embedding(values)
  }

  /// Loaded code with all its values embedded again, which has the text of its original.
  package func asWritten() throws -> CodeObject {
    try embedding(variables.filter { Self.namesValue($0.key) })
  }

  /// Whether `forStoring` gives this name to an embedded value.
  package static func namesValue(_ name: String) -> Bool {
    name.hasPrefix(valuePrefix) && Int(name.dropFirst(valuePrefix.count).prefix { $0 != "_" }) != nil
  }

  private func embedding(_ values: CapturedVariables) throws -> CodeObject {
    guard !values.isEmpty else { return self }
    let substitution = NameSubstitution { name, _, span in
      values[name.text].map { Expression(.embedded($0), span: span) }
    }
    return CodeObject(try substitution.rewriter.rewrite(content), variables: variables, depth: depth)
  }
}
