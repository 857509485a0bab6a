import WeirTables

extension TypedInstruction.Opcode {
  /// The function that runs the instruction (threaded code); nil for one that `TypedProgram` runs itself.
  var handler: TypedInstruction.Handler? {
    switch self {
    case .addInts: return { run($0) { $0.ints(AddOperation.self) } }
    case .subtractInts: return { run($0) { $0.ints(SubtractOperation.self) } }
    case .multiplyInts: return { run($0) { $0.ints(MultiplyOperation.self) } }
    case .divideInts: return { run($0) { $0.ints(DivideOperation.self) } }
    case .ratioInts: return { run($0) { $0.ints(RatioOperation.self) } }
    case .moduloInts: return { run($0) { $0.ints(ModuloOperation.self) } }
    case .addLongs: return { run($0) { $0.longs(AddOperation.self) } }
    case .subtractLongs: return { run($0) { $0.longs(SubtractOperation.self) } }
    case .multiplyLongs: return { run($0) { $0.longs(MultiplyOperation.self) } }
    case .divideLongs: return { run($0) { $0.longs(DivideOperation.self) } }
    case .ratioLongs: return { run($0) { $0.longs(RatioOperation.self) } }
    case .moduloLongs: return { run($0) { $0.longs(ModuloOperation.self) } }
    case .addDoubles: return { run($0) { $0.doubles(AddOperation.self) } }
    case .subtractDoubles: return { run($0) { $0.doubles(SubtractOperation.self) } }
    case .multiplyDoubles: return { run($0) { $0.doubles(MultiplyOperation.self) } }
    case .divideDoubles: return { run($0) { $0.doubles(DivideOperation.self) } }
    case .ratioDoubles: return { run($0) { $0.doubles(RatioOperation.self) } }
    case .moduloDoubles: return { run($0) { $0.doubles(ModuloOperation.self) } }
    case .lessIntegers: return { run($0) { $0.branch(LessOperation.compare($0.left.integer, $0.right.integer)) } }
    case .lessOrEqualIntegers:
      return { run($0) { $0.branch(LessOrEqualOperation.compare($0.left.integer, $0.right.integer)) } }
    case .equalIntegers: return { run($0) { $0.branch(EqualOperation.compare($0.left.integer, $0.right.integer)) } }
    case .lessDoubles: return { run($0) { $0.branch(LessOperation.compare($0.left.double, $0.right.double)) } }
    case .lessOrEqualDoubles:
      return { run($0) { $0.branch(LessOrEqualOperation.compare($0.left.double, $0.right.double)) } }
    case .equalDoubles: return { run($0) { $0.branch(EqualOperation.compare($0.left.double, $0.right.double)) } }
    case .negateDouble: return { run($0) { $0.give(NegateOperation.double($0.left.double)) } }
    case .intToLong: return { run($0) { $0.give(.long(RawCell(tag: Cell.intTag, bits: $0.left.bits).widened)) } }
    case .intToDouble: return { run($0) { $0.give(.double(RawCell(tag: Cell.intTag, bits: $0.left.bits).floated)) } }
    case .longToDouble: return { run($0) { $0.give(.double(RawCell.long($0.left.integer).floated)) } }
    case .move: return { run($0) { $0.give(RawCell(tag: $0.pointee.tag, bits: $0.left.bits)) } }
    case .assign: return { run($0) { $0.assign(RawCell(tag: $0.pointee.tag, bits: $0.left.bits)) } }
    case .jump: return { run($0) { $0.target } }
    case .checkTag: return { run($0) { $0.left.tag == $0.pointee.tag ? $0 + 1 : $0.failure } }
    case .checkCode: return { run($0) { $0.checkCode() } }
    case .capture: return { run($0) { $0.capture() } }
    case .operation: return { run($0) { $0.giveChecked($0.pointee.operation.apply(scalars: $0.left, $0.right)) } }
    case .element: return { run($0) { $0.giveChecked(ElementNode.scalar($0.left, $0.right)) } }
    case .function: return { run($0) { $0.function() } }
    case .storeElement: return { run($0) { $0.storeElement() } }
    case .locate: return { run($0) { $0.locate() } }
    case .beginRange: return { run($0) { $0.beginRange() } }
    case .nextNumber: return { run($0) { $0.next { $0.pointee.number } } }
    case .nextElement: return { run($0) { $0.next { $0.pointee.vector.scalar(at: $0.pointee.position) } } }
    case .turn: return { run($0) { $0.state.pointee.countQuietTurn() ? $0.target : $0.failure } }
    case .assignElement, .endCursor, .runStatement, .runCondition, .runBegin, .runNext, .runTurn, .stub, .finish:
      return nil
    }
  }
}

/// Runs an instruction, and by tail calls those that follow it in memory, up to a jump. Without optimisation these
/// would be plain calls, which fill the stack.
/// - Returns: the instruction that is to run next.
@inline(__always)
private func run(
  _ instruction: UnsafeMutableRawPointer, _ work: (TypedInstruction.Address) -> TypedInstruction.Address
) -> UnsafeMutableRawPointer {
  let at = instruction.assumingMemoryBound(to: TypedInstruction.self)
  let next = work(at)
  #if !DEBUG
    if next == at + 1 { return next.pointee.handler(next) }
  #endif
  return UnsafeMutableRawPointer(next)
}

