import WeirSyntax
import WeirTables

/// An argument as written in a call. It is bound to a parameter when the function is known.
struct ArgumentNode {
  var keyword: String?
  /// Nil for an argument left out.
  var node: Node?
}

/// Puts the arguments of a call into the order of the parameters.
enum ArgumentBinding {
  /// The same for a function of a script, where a place that is left empty, `f(1,)`, gives a parameter without default
  /// the value Nothing.
  static func bindScript(_ arguments: [ArgumentNode], to parameters: FunctionParameters, name: String) throws -> [Node?]
  {
    let filled = arguments.enumerated().map { position, argument in
      let isEmpty = argument.node == nil && argument.keyword == nil
      guard isEmpty, position < parameters.list.count, !parameters.list[position].isOptional else { return argument }
      return ArgumentNode(keyword: nil, node: ConstantNode(.nothing, span: .none))
    }
    return try bind(filled, to: parameters, name: name)
  }

  /// One node per parameter up to the last that is given; nil where one is left out.
  /// - Throws: `.arguments` for a keyword that is no parameter, one given twice, and too few or too many arguments.
  static func bind(_ arguments: [ArgumentNode], to parameters: FunctionParameters, name: String) throws -> [Node?] {
    guard arguments.contains(where: { $0.keyword != nil }) else { return arguments.map(\.node) }
    var bound: [Node?] = []
    for (position, argument) in arguments.enumerated() {
      guard let keyword = argument.keyword, !parameters.takesAnyName else {
        if bound.count > position {
          throw KernelError.arguments("\(name): a positional argument cannot follow a keyword argument")
        }
        bound.append(argument.node)
        continue
      }
      guard let index = parameters.index(of: keyword) else {
        let hint: String = ParameterHints.hint(forKeyword: keyword, among: parameters.withoutImplicit.list.map(\.name))
        throw KernelError(.arguments, "\(name) has no parameter `\(keyword)`", hint: hint)
      }
      while bound.count <= index { bound.append(nil) }
      if bound[index] != nil || index < position && arguments[index].keyword == nil && arguments[index].node != nil {
        throw KernelError.arguments("\(name): the argument `\(keyword)` is given twice")
      }
      bound[index] = argument.node
    }
    return bound
  }
}

