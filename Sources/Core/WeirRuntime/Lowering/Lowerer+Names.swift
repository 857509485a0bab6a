import WeirSyntax
import WeirTables

extension Lowerer {
  /// Resolves a name: first a column, then a variable, a column of a query around, a function, a word of the language;
  /// otherwise at run time. `docs/language.md` has this order, which holds for every clause.
  func lowerName(_ name: Name, _ scope: Scope, at span: SourceSpan) -> Node {
    if name.isQualified { return qualifiedFunction(name, at: span) }
    if name.binding == .builtin, let builtin = languageFunction(name.text) {
      return ConstantNode(.function(builtin), span: span)
    }
    if name.isFunction {
      if let function = functionNode(name.text, scope, at: span) { return function }
      return unknownFunction(name.text, scope, at: span)
    }
    if let node = columnOrVariable(name.text, scope, at: span) {
      if node is LocalNode { checkCapture(of: name.text, scope, at: span) }
      return node
    }
    let isShared = { self.sharedNames.contains(name.text) || self.session.shared.value(name.text) != nil }
    if scope.columns?.outer != nil, !isShared(),
      let column = outerColumn(scope, at: span, { $0.names.firstIndex(of: name.text) })
    {
      return column
    }
    if let method = ownMethod(name.text, scope, at: span) { return method }
    if let function = functionNode(name.text, scope, at: span) {
      // A shared object hides a built-in as a variable does: `t3` is both a function and a usual name of a table.
      let isHidden = (function as? ConstantNode)?.value.function is BuiltinFunction && isShared()
      return isHidden ? LateNameNode(name: name.text, span: span) : function
    }
    if let constant = ReservedConstants.value(name.text) {
      // Columns such as `date` are usual, and so are types in subqueries.
      if ElementType(named: name.text) == nil, let column = outerColumn(scope, at: span, { $0.index(of: name.text) }) {
        return column
      }
      return ConstantNode(constant, span: span)
    }
    if let table = queries.lowerKnownTimeSeriesTable(name.text, scope, at: span) { return table }
    if allowsLateNames || isShared() { return LateNameNode(name: name.text, span: span) }
    // In another case, a column of the query around does not hide a function or a type.
    if let column = outerColumn(scope, at: span, { $0.index(of: name.text) }) { return column }
    // A node stands for its name: `server=NODE2`.
    if name.text == session.site.alias || session.site.network?.nodeNames.contains(name.text) == true {
      return ConstantNode(.string(name.text), span: span)
    }
    return unknownFunction(name.text, scope, at: span)
  }

  /// Lowers a value that may be an option, such as `LAST` of `isDuplicated(x, LAST)`. A column `last` of the query
  /// around does not hide that constant.
  func lowerOption(_ expression: Expression, _ scope: Scope) -> Node {
    guard scope.columns?.outer != nil, let name = expression.plainName, name == name.uppercased(),
      let constant = ReservedConstants.value(name), !isVariable(name, scope), scope.columns?.index(of: name) == nil,
      outerColumn(scope, at: expression.span, { $0.names.firstIndex(of: name) }) == nil
    else { return lower(expression, scope) }
    return ConstantNode(constant, span: expression.span)
  }

  func columnOrVariable(_ name: String, _ scope: Scope, at span: SourceSpan) -> Node? {
    if let columns = scope.columns, let index = columns.index(of: name) {
      return column(index, name, columns, at: span)
    }
    if scope.columns != nil { refuseHiddenColumn(name, scope, at: span) }
    return variable(name, scope, at: span)
  }

  package func column(_ index: Int, _ name: String, _ columns: QueryColumns, at span: SourceSpan) -> Node {
    columns.used.insert(index)
    return ColumnNode(index: index, name: name, span: span)
  }

  /// A column of the nearest query around this one in which `find` finds it.
  func outerColumn(_ scope: Scope, at span: SourceSpan, _ find: (QueryColumns) -> Int?) -> Node? {
    guard let columns = scope.columns else { return nil }
    var around = columns.outer
    while let outer = around {
      if let index = find(outer.columns) {
        guard columns.joinsOuter, outer === columns.outer else {
          return OuterColumnNode(outer, index: index, span: span)
        }
        return column(columns.names.count + index, outer.columns.names[index], columns, at: span)
      }
      around = outer.columns.outer
    }
    return nil
  }

