import WeirSyntax
import WeirTables

/// Compiles one version of a step, just before it runs.
///
/// Unknown tags are guessed from the present values, and checked by the code. A step changes nothing before its last
/// instruction, so after a failed check it runs again from its beginning: with new guesses, or by its nodes.
struct StepCompiler {
  /// The step has no typed form for the present values.
  struct Unsupported: Error {}

  /// After this many versions have failed in a row, the nodes run the step.
  private static let attemptCountMax = 3
  /// The label of the code that runs the step again.
  static let retry = 0

  let program: TypedProgram
  let state: UnsafeMutablePointer<ExecutionState>
  private let request: StepRequest
  private var known: KnownTags
  var code = StepCode(labels: [.draft(0)])
  var guesses: [UInt64] = []
  private(set) var temporaryCount = 0
  /// The calls so far that draw a random number.
  var drawCount: Int = 0
  /// The nodes that may still be visited: functions in line may be recursive.
  var fuel = 400
  /// The variables of the function that is compiled in line, by their slots; nil outside of one.
  var locals: [Int: TypedRegister]?
  /// The assignments of attributes on the way to this point of a method in line. They take effect at its end.
  var attributeStores: [AttributeStore] = []
  /// The loads that all paths to this point have made.
  var loads: [StepCode.Draft] = []
  /// Nil for a step of a loop.
  var function: CompiledFunction?

  init(_ request: StepRequest, in program: TypedProgram, state: UnsafeMutablePointer<ExecutionState>) {
    self.state = state
    self.request = request
    self.program = program
    known = request.known
  }

  var session: SessionContext { state.pointee.session.takeUnretainedValue() }

  mutating func compile() -> StepCode {
    let step = program.graph.steps[request.step]
    // The only error says that the nodes have to run the step.
    if request.failedGuesses.count < Self.attemptCountMax, (try? compileTyped(step)) != nil,
      !request.failedGuesses.contains(guesses)
    {
      var again = request
      again.failedGuesses.append(guesses)
      again.followsDraws = drawCount > 0
      if again.followsDraws { keepRandomNumbers(.saveRandom) }
      code.labels[Self.retry] = .step(again)
      if case .statement = step { state.pointee.typedStatementCount += 1 }
    } else {
      (code, known) = (StepCode(), [:])
      compileGeneral(step)
    }
    if request.followsDraws { keepRandomNumbers(.restoreRandom) }
    return code
  }

  // MARK: Steps

  /// The form that calls nodes, after which no tag is known.
  private mutating func compileGeneral(_ step: LoopGraph.Step) {
    switch step {
    case .statement(let action, let next, let exits):
      emit(.runStatement, subject: action, target: label(exits.broken), failure: label(exits.continued))
      goOn(at: next)
    case .branch(let condition, let then, let otherwise):
      emit(.runCondition, subject: condition, target: label(otherwise))
      goOn(at: then)
    case .begin(let loop, let cursor, let next):
      emit(.runBegin, tag: UInt64(cursor), subject: loop)
      goOn(at: next)
    case .advance(let place, let cursor, let body, let exit):
      emit(.runNext, result: slot(of: place).map { variable($0, tag: noFastPath) }, target: label(body), cursor: cursor)
      goOn(at: exit)
    case .turn(let body): emit(.runTurn, target: label(body))
    case .end(let cursor, let next):
      emit(.endCursor, cursor: cursor)
      goOn(at: next)
    case .finish: break
    }
  }

  private mutating func compileTyped(_ step: LoopGraph.Step) throws(Unsupported) {
    switch step {
    case .statement(let action, let next, _):
      try compile(action)
      goOn(at: next)
    case .branch(let condition, let then, let otherwise):
      let skip = makeLabel()
      try branch(to: skip, if: condition, is: false)
      code.labels[skip] = .step(StepRequest(step: otherwise, known: known))
      goOn(at: then)
    case .begin(let loop, let cursor, let next):
      guard let range = loop.range else { throw Unsupported() }
      let (first, last) = (try value(range.first), try value(range.last))
      guard first.sample.isInteger, last.sample.isInteger else { throw Unsupported() }
      emit(.beginRange, first, last, flag: range.isInclusive, failure: Self.retry, cursor: cursor)
      goOn(at: next)
    case .advance(let place, let cursor, let body, let exit):
      goOn(at: exit)
      try advance(place, cursor: cursor, body: body)
    case .turn(let body): emit(.turn, stateRegister, target: label(body), failure: Self.retry)
    case .end, .finish: compileGeneral(step)
    }
  }

  private mutating func advance(_ place: Place, cursor: Int, body: Int) throws(Unsupported) {
    let values = program.cursors[cursor]
    let isRange = values.tag != noFastPath
    guard let slot = slot(of: place) else { throw Unsupported() }
    let numberTag: UInt64? = isRange ? values.tag : values.vector.scalar(at: 0)?.tag
    guard let tag = numberTag ?? Self.memberTag(of: values) else { throw Unsupported() }
    let opcode: TypedInstruction.Opcode = isRange ? .nextNumber : numberTag != nil ? .nextElement : .nextMember
    guesses += [tag, UInt64(opcode.rawValue)]
    let keepsTag: Bool = known.updateValue(tag, forKey: slot) == tag
    defer { code.drafts[code.drafts.count - 1].keepsTag = keepsTag }
    emit(
      opcode, result: variable(slot, tag: tag), stateRegister, tag: tag, target: label(body), failure: Self.retry,
      cursor: cursor)
  }

