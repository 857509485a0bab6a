import WeirSyntax
import WeirTables

extension StepCompiler {
  /// Emits the code of an expression without side effects, and gives the register of its value.
  mutating func value(_ node: Node) throws(Unsupported) -> TypedRegister {
    try spendFuel()
    if let cell = (node as? ElementNode)?.tableCell ?? (node as? IndexNode)?.tableCell
      ?? (node as? MemberNode)?.tableCell,
      let value = try load(cell)
    {
      return value
    }
    switch node {
    case let node as LocalNode: return try read(Place(kind: .local(node.slot), name: node.name))
    case let node as GlobalNode: return try read(Place(kind: .global(node.slot), name: node.name))
    case let node as FieldNode: return try read(Place(kind: .field(node.place), name: node.name))
    case let node as MemberNode: return try member(node.name, of: try value(node.target))
    case let node as MethodCallNode: return try inline(node)
    case let node as ConstantNode where !node.value.isMissing: return constant(node.value.raw)
    case let node as BinaryNode: return try apply(node.operation, try value(node.left.node), try value(node.right.node))
    case let node as KernelOperatorNode: return try apply(node.operation, try value(node.left), try value(node.right))
    case let node as BetweenNode:
      let operand: TypedRegister = try value(node.operand)
      let isAbove: TypedRegister = try apply(node.low.operation, operand, try value(node.low.right))
      return try apply(.and, isAbove, try apply(node.high.operation, operand, try value(node.high.right)))
    case let node as NegateNode: return try negate(try value(node.operand.node))
    case is LogicalNode, is NotNode: return try choose(if: node) { $0.constant(.bool($1)) }
    case let node as ConditionalNode:
      return try choose(if: node.condition) { compiler, truth throws(Unsupported) in
        try compiler.value(truth ? node.then : node.otherwise)
      }
    case let node as ElementNode:
      if let number = try singleDraw(node) { return number }
      return try load(try element(of: try value(node.target.node), at: try value(node.index.node)))
    case let node as IndexNode: return try load(try element(of: try value(node.target), at: node.indices))
    case let node as UnaryCallNode:
      let argument = try value(node.parts.arguments[0])
      let sample = Cell(owning: node.scalar(argument.sample))
      if sample.isMissing { return try call(node.parts.function, onScalars: [argument]) }
      // A temporary owns no object.
      guard !sample.isHeap else { throw Unsupported() }
      return try call(node, on: argument, giving: sample.raw.tag)
    case let node as CallNode: return try call(node)
    case let node as ScriptCallNode: return try inline(node)
    case let node as DynamicCallNode: return try inline(node)
    default: throw Unsupported()
    }
  }

  mutating func spendFuel() throws(Unsupported) {
    fuel -= 1
    guard fuel > 0, !NestingLimit.isNearStackEnd else { throw Unsupported() }
  }

  /// Emits an instruction whose result is a new temporary.
  mutating func produce(
    _ opcode: TypedInstruction.Opcode, _ tag: UInt64, _ left: TypedRegister, _ right: TypedRegister? = nil,
    operation: BinaryOperation = .add, subject: Node? = nil
  ) throws(Unsupported) -> TypedRegister {
    let result = try temporary(tag)
    emit(opcode, result: result, left, right, operation: operation, tag: tag, subject: subject, failure: Self.retry)
    return result
  }

  // MARK: Elements

  /// An element of a vector, or a value in a dictionary.
  struct Element {
    let container: TypedRegister
    let index: TypedRegister
    let tag: UInt64
    /// For a container of the type ANY, the member from which `tag` is guessed.
    var member: RawCell?

    /// The instructions that read and write it. The usual types of vectors have their own.
    var opcodes: (load: TypedInstruction.Opcode, store: TypedInstruction.Opcode) {
      let isVector = RawCell(tag: container.tag, bits: 0).kindByte == HeapKind.vector.byte
      return switch isVector ? ElementType(rawValue: .init(truncatingIfNeeded: tag))?.storage : nil {
      case .int64, .double: (.load64, .store64)
      case .int32: (.load32, .store32)
      case .int8: (.load8, .store8)
      case .float: (.loadFloat, .storeElement)
      default: (.element, .storeElement)
      }
    }
  }