  /// A variable of this function, of one around it (captured), or of the session.
  package func variable(_ name: String, _ scope: Scope, at span: SourceSpan) -> Node? {
    if let slot = scope.slot(of: name) {
      scope.noteUse(of: name, at: span)
      if !scope.isSealed { scope.tableParameters.values.insert(name) }
      let local = LocalNode(slot: slot, name: name, isConstant: scope.constants.contains(name), span: span)
      return scope.tableParameters.unread.contains(name) ? WholeTableNode(local) : local
    }
    if let field = field(name, scope, at: span) { return FieldNode(field, name: name, span: span) }
    if scope.isTopLevel {
      guard session.globals.isDefined(name) || unitNames.contains(name) else { return nil }
      return GlobalNode(
        slot: session.globals.slot(of: name), name: name, isConstant: isConstant(name, scope), span: span)
    }
    guard !scope.isSealed, let enclosing = scope.enclosing, let outer = columnOrVariable(name, enclosing, at: span)
    else { return nil }
    return LocalNode(slot: scope.capture(name, outer), name: name, span: span)
  }

  /// Whether `variable` would find the name. Unlike that, it captures nothing.
  package func isVariable(_ name: String, _ scope: Scope) -> Bool {
    var around: Scope? = scope
    while let present = around {
      if present.slot(of: name) != nil || present.classContext?.classObject.index(ofAttribute: name) != nil {
        return true
      }
      if present.isTopLevel { return session.globals.isDefined(name) || unitNames.contains(name) }
      around = present.enclosing
    }
    return false
  }

  /// Whether `lowerName` would give a function or a method.
  func isFunction(_ name: String, _ scope: Scope) -> Bool {
    guard !isVariable(name, scope) else { return false }
    var around: Scope? = scope
    while let present = around {
      if present.columns?.index(of: name) != nil { return false }
      if present.functions[name] != nil || present.classContext?.classObject.methods[name] != nil { return true }
      around = present.enclosing
    }
    return function(named: name) != nil
  }

  /// A function as a value: one defined inside this function, by the script, or built in.
  package func functionNode(_ name: String, _ scope: Scope, at span: SourceSpan) -> Node? {
    var around: Scope? = scope
    while let present = around {
      if let node = present.functions[name] { return node }
      around = present.enclosing
    }
    let colliding = modulesThatCollide(on: name)
    if !colliding.isEmpty {
      let names = colliding.map { "[\($0.name)]" }.joined(separator: " and ")
      return failed(
        .name, "Modules \(names) contain function [\(name)]. Please use module name to qualify the function.", at: span)
    }
    guard let function = function(named: name) else { return nil }
    scope.noteUse(of: function, named: name)
    return ConstantNode(.function(function), span: span)
  }

  /// An unknown name: a documented function that is not built, or an error before the unit runs.
  func unknownFunction(_ name: String, _ scope: Scope, at span: SourceSpan, isCalled: Bool = false) -> Node {
    if let function = session.catalog.unbuilt.function(name) { return ConstantNode(.function(function), span: span) }
    if namesOfFailedModules.contains(name) { return ConstantNode(.void, span: span) }
    let hint: String? = backquoteHint(at: span) ?? suggestion(for: name, scope, isCalled: isCalled)
    return failed(.unknownName(name, at: span, hint: hint))
  }

  /// Returns the correction for a name that continues a backquoted string, as `B` does in `` `BRK-B ``.
  private func backquoteHint(at span: SourceSpan) -> String? {
    guard let bytes = session.sources[span]?.bytes, Int(span.end) <= bytes.count else { return nil }
    func isInString(_ byte: UInt8) -> Bool { byte > 0x20 && !"`'\"\\,;()[]{}<=>+".utf8.contains(byte) }
    var start: Int = Int(span.start)
    var end: Int = Int(span.end)
    while start > 0, end - start < 64, isInString(bytes[start - 1]) { start -= 1 }
    guard start > 0, start < Int(span.start), bytes[start - 1] == UInt8(ascii: "`") else { return nil }
    while end < bytes.count, isInString(bytes[end]) { end += 1 }
    return "a backquoted string ends at an operator: write `\"\(String(decoding: bytes[start..<end], as: UTF8.self))\"`"
  }

  /// The hint for a variable of the session that a function names; nil for other names.
  func sessionVariableHint(for name: String, _ scope: Scope) -> String? {
    guard !scope.isTopLevel, session.globals.isDefined(name) || unitNames.contains(name) else { return nil }
    return "a function does not see the session's variables: pass `\(name)` as an argument, or share it"
  }