/// A call of a function that is known when the script is lowered.
package final class CallNode: Node {
  let function: Function
  private let arguments: ChildList<Node>
  /// Which arguments the function may change; empty when none.
  private let mutable: [Bool]
  /// Whether it may change the first argument alone, as most do that change one.
  private let changesFirst: Bool
  /// Whether the first argument is a name that may be that of a shared object. A built-in looks at it; a script's
  /// function would keep it for as long as it likes.
  private let mayLookAtShared: Bool
  /// The source text of the arguments, for functions that need it.
  private let names: ArgumentNames?
  /// Whether the arguments may be chains, and the call a step of one.
  private let fuses: Bool

  /// - Parameter ownsArguments: whether no other node evaluates the arguments, which may then give chains.
  package init(
    _ function: Function, _ arguments: [Node?], names: ArgumentNames?, ownsArguments: Bool = false, span: SourceSpan
  ) {
    self.function = function
    self.arguments = ChildList(arguments.map { $0 ?? ConstantNode(.missing, span: span) })
    self.names = names
    let parameters = function.parameters.list
    let flags = arguments.indices.map {
      parameters.isEmpty ? false : parameters[min($0, parameters.count - 1)].isMutable
    }
    mutable = flags.contains(true) ? flags : []
    changesFirst = flags.first == true && !flags.dropFirst().contains(true)
    mayLookAtShared =
      mutable.isEmpty && function is BuiltinFunction
      && (arguments.first is GlobalNode || arguments.first is LateNameNode)
    let builtin = ownsArguments ? (function as? BuiltinFunction)?.declaration : nil
    fuses = builtin.map { $0.fuses && arguments.count >= $0.rowwiseFrom ?? 1 } ?? false
    super.init(span: span)
    if fuses { for argument in arguments { argument?.feedChain() } }
  }

  override var isCall: Bool { true }

  /// The function and the arguments, for assertions.
  package var parts: (function: Function, arguments: [Node]) {
    (function, (0..<arguments.count).map { arguments[$0].takeUnretainedValue() })
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    if mayLookAtShared, let lease = arguments[0].lease(frame), let value = try callOnShared(lease, frame) {
      return value
    }
    let count = arguments.count
    do {
      let slab = try frame.state.pointee.push(count)
      var ready = 0
      defer {
        emptyCells(slab, count: ready)
        frame.state.pointee.pop(to: slab)
      }
      if mutable.isEmpty { return try call(slab, &ready, frame) }
      return changesFirst ? try callWithFirst(slab, &ready, frame) : try callWithMutable(slab, &ready, frame)
    } catch { return try evalTakenRows(after: error, frame) }
  }

  /// The call as a table of a statement. A built-in that finds a table by its name, such as `loadTable`, gives the
  /// statement the same table each time.
  func table(in statement: StatementScope, _ frame: Frame) throws -> Cell {
    // The values of the arguments have to determine the table.
    guard let builtin = function as? BuiltinFunction, !builtin.declaration.wantsArgumentNames,
      !builtin.declaration.callsArguments, mutable.isEmpty, !fuses
    else { return try eval(frame) }
    let values = ArgumentList(capacity: arguments.count)
    do {
      for index in 0..<arguments.count { values.push(try arguments[index].eval(frame)) }
      return try statement.table(from: function, (0..<values.count).map { EmbeddedValue(values.base[$0].copy()) }) {
        var ready = values.count
        return try withExtendedLifetime(values) { try call(values.base, &ready, frame) }
      }
    } catch { throw placed(error) }
  }

  /// Evaluates the arguments from `ready` on, counting them, and calls.
  @inline(__always)
  private func call(_ slab: UnsafeMutablePointer<Cell>, _ ready: inout Int, _ frame: Frame) throws -> Cell {
    let count = arguments.count
    while ready < count {
      try arguments[ready].evaluate(frame, into: slab + ready)
      ready &+= 1
    }
    guard function.parameters.accept(slab, count) else { throw frame.session.argumentError(function, slab, count) }
    if fuses, (0..<count).contains(where: { slab[$0].isHeap }) {
      return try ChainEvaluation.call(function, slab, count: count, frame, feedsChain)
    }
    frame.state.pointee.callSpan = span
    return try function.invoke(Call(slab, count: count, state: frame.state, function: function, argumentNames: names))
  }

  /// The call with a shared object as its first argument, which the session keeps meanwhile: no reference to it is
  /// counted, for which sessions on other threads would fight.
  /// - Returns: nil, with nothing done, when no table or engine is shared under the name.
  private func callOnShared(_ lease: Unmanaged<SharedLease>, _ frame: Frame) throws -> Cell? {
    let count = arguments.count
    var result: Cell?
    do {
      try lease._withUnsafeGuaranteedRef { lease in
        result = try lease.look { object -> Cell? in
          // A dictionary may go on, with all arguments, to a function of a script, which keeps and changes what it
          // likes.
          guard object.kindByte != HeapKind.dictionary.byte else { return nil }
          let slab = try frame.state.pointee.push(count)
          slab.initialize(to: Cell(owning: object))
          var ready = 1
          defer {
            // The reference is the lease's.
            slab.initialize(to: .missing)
            emptyCells(slab, count: ready)
            frame.state.pointee.pop(to: slab)
          }
          return try call(slab, &ready, frame)
        }
      }
    } catch { throw placed(error) }
    return result
  }

  /// The same as `callWithMutable` for a function that may change its first argument alone.
  private func callWithFirst(_ slab: UnsafeMutablePointer<Cell>, _ ready: inout Int, _ frame: Frame) throws -> Cell {
    slab.initialize(to: .missing)
    ready = 1
    while ready < arguments.count {
      try arguments[ready].evaluate(frame, into: slab + ready)
      ready &+= 1
    }
    return try callTakingFirst(slab, &ready, frame)
  }

  /// - Precondition: the slab has the other arguments.
  @inline(__always)
  func callTakingFirst(_ slab: UnsafeMutablePointer<Cell>, _ ready: inout Int, _ frame: Frame) throws -> Cell {
    try arguments[0].take(frame, into: slab)
    defer { arguments[0].restore(frame, from: slab) }
    let result = try call(slab, &ready, frame)
    try arguments[0].commit(slab)
    return result
  }

  /// Variables that the function may change are moved out, after everything else is evaluated, and back when it ends,
  /// however it ends.
  private func callWithMutable(_ slab: UnsafeMutablePointer<Cell>, _ ready: inout Int, _ frame: Frame) throws -> Cell {
    let count = arguments.count
    while ready < count {
      (slab + ready).initialize(to: .missing)
      ready += 1
    }
    for index in 0..<count where !mutable[index] { try arguments[index].evaluate(frame, into: slab + index) }
    var taken = 0
    defer {
      for index in 0..<taken where mutable[index] { arguments[index].restore(frame, from: slab + index) }
    }
    while taken < count {
      if mutable[taken] { try arguments[taken].take(frame, into: slab + taken) }
      taken += 1
    }
    try frame.session.checkArgumentCount(function, slab, count)
    frame.state.pointee.callSpan = span
    let result = try function.invoke(
      Call(slab, count: count, state: frame.state, function: function, argumentNames: names))
    for index in 0..<count where mutable[index] { try arguments[index].commit(slab + index) }
    return result
  }

  package override func asOperation(_ frame: Frame) -> NodeOperation? {
    .call(function, parts.arguments) { [self] in
      CallNode(function, $0, names: names, ownsArguments: fuses, span: span)
    }
  }
}