  mutating func element(of container: TypedRegister, at index: TypedRegister) throws(Unsupported) -> Element {
    let type: ElementType
    switch HeapKind(byte: container.sample.kindByte) {
    case .vector where index.sample.isInteger:
      let vector: Vector = container.sample.unsafeObject(as: Vector.self)
      if vector.storage == .any { return try member(of: container, at: index) }
      type = vector.rowType
      if type == .symbol || type == .string || type == .decimal32 || type == .decimal64 {
        guesses.append(vector.scalarTag)
        return Element(container: container, index: index, tag: vector.scalarTag)
      }
    case .dictionary where index.sample.isPlain || index.sample.kindByte == HeapKind.string.byte:
      let dictionary = container.sample.unsafeObject(as: DictionaryObject.self)
      guard !dictionary.isShared else { throw Unsupported() }
      type = dictionary.valueType
      if type == .any { return try member(of: container, at: index) }
      if type == .symbol || type == .string {
        return Element(container: container, index: index, tag: UInt64(type.rawValue))
      }
    default: throw Unsupported()
    }
    return Element(container: container, index: index, tag: try guess(type))
  }

  /// An element of a matrix, as one of the vector of its values.
  mutating func element(of matrix: TypedRegister, at indices: [Node?]) throws(Unsupported) -> Element {
    guard matrix.sample.kindByte == HeapKind.matrix.byte, indices.count == 2, let row = indices[0],
      let column = indices[1]
    else { throw Unsupported() }
    let (first, second) = (try value(row), try value(column))
    guard first.sample.isInteger, second.sample.isInteger else { throw Unsupported() }
    let tag = try guess(matrix.sample.unsafeObject(as: MatrixObject.self).values.rowType)
    let (values, position) = (try temporary(UInt64(HeapKind.vector.byte)), try temporary(Cell.longTag))
    emit(.locate, result: matrix, first, second, failure: Self.retry)
    code.drafts[code.drafts.count - 1].instruction.subject = UnsafeMutableRawPointer(values.words)
    return Element(container: values, index: position, tag: tag)
  }

  /// The tag of the elements of a container that has `type` at present.
  private mutating func guess(_ type: ElementType) throws(Unsupported) -> UInt64 {
    let tag = UInt64(type.rawValue)
    guard RawCell(tag: tag, bits: 0).isCounted || type.isFloating || type == .dateHour else { throw Unsupported() }
    guesses.append(tag)
    return tag
  }

  mutating func load(_ element: Element) throws(Unsupported) -> TypedRegister {
    if let sample = element.member { return try borrow(.member, like: sample, element.container, element.index) }
    guard ElementType(rawValue: UInt8(truncatingIfNeeded: element.tag))?.isLiteral == true else {
      return try produce(element.opcodes.load, element.tag, element.container, element.index)
    }
    if let text = earlierLoad(.loadText, element.container, element.index)?.result { return text }
    let text: TypedRegister = program.makeText()
    emit(.loadText, result: text, element.container, element.index, failure: Self.retry)
    loads.append(code.drafts[code.drafts.count - 1])
    return text
  }

  /// Nil unless the variable holds a table.
  private mutating func load(_ cell: TableCell) throws(Unsupported) -> TypedRegister? {
    let variable = cell.table.node
    let kind =
      (variable as? LocalNode).map { Place.Kind.local($0.slot) } ?? (variable as? GlobalNode).map { .global($0.slot) }
    guard let kind else { return nil }
    let table: TypedRegister
    do { table = try read(Place(kind: kind, name: ""), isTable: true) } catch { return nil }
    let (first, second) = (try value(cell.first), try value(cell.second))
    guard let isRowFirst = cell.isRowFirst(first.sample, second.sample) else { throw Unsupported() }
    let (row, column) = isRowFirst ? (first, second) : (second, first)
    guard column.kind == .constant || column.kind == .variable,
      let sample = table.sample.unsafeObject(as: Table.self).cell(row: 0, column: column.words.pointee)
    else { throw Unsupported() }
    // The instruction has no field for a third operand that follows a moved variable.
    let name = column.kind == .constant ? column : try produce(.move, column.tag, column)
    let result: TypedRegister
    if sample.elementType == .string {
      result = program.makeText()
      guesses.append(result.tag)
      emit(.tableText, result: result, table, row, tag: result.tag, failure: Self.retry)
    } else {
      result = try produce(.tableCell, try guess(sample.elementType), table, row)
    }
    code.drafts[code.drafts.count - 1].instruction.subject = UnsafeMutableRawPointer(name.words)
    return result
  }

