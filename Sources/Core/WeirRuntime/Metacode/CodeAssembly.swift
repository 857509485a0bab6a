import WeirSyntax
import WeirTables

/// Builds metacode from pieces of metacode and from other values, which are embedded.
package struct CodeAssembly {
  package private(set) var variables: CapturedVariables = [:]
  /// The names in the pieces that they have not captured.
  private var sessionNames: Set<String> = []
  /// The pieces whose names are not in `sessionNames` yet, because no variable could hide them so far.
  private var unreadPieces: [CodeObject] = []
  private var depth = 0
  /// The expressions of all pieces so far.
  private var partCount = 0
  private let session: SessionContext

  package init(_ session: SessionContext) { self.session = session }

  /// Pieces around pieces: what is deeper could not be run without the stack running out.
  private static let depthMost = 4_000
  /// Pieces are shared, so code that uses its predecessor twice doubles at no cost. The passes over a tree visit each
  /// use, and most of them cannot be stopped.
  private static let partCountMax = 1_000_000

  /// Counts the levels that a chain of operators will add to the pieces so far.
  /// - Throws: `.depth` when the code would be nested too deeply.
  package mutating func addLevels(_ count: Int) throws {
    depth += count
    guard depth < CodeAssembly.depthMost else { throw KernelError(.depth, "the metacode is nested too deeply") }
  }

  /// It is `mutating` so that it sees the pieces which its own argument adds. Swift would otherwise copy `self` first.
  /// - Throws: `.depth` when the code is nested too deeply, or is too large.
  package mutating func finish(_ content: Metacode) throws -> Cell {
    try addLevels(0)
    // One assembly may make several results, so the sum of its pieces is only a bound.
    let partCount = partCount < Self.partCountMax ? partCount + 1 : try Self.countParts(of: content)
    var content = content
    switch content {
    case .expression(let expression):
      if case .select = expression.kind { fallthrough }
    case .statement: content = try TreeRewriter.countingRows.rewrite(content)
    case .item, .list: break
    }
    return .code(CodeObject(content, variables: variables, depth: depth + 1, partCount: partCount))
  }

  /// - Throws: `.depth` beyond `partCountMax`.
  private static func countParts(of content: Metacode) throws -> Int {
    var count = 0
    try content.forEachPart { _ in
      count += 1
      guard count <= partCountMax else { throw KernelError(.depth, "the metacode has more than 1,000,000 parts") }
      try ValueWalk.check()
      return true
    }
    return count
  }

  package mutating func finish(_ expression: Expression) throws -> Cell { try finish(.expression(expression)) }

  // MARK: Pieces

  /// The expression of metacode, a reference to a named function, or an embedded value.
  package mutating func expression(_ value: borrowing Cell, name: String? = nil) throws -> Expression {
    if let code = value.code {
      guard let expression = try adopt(code).expression else {
        throw KernelError.type("a statement is no part of an expression: \(code.displayText)")
      }
      return expression
    }
    partCount += 1
    if let function = value.function { return self.function(function) }
    if let integer = integerConstant(value) { return integer }
    return Expression(.embedded(EmbeddedValue(value.copy(), name: name)))
  }

  /// An INT as if it had been written.
  private func integerConstant(_ value: borrowing Cell) -> Expression? {
    guard !value.isHeap, value.elementType == .int, !value.isNull else { return nil }
    let number = Int32(truncatingIfNeeded: value.rawInteger)
    return Expression(
      .constant(.number(NumberLiteral(text: String(number.magnitude), isNegative: number < 0, value: .int(number)))))
  }

  /// A function that can be found by name becomes a name, so that queries recognise it; any other is embedded.
  package func function(_ function: Function) -> Expression {
    if session.function(named: function.name) === function { return Expression(.name(Name(qualified: function.name))) }
    return Expression(.embedded(EmbeddedValue(.function(function))))
  }

  /// The items of metacode, or of a tuple of metacode.
  package mutating func items(_ value: borrowing Cell) throws -> [SelectItem] {
    if let code = value.code { return try adopt(code).items }
    guard let tuple = value.tuple else { return [SelectItem(expression: try expression(value))] }
    try ValueWalk.check()
    var items: [SelectItem] = []
    for index in 0..<tuple.count { items += try self.items(tuple.cell(at: index)) }
    return items
  }

  /// The same without aliases.
  package mutating func expressions(_ value: borrowing Cell) throws -> [Expression] {
    try items(value).map(\.expression)
  }

  // MARK: Variables

  /// Adds the captured variables of `code`. Where a name would have two meanings, the piece gets its value embedded.
  private mutating func adopt(_ code: CodeObject) throws -> CodeObject {
    try ValueWalk.check()
    depth = max(depth, code.depth)
    partCount += try code.partCount ?? Self.countParts(of: code.content)
    guard !variables.isEmpty || !code.variables.isEmpty else {
      unreadPieces.append(code)
      return code
    }
    var earlier = NameCollector()
    for piece in unreadPieces { earlier.visit(piece.content) }
    sessionNames.formUnion(earlier.allNames)
    unreadPieces = []
    var embedded: CapturedVariables = [:]
    for (name, value) in code.variables {
      let other = variables[name] ?? (sessionNames.contains(name) ? sessionValue(name, hiddenBy: value) : nil)
      if let other, !Self.areSame(other, value) {
        embedded[name] = value
      } else {
        variables[name] = value
      }
    }
    var collector = NameCollector()
    collector.visit(code.content)
    for name in collector.allNames where code.variables[name] == nil {
      sessionNames.insert(name)
      guard let other = variables[name], let value = sessionValue(name, hiddenBy: other) else { continue }
      if !Self.areSame(other, value) { embedded[name] = value }
    }
    guard !embedded.isEmpty else { return code }
    let substitution = NameSubstitution { name, use, span in
      embedded[name.text].map {
        let variable = use == .called ? nil : name.text
        // The name of a table qualifies its columns.
        let shown = $0.cell.table != nil || $0.cell.segmentedTable != nil ? name.text : $0.name
        return Expression(.embedded(EmbeddedValue($0.cell.copy(), name: shown, variable: variable)), span: span)
      }
    }
    return CodeObject(try substitution.rewriter.rewrite(code.content), depth: code.depth)
  }

  /// The meaning of a name in the session, if a captured variable would hide it. Only a function hides a function.
  private func sessionValue(_ name: String, hiddenBy captured: EmbeddedValue) -> EmbeddedValue? {
    if let value = session.globals.value(name) ?? session.shared.value(name) { return EmbeddedValue(value) }
    guard captured.cell.function != nil, let function = session.function(named: name) else { return nil }
    return EmbeddedValue(.function(function))
  }

  private static func areSame(_ one: EmbeddedValue, _ other: EmbeddedValue) -> Bool {
    one.isSame(as: other)
      || ExpressionKey(written: Expression(.embedded(one))) == ExpressionKey(written: Expression(.embedded(other)))
  }
}