/// A call of a script's function that is known when the script is lowered: the arguments are evaluated straight into
/// its frame.
final class ScriptCallNode: Node {
  let function: ScriptFunction
  private let arguments: ChildList<Node>
  /// Which arguments the function may change; empty when none.
  private let mutable: [Bool]
  private let parameterCount: Int
  /// Whether the call gives a value to every parameter, and none is mutable.
  private let isPlain: Bool

  init(_ function: ScriptFunction, _ arguments: [Node?], span: SourceSpan) {
    self.function = function
    self.arguments = ChildList(arguments.map { $0 ?? ConstantNode(.missing, span: span) })
    let parameters = function.parameters.list
    parameterCount = parameters.count
    let flags = arguments.indices.map { $0 < parameters.count && parameters[$0].isMutable }
    mutable = flags.contains(true) ? flags : []
    isPlain = mutable.isEmpty && arguments.count == parameterCount && arguments.allSatisfy { $0 != nil }
    super.init(span: span)
  }

  override var isCall: Bool { true }

  /// The arguments in the order of the parameters; an omitted one is the constant `.missing`.
  var argumentNodes: [Node] { (0..<arguments.count).map { arguments[$0].takeUnretainedValue() } }

  override func eval(_ frame: Frame) throws -> Cell {
    do {
      guard isPlain else { return try callInFull(frame) }
      let inner = try function.enter(frame.state)
      do { try evaluateArguments(frame, into: inner) } catch {
        function.leave(inner)
        throw error
      }
      return try function.runAndLeave(inner, isComplete: true)
    } catch { throw placed(error) }
  }

  @inline(__always)
  private func evaluateArguments(_ frame: Frame, into inner: Frame) throws {
    var index = 0
    while index < arguments.count {
      // An empty slot is a plain word: writing over it releases nothing.
      try arguments[index].evaluate(frame, into: inner.locals + (index &+ 1))
      index &+= 1
    }
  }

