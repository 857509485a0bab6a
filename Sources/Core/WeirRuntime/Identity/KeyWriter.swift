import Synchronization
import WeirSyntax
import WeirTables

/// Encodes a syntax tree and its values for an `ExpressionKey`.
///
/// Each node writes a tag and then its fields. Lists and strings begin with their length, so that different trees
/// never give the same bytes.
final class KeyWriter {
  enum Tag: UInt8 {
    case absent, column, word, literal, scalar, list, object, unique
    case name, quotedColumn, macroColumn, vector, named, tuple, dictionary, defaultValue, operatorFunction
    case unary, binary, comparisons, pair, conditional, call, methodCall, partial, member, index, template, lambda
    case arrayType, cast, select, inlineTable, metacode, caseWhen, exists, quantified, isNull, between, filtered, over
    case columnRange, star, starOf, members, set, quantifiedComparison
  }

  private(set) var bytes: [UInt8] = []
  private(set) var vectors: [Vector] = []
  private(set) var objects: [AnyObject] = []
  /// Nil where names and constants count as they are written.
  private var resolve: ExpressionKey.Resolver?
  /// Whether `resolve` finds the columns.
  var knowsColumns = true

  init(resolve: ExpressionKey.Resolver? = nil) {
    self.resolve = resolve
    bytes.reserveCapacity(64)
  }

  // MARK: Fields

  func add(_ tag: Tag) { bytes.append(tag.rawValue) }
  func add(_ flag: Bool) { bytes.append(flag ? 1 : 0) }
  func add(_ number: Int) { withUnsafeBytes(of: number) { bytes += $0 } }

  func add(_ text: String) {
    add(text.utf8.count)
    bytes += text.utf8
  }

  func add(_ texts: [String]) {
    add(texts.count)
    for text in texts { add(text) }
  }

  /// A case of an enumeration without associated values, or its absence.
  @inline(__always)
  func add<Option>(option: Option) {
    assert(MemoryLayout<Option>.size == 1, "the value is no plain case")
    bytes.append(withUnsafeBytes(of: option) { $0[0] })
  }

  func add(_ names: [Identifier]) {
    add(names.count)
    for name in names {
      add(name.text)
      add(name.isQuoted)
    }
  }

  func add(identityOf object: AnyObject) {
    add(.object)
    add(Int(bitPattern: ObjectIdentifier(object)))
    objects.append(object)
  }

  /// Makes the key differ from all others.
  func addUnique() { add(identityOf: KeyWriter()) }

  /// Writes a part that has names of its own.
  func closed(_ write: () -> Void) {
    let outer = resolve.take()
    write()
    resolve = outer
  }

  // MARK: Expressions

  func add(_ expression: Expression?) { if let expression { add(expression) } else { add(.absent) } }

  func add(_ expressions: [Expression?]) {
    add(expressions.count)
    for expression in expressions { add(expression) }
  }

  private func add(_ tag: Tag, _ operands: Expression?...) {
    add(tag)
    for operand in operands { add(operand) }
  }