  // MARK: Operators

  /// An operator as a function or in `op=`, which has a typed form only where it has a fast path for scalars.
  mutating func call(
    _ operation: BinaryOperation, _ left: TypedRegister, _ right: TypedRegister
  ) throws(Unsupported) -> TypedRegister {
    let tag: UInt64 = operation.apply(scalars: left.sample, right.sample).tag
    guard tag != noFastPath else { throw Unsupported() }
    return try apply(operation, left, right)
  }

  private mutating func apply(
    _ operation: BinaryOperation, _ left: TypedRegister, _ right: TypedRegister
  ) throws(Unsupported) -> TypedRegister {
    if operation == .add || operation == .subtract || operation == .multiply || operation == .divide,
      let (first, second) = try widenedFloats(left, right)
    {
      let result: TypedRegister = try apply(operation, first, second)
      return max(left.tag, right.tag) == Cell.doubleTag ? result : try produce(.roundToFloat, Cell.floatTag, result)
    }
    if left.tag == Cell.doubleTag, right.tag == Cell.doubleTag {
      switch operation {
      case .minimum, .minimumOrNull: return try produce(.minimumDoubles, left.tag, left, right)
      case .maximum, .maximumOrNull: return try produce(.maximumDoubles, left.tag, left, right)
      default: break
      }
    }
    if let result = try compare(operation, left, right) { return result }
    let opcodes: [TypedInstruction.Opcode] =
      switch operation {
      case .add: [.addInts, .addLongs, .addDoubles]
      case .subtract: [.subtractInts, .subtractLongs, .subtractDoubles]
      case .multiply: [.multiplyInts, .multiplyLongs, .multiplyDoubles]
      case .divide: [.divideInts, .divideLongs, .divideDoubles]
      case .ratio: [.ratioInts, .ratioLongs, .ratioDoubles]
      case .modulo: [.moduloInts, .moduloLongs, .moduloDoubles]
      default: []
      }
    guard !opcodes.isEmpty, let (first, second) = try promoted(left, right) else {
      let tag = operation.apply(scalars: left.sample, right.sample).tag
      return try produce(.operation, tag, left, right, operation: operation)
    }
    if operation == .divide || operation == .modulo, second.kind == .constant, second.sample.isInteger,
      case let divisor = second.words.pointee.integer, divisor > 0
    {
      let result = try produce(operation == .divide ? .divideByConstant : .moduloByConstant, first.tag, first, second)
      code.drafts[code.drafts.count - 1].instruction.subject = .init(bitPattern: UInt.max / UInt(divisor))
      return result
    }
    let opcode = opcodes[first.tag == Cell.intTag ? 0 : first.tag == Cell.longTag ? 1 : 2]
    return try produce(opcode, operation == .ratio ? Cell.doubleTag : first.tag, first, second)
  }

  /// A comparison of numbers as a value, or `min` or `max` of integers; nil for other operations and operands.
  private mutating func compare(
    _ operation: BinaryOperation, _ left: TypedRegister, _ right: TypedRegister
  ) throws(Unsupported) -> TypedRegister? {
    switch operation {
    case .less, .lessOrEqual, .equal, .greater, .greaterOrEqual, .notEqual:
      let areAlike: Bool = left.tag == right.tag && left.sample.isCounted
      guard let (first, second) = areAlike ? (left, right) : try promoted(left, right) else { return nil }
      let opcode: TypedInstruction.Opcode = first.tag == Cell.doubleTag ? .compareDoubles : .compareIntegers
      return try produce(opcode, Cell.boolTag, first, second, operation: operation)
    case .minimum, .minimumOrNull, .maximum, .maximumOrNull:
      guard let (first, second) = try promoted(left, right) else { return nil }
      guard first.sample.isInteger else { return try apply(operation, first, second) }
      return try produce(operation.base == .minimum ? .minimumIntegers : .maximumIntegers, first.tag, first, second)
    default: return nil
    }
  }