  @inline(never)
  private func callInFull(_ frame: Frame) throws -> Cell {
    guard arguments.count <= parameterCount else { throw frame.session.argumentCountError(function, arguments.count) }
    let inner = try function.enter(frame.state)
    defer { function.leave(inner) }
    if !mutable.isEmpty { return try callWithMutable(inner, frame) }
    try evaluateArguments(frame, into: inner)
    return try function.run(inner)
  }

  /// Variables that the function may change are moved into its frame, after everything else is evaluated, and back when
  /// it ends, however it ends.
  private func callWithMutable(_ inner: Frame, _ frame: Frame) throws -> Cell {
    let locals = inner.locals
    for index in mutable.indices where !mutable[index] {
      try arguments[index].evaluate(frame, into: locals + index + 1)
    }
    var taken = 0
    defer {
      for index in 0..<taken where mutable[index] { arguments[index].restore(frame, from: locals + index + 1) }
    }
    while taken < arguments.count {
      do { if mutable[taken] { try arguments[taken].take(frame, into: locals + taken + 1) } } catch {
        throw repeatedVariable(at: taken) ?? error
      }
      taken += 1
    }
    let result = try function.run(inner)
    for index in 0..<taken where mutable[index] { try arguments[index].commit(locals + index + 1) }
    return result
  }

  /// The error for an argument whose variable has already been moved into an earlier parameter; nil for any other.
  private func repeatedVariable(at index: Int) -> ScriptError? {
    let nodes: [Node] = argumentNodes
    let names: [String?] = nodes.map { ($0 as? LocalNode)?.name ?? ($0 as? GlobalNode)?.name }
    guard let name = names[index], (0..<index).contains(where: { mutable[$0] && names[$0] == name }) else { return nil }
    return ScriptError(
      .arguments, "`\(name)` goes to two `mutable` parameters of \(function.name)", at: nodes[index].span,
      hint: "pass a copy to one of them")
  }

  override func asOperation(_ frame: Frame) -> NodeOperation? {
    isPlain ? .call(function, argumentNodes) { [self] in ScriptCallNode(function, $0, span: span) } : nil
  }
}

/// A call of whatever an expression gives: a function, a vector of functions, or a value that is indexed by its
/// arguments.
final class DynamicCallNode: Node {
  let callee: Operand
  let arguments: [ArgumentNode]
  /// A function of the same name as the variable that is called, for when the variable holds none.
  let fallback: Function?
  /// The session's variable that hides `fallback`. `undef` may have removed it since the call was lowered.
  private let hidingVariable: GlobalNode?
  /// The call as bound to the last function. A loop calls the same function repeatedly.
  private var lastCall: Node?
  /// `lastCall`, run without counting a reference to it.
  private var lastReference: Unmanaged<Node>?
  /// The address of its function, as a cell holds it.
  private var lastBits: UInt64 = 0
  /// How many calls of this node run now, one inside the other.
  private var depth = 0

  init(_ callee: Node, _ arguments: [ArgumentNode], fallback: Function?, span: SourceSpan) {
    self.callee = Operand(callee)
    self.arguments = arguments
    self.fallback = fallback
    hidingVariable = fallback == nil ? nil : callee as? GlobalNode
    super.init(span: span)
  }

  override var isCall: Bool { true }

  override func eval(_ frame: Frame) throws -> Cell {
    if hidingVariable?.isUndefined(in: frame) == true { return try callAnew(.void, frame) }
    let function = try callee.load(frame)
    if function.raw.kindByte == HeapKind.function.byte, function.raw.bits == lastBits, let lastReference {
      function.release()
      return try run(lastReference, frame)
    }
    return try callAnew(function.cell(), frame)
  }

  @inline(never)
  private func callAnew(_ value: borrowing Cell, _ frame: Frame) throws -> Cell {
    let call: Node
    do {
      guard let function = value.function else {
        let hasKeyword = arguments.contains { $0.keyword != nil }
        guard let meant = fallback ?? (hasKeyword ? frame.session.function(meantBy: value) : nil) else {
          return try callValue(value, frame)
        }
        return try boundCall(meant).eval(frame)
      }
      call = try boundCall(function)
    } catch { throw placed(error) }
    let outer = lastCall
    let outerBits = lastBits
    remember(call, value.bits)
    // What runs further out runs by reference: it stays remembered until it ends.
    defer { if depth > 0 { remember(outer, outerBits) } }
    return try run(.passUnretained(call), frame)
  }