  @inline(never)
  func add(_ expression: Expression) {
    guard !NestingLimit.isNearStackEnd else { return addUnique() }
    if let meaning = resolve?(expression, false) { return add(meaning, of: expression) }
    switch expression.kind {
    case .constant(let constant): if resolve == nil { add(written: constant) } else { add(valueOf: constant) }
    case .constants(let constants): add(list: constants.map { Expression(.constant($0)) })
    case .vector(let elements): add(list: elements)
    case .name(let name):
      add(.name)
      add(name.modulePath + [name.text])
      for flag in [name.isRoot, name.isFunction] { add(flag) }
    case .quotedColumn(let name):
      add(.quotedColumn)
      add(name)
    case .macroColumn(let name, let isList):
      add(.macroColumn)
      add(name)
      add(isList)
    case .named(let value, let name):
      add(.named, value)
      add([name])
    case .tuple(let elements):
      add(.tuple)
      add(elements)
    case .dictionary(let entries):
      add(.dictionary)
      add(entries.flatMap { [$0.key, $0.value] })
    case .defaultValue: add(.defaultValue)
    case .operatorFunction(let operation):
      add(.operatorFunction)
      add(operation.spelling)
    case .unary(let operation, let operand):
      add(.unary, operand)
      add(option: operation)
    case .binary(let operation, let left, let right):
      add(.binary, left, right)
      add(option: operation)
    case .comparisons(let first, let links):
      add(.comparisons, first)
      add(links.map(\.operand))
      for link in links { add(option: link.comparison) }
    case .pair(let first, let second): add(.pair, first, second)
    case .conditional(let condition, let then, let otherwise): add(.conditional, condition, then, otherwise)
    case .infix(let left, let function, let right):
      add(.call, function, [Argument(value: left), Argument(value: right)])
    case .prefix(let function, let operand): add(.call, function, [Argument(value: operand)])
    case .call(let function, let arguments): add(.call, function, arguments)
    case .partial(let function, let arguments): add(.partial, function, arguments)
    case .methodCall(let target, let method, let arguments):
      add(.call, Expression(.name(method)), [Argument(value: target)] + arguments, isMethod: true)
    case .methodPartial(let target, let method, let arguments):
      add(.partial, Expression(.name(method)), [Argument(value: target)] + arguments, isMethod: true)
    case .computedMethodCall(let target, let method, let arguments):
      add(.call, method, [Argument(value: target)] + arguments)
    case .member(let target, let member):
      add(.member, target)
      switch member {
      case .name(let name): add([name])
      case .string(let name): add([Identifier(name, span: .none, isQuoted: true)])
      case .number(let constant):
        add(0)
        add(written: constant)
      case .expression(let index):
        add(0)
        add(index)
      }
    case .index(let target, let indices):
      add(.index, target)
      add(indices)
    case .template(let function, let template):
      add(.template, function)
      add(option: template.kind)
      add(option: template.assembly)
    case .lambda(let definition): add(definition)
    case .arrayType(let element): add(.arrayType, element)
    case .cast(let operand, let type):
      add(.cast, operand)
      add(type)
    case .select(let query): add(.select, query)
    case .exists(let query): add(.exists, query)
    case .quantified(let quantifier, let query):
      add(.quantified, query)
      add(option: quantifier)
    case .quantifiedComparison(let test):
      add(.quantifiedComparison, test.list)
      add(test.operands)
      add(option: test.comparison)
      add(option: test.quantifier)
      add(test.mayBeFunction)
    case .inlineTable(let table): add(table)
    case .metacode(let metacode): closed { add(metacode) }
    case .caseWhen(let cases):
      add(.caseWhen, cases.subject, cases.otherwise)
      add(cases.branches.flatMap { [$0.condition, $0.value] })
    case .isNull(let operand, let isNegated):
      add(.isNull, operand)
      add(isNegated)
    case .between(let operand, let low, let high): add(.between, operand, low, high)
    case .filtered(let call, let condition): add(.filtered, call, condition)
    case .over(let call, let window):
      add(.over, call)
      add(window)
    case .columnRange(let first, let last):
      add(.columnRange)
      add([first, last])
    case .star: add(.star)
    case .starOf(let table): add(.starOf, table)
    case .embedded(let object):
      guard let value = object as? EmbeddedValue else { return add(identityOf: object) }
      // A column with the name of the variable may hide the value.
      if resolve == nil || !knowsColumns, let name = value.variable { add(.word, name) }
      add(value.cell)
    }
  }

  private func add(_ meaning: ExpressionKey.Meaning, of expression: Expression) {
    switch meaning {
    case .column(let index):
      add(.column)
      add(index)
    case .function(let function): add(.function(function))
    case .word(let word):
      add(.word)
      add(word)
    case .literal: closed { add(expression) }
    }
  }

  /// A call of a known function has its arguments in the order of the parameters.
  private func add(_ tag: Tag, _ callee: Expression, _ arguments: [Argument], isMethod: Bool = false) {
    let meaning = resolve?(callee, true)
    var function = callee.embeddedFunction
    if case .function(let known)? = meaning { function = known }
    let declaration = (function as? BuiltinFunction)?.declaration
    // `x.f()` may call a member of `x`, or pass `x` to another parameter than the first.
    if isMethod, function == nil || declaration?.receiver != nil { add(.methodCall) }
    add(tag)
    if let meaning {
      add(meaning, of: callee)
    } else if case .name = callee.kind {
      // A column of this name is not called.
      closed { add(callee) }
    } else {
      add(callee)
    }
    let ordered = function.flatMap { Self.inOrder(arguments, of: $0.parameters) } ?? arguments
    add(ordered.count)
    for argument in ordered {
      add(argument.keyword.map { [$0] } ?? [])
      add(argument.value)
      add(argument.aliases)
      // Such a function names its result after the spelling of a column.
      if declaration?.wantsArgumentNames == true { add(argument.value?.plainName ?? "") }
    }
  }

  /// The arguments without their keywords; nil unless each keyword names a parameter of its own.
  private static func inOrder(_ arguments: [Argument], of parameters: FunctionParameters) -> [Argument]? {
    var ordered = Array(arguments.prefix { $0.keyword == nil })
    let positional = ordered.count
    for argument in arguments.dropFirst(positional) {
      guard let keyword = argument.keyword, !parameters.takesAnyName, let index = parameters.index(of: keyword.text),
        index >= positional, parameters.list[index].isOptional || index == ordered.count
      else { return nil }
      while ordered.count <= index { ordered.append(Argument(value: nil)) }
      guard ordered[index].value == nil else { return nil }
      ordered[index] = Argument(value: argument.value, aliases: argument.aliases)
    }
    return ordered
  }