  /// Both operands in their wider type, as `ScalarDispatch` takes them; nil unless they are INT, LONG or DOUBLE.
  private mutating func promoted(
    _ left: TypedRegister, _ right: TypedRegister
  ) throws(Unsupported) -> (TypedRegister, TypedRegister)? {
    guard [left, right].allSatisfy({ $0.sample.isInteger || $0.tag == Cell.doubleTag }) else { return nil }
    let tag = max(left.tag, right.tag)
    return (try converted(left, to: tag), try converted(right, to: tag))
  }

  /// A FLOAT and a FLOAT, DOUBLE or INT, as operands of the instructions for doubles, which read no tags. Nil for other
  /// types.
  private mutating func widenedFloats(
    _ left: TypedRegister, _ right: TypedRegister
  ) throws(Unsupported) -> (TypedRegister, TypedRegister)? {
    guard left.tag == Cell.floatTag || right.tag == Cell.floatTag,
      [left, right].allSatisfy({ $0.sample.isFloating || $0.tag == Cell.intTag })
    else { return nil }
    return (try widenedFloat(left), try widenedFloat(right))
  }

  private mutating func widenedFloat(_ operand: TypedRegister) throws(Unsupported) -> TypedRegister {
    var number: TypedRegister = operand
    if number.tag == Cell.intTag {
      number = try converted(number, to: Cell.doubleTag)
      number =
        number.kind == .constant
        ? constant(.float(rounding: number.words.pointee.double)) : try produce(.roundToFloat, Cell.floatTag, number)
    }
    return TypedRegister(words: number.words, tag: Cell.doubleTag, kind: number.kind)
  }

  mutating func converted(_ number: TypedRegister, to tag: UInt64) throws(Unsupported) -> TypedRegister {
    guard number.tag != tag else { return number }
    if number.kind == .constant {
      let value = number.words.pointee
      return constant(tag == Cell.longTag ? .long(value.widened) : .double(value.floated))
    }
    return try produce(
      tag == Cell.longTag ? .intToLong : number.tag == Cell.intTag ? .intToDouble : .longToDouble, tag, number)
  }

  private mutating func negate(_ number: TypedRegister) throws(Unsupported) -> TypedRegister {
    guard NegateOperation.apply(number.sample).tag != noFastPath else { throw Unsupported() }
    if number.kind == .constant {
      return constant(NegateOperation.apply(number.words.pointee))
    }
    return try apply(.subtract, constant(.int(0)), number)
  }

  // MARK: Conditions

  /// Emits code that goes to `label` when the truth of `condition` is `truth`, and else goes on.
  /// - Parameter isStrict: whether the value is used, so that only `true` and `false` will do. Otherwise null is false,
  ///   and an integer is true unless it is 0.
  mutating func branch(
    to label: Int, if condition: Node, is truth: Bool, isStrict: Bool = false
  ) throws(Unsupported) {
    try spendFuel()
    switch condition {
    case let node as ComparisonNode:
      try branch(to: label, if: node.operation, try value(node.left.node), try value(node.right.node), is: truth)
    case let node as NotNode: try branch(to: label, if: node.operand, is: !truth, isStrict: true)
    case let node as LogicalNode:
      let decided = node.isAnd == truth ? makeLabel() : label
      try branch(to: decided, if: node.left, is: !node.isAnd, isStrict: true)
      try branch(to: label, if: node.right, is: truth, isStrict: isStrict)
      if decided != label { bind(decided) }
    default: try branch(to: label, if: try value(condition), is: truth, isStrict: isStrict)
    }
  }