  private func remember(_ call: Node?, _ bits: UInt64) {
    lastCall = call
    lastReference = call.map { .passUnretained($0) }
    lastBits = bits
  }

  /// Runs a call that is kept, though its function may be replaced in its variable meanwhile.
  @inline(__always)
  private func run(_ call: Unmanaged<Node>, _ frame: Frame) throws -> Cell {
    depth &+= 1
    defer { depth &-= 1 }
    do { return try call.eval(frame) } catch { throw placed(error) }
  }

  func boundCall(_ function: Function) throws -> Node {
    if let script = function as? ScriptFunction {
      return ScriptCallNode(
        script, try ArgumentBinding.bindScript(arguments, to: script.parameters, name: script.name), span: span)
    }
    let function: Function = function.form(for: arguments.map(\.keyword))
    return CallNode(
      function, try ArgumentBinding.bind(arguments, to: function.parameters, name: function.name), names: nil,
      span: span)
  }

  private func callValue(_ value: borrowing Cell, _ frame: Frame) throws -> Cell {
    let list = ArgumentList(capacity: arguments.count)
    for argument in arguments { list.push(try argument.node?.eval(frame) ?? .missing) }
    return try FunctionCall.applyValue(value, list.base, count: list.count, session: frame.session)
  }
}

/// `f{a,,c}`.
final class PartialNode: Node {
  let function: Node
  let arguments: [ArgumentNode]

  init(_ function: Node, _ arguments: [ArgumentNode], span: SourceSpan) {
    self.function = function
    self.arguments = arguments
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try function.eval(frame)
    guard let function = frame.session.function(meantBy: value) else {
      throw ScriptError(
        .type, "only a function can be applied partially, got \(ValueDescription.short(value))", at: span)
    }
    do {
      let bound = try ArgumentBinding.bind(arguments, to: function.parameters, name: function.name)
      let list = ArgumentList(capacity: bound.count)
      for node in bound { list.push(try node?.eval(frame) ?? .missing) }
      return .function(try PartialFunction(function, list.base, count: list.count))
    } catch { throw placed(error) }
  }
}

/// `f:E` and its kin: a function made of another.
final class TemplateNode: Node {
  let function: Node
  let template: FunctionTemplate

  init(_ function: Node, _ template: FunctionTemplate, span: SourceSpan) {
    self.function = function
    self.template = template
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try function.eval(frame)
    guard let function = frame.session.function(meantBy: value) else {
      throw ScriptError(
        .type, "`:\(template.kind.rawValue)` needs a function before it, got \(ValueDescription.short(value))", at: span
      )
    }
    do { return .function(try TemplateFunction.make(function, template, frame.session)) } catch { throw placed(error) }
  }
}

/// A lambda or anonymous function: makes a closure that captures the present values of the surrounding
/// variables. A table is the same object in the closure. A dictionary is a copy: it may get
/// the function as a value, and would then never be freed.
final class ClosureNode: Node {
  let code: FunctionCode
  let parameters: FunctionParameters
  let name: String
  let captured: [Node]

  init(_ code: FunctionCode, name: String, parameters: FunctionParameters, captured: [Node], span: SourceSpan) {
    self.code = code
    self.name = name
    self.parameters = parameters
    self.captured = captured
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    guard !captured.isEmpty else { return .function(ScriptFunction(name: name, parameters: parameters, code: code)) }
    let values = AnyVector(capacity: captured.count)
    for node in captured {
      values.push(try node.eval(frame).copiedAsMember())
    }
    return .function(ScriptFunction(name: name, parameters: parameters, code: code, captures: values))
  }
}
