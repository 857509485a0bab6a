import WeirRuntime
import WeirSyntax
import WeirTables

/// The pass of a `CodeSurvey` over one function or expression.
struct SurveyWalker: TreeWalker {
  typealias Traits = CodeSurvey.Traits

  /// A variable has the traits of all values that were assigned to it.
  var variables: [String: Traits] = [:]
  /// The traits of the columns; nil outside of queries.
  var columns: Traits?
  /// Finds the functions of an expression that belongs to a query, and not to a script function.
  var resolve: ((Name) -> Function?)?
  private let survey: CodeSurvey
  private let code: FunctionCode?
  /// The traits of the nodes that were walked.
  private var seen: Traits = []
  private var returned: Traits = []

  init(_ survey: CodeSurvey, code: FunctionCode?) {
    self.survey = survey
    self.code = code
  }

  mutating func traits(of expression: Expression?) -> Traits {
    guard let expression else { return .computed }
    return measure { $0.collect(from: expression) }
  }

  mutating func result(of function: FunctionDefinition) -> Traits {
    for parameter in function.parameters {
      let form: Traits = traits(of: parameter.defaultValue).intersection(.forms)
      variables[parameter.name.text]?.formUnion(form)
    }
    // The tree of an ambiguous text may not be the one that runs.
    if function.ambiguity != nil { survey.isImmutable = false }
    let outer: Traits = exchange(&returned, with: [])
    switch function.body {
    case .expression(let body): returned = traits(of: body).asAlternative
    case .block(let body):
      _ = measure { walker in body.forEach { walker.collect(from: $0) } }
      if !Self.leavesFunction(body) { returned.insert(.single) }
    default: survey.isImmutable = false
    }
    return exchange(&returned, with: outer)
  }

  private static func leavesFunction(_ statements: [Statement]) -> Bool {
    switch statements.last?.kind {
    case .returnValues, .throwValue: true
    case .block(let inner): leavesFunction(inner)
    case .ifElse(let branches, let otherwise?): (branches.map(\.body) + [otherwise]).allSatisfy(leavesFunction)
    default: false
    }
  }

  private mutating func measure(_ body: (inout SurveyWalker) -> Void) -> Traits {
    let outer: Traits = exchange(&seen, with: [])
    body(&self)
    return exchange(&seen, with: outer)
  }

  // MARK: Expressions

  mutating func walk(_ function: inout FunctionDefinition) {
    let outer: Traits? = columns.take()
    let names: [String] = function.parameters.map(\.name.text)
    let hidden: [Traits] = names.map { variables.updateValue(survey.indirect, forKey: $0) ?? .computed }
    survey.noteWhole(survey.indirect)
    survey.isCostly = true
    seen.formUnion(result(of: function).union([.computed, .shaped]))
    for (name, traits) in zip(names, hidden) { variables[name] = traits }
    columns = outer
  }

  mutating func walk(_ expression: inout Expression) throws {
    guard survey.hasRoom else { return }
    if case .methodCall(_, let method, _) = expression.kind, survey.session.methodNames.contains(method.text) {
      survey.isImmutable = false
    }
    if let call = WrittenCall(expression) { return seen.formUnion(result(of: call.callee, call.arguments)) }
    if let operands = expression.rowOperands { return seen.formUnion(result(of: operands, in: expression)) }
    switch expression.kind {
    case .constant(.string(let literal)): seen.formUnion(survey.add(string: literal.text))
    case .constant: break
    case .constants(let constants):
      for case .string(let literal) in constants { _ = survey.add(string: literal.text) }
      seen.insert(.shaped)
    case .name(let name): seen.formUnion(traits(of: name))
    case .embedded(let value as EmbeddedValue): seen.formUnion(survey.add(value.cell))
    case .partial(let callee, let arguments): seen.formUnion(result(of: callee, arguments, isPartial: true))
    case .methodPartial(let target, let method, let arguments):
      let callee: Expression = Expression(.name(method), span: .none)
      seen.formUnion(result(of: callee, [Argument(value: target)] + arguments, isPartial: true))
    case .index(let base, let indices): seen.formUnion(element(of: base, at: indices))
    default:
      let outer: Traits = exchange(&seen, with: [.computed, .shaped])
      try mapChildren(of: &expression)
      switch expression.kind {
      case .vector, .tuple, .member, .named: break
      case .pair, .binary(.range, _, _):
        survey.noteWhole(seen)
        seen = seen.ofRange
      case .over where columns?.contains(.batch) == true:
        survey.noteWhole(.batch)
        seen.insert(.aggregated)
      case .binary where seen.contains(.batch):
        survey.noteWhole(seen)
        seen.formUnion([.rearranged, .aggregated])
      case .computedMethodCall, .inlineTable:
        survey.isImmutable = false
        survey.noteWhole(seen)
      default: survey.noteWhole(seen)
      }
      seen.formUnion(outer)
    }
  }