// The work of single instructions. Each gives the instruction that is to run next.
extension UnsafeMutablePointer<TypedInstruction> {
  @inline(__always) var left: RawCell { pointee.left.unsafelyUnwrapped.pointee }
  @inline(__always) var right: RawCell { pointee.right.unsafelyUnwrapped.pointee }
  @inline(__always) var target: Self { pointee.target.unsafelyUnwrapped }
  @inline(__always) var failure: Self { pointee.failure.unsafelyUnwrapped }

  /// The state of the session, for an instruction that counts a turn.
  @inline(__always) fileprivate var state: UnsafeMutablePointer<ExecutionState> {
    UnsafeMutableRawPointer(pointee.left.unsafelyUnwrapped).assumingMemoryBound(to: ExecutionState.self)
  }

  @inline(__always) var cursor: UnsafeMutablePointer<LoopCursor> {
    pointee.subject.unsafelyUnwrapped.assumingMemoryBound(to: LoopCursor.self)
  }

  @inline(__always)
  func subject<Subject: AnyObject>(_: Subject.Type) -> Unmanaged<Subject> {
    .fromOpaque(pointee.subject.unsafelyUnwrapped)
  }

  /// - Precondition: the result cell holds no reference.
  @inline(__always)
  fileprivate func give(_ value: RawCell) -> Self {
    pointee.result.unsafelyUnwrapped.pointee = value
    return self + 1
  }

  @inline(__always)
  fileprivate func giveChecked(_ value: RawCell?) -> Self {
    guard let value, _fastPath(value.tag == pointee.tag) else { return failure }
    return give(value)
  }

  @inline(__always)
  @discardableResult
  func assign(_ value: RawCell) -> Self {
    let old = pointee.result.unsafelyUnwrapped
    if _slowPath(old.pointee.isHeap) { _ = Cell(owning: old.pointee) }
    return give(value)
  }

  @inline(__always)
  fileprivate func function() -> Self {
    giveChecked(subject(UnaryCallNode.self)._withUnsafeGuaranteedRef { $0.scalar(left) })
  }

  @inline(__always)
  fileprivate func ints<Operation: ScalarOperation>(_: Operation.Type) -> Self {
    give(Operation.ints(Int32(truncatingIfNeeded: left.bits), Int32(truncatingIfNeeded: right.bits)))
  }

  @inline(__always)
  fileprivate func longs<Operation: ScalarOperation>(_: Operation.Type) -> Self {
    give(Operation.longs(left.integer, right.integer))
  }

  @inline(__always)
  fileprivate func doubles<Operation: ScalarOperation>(_: Operation.Type) -> Self {
    give(Operation.doubles(left.double, right.double))
  }

  @inline(__always)
  fileprivate func branch(_ holds: Bool) -> Self { holds == pointee.flag ? target : self + 1 }

  @inline(__always)
  fileprivate func next(_ read: (UnsafeMutablePointer<LoopCursor>) -> RawCell?) -> Self {
    let cursor = cursor
    if cursor.pointee.remaining == 0 { return self + 1 }
    guard let value = read(cursor), _fastPath(value.tag == pointee.tag), state.pointee.countQuietTurn() else {
      return failure
    }
    cursor.pointee.advance()
    assign(value)
    return target
  }

  @inline(__always)
  fileprivate func beginRange() -> Self {
    guard let range = ForAction.integers(left, right, isInclusive: pointee.flag) else { return failure }
    // The cursor of a range never has members to release.
    cursor.initialize(to: range)
    return self + 1
  }

  @inline(__always)
  fileprivate func storeElement() -> Self {
    // An error leaves the vector unchanged, and the nodes report it.
    (try? Vector.store(left, in: pointee.result.unsafelyUnwrapped.pointee, at: right.integer)) == true
      ? self + 1 : failure
  }

  /// Loads the capture number `right` of the closure `left`. The closure keeps the reference.
  @inline(__always)
  fileprivate func capture() -> Self {
    let index = Int(right.integer)
    return giveChecked(left.withObject(as: ScriptFunction.self) { $0.captures?.withCell(index) { $0.raw } })
  }

  @inline(__always)
  fileprivate func checkCode() -> Self {
    let code = left.withObject(as: Function.self) { $0.scriptCode?.toOpaque() }
    return code == pointee.subject ? self + 1 : failure
  }

  @inline(__always)
  fileprivate func locate() -> Self {
    guard let element = pointee.result.unsafelyUnwrapped.pointee.locate(row: left, column: right) else {
      return failure
    }
    let output = pointee.subject.unsafelyUnwrapped.assumingMemoryBound(to: RawCell.self)
    (output[0], output[1]) = (element.values, .long(element.position))
    return self + 1
  }
}