  func add(_ type: TypeName) {
    add(type.words.map { $0.lowercased() })
    add(type.parameters)
    add(type.isArray)
  }

  func add(_ definition: FunctionDefinition) {
    add(.lambda)
    add(definition.isAggregate)
    closed {
      add(definition.parameters.map(\.name))
      add(definition.parameters.map(\.defaultValue))
      for parameter in definition.parameters { add(parameter.isMutable) }
      switch definition.body {
      case .expression(let value): add(value)
      case .block(let statements):
        add(.literal)
        add(statements.count)
        for statement in statements { add(sourceOf: .statement(statement)) }
      case .none: add(.absent)
      }
    }
  }

  /// Code as its canonical source, followed by the embedded values, which the source omits.
  func add(sourceOf code: Metacode) {
    let embedded = Mutex<[any AnyObject & Sendable]>([])
    let printer = TreePrinter(showsShape: true) { object in
      embedded.withLock { $0.append(object) }
      return "\u{1}"
    }
    add(.literal, printer.content(code))
    for object in embedded.withLock({ $0 }) { add(Expression(.embedded(object))) }
  }

  private func add(_ tag: Tag, _ text: String) {
    add(tag)
    add(text)
  }

  // MARK: Values

  /// A constant as any dialect may read it.
  private func add(written constant: Constant) {
    add(.literal)
    switch constant {
    case .null: add("null")
    case .bool(let value): add(value ? "true" : "false")
    case .number(let number): add((number.isNegative ? "-" : "+") + number.text)
    case .string(let literal):
      add("string")
      add(option: literal.style)
      add(literal.text)
    case .temporal(let literal): add("@" + literal.text)
    case .duration(let literal): add("~\(literal.count) " + literal.unit)
    }
    // A tree that no parser made may have a value that its text does not show.
    if case .number = constant { add(valueOf: constant) }
  }

  private func add(valueOf constant: Constant) {
    // The query reports a constant without a value, which may have one in another dialect.
    do { add(try Lowerer.cell(constant)) } catch { add(.unique, "\(constant)") }
  }

  /// A vector of constants is the same as an embedded vector with their values.
  private func add(list elements: [Expression?]) {
    let values = AnyVector(capacity: elements.count)
    do {
      for case let element? in elements {
        guard case .constant(let constant) = element.kind, let resolve, resolve(element, false) == nil else { break }
        values.push(try Lowerer.cell(constant))
      }
      if values.count == elements.count, values.count > 0 { return add(.vector(try ResultAssembly.collapsed(values))) }
    } catch {
      // The query reports constants that make no vector.
    }
    add(.vector)
    add(elements)
  }

  @inline(never)
  func add(_ value: borrowing Cell) {
    guard !NestingLimit.isNearStackEnd else { return addUnique() }
    switch value.heapKind {
    case nil, .string, .wide:
      add(.scalar)
      add(Int(truncatingIfNeeded: value.tag))
      if value.heapKind == .wide {
        add(value.scale)
        withUnsafeBytes(of: value.unsafeObject(as: WideObject.self).value) { bytes += $0 }
      } else if value.heapKind == .string {
        add(value.unsafeObject(as: StringObject.self).value)
      } else {
        add(Int(truncatingIfNeeded: value.bits))
      }
    case .pair:
      add(.pair)
      let elements = value.unsafeObject(as: PairObject.self).elements
      for index in 0..<elements.count { add(elements.cell(at: index)) }
    case .vector:
      let vector = value.unsafeObject(as: Vector.self)
      if let tuple = value.tuple, !tuple.isColumnar, (try? ValueWalk.check()) != nil {
        add(.members)
        add(tuple.count)
        for index in 0..<tuple.count { add(tuple.cell(at: index)) }
        return
      }
      guard !vector.storage.isNested else { return add(identityOf: vector) }
      add(.list)
      add(option: vector.type)
      add(vector.scale)
      add(vector.count)
      vectors.append(vector)
    case .set:
      add(.set)
      add(Cell.vector(value.unsafeObject(as: SetObject.self).elements.sharingHeader()))
    case .function: add(value.unsafeObject(as: Function.self))
    default: add(identityOf: value.object)
    }
  }

  /// Each evaluation of `f{1}` or of a lambda makes a new object, so these count by their parts.
  private func add(_ function: Function) {
    if let partial = function as? PartialFunction, !partial.changesArguments {
      add(.partial)
      add(partial.target)
      let values = partial.boundValues()
      add(values.count)
      for value in values { add(value.cell) }
    } else if let closure = function as? ScriptFunction, closure.definition.name == nil {
      add(closure.definition)
      let callees = closure.code.functions.sorted { $0.key < $1.key }
      add(callees.count)
      for callee in callees { add(identityOf: callee.value) }
      let captures = closure.capturedValues()
      add(captures.count)
      for capture in captures { add(capture.value.cell) }
    } else {
      add(identityOf: function)
    }
  }
}