  private mutating func result(
    of operands: (rows: [Expression], wholes: [Expression]), in expression: Expression
  ) -> Traits {
    let rows: [Traits] = operands.rows.map { traits(of: $0) }
    let wholes: [Traits] = operands.wholes.map { traits(of: $0) }
    let result: Traits = survey.combine(rows, wholes: wholes, isChoice: expression.isChoice)
    guard wholes.contains(where: { $0.contains(.batch) }) else { return result }
    survey.noteWhole(result)
    return result.union([.rearranged, .aggregated])
  }

  private mutating func element(of base: Expression, at indices: [Expression?]) -> Traits {
    let container: Traits = traits(of: base)
    let keys: Traits = indices.reduce(.computed) { $0.union(traits(of: $1)) }
    var found: Traits = container.union(keys)
    // `sectors[sym]` looks up each row, and `bids[0]` picks an element of each row's list.
    if indices.count > 1 || container.contains(.batch) && (container.contains(.flat) || keys.contains(.batch)) {
      survey.noteWhole(found)
    }
    // The types of a table's columns are not known, so only a variable counts as having no lists.
    let isTable: Bool = if case .name = base.kind { columns == nil } else { false }
    if found.intersection([.batch, .rearranged]) == .batch {
      if found.contains(.counted) || isTable && Self.isPosition(indices.first ?? nil) { found.insert(.aggregated) }
      if found.contains(.numbered) { found.insert(.reordered) }
    }
    if case .pair = (indices.first ?? nil)?.kind {} else { found.insert(.flat) }
    found = found.subtracting([.counted, .numbered]).union(.rearranged)
    let arguments: Traits = container.subtracting(.single)
    guard indices.count == 1, keys.isColumn, !arguments.isEmpty, arguments.isSubset(of: .arguments) else {
      return found.union(.shaped)
    }
    survey.lookups.append((arguments, indices[0]?.isCalculation == true))
    return found.subtracting(.forms)
  }

  private func traits(of name: Name) -> Traits {
    if let known = variables[name.text] { return known }
    // A column hides a built-in of its name.
    if let function = function(named: name), columns == nil || function is ScriptFunction {
      let isLocal: Bool = code?.slots[name.text] != nil
      return (isLocal ? survey.call(function, with: []).union(.shaped) : survey.mention(function)).union(columns ?? [])
    }
    survey.names.insert(name.text)
    let form: Traits = ReservedConstants.value(name.text) == nil ? [.shaped, .unseen] : []
    guard let shared = survey.session.shared.value(name.text), shared.table == nil else {
      return form.union(columns ?? .computed)
    }
    return survey.add(shared).union(form).union(columns ?? [])
  }

  private func function(named name: Name) -> Function? {
    if let resolve { return resolve(name) }
    let key: String = (name.modulePath + [name.key]).joined(separator: "::")
    let session: SessionContext = survey.session
    if name.isRoot, let builtin = session.catalog.function(key) {
      // `::f` skips the functions of modules. In a module it also skips those of the script.
      guard session.functions[key] != nil else { return builtin }
      survey.noteWhole(survey.indirect)
    }
    guard let bound = code?.functions[key] else {
      return session.function(named: key) ?? (code == nil ? session.globals.value(key)?.function : nil)
    }
    // A new definition of a callee changes its callers.
    return bound is ScriptFunction && bound.name == key ? session.functions[key] ?? bound : bound
  }

