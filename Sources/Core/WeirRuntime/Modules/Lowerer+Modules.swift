import WeirSyntax
import WeirTables

extension Lowerer {
  /// The statements of a module's file: its declaration, what it uses, functions and classes. Anything else is no part
  /// of a module and does nothing.
  func lowerModule(_ statements: [Statement]) {
    guard let module else { return }
    guard case .module(let declared)? = statements.first?.kind else {
      report(
        ScriptError(
          .syntax, "the file of a module must begin with `module \(module.name)`", at: statements.first?.span ?? .none))
      return
    }
    let name = declared.map(\.text).joined(separator: "::")
    guard name == module.name else {
      report(
        ScriptError(
          .name, "this file is looked for as the module `\(module.name)` and declares `\(name)`", at: statements[0].span
        ))
      return
    }
    announce(statements)
    let scope = Scope(enclosing: nil, isTopLevel: true)
    for statement in statements.dropFirst() where statement.belongsToModule { _ = lower(statement, scope) }
  }

  /// `use a::b`: what follows in the unit finds the module's functions; the session does once the unit is lowered.
  func lowerUse(_ use: UseStatement, at span: SourceSpan) -> Action {
    let words: [Identifier]
    switch use.target {
    case .catalog(let name):
      unitCatalogs.insert(name.text)
      return UseCatalogAction(name, span: span)
    case .moduleOrDatabase(let path): words = path
    }
    do {
      let used = try session.modules.load(words.map(\.text), session, at: span)
      if module == nil, session.modules.analysis == nil { session.modules.reportEdits(to: session) }
      add(import: used)
      methodNames.formUnion(session.methodNames)
      guard used.errors.isEmpty else { throw UnitErrors(used.errors) }
    } catch {
      let name: String = words.map(\.text).joined(separator: "::")
      noteFailure(ofModule: name)
      noteGap(ofModule: name, at: span)
      for var error in ScriptError.list(error) where !hasReported(error) {
        if error.span != span { error.notes.append(.init(text: "the module is used here", span: span)) }
        report(error)
      }
    }
    return EmptyAction(span: span)
  }

  func noteFailure(ofModule name: String) {
    failedModules.insert(name)
    namesOfFailedModules.formUnion(session.modules.definedNames(inModule: name))
  }

  /// Each `use` reads a module with errors again, so texts are compared by their names.
  private func hasReported(_ error: ScriptError) -> Bool {
    errors.contains { known in
      known.span.range == error.span.range && known.text == error.text
        && session.sources[known.span]?.name == session.sources[error.span]?.name
    }
  }

  /// `module a::b` as the first statement of a unit: the definitions of the unit belong to the module.
  func beginModule(_ words: [Identifier], _ statements: [Statement]) {
    enter(Module(ModuleText(path: words.map(\.text), statements: statements)))
  }

  /// A function that is named with its module, `a::b::f`, or with the root, `::f`.
  func qualifiedFunction(_ name: Name, at span: SourceSpan) -> Node {
    guard !name.modulePath.isEmpty else {
      // A stored unit also has the functions of modules, under their plain names.
      let own = functionOfModule(named: name.text).flatMap { $0.name == name.text ? $0 : nil }
      if let function = own ?? rootFunction(named: name.text) ?? session.catalog.unbuilt.function(name.text) {
        return ConstantNode(.function(function), span: span)
      }
      return failed(.unknownName("::\(name.text)", at: span))
    }
    let moduleName = name.modulePath.joined(separator: "::")
    if moduleName == module?.name, let own = functionOfModule(named: name.text) {
      return ConstantNode(.function(own), span: span)
    }
    // Metacode is lowered outside of the stored code that it stands in, so the text decides.
    let stored = session.sources[span]?.storedUnit?.links[moduleName + "::"].flatMap(session.usable)
    guard let named = moduleName == module?.name ? module : stored ?? session.knownModule(moduleName) else {
      if failedModules.contains(moduleName) { return ConstantNode(.void, span: span) }
      if let function = session.catalog.function("\(moduleName)::\(name.text)") {
        return ConstantNode(.function(function), span: span)
      }
      if let function = session.catalog.unbuiltFunction(name.text, ofPlugIn: moduleName) {
        return ConstantNode(.function(function), span: span)
      }
      let isType = TypeDesignator.read(named: name.text.uppercased()) != nil
      let hint =
        isType
        ? "to convert `\(moduleName)`, write `\(name.text.lowercased())(\(moduleName))`"
        : "write `use \(moduleName)` before"
      let text = "the module `\(moduleName)` is not loaded"
      return failed(ScriptError(.name, text, at: span, hint: hint, cause: .unknownName))
    }
    guard let function = named.functions[name.text] else {
      if namesOfFailedModules.contains(name.text) { return ConstantNode(.void, span: span) }
      // A built-in plug-in lacks the same functions after `use` as before it.
      if named !== module, session.catalog.plugIns.contains(where: { $0.name == moduleName }),
        let function = session.catalog.unbuiltFunction(name.text, ofPlugIn: moduleName)
      {
        return ConstantNode(.function(function), span: span)
      }
      let known = moduleName == module?.name ? unitFunctions : named.functions
      let hint = Suggestion.nearest(to: name.text, among: known.keys.sorted()).map { "did you mean `\($0)`?" }
      let text = "the module `\(moduleName)` has no function `\(name.text)`"
      return failed(ScriptError(.name, text, at: span, hint: hint, cause: .unknownName))
    }
    return ConstantNode(.function(function), span: span)
  }
}

extension Statement {
  fileprivate var belongsToModule: Bool {
    switch kind {
    case .use, .function, .classDefinition, .mapReduce: true
    default: false
    }
  }
}