  private mutating func compile(_ action: Action) throws(Unsupported) {
    switch action {
    case let action as AssignAction: try assign(try value(action.value.node), to: action.place)
    case let action as UpdateAction:
      let operand = try value(action.value.node)
      try assign(try call(action.operation, try read(action.place), operand), to: action.place)
    case let action as VariableElementAction: try compile(action)
    case let action as ExpressionAction:
      if let call = action.node as? MethodCallNode { return try inline(statement: call) }
      if try appendRow(action.node) { known = [:] } else { try append(action.node) }
    case let block as ProbeBlock where block.members.count == 1: try compile(block.members[0].action)
    case let action as ElementAssignAction:
      let new: TypedRegister = try value(action.value)
      try store(new, action.operation, in: try element(at: action.target))
    default: throw Unsupported()
    }
  }

  /// The element of a matrix in a variable, or of a member, that an assignment changes in place.
  private mutating func element(at target: AssignmentTarget) throws(Unsupported) -> Element {
    switch target {
    case .element(let container as PartNode, let indices, _) where indices.count == 1:
      guard let index = indices[0] else { throw Unsupported() }
      return try element(of: try value(container), at: try value(index))
    case .element(let container, let indices, nil):
      let matrix: TypedRegister = try value(container)
      guard matrix.kind == .variable else { throw Unsupported() }
      return try element(of: matrix, at: indices)
    case .member(let container, let name, _)
    where container is PartNode || container is LocalNode || container is GlobalNode:
      return try entry(of: try value(container), named: name)
    default: throw Unsupported()
    }
  }

  private mutating func compile(_ action: VariableElementAction) throws(Unsupported) {
    let (new, index) = (try value(action.value.node), try value(action.index.node))
    let container = try read(action.variable)
    let element = try element(of: container, at: index)
    guard container.sample.kindByte == HeapKind.dictionary.byte else {
      return try store(new, action.operation, in: element)
    }
    guard new.sample.isPlain else { throw Unsupported() }
    let end: Int = makeLabel()
    emit(.storeEntry, result: container, new, index, subject: action, target: end)
    emit(.assignElement, new, index, subject: action)
    bind(end)
  }

  private mutating func store(
    _ value: TypedRegister, _ operation: BinaryOperation?, in element: Element
  ) throws(Unsupported) {
    guard element.member == nil else { throw Unsupported() }
    var new = value
    if let operation { new = try call(operation, try load(element), value) }
    if new.sample.isInteger, element.tag == Cell.doubleTag { new = try converted(new, to: element.tag) }
    guard new.sample.isPlain else { throw Unsupported() }
    new = try stored(new, as: element.tag)
    emit(element.opcodes.store, result: element.container, new, element.index, tag: element.tag, failure: Self.retry)
  }

  /// The statement `v.append!(x)`, for a vector in a variable and a scalar.
  private mutating func append(_ node: Node) throws(Unsupported) {
    guard let (function, arguments) = (node as? CallNode)?.parts, function === session.catalog.function("append!"),
      arguments.count == 2,
      (arguments[0] as? LocalNode)?.isConstant == false || (arguments[0] as? GlobalNode)?.isConstant == false
        || arguments[0] is FieldNode
    else { throw Unsupported() }
    var new: TypedRegister = try value(arguments[1])
    let container: TypedRegister = try value(arguments[0])
    guard container.sample.kindByte == HeapKind.vector.byte else { throw Unsupported() }
    let vector: Vector = container.sample.unsafeObject(as: Vector.self)
    if new.sample.kindByte == HeapKind.string.byte {
      guard vector.storage == .symbol || vector.storage == .string else { throw Unsupported() }
    } else {
      guard vector.storage.isFixedWidth, new.sample.isPlain else { throw Unsupported() }
      new = try stored(new, as: vector.scalarTag)
    }
    guesses.append(vector.scalarTag)
    emit(.append, result: container, new, failure: Self.retry)
  }

  /// Converts a scalar for a vector whose elements have `tag`.
  mutating func stored(_ value: TypedRegister, as tag: UInt64) throws(Unsupported) -> TypedRegister {
    guard value.tag != tag else { return value }
    let type: ElementType? = ElementType(rawValue: UInt8(truncatingIfNeeded: tag))
    switch (value.tag, tag) {
    case (Cell.intTag, Cell.longTag), (Cell.intTag, Cell.doubleTag): return try converted(value, to: tag)
    case (Cell.floatTag, Cell.doubleTag): return try produce(.floatToDouble, tag, value)
    case (Cell.doubleTag, Cell.floatTag): return try produce(.narrow, tag, value)
    default:
      guard value.sample.isInteger, type?.isNumeric == true, type != .bool else { throw Unsupported() }
      return try produce(.narrow, tag, value)
    }
  }