  private mutating func result(of callee: Expression, _ arguments: [Argument], isPartial: Bool = false) -> Traits {
    var known: Function?
    if case .name(let name) = callee.kind, variables[name.text] == nil { known = function(named: name) }
    if case .embedded(let value as EmbeddedValue) = callee.kind { known = value.cell.function }
    var given: [Traits] = []
    var literals: [Expression?] = []
    for argument in arguments {
      let index: Int = argument.keyword.flatMap { known?.parameters.index(of: $0.text) } ?? given.count
      while given.count <= index { given.append(.computed) }
      given[index] = isPartial && argument.value == nil ? survey.indirect : traits(of: argument.value)
      while literals.count < given.count { literals.append(nil) }
      if case .constant = argument.value?.kind { literals[index] = argument.value }
      noteOrigin(argument.value, of: argument.aliases.map(\.text))
    }
    if isPartial {
      survey.noteWhole(survey.indirect)
      while given.count < known?.parameters.required ?? 0 { given.append(survey.indirect) }
    } else if arguments.allSatisfy({ $0.keyword == nil }) {
      // `max(x,)` has one argument.
      given.removeLast(arguments.reversed().prefix { $0.value == nil }.count)
    }
    if case .template(_, let template) = callee.kind, "POATGX".contains(template.kind.rawValue),
      given.contains(where: { $0.contains(.batch) })
    {
      given.append(.aggregated)
    }
    guard let known else {
      let function: Traits = traits(of: callee)
      let result: Traits = given.reduce(function.union([.unknown, .rearranged])) { $0.union($1) }
      switch callee.kind {
      case .lambda, .partial, .methodPartial, .template: survey.noteCall(of: function)
      default: survey.isImmutable = false
      }
      survey.noteWhole(result)
      return result
    }
    // A further argument gives the direction.
    if ["sortBy!": 2, "isort": 1][known.name] == arguments.count { noteSortKey(arguments.last?.value) }
    let result: Traits = survey.call(known, with: given, columns: columns, literals: literals)
    if known.changesArguments { change(arguments.first?.value, to: result) }
    return isPartial ? result.union(.shaped) : result
  }

  /// The names, members and strings in an expression, in lower case.
  private static func names(in expression: Expression?) -> Set<String> {
    var names: Set<String> = []
    expression?.forEachPart { part in
      if case .name(let name) = part.kind { names.insert(name.text.lowercased()) }
      if case .member(_, let member) = part.kind { names.insert(member.columnName?.lowercased() ?? "") }
      if case .constant(.string(let literal)) = part.kind { names.insert(literal.text.lowercased()) }
      return true
    }
    return names
  }

  private func noteSortKey(_ key: Expression?) { survey.sortKeys.formUnion(Self.names(in: key)) }

  private func noteOrigin(_ value: Expression?, of aliases: [String]) {
    guard !aliases.isEmpty else { return }
    var names: Set<String> = Self.names(in: value)
    // `rows.time` does not depend on the other columns that `rows` was made from.
    value?.forEachPart { part in
      if case .member(let base, _) = part.kind, case .name(let table) = base.kind {
        names.remove(table.text.lowercased())
      }
      return true
    }
    for alias in aliases { survey.origins[alias.lowercased(), default: []].formUnion(names) }
  }

  /// Whether an index picks rows by fixed positions, as in `rows[0]` and `rows[0:5]`. `rows[0:0]` picks none.
  private static func isPosition(_ index: Expression?) -> Bool {
    switch index?.kind {
    case .constant(.number): true
    case .pair(_, let end): end == nil || isPosition(end) && !isZero(end)
    default: false
    }
  }

  private static func isZero(_ number: Expression?) -> Bool {
    if case .constant(.number(let literal)) = number?.kind { literal.text == "0" } else { false }
  }

  // MARK: Queries

  mutating func walk(_ query: inout SelectStatement) throws {
    survey.isCostly = true
    for common in query.commonTables { variables[common.name.text] = measure { $0.collect(from: common.query) } }
    let source: Traits = traits(of: query.source)
    var rest: SelectStatement = query
    rest.source = nil
    rest.commonTables = []
    let outer: (Traits, Traits?) = (exchange(&seen, with: source), exchange(&columns, with: source))
    try mapChildren(of: &rest)
    for item in query.items { noteOrigin(item.expression, of: item.aliases.map(\.text)) }
    if let key = query.order.first, !key.isDescending { noteSortKey(key.expression) }
    let isGrouped: Bool = query.grouping.contains { $0.kind != .context }
    if !source.contains(.batch) {
      seen.insert(.rearranged)
    } else if isGrouped || query.isDistinct || query.top != nil || query.limit != nil {
      seen.formUnion([.rearranged, .aggregated])
    } else if !query.grouping.isEmpty || !query.order.isEmpty || !query.setOperations.isEmpty {
      seen.formUnion([.rearranged, .reordered])
    }
    seen.formUnion(outer.0)
    columns = outer.1
  }

