extension TreeWalker {
  /// Walks the expressions, queries, blocks and functions of a statement.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package mutating func mapChildren(of node: inout Statement) throws {
    if rewrites { node.ambiguity = nil }
    switch node.kind {
    case .module, .use, .include, .breakLoop, .continueLoop, .go, .undef(.names), .undef(.all), .drop, .describe,
      .pauseStream, .resumeStream, .account, .placeNode, .resetQueryCache, .setTimeZone, .setDisplayWidth:
      return
    case .expression(var value):
      try walk(&value)
      if rewrites { node.kind = .expression(value) }
    case .assignment(var assignment):
      try walkAll(&assignment.targets)
      try walk(&assignment.value)
      if rewrites { node.kind = .assignment(assignment) }
    case .constant(let name, var value):
      try walk(&value)
      if rewrites { node.kind = .constant(name, value) }
    case .alias(let name, var value):
      try walk(&value)
      if rewrites { node.kind = .alias(name, value) }
    case .block(var body):
      try walk(&body)
      if rewrites { node.kind = .block(body) }
    case .function(var function):
      try walk(&function)
      if rewrites { node.kind = .function(function) }
    case .mapReduce(var declaration):
      try walkAll(&declaration.parameters)
      try walkAll(&declaration.map)
      try walk(&declaration.reduce)
      try walkAll(&declaration.cumulative)
      try walkAll(&declaration.running)
      if rewrites { node.kind = .mapReduce(declaration) }
    case .classDefinition(var definition):
      try walkAll(&definition)
      if rewrites { node.kind = .classDefinition(definition) }
    case .ifElse(var branches, var otherwise):
      try walkAll(&branches)
      try walkAll(&otherwise)
      if rewrites { node.kind = .ifElse(branches, otherwise: otherwise) }
    case .forIn(let names, var source, var body):
      try walk(&source)
      try walk(&body)
      if rewrites { node.kind = .forIn(names: names, source, body: body) }
    case .doWhile(var body, var condition):
      try walk(&body)
      try walk(&condition)
      if rewrites { node.kind = .doWhile(body: body, condition) }
    case .returnValues(var values):
      try walkAll(&values)
      if rewrites { node.kind = .returnValues(values) }
    case .tryCatch(var body, let exception, var handler):
      try walk(&body)
      try walk(&handler)
      if rewrites { node.kind = .tryCatch(body: body, exception: exception, handler: handler) }
    case .throwValue(var value):
      try walk(&value)
      if rewrites { node.kind = .throwValue(value) }
    case .assertion(var label, var condition):
      try walkAll(&label)
      try walk(&condition)
      if rewrites { node.kind = .assertion(label: label, condition) }
    case .annotation(var annotation):
      try walkAll(&annotation.arguments)
      if rewrites { node.kind = .annotation(annotation) }
    case .timer(var count, var body):
      try walkAll(&count)
      try walk(&body)
      if rewrites { node.kind = .timer(count: count, body: body) }
    case .transaction(var body, let isCommitted):
      try walk(&body)
      if rewrites { node.kind = .transaction(body, isCommitted: isCommitted) }
    case .share(var share):
      try walk(&share.value)
      try walkAll(&share.columns)
      if rewrites { node.kind = .share(share) }
    case .undef(.call(var arguments)):
      try walkAll(&arguments)
      if rewrites { node.kind = .undef(.call(arguments)) }
    case .insert(var insert):
      try walkAll(&insert)
      if rewrites { node.kind = .insert(insert) }
    case .update(var update):
      try walkAll(&update)
      if rewrites { node.kind = .update(update) }
    case .delete(var delete):
      try walkAll(&delete)
      if rewrites { node.kind = .delete(delete) }
    case .createTable(var create):
      try walkAll(&create.columns)
      try walkAll(&create.tags)
      try walkAll(&create.partitionedBy)
      try walkAll(&create.options)
      if rewrites { node.kind = .createTable(create) }
    case .createSubtables(var tables):
      try walkAll(&tables)
      if rewrites { node.kind = .createSubtables(tables) }
    case .createDatabase(var create):
      try walkAll(&create.partitionedBy)
      try walkAll(&create.options)
      if rewrites { node.kind = .createDatabase(create) }
    case .createStream(var create):
      try walkAll(&create)
      if rewrites { node.kind = .createStream(create) }
    case .createNamed(var create):
      try walkAll(&create)
      if rewrites { node.kind = .createNamed(create) }
    case .alterTable(var alter):
      try walkAll(&alter)
      if rewrites { node.kind = .alterTable(alter) }
    case .show(var show):
      try walkAll(&show.pattern)
      if rewrites { node.kind = .show(show) }
    case .recalculateStream(var range):
      try walk(&range.start)
      try walkAll(&range.end)
      if rewrites { node.kind = .recalculateStream(range) }
    case .maintainDatabase(var maintenance):
      try walkAll(&maintenance.options)
      if rewrites { node.kind = .maintainDatabase(maintenance) }
    }
  }

  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package mutating func mapChildren(of block: inout [Statement]) throws {
    try walkEach(&block) { try $0.walk(&$1) }
  }

  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package mutating func mapChildren(of function: inout FunctionDefinition) throws {
    try walkEach(&function.annotations) { try $0.walkAll(&$1.arguments) }
    try walkAll(&function.parameters)
    switch function.body {
    case .none: return
    case .expression(var body):
      try walk(&body)
      if rewrites { function.body = .expression(body) }
    case .block(var body):
      try walk(&body)
      if rewrites { function.body = .block(body) }
    }
  }

  @inline(never)
  private mutating func walkAll(_ parameters: inout [Parameter]) throws {
    try walkEach(&parameters) { try $0.walkAll(&$1.defaultValue) }
  }

  @inline(never)
  private mutating func walkAll(_ definition: inout ClassDefinition) throws {
    try walkEach(&definition.attributes) { try $0.walkAll(&$1.defaultValue) }
    try walkEach(&definition.methods) { try $0.walk(&$1) }
  }

  @inline(never)
  private mutating func walkAll(_ branches: inout [ConditionalBranch]) throws {
    try walkEach(&branches) { walker, branch in
      try walker.walk(&branch.condition)
      try walker.walk(&branch.body)
    }
  }

  @inline(never)
  private mutating func walkAll(_ block: inout [Statement]?) throws {
    guard var present = block else { return }
    try walk(&present)
    block = present
  }
}