  private mutating func branch(
    to label: Int, if value: TypedRegister, is truth: Bool, isStrict: Bool
  ) throws(Unsupported) {
    if value.tag == Cell.boolTag {
      if isStrict { emit(.lessIntegers, value, constant(.long(0)), flag: true, target: Self.retry) }
      return emit(.equalIntegers, value, constant(.bool(true)), flag: truth, target: label)
    }
    guard !isStrict, value.sample.isInteger else { throw Unsupported() }
    let null: RawCell = value.tag == Cell.intTag ? .int(.min) : .long(.min)
    emit(.equalIntegers, value, constant(null), flag: true, target: Self.retry)
    emit(.equalIntegers, value, constant(.long(0)), flag: !truth, target: label)
  }

  private mutating func branch(
    to label: Int, if operation: BinaryOperation, _ left: TypedRegister, _ right: TypedRegister, is truth: Bool
  ) throws(Unsupported) {
    if operation == .equal || operation == .notEqual, let (first, second) = texts(left, right) {
      return emit(.equalTexts, first, second, flag: truth == (operation == .equal), target: label)
    }
    var operands: (TypedRegister, TypedRegister)? = left.tag == right.tag && left.sample.isCounted ? (left, right) : nil
    if operands == nil { operands = try promoted(left, right) }
    if operands == nil { operands = try widenedFloats(left, right) }
    guard let (first, second) = operands else {
      return try branch(to: label, if: try apply(operation, left, right), is: truth, isStrict: false)
    }
    let isDouble = first.tag == Cell.doubleTag
    let opcode: TypedInstruction.Opcode =
      switch operation {
      case .less, .greater: isDouble ? .lessDoubles : .lessIntegers
      case .lessOrEqual, .greaterOrEqual: isDouble ? .lessOrEqualDoubles : .lessOrEqualIntegers
      default: isDouble ? .equalDoubles : .equalIntegers
      }
    let isMirrored = operation == .greater || operation == .greaterOrEqual
    emit(
      opcode, isMirrored ? second : first, isMirrored ? first : second, flag: truth != (operation == .notEqual),
      target: label)
  }

  /// The operands of a comparison of two strings, or of a string and a CHAR constant such as `'B'`; nil for others.
  private func texts(_ left: TypedRegister, _ right: TypedRegister) -> (TypedRegister, TypedRegister)? {
    guard left.sample.kindByte == HeapKind.string.byte else { return nil }
    guard left.tag != right.tag else { return (left, right) }
    guard right.kind == .constant, right.tag == UInt64(ElementType.char.rawValue),
      case let byte = right.words.pointee.integer, (32..<127).contains(byte)
    else { return nil }
    return (left, program.makeText(String(Unicode.Scalar(UInt8(byte)))))
  }

  /// The value that `side` gives for the truth of a condition.
  mutating func choose(
    if condition: Node, _ side: (inout StepCompiler, Bool) throws(Unsupported) -> TypedRegister
  ) throws(Unsupported) -> TypedRegister {
    var merge = Merge(end: makeLabel())
    let skip = makeLabel()
    try branch(to: skip, if: condition, is: false, isStrict: true)
    try give(try side(&self, true), to: &merge)
    bind(skip)
    try give(try side(&self, false), to: &merge)
    return try finish(merge)
  }

  /// The point where branches meet, each with a value.
  struct Merge {
    let end: Int
    var result: TypedRegister?
    /// Whether each branch returns its value from a `TypedFunction`.
    var endsFunction = false
    /// Whether the branches are those of a method whose value is not used. They may assign attributes.
    var isStatement: Bool = false
  }

  /// Ends a branch. The first one decides the type; a branch with another type leaves the step to the nodes.
  mutating func give(_ value: TypedRegister, to merge: inout Merge) throws(Unsupported) {
    guard !merge.isStatement else { return endStatement(merge) }
    guard value.sample.isPlain else { throw Unsupported() }
    guard !merge.endsFunction else { return emit(.finish, value) }
    let result = if let result = merge.result { result } else { try temporary(value.tag, .merged) }
    merge.result = result
    guard result.tag == value.tag else { return emit(.jump, target: Self.retry) }
    emit(.move, result: result, value, tag: value.tag)
    emit(.jump, target: merge.end)
  }

  mutating func finish(_ merge: Merge) throws(Unsupported) -> TypedRegister {
    guard let result = merge.result else { throw Unsupported() }
    if code.drafts.last?.target == merge.end { code.drafts.removeLast() }
    bind(merge.end)
    return result
  }
}