  // MARK: Variables

  private func slot(of place: Place) -> Int? {
    switch place.kind {
    case .local(let slot): program.isTopLevel ? nil : slot
    case .global(let slot): program.isTopLevel ? slot : nil
    case .field: nil
    }
  }

  private func variable(_ slot: Int, tag: UInt64) -> TypedRegister {
    let words = UnsafeMutableRawPointer(program.variables + slot).assumingMemoryBound(to: RawCell.self)
    return TypedRegister(words: words, tag: tag, kind: .variable)
  }

  /// - Parameter isTable: whether the variable has to hold a table. Otherwise it must not.
  mutating func read(_ place: Place, isTable: Bool = false) throws(Unsupported) -> TypedRegister {
    if case .field(let field) = place.kind, !isTable {
      return try attribute(field.index, of: try instance(of: field))
    }
    if let locals {
      guard case .local(let slot) = place.kind, let register = locals[slot], !isTable else { throw Unsupported() }
      return register
    }
    guard let slot = slot(of: place) else { throw Unsupported() }
    let present = program.variables[slot].raw
    // Reading a table may bring it up to date.
    guard !present.isMissing, (present.kindByte == HeapKind.table.byte) == isTable else { throw Unsupported() }
    if let tag = known[slot] { return variable(slot, tag: tag) }
    let register = variable(slot, tag: present.tag)
    let check = TypedInstruction(.checkTag, tag: present.tag)
    code.checks.append(StepCode.Draft(instruction: check, left: register, failure: Self.retry))
    guesses.append(present.tag)
    known[slot] = present.tag
    return register
  }

  private mutating func assign(_ value: TypedRegister, to place: Place) throws(Unsupported) {
    if case .field(let field) = place.kind { return emit([try attributeStore(of: value, in: field)]) }
    let isLast: Bool = code.drafts.last?.result?.words == value.words
    // The instruction that loads a string releases the old value itself.
    let loadsText: Bool = value.kind == .text && isLast
    guard value.sample.isPlain || value.sample.isAssignedByReference, let slot = slot(of: place) else {
      throw Unsupported()
    }
    let target = variable(slot, tag: value.tag)
    let holdsScalar = known[slot].map { RawCell(tag: $0, bits: 0).isPlain } ?? false
    if loadsText || holdsScalar && value.sample.isPlain && value.kind == .value && isLast {
      code.drafts[code.drafts.count - 1].result = target
    } else if !value.sample.isPlain {
      emit(.assignReference, result: target, value, tag: value.tag)
    } else {
      emit(holdsScalar ? .move : .assign, result: target, value, tag: value.tag)
    }
    code.drafts[code.drafts.count - 1].keepsTag = known.updateValue(value.tag, forKey: slot) == value.tag
  }

  // MARK: Code

  /// The address of the `ExecutionState`, as an operand.
  var stateRegister: TypedRegister {
    TypedRegister(words: UnsafeMutableRawPointer(state).assumingMemoryBound(to: RawCell.self), tag: 0, kind: .constant)
  }

  /// - Precondition: a cell that outlives the program holds the reference of `value`, if it has one.
  func constant(_ value: RawCell) -> TypedRegister {
    let words: TypedInstruction.Words = program.allocate(1)
    words.initialize(to: value)
    return TypedRegister(words: words, tag: value.tag, kind: .constant)
  }

  mutating func temporary(_ tag: UInt64, _ kind: TypedRegister.Kind = .value) throws(Unsupported) -> TypedRegister {
    guard temporaryCount < TypedProgram.temporaryCount, tag != noFastPath else { throw Unsupported() }
    temporaryCount += 1
    return TypedRegister(words: program.temporaries + temporaryCount - 1, tag: tag, kind: kind)
  }

  mutating func emit(
    _ opcode: TypedInstruction.Opcode, result: TypedRegister? = nil, _ left: TypedRegister? = nil,
    _ right: TypedRegister? = nil, flag: Bool = false, operation: BinaryOperation = .add, tag: UInt64 = 0,
    subject: AnyObject? = nil, target: Int? = nil, failure: Int? = nil, cursor: Int? = nil
  ) {
    var instruction = TypedInstruction(opcode, tag: tag)
    (instruction.flag, instruction.operation) = (flag, operation)
    if let subject { instruction.subject = Unmanaged.passUnretained(subject).toOpaque() }
    if let cursor { instruction.subject = UnsafeMutableRawPointer(program.cursors + cursor) }
    code.drafts.append(
      .init(instruction: instruction, result: result, left: left, right: right, target: target, failure: failure))
  }

  /// A label that `bind` gives its position.
  mutating func makeLabel() -> Int {
    code.labels.append(.draft(0))
    return code.labels.count - 1
  }

  mutating func bind(_ label: Int) {
    code.labels[label] = .draft(code.drafts.count)
    loads = []
  }

  private mutating func label(_ step: Int) -> Int {
    code.labels.append(.step(StepRequest(step: step, known: known)))
    return code.labels.count - 1
  }

  private mutating func goOn(at step: Int) { code.next = StepRequest(step: step, known: known) }
}
