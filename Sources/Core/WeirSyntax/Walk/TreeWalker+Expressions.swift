// No `switch` of the walk has a `default`, so a new kind of node does not compile until its children are listed.
// The walk is never specialised: all passes share one copy of its machine code.
extension TreeWalker {
  /// Walks the children of an expression, in the order in which they are written.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package mutating func mapChildren(of node: inout Expression) throws {
    switch node.kind {
    case .constant, .constants, .name, .quotedColumn, .macroColumn, .defaultValue, .operatorFunction, .columnRange,
      .star, .embedded:
      return
    case .vector(var elements):
      try walkAll(&elements)
      if rewrites { node.kind = .vector(elements) }
    case .named(var element, let name):
      try walk(&element)
      if rewrites { node.kind = .named(element, name) }
    case .tuple(var elements):
      try walkAll(&elements)
      if rewrites { node.kind = .tuple(elements) }
    case .dictionary(var entries):
      try walkAll(&entries)
      if rewrites { node.kind = .dictionary(entries) }
    case .unary(let operation, var operand):
      try walk(&operand)
      if rewrites { node.kind = .unary(operation, operand) }
    case .binary(let operation, var left, var right):
      try walk(&left)
      try walk(&right)
      if rewrites { node.kind = .binary(operation, left, right) }
    case .comparisons(var first, var links):
      try walk(&first)
      try walkAll(&links)
      if rewrites { node.kind = .comparisons(first, links) }
    case .pair(var first, var second):
      try walkAll(&first)
      try walkAll(&second)
      if rewrites { node.kind = .pair(first, second) }
    case .conditional(var condition, var then, var otherwise):
      try walk(&condition)
      try walk(&then)
      try walk(&otherwise)
      if rewrites { node.kind = .conditional(condition, then: then, otherwise: otherwise) }
    case .infix(var left, var function, var right):
      try walk(&left)
      try walk(callee: &function)
      try walk(&right)
      if rewrites { node.kind = .infix(left, function: function, right) }
    case .prefix(var function, var operand):
      try walk(callee: &function)
      try walk(&operand)
      if rewrites { node.kind = .prefix(function: function, operand) }
    case .call(var function, var arguments):
      try walk(callee: &function)
      try walkAll(&arguments)
      if rewrites { node.kind = .call(function, arguments) }
    case .methodCall(var target, let method, var arguments):
      try walk(&target)
      try walkAll(&arguments)
      if rewrites { node.kind = .methodCall(target, method: method, arguments) }
    case .partial(var function, var arguments):
      try walk(callee: &function)
      try walkAll(&arguments)
      if rewrites { node.kind = .partial(function, arguments) }
    case .methodPartial(var target, let method, var arguments):
      try walk(&target)
      try walkAll(&arguments)
      if rewrites { node.kind = .methodPartial(target, method: method, arguments) }
    case .computedMethodCall(var target, var method, var arguments):
      try walk(&target)
      try walk(&method)
      try walkAll(&arguments)
      if rewrites { node.kind = .computedMethodCall(target, method: method, arguments) }
    case .member(var target, var member):
      try walk(&target)
      try walkAll(&member)
      if rewrites { node.kind = .member(target, member) }
    case .index(var target, var indices):
      try walk(&target)
      try walkAll(&indices)
      if rewrites { node.kind = .index(target, indices) }
    case .template(var function, let template):
      try walk(&function)
      if rewrites { node.kind = .template(function, template) }
    case .lambda(var function):
      try walk(&function)
      if rewrites { node.kind = .lambda(function) }
    case .arrayType(var element):
      try walk(&element)
      if rewrites { node.kind = .arrayType(element) }
    case .cast(var operand, let type):
      try walk(&operand)
      if rewrites { node.kind = .cast(operand, type) }
    case .select, .exists, .quantified: try walkSubquery(of: &node)
    case .quantifiedComparison(var test):
      try walkAll(&test.operands)
      try walk(&test.list)
      if rewrites { node.kind = .quantifiedComparison(test) }
    case .inlineTable(var table):
      try walkAll(&table)
      if rewrites { node.kind = .inlineTable(table) }
    case .metacode(var content):
      try mapChildren(of: &content)
      if rewrites { node.kind = .metacode(content) }
    case .caseWhen(var cases):
      try walkAll(&cases)
      if rewrites { node.kind = .caseWhen(cases) }
    case .isNull(var operand, let isNegated):
      try walk(&operand)
      if rewrites { node.kind = .isNull(operand, isNegated: isNegated) }
    case .between(var operand, var low, var high):
      try walk(&operand)
      try walk(&low)
      try walk(&high)
      if rewrites { node.kind = .between(operand, low: low, high: high) }
    case .filtered(var function, var condition):
      try walk(&function)
      try walk(&condition)
      if rewrites { node.kind = .filtered(function, where: condition) }
    case .over(var function, var clause):
      try walk(&function)
      try walkAll(&clause)
      if rewrites { node.kind = .over(function, clause) }
    case .starOf(var table):
      try walk(qualifier: &table)
      if rewrites { node.kind = .starOf(table) }
    }
  }

  /// A query is large, so it stays out of the stack frame that each level of an expression needs.
  @inline(never)
  private mutating func walkSubquery(of node: inout Expression) throws {
    if case .select(var query) = node.kind {
      try walk(&query)
      if rewrites { node.kind = .select(query) }
    } else if case .exists(var query) = node.kind {
      try walk(&query)
      if rewrites { node.kind = .exists(query) }
    } else if case .quantified(let quantifier, var query) = node.kind {
      try walk(&query)
      if rewrites { node.kind = .quantified(quantifier, query) }
    }
  }

  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package mutating func mapChildren(of content: inout Metacode) throws {
    switch content {
    case .expression(var expression):
      try walk(&expression)
      if rewrites { content = .expression(expression) }
    case .item(let item):
      var items: [SelectItem] = [item]
      try walk(&items)
      if rewrites { content = items.count == 1 ? .item(items[0]) : .list(items) }
    case .list(var items):
      try walk(&items)
      if rewrites { content = .list(items) }
    case .statement(var statement):
      try walk(&statement)
      if rewrites { content = .statement(statement) }
    }
  }

  @inline(never)
  private mutating func walkAll(_ entries: inout [DictionaryEntry]) throws {
    try walkEach(&entries) { walker, entry in
      try walker.walk(&entry.key)
      try walker.walk(&entry.value)
    }
  }

  @inline(never)
  private mutating func walkAll(_ links: inout [ComparisonLink]) throws {
    try walkEach(&links) { try $0.walk(&$1.operand) }
  }

  @inline(never)
  private mutating func walkAll(_ member: inout Member) throws {
    switch member {
    case .name, .string, .number: return
    case .expression(var index):
      try walk(&index)
      if rewrites { member = .expression(index) }
    }
  }

  @inline(never)
  private mutating func walkAll(_ table: inout InlineTable) throws {
    try walkAll(&table.columns)
    switch table.rows {
    case .values(var rows):
      try walkAll(&rows)
      if rewrites { table.rows = .values(rows) }
    case .file(var path, let hasHeader, let delimiter):
      try walk(&path)
      if rewrites { table.rows = .file(path: path, hasHeader: hasHeader, delimiter: delimiter) }
    }
  }

  @inline(never)
  private mutating func walkAll(_ cases: inout CaseExpression) throws {
    try walkAll(&cases.subject)
    try walkEach(&cases.branches) { walker, branch in
      try walker.walk(&branch.condition)
      try walker.walk(&branch.value)
    }
    try walkAll(&cases.otherwise)
  }

  @inline(never)
  mutating func walkAll(_ clause: inout OverClause) throws {
    try walkAll(&clause.partition)
    try walkAll(&clause.order)
    if var frame = clause.frame {
      try walkAll(&frame.start)
      try walkAll(&frame.end)
      if rewrites { clause.frame = frame }
    }
  }

  @inline(never)
  private mutating func walkAll(_ bound: inout WindowFrame.Bound) throws {
    switch bound {
    case .unboundedPreceding, .currentRow, .unboundedFollowing: return
    case .preceding(var distance):
      try walk(&distance)
      if rewrites { bound = .preceding(distance) }
    case .following(var distance):
      try walk(&distance)
      if rewrites { bound = .following(distance) }
    }
  }
}