  private func suggestion(for name: String, _ scope: Scope, isCalled: Bool) -> String? {
    if let hint = sessionVariableHint(for: name, scope) { return hint }
    if isCalled, let hint = session.hint(forRejectedView: name) { return hint }
    if isBesideText, !isCalled { return "a string needs quotes: `\"\(name)\"`" }
    if scope.columns?.results.contains(name) == true {
      return "`\(name)` is a result of this query: filter it with `having` after `group by`, or in an outer query"
    }
    guard takeHint() else { return nil }
    let columns = scope.columns?.names ?? []
    let statements = scope.columns == nil ? Lowerer.statementWords : []
    let known =
      statements + scope.visibleNames + columns + session.globals.definedNames + Array(unitNames) + functionNames
      + session.shared.names
    let standsAlone = !isCalled && scope.columns != nil
    if standsAlone, columns.isEmpty {
      return session.catalog.foreignHint(name, standsAlone: true) ?? "the query has no `from`"
    }
    let hint: String? = session.hint(for: name, among: known, standsAlone: standsAlone)
    if isCalled, scope.columns != nil, hint == session.catalog.foreignHint("len") {
      return "in Weir, write `strlen(text)` for each string of a column; `size(X)` counts the rows"
    }
    guard standsAlone, session.catalog.foreignHint(name, standsAlone: true) == nil else { return hint }
    // Among thousands of functions, one resembles almost any column name.
    let isFunction: Bool =
      Suggestion.nearest(to: name, among: known).map { !columns.contains($0) && session.catalog.documents($0) } ?? false
    return hint == nil || isFunction ? Suggestion.hint(forColumn: name, among: columns) : hint
  }

  /// Lowers the two sides of an operator. A word that names nothing and stands beside a column of texts is taken for a
  /// text without its quotes.
  func besideText(_ left: Expression, _ right: Expression, _ scope: Scope, _ body: () -> Node) -> Node {
    guard let columns = scope.columns else { return body() }
    let outer = isBesideText
    isBesideText = [left, right].contains { side in
      guard let name = side.plainName, let index = columns.index(of: name) else { return false }
      return columns.texts.contains(index)
    }
    defer { isBesideText = outer }
    return body()
  }

  /// Words that begin statements: a slip in one reads as an unknown name.
  private static let statementWords = [
    "select", "exec", "update", "delete", "insert", "def", "defg", "class", "return", "break", "continue", "timer",
    "assert", "throw", "share", "undef", "module",
  ]

  /// The functions that are visible without a module's name, for suggestions.
  var functionNames: [String] {
    let scripted = module == nil ? Array(session.functions.keys) : []
    let imported: [String] = imports.flatMap(\.functions.keys)
    return Array(unitFunctions.keys) + imported + scripted + session.catalog.names + session.catalog.unbuilt.all
  }

  /// The place that `name = …` assigns to. That it may be assigned to is checked.
  func place(_ name: String, _ scope: Scope, at span: SourceSpan) -> Place {
    checkChangeable(name, scope, at: span)
    if ScriptParameters.isVariableName(name) {
      report(ScriptError(.immutable, "a parameter is a value, and cannot be assigned to", at: span))
    }
    if scope.isTopLevel {
      unitNames.insert(name)
      recorder?.assign(name, scope, at: span)
      return Place(kind: .global(session.globals.slot(of: name)), name: name)
    }
    if let field = field(name, scope, at: span) { return Place(kind: .field(field), name: name) }
    recorder?.assign(name, scope, at: span)
    return Place(kind: .local(scope.makeSlot(name)), name: name)
  }
}

extension Lowerer {
  /// Reports a change of a constant, or of `self` in a method.
  package func checkChangeable(_ name: String, _ scope: Scope, at span: SourceSpan) {
    if isConstant(name, scope) {
      report(ScriptError(.immutable, "Constant variable [\(name)] can't be modified.", at: span))
    }
    if name == "self", scope.classContext != nil {
      report(ScriptError(.immutable, "`self` is the instance and cannot be assigned to", at: span))
    }
  }

  /// Reports an assignment to a constant of the language, such as `pi`.
  func checkWord(_ name: String, at span: SourceSpan) {
    guard ReservedConstants.isBuiltIn(name) else { return }
    let text = "Please use '==' rather than '=' as equal operator in non-sql expression."
    report(
      ScriptError(.syntax, text, at: span, hint: "`\(name)` is a constant of the language and cannot be assigned to"))
  }

  /// Whether `const` gave the variable its value.
  func isConstant(_ name: String, _ scope: Scope) -> Bool {
    guard scope.isTopLevel else { return scope.constants.contains(name) }
    return unitConstants.contains(name) || session.globals.constants.contains(name)
  }

  /// A variable that belongs to a statement: of a loop, a caught exception. It is no attribute.
  func statementVariable(_ name: Identifier, _ scope: Scope) -> Place {
    let place = place(name.text, scope, at: name.span)
    if case .field = place.kind {
      report(
        ScriptError(
          .name, "`\(name.text)` is an attribute of the class: this needs a variable of its own", at: name.span))
    }
    return place
  }
}

extension Name {
  /// Named with its module, `a::f`, or with the root, `::f`.
  package var isQualified: Bool { isRoot || !modulePath.isEmpty }
}