  /// A join has the order of its left table.
  private mutating func traits(of source: TableSource?) -> Traits {
    var joined: (left: Traits, right: Traits, isRight: Bool)
    switch source?.kind {
    case nil: return .computed
    case .table(let table):
      let outer: Traits? = columns.take()
      defer { columns = outer }
      return traits(of: table).union(.computed)
    case .product(let left, let right): joined = (traits(of: left), traits(of: right), false)
    case .join(let kind, let left, let right, let condition, _):
      joined = (traits(of: left), traits(of: right), kind == .right)
      let outer: Traits? = exchange(&columns, with: joined.left.union(joined.right))
      joined.left.formUnion(traits(of: condition).subtracting(.batch))
      columns = outer
    }
    let isReordered: Bool = (joined.isRight ? joined.left : joined.right).contains(.batch)
    return joined.left.union(joined.right).union(isReordered ? [.rearranged, .reordered] : .rearranged)
  }

  // MARK: Statements

  mutating func walk(_ statement: inout Statement) throws {
    var changed: Expression?
    if statement.ambiguity != nil { survey.isImmutable = false }
    switch statement.kind {
    case .assignment(let assignment):
      var value: Traits = traits(of: assignment.value).union(assignment.operation == nil ? [] : .computed)
      if assignment.targets.count > 1 { value.insert(.shaped) }
      for target in assignment.targets {
        guard case .name(let name) = target.kind else {
          change(target, to: value.union(traits(of: target)))
          continue
        }
        noteOrigin(assignment.value, of: [name.text])
        // `total += rows.v[i]` adds up the rows of a loop.
        let isSum: Bool = assignment.operation != nil && value.isSuperset(of: [.batch, .rearranged])
        let operands: [Traits] = [variables[name.text] ?? .unknown, value]
        let new: Traits = assignment.operation == nil ? value : survey.combine(operands, wholes: [], isChoice: false)
        variables[name.text, default: []].formUnion(new.asAlternative.union(isSum ? .aggregated : []))
      }
      return
    case .returnValues(let values):
      for value in values { returned.formUnion(traits(of: value).asAlternative) }
      if values.count != 1 { returned.insert(.shaped) }
      return
    case .ifElse(let branches, _):
      for branch in branches {
        let condition: Traits = traits(of: branch.condition)
        survey.noteWhole(condition)
        returned.formUnion(condition.intersection(.volatile))
      }
    case .forIn(let names, let source, _):
      let element: Traits = traits(of: source).subtracting(.numbered).union([.computed, .rearranged, .shaped])
      survey.noteWhole(element)
      for name in names { variables[name.text, default: []].formUnion(element) }
      return try walk(loop: &statement)
    case .doWhile(_, let condition):
      try walk(loop: &statement)
      return survey.noteWhole(traits(of: condition))
    case .constant(_, let value), .alias(_, let value):
      survey.noteWhole(traits(of: value))
      survey.isImmutable = false
    // The failure of one row would give all rows the result of the handler.
    case .tryCatch: survey.noteWhole(variables.values.reduce([]) { $0.union($1) })
    case .insert(let insert): changed = insert.targets.first?.table
    case .update(let update): changed = update.table
    case .delete(let delete): changed = delete.table
    case .expression, .block, .throwValue, .breakLoop, .continueLoop: break
    default: survey.isImmutable = false
    }
    guard let changed else { return try mapChildren(of: &statement) }
    let table: Traits = traits(of: changed).union(.computed)
    let outer: Traits? = exchange(&columns, with: table)
    seen = []
    try mapChildren(of: &statement)
    columns = outer
    change(changed, to: table.contains(.batch) ? seen : seen.union(.rearranged))
  }

  /// A later turn sees the values that an earlier one has assigned.
  private mutating func walk(loop: inout Statement) throws {
    var before: [String: Traits]
    repeat {
      before = variables
      try mapChildren(of: &loop)
    } while variables != before
  }

  /// Notes a change in place. The value may be a shared variable, through which later results see it.
  private mutating func change(_ target: Expression?, to traits: Traits) {
    survey.mutates = true
    survey.isImmutable = false
    survey.noteWhole(traits)
    returned.formUnion(traits.intersection(.volatile))
    switch target?.kind {
    case .name(let name): variables[name.text]?.formUnion(traits)
    case .index(let base, _), .member(let base, _): change(base, to: traits)
    default: break
    }
  }
}
