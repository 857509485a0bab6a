import WeirSyntax
import WeirTables

/// Finds the parts of a function's text that may change a stored table.
///
/// It may miss some, such as the call of a function in a variable. Those changes get no `ScriptPlace`, and a table
/// recognises them by their rows.
struct WriteFinder: TreeWalker {
  /// The changes, and the calls of functions with changes.
  private(set) var writes: [SourceSpan] = []
  /// The uses of such functions as values, whose calls may have no fixed order.
  private(set) var mentions: [SourceSpan] = []
  /// Whether it calls itself or a variable. Its first write may then be that of any remaining row.
  private(set) var hasUnknownCalls: Bool = false
  /// The text of the function, after those of its callees with writes.
  private(set) var texts: String = ""
  private let code: FunctionCode
  /// Whether each function that was reached writes; false while it is being visited.
  private var callees: [ObjectIdentifier: Bool]
  /// The variables that the function fills itself. A loop that appends to them has to stay a typed loop.
  private var containers: Set<String> = []

  private static let writers: Set<String> = [
    "append!", "push!", "tableInsert", "upsert!", "tableUpsert", "update!", "erase!",
  ]
  private static let constructors: Set<String> = ["array", "bigarray", "take", "table", "dict", "set"]

  init(_ code: FunctionCode, callees: [ObjectIdentifier: Bool] = [:]) {
    self.code = code
    self.callees = callees
    self.callees[ObjectIdentifier(code)] = false
    switch code.definition.body {
    case .expression(let body): collect(from: body)
    case .block(let body): for statement in body { collect(from: statement) }
    default: break
    }
    if !writes.isEmpty { texts += TreePrinter().text(code.definition) }
  }

  mutating func walk(_ statement: inout Statement) throws {
    guard !NestingLimit.isNearStackEnd else { return }
    switch statement.kind {
    case .insert, .update, .delete: writes.append(statement.span)
    case .assignment(let assignment):
      let made: Bool =
        if case .vector = assignment.value.kind { true } else {
          Self.constructors.contains(Self.name(of: WrittenCall(assignment.value)?.callee) ?? "")
        }
      if made, let name = Self.name(of: assignment.targets.first) { containers.insert(name) }
    default: break
    }
    try mapChildren(of: &statement)
  }

  mutating func walk(_ function: inout FunctionDefinition) throws {
    if try bodyWrites(&function) { mentions.append(function.span) }
  }

  mutating func walk(_ expression: inout Expression) throws {
    guard !NestingLimit.isNearStackEnd else { return }
    guard let call = WrittenCall(expression) else {
      if case .name = expression.kind, try isWriter(expression) { mentions.append(expression.span) }
      let hadUnknownCalls: Bool = hasUnknownCalls
      try mapChildren(of: &expression)
      // `count(*)` is the aggregate, also where the function or a variable has that name.
      if case .select = expression.kind { hasUnknownCalls = hadUnknownCalls }
      return
    }
    var parts: [Expression] = [call.callee] + call.arguments.compactMap(\.value)
    let name: String = Self.name(of: call.callee) ?? ""
    // These two give each of their calls a place.
    if name == "each" || name == "loop", parts.count > 1 { parts.removeFirst() }
    if let callee = Self.name(of: parts.first), code.functions[callee] == nil,
      callee == code.definition.name?.text || isVariable(callee, expression)
    {
      hasUnknownCalls = true
    }
    let fillsContainer: Bool =
      Self.writers.contains(name) && containers.contains(Self.name(of: parts.dropFirst().first) ?? "")
    if try isWriter(parts.removeFirst()), !fillsContainer { writes.append(expression.span) }
    for var part in parts { try walk(&part) }
  }

  /// `x.size()` calls a function, also if a variable has that name.
  private func isVariable(_ name: String, _ call: Expression) -> Bool {
    if case .methodCall = call.kind { false } else { code.slots[name] != nil }
  }

  /// Whether a call of the expression may write. It also walks the parts that are evaluated for the call.
  private mutating func isWriter(_ callee: Expression) throws -> Bool {
    switch callee.kind {
    case .name(let name):
      let key: String = (name.modulePath + [name.key]).joined(separator: "::")
      guard let function = code.functions[key] as? ScriptFunction else { return Self.writers.contains(key) }
      if let known = callees[ObjectIdentifier(function.code)] { return known }
      let inner: WriteFinder = WriteFinder(function.code, callees: callees)
      callees = inner.callees
      texts += inner.texts
      callees[ObjectIdentifier(function.code)] = !inner.writes.isEmpty
      return !inner.writes.isEmpty
    case .lambda(var function): return try bodyWrites(&function)
    case .partial(let target, let arguments):
      for var argument in arguments.compactMap(\.value) { try walk(&argument) }
      return try isWriter(target)
    default:
      var whole: Expression = callee
      try walk(&whole)
      return false
    }
  }

  /// The statements of an inner function get their places when it is called.
  private mutating func bodyWrites(_ function: inout FunctionDefinition) throws -> Bool {
    let outer: (writes: [SourceSpan], mentions: [SourceSpan], containers: Set<String>) = (writes, mentions, containers)
    defer { (writes, mentions, containers) = outer }
    try mapChildren(of: &function)
    return writes.count > outer.writes.count
  }

  private static func name(of expression: Expression?) -> String? {
    if case .name(let name) = expression?.kind { name.text } else { nil }
  }
}
