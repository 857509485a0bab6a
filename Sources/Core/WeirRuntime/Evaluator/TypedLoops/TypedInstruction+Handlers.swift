import WeirHost
import WeirTables

extension TypedInstruction.Opcode {
  /// The function that runs the instruction (threaded code); nil for one that `TypedProgram` runs itself.
  var handler: TypedInstruction.Handler? {
    switch self {
    case .addInts: return handleAddInts
    case .subtractInts: return handleSubtractInts
    case .multiplyInts: return handleMultiplyInts
    case .divideInts: return handleDivideInts
    case .ratioInts: return handleRatioInts
    case .moduloInts: return handleModuloInts
    case .addLongs: return handleAddLongs
    case .subtractLongs: return handleSubtractLongs
    case .multiplyLongs: return handleMultiplyLongs
    case .divideLongs: return handleDivideLongs
    case .ratioLongs: return handleRatioLongs
    case .moduloLongs: return handleModuloLongs
    case .addDoubles: return handleAddDoubles
    case .subtractDoubles: return handleSubtractDoubles
    case .multiplyDoubles: return handleMultiplyDoubles
    case .divideDoubles: return handleDivideDoubles
    case .ratioDoubles: return handleRatioDoubles
    case .moduloDoubles: return handleModuloDoubles
    case .divideByConstant: return handleDivideByConstant
    case .moduloByConstant: return handleModuloByConstant
    case .lessIntegers: return handleLessIntegers
    case .lessOrEqualIntegers: return handleLessOrEqualIntegers
    case .equalIntegers: return handleEqualIntegers
    case .lessDoubles: return handleLessDoubles
    case .lessOrEqualDoubles: return handleLessOrEqualDoubles
    case .equalDoubles: return handleEqualDoubles
    case .intToLong: return handleIntToLong
    case .intToDouble: return handleIntToDouble
    case .longToDouble: return handleLongToDouble
    case .floatToDouble: return handleFloatToDouble
    case .roundToFloat: return handleRoundToFloat
    case .narrow: return handleNarrow
    case .equalTexts: return handleEqualTexts
    case .scalarForm: return handleScalarForm
    case .saveRandom: return handleSaveRandom
    case .restoreRandom: return handleRestoreRandom
    case .append: return handleAppend
    case .loadText: return handleLoadText
    case .tableText: return handleTableText
    case .loadFloat: return handleLoadFloat
    case .move: return handleMove
    case .assign: return handleAssign
    case .jump: return handleJump
    case .checkTag: return handleCheckTag
    case .checkCode: return handleCheckCode
    case .capture: return handleCapture
    case .checkClass: return handleCheckClass
    case .member: return handleMember
    case .attribute: return handleAttribute
    case .storeAttribute: return handleStoreAttribute
    case .assignReference: return handleAssignReference
    case .nextMember: return handleNextMember
    case .operation: return handleOperation
    case .element: return handleElement
    case .function: return handleFunction
    case .storeElement: return handleStoreElement
    case .minimumDoubles: return handleMinimumDoubles
    case .maximumDoubles: return handleMaximumDoubles
    case .minimumIntegers: return handleMinimumIntegers
    case .maximumIntegers: return handleMaximumIntegers
    case .compareIntegers: return handleCompareIntegers
    case .compareDoubles: return handleCompareDoubles
    case .absoluteInteger: return handleAbsoluteInteger
    case .absoluteDouble: return handleAbsoluteDouble
    case .squareRoot: return handleSquareRoot
    case .size: return handleSize
    case .isNull: return handleIsNull
    case .storeEntry: return handleStoreEntry
    case .load8: return handleLoad8
    case .load32: return handleLoad32
    case .load64: return handleLoad64
    case .store8: return handleStore8
    case .store32: return handleStore32
    case .store64: return handleStore64
    case .tableCell: return handleTableCell
    case .recurse: return handleRecurse
    case .leave: return handleLeave
    case .locate: return handleLocate
    case .beginRange: return handleBeginRange
    case .nextNumber: return handleNextNumber
    case .nextElement: return handleNextElement
    case .turn: return handleTurn
    case .appendRow: return nil
    case .assignElement, .endCursor, .runStatement, .runCondition, .runBegin, .runNext, .runTurn, .stub, .finish:
      return nil
    }
  }
}

private typealias Raw = UnsafeMutableRawPointer

// The handlers are C functions, because a closure would be entered through a thunk: a second jump for each instruction.
@c private func handleAddInts(_ at: Raw) -> Raw { run(at) { $0.ints(AddOperation.self) } }
@c private func handleSubtractInts(_ at: Raw) -> Raw { run(at) { $0.ints(SubtractOperation.self) } }
@c private func handleMultiplyInts(_ at: Raw) -> Raw { run(at) { $0.ints(MultiplyOperation.self) } }
@c private func handleDivideInts(_ at: Raw) -> Raw { run(at) { $0.ints(DivideOperation.self) } }
@c private func handleRatioInts(_ at: Raw) -> Raw { run(at) { $0.ints(RatioOperation.self) } }
@c private func handleModuloInts(_ at: Raw) -> Raw { run(at) { $0.ints(ModuloOperation.self) } }
@c private func handleAddLongs(_ at: Raw) -> Raw { run(at) { $0.longs(AddOperation.self) } }
@c private func handleSubtractLongs(_ at: Raw) -> Raw { run(at) { $0.longs(SubtractOperation.self) } }
@c private func handleMultiplyLongs(_ at: Raw) -> Raw { run(at) { $0.longs(MultiplyOperation.self) } }
@c private func handleDivideLongs(_ at: Raw) -> Raw { run(at) { $0.longs(DivideOperation.self) } }
@c private func handleRatioLongs(_ at: Raw) -> Raw { run(at) { $0.longs(RatioOperation.self) } }
@c private func handleModuloLongs(_ at: Raw) -> Raw { run(at) { $0.longs(ModuloOperation.self) } }
@c private func handleAddDoubles(_ at: Raw) -> Raw { run(at) { $0.doubles(AddOperation.self) } }
@c private func handleSubtractDoubles(_ at: Raw) -> Raw { run(at) { $0.doubles(SubtractOperation.self) } }
@c private func handleMultiplyDoubles(_ at: Raw) -> Raw { run(at) { $0.doubles(MultiplyOperation.self) } }
@c private func handleDivideDoubles(_ at: Raw) -> Raw { run(at) { $0.doubles(DivideOperation.self) } }
@c private func handleRatioDoubles(_ at: Raw) -> Raw { run(at) { $0.doubles(RatioOperation.self) } }
@c private func handleModuloDoubles(_ at: Raw) -> Raw { run(at) { $0.doubles(ModuloOperation.self) } }
@c private func handleDivideByConstant(_ at: Raw) -> Raw {
  run(at) { $0.divideByConstant(DivideOperation.self) { quotient, _ in quotient } }
}
@c private func handleModuloByConstant(_ at: Raw) -> Raw {
  run(at) { $0.divideByConstant(ModuloOperation.self) { _, rest in rest } }
}
@c private func handleLessIntegers(_ at: Raw) -> Raw {
  run(at) { $0.branch(LessOperation.compare($0.left.integer, $0.right.integer)) }
}
@c private func handleLessOrEqualIntegers(_ at: Raw) -> Raw {
  run(at) { $0.branch(LessOrEqualOperation.compare($0.left.integer, $0.right.integer)) }
}
@c private func handleEqualIntegers(_ at: Raw) -> Raw {
  run(at) { $0.branch(EqualOperation.compare($0.left.integer, $0.right.integer)) }
}
@c private func handleLessDoubles(_ at: Raw) -> Raw {
  run(at) { $0.branch(LessOperation.compare($0.left.double.comparable, $0.right.double.comparable)) }
}
@c private func handleLessOrEqualDoubles(_ at: Raw) -> Raw {
  run(at) { $0.branch(LessOrEqualOperation.compare($0.left.double.comparable, $0.right.double.comparable)) }
}
@c private func handleEqualDoubles(_ at: Raw) -> Raw {
  run(at) { $0.branch(EqualOperation.compare($0.left.double.comparable, $0.right.double.comparable)) }
}
@c private func handleIntToLong(_ at: Raw) -> Raw {
  run(at) { $0.give(.long(RawCell(tag: Cell.intTag, bits: $0.left.bits).widened)) }
}
@c private func handleIntToDouble(_ at: Raw) -> Raw {
  run(at) { $0.give(.double(RawCell(tag: Cell.intTag, bits: $0.left.bits).floated)) }
}
@c private func handleLongToDouble(_ at: Raw) -> Raw {
  run(at) { $0.give(.double(RawCell.long($0.left.integer).floated)) }
}
@c private func handleFloatToDouble(_ at: Raw) -> Raw {
  run(at) { $0.left.double.isNaN ? $0.failure : $0.give(.double($0.left.double)) }
}
@c private func handleRoundToFloat(_ at: Raw) -> Raw { run(at) { $0.give(.float(rounding: $0.left.double)) } }
@c private func handleNarrow(_ at: Raw) -> Raw { run(at) { $0.giveChecked($0.left.stored(as: $0.pointee.tag)) } }
@c private func handleEqualTexts(_ at: Raw) -> Raw { run(at) { $0.equalTexts() } }
@c private func handleScalarForm(_ at: Raw) -> Raw { run(at) { $0.scalarForm() } }
@c private func handleSaveRandom(_ at: Raw) -> Raw { run(at) { $0.copyRandom(saves: true) } }
@c private func handleRestoreRandom(_ at: Raw) -> Raw { run(at) { $0.copyRandom(saves: false) } }
@c private func handleAppend(_ at: Raw) -> Raw { run(at) { $0.append() } }
@c private func handleLoadText(_ at: Raw) -> Raw { run(at) { $0.loadText() } }
@c private func handleTableText(_ at: Raw) -> Raw { run(at) { $0.tableText() } }
@c private func handleLoadFloat(_ at: Raw) -> Raw { run(at) { $0.loadFloat() } }
@c private func handleMove(_ at: Raw) -> Raw { run(at) { $0.give(RawCell(tag: $0.pointee.tag, bits: $0.left.bits)) } }
@c private func handleAssign(_ at: Raw) -> Raw {
  run(at) { $0.assign(RawCell(tag: $0.pointee.tag, bits: $0.left.bits)) }
}
@c private func handleJump(_ at: Raw) -> Raw { run(at) { $0.target } }
@c private func handleCheckTag(_ at: Raw) -> Raw { run(at) { $0.left.tag == $0.pointee.tag ? $0 + 1 : $0.failure } }
@c private func handleCheckCode(_ at: Raw) -> Raw { run(at) { $0.checkCode() } }
@c private func handleCapture(_ at: Raw) -> Raw { run(at) { $0.capture() } }
@c private func handleCheckClass(_ at: Raw) -> Raw { run(at) { $0.checkClass() } }
@c private func handleMember(_ at: Raw) -> Raw { run(at) { $0.giveChecked($0.left.member(at: $0.right)) } }
@c private func handleAttribute(_ at: Raw) -> Raw { run(at) { $0.giveChecked($0.attribute(of: $0.left).pointee.raw) } }
@c private func handleStoreAttribute(_ at: Raw) -> Raw { run(at) { $0.storeAttribute() } }
@c private func handleAssignReference(_ at: Raw) -> Raw { run(at) { $0.assign(reference: $0.left) } }
@c private func handleNextMember(_ at: Raw) -> Raw { run(at) { $0.nextMember() } }
@c private func handleOperation(_ at: Raw) -> Raw {
  run(at) { $0.giveChecked($0.pointee.operation.apply(scalars: $0.left, $0.right)) }
}
@c private func handleElement(_ at: Raw) -> Raw { run(at) { $0.giveChecked(ElementNode.scalar($0.left, $0.right)) } }
@c private func handleFunction(_ at: Raw) -> Raw { run(at) { $0.function() } }
@c private func handleStoreElement(_ at: Raw) -> Raw { run(at) { $0.storeElement() } }
@c private func handleMinimumDoubles(_ at: Raw) -> Raw {
  run(at) { $0.giveChecked(MinimumOperation.doubles($0.left.double, $0.right.double)) }
}
@c private func handleMaximumDoubles(_ at: Raw) -> Raw {
  run(at) { $0.giveChecked(MaximumOperation.doubles($0.left.double, $0.right.double)) }
}
@c private func handleMinimumIntegers(_ at: Raw) -> Raw { run(at) { $0.chooseInteger(MinimumOperation.self) } }
@c private func handleMaximumIntegers(_ at: Raw) -> Raw { run(at) { $0.chooseInteger(MaximumOperation.self) } }
@c private func handleCompareIntegers(_ at: Raw) -> Raw { run(at) { $0.compare($0.left.integer, $0.right.integer) } }
@c private func handleCompareDoubles(_ at: Raw) -> Raw { run(at) { $0.compareDoubles() } }
@c private func handleAbsoluteInteger(_ at: Raw) -> Raw { run(at) { $0.absoluteInteger() } }
@c private func handleAbsoluteDouble(_ at: Raw) -> Raw {
  run(at) { $0.left.double > .null ? $0.give(.double($0.left.double.magnitude)) : $0.function() }
}
@c private func handleSquareRoot(_ at: Raw) -> Raw { run(at) { $0.squareRoot() } }
@c private func handleSize(_ at: Raw) -> Raw {
  run(at) { $0.give(.int(Int32(truncatingIfNeeded: $0.left.withObject(as: Vector.self) { $0.count }))) }
}
@c private func handleIsNull(_ at: Raw) -> Raw {
  run(at) { $0.give(.bool(($0.left.isFloating ? $0.left.double.isNull : $0.left.widened == .min) == $0.pointee.flag)) }
}
@c private func handleStoreEntry(_ at: Raw) -> Raw { run(at) { $0.storeEntry() } }
@c private func handleLoad8(_ at: Raw) -> Raw { run(at) { $0.load(Int8.self) } }
@c private func handleLoad32(_ at: Raw) -> Raw { run(at) { $0.load(Int32.self) } }
@c private func handleLoad64(_ at: Raw) -> Raw { run(at) { $0.load(Int64.self) } }
@c private func handleStore8(_ at: Raw) -> Raw { run(at) { $0.store(Int8.self) } }
@c private func handleStore32(_ at: Raw) -> Raw { run(at) { $0.store(Int32.self) } }
@c private func handleStore64(_ at: Raw) -> Raw { run(at) { $0.store(Int64.self) } }
@c private func handleTableCell(_ at: Raw) -> Raw { run(at) { $0.tableCell() } }
@c private func handleRecurse(_ at: Raw) -> Raw { run(at) { $0.recurse() } }
@c private func handleLeave(_ at: Raw) -> Raw { run(at) { $0.leave() } }
@c private func handleLocate(_ at: Raw) -> Raw { run(at) { $0.locate() } }
@c private func handleBeginRange(_ at: Raw) -> Raw { run(at) { $0.beginRange() } }
@c private func handleNextNumber(_ at: Raw) -> Raw { run(at) { $0.next { $0.pointee.number } } }
@c private func handleNextElement(_ at: Raw) -> Raw {
  run(at) { $0.next { $0.pointee.vector.scalar(at: $0.pointee.position) } }
}
@c private func handleTurn(_ at: Raw) -> Raw { run(at) { $0.state.pointee.countQuietTurn() ? $0.target : $0.failure } }

/// Runs an instruction, and by tail calls those that follow it in memory, up to a jump. Without optimisation these
/// would be plain calls, which fill the stack.
/// - Returns: the instruction that is to run next.
@inline(__always)
private func run(_ instruction: Raw, _ work: (TypedInstruction.Address) -> TypedInstruction.Address) -> Raw {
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
  fileprivate func absoluteInteger() -> Self {
    left.widened == .min ? function() : give(RawCell(tag: pointee.tag, bits: left.integer.magnitude))
  }

  @inline(__always)
  fileprivate func squareRoot() -> Self {
    let root: Double = left.double.squareRoot()
    return root.isFinite ? give(.double(root)) : function()
  }

  @inline(__always)
  fileprivate func chooseInteger<Operation: ScalarChoice>(_: Operation.Type) -> Self {
    guard left.widened != .min, right.widened != .min else { return failure }
    return give(RawCell(tag: pointee.tag, bits: UInt64(bitPattern: Operation.choose(left.integer, right.integer))))
  }

  @inline(__always)
  fileprivate func compare<Number: Comparable>(_ first: Number, _ second: Number) -> Self {
    switch pointee.operation {
    case .less: give(.bool(first < second))
    case .lessOrEqual: give(.bool(first <= second))
    case .greater: give(.bool(first > second))
    case .greaterOrEqual: give(.bool(first >= second))
    case .equal: give(.bool(first == second))
    default: give(.bool(first != second))
    }
  }

  @inline(__always)
  fileprivate func compareDoubles() -> Self {
    if left.double > .null, right.double > .null { return compare(left.double, right.double) }
    return giveChecked(pointee.operation.apply(scalars: left, right))
  }

  @inline(never)
  fileprivate func storeEntry() -> Self {
    let dictionary: RawCell = pointee.result.unsafelyUnwrapped.pointee
    // An error leaves the dictionary unchanged, and the next instruction reports it.
    let isStored: Bool? = subject(VariableElementAction.self)._withUnsafeGuaranteedRef {
      try? $0.store(left, dictionary, right)
    }
    return isStored == true ? target : self + 1
  }

  @inline(never)
  fileprivate func scalarForm() -> Self {
    let site: ScalarCallSite = pointee.subject.unsafelyUnwrapped.load(as: ScalarCallSite.self)
    let value: RawCell? = site.result()
    // The nodes notice an interruption after this call, so they take over.
    return site.state.pointee.needsAttention ? failure : giveChecked(value)
  }

  @inline(__always)
  fileprivate func copyRandom(saves: Bool) -> Self {
    let saved = pointee.subject.unsafelyUnwrapped.assumingMemoryBound(to: SeededRandom.self)
    state.pointee.session._withUnsafeGuaranteedRef { session in
      if saves { saved.initialize(to: session.random) } else { session.random = saved.pointee }
    }
    return self + 1
  }

  @inline(never)
  fileprivate func append() -> Self {
    let value: RawCell = left
    return pointee.result.unsafelyUnwrapped.pointee.withObject(as: Vector.self) { vector in
      let holdsTexts: Bool = vector.storage == .symbol || vector.storage == .string
      guard value.isHeap ? holdsTexts : vector.storage.isFixedWidth && vector.scalarTag == value.tag else {
        return failure
      }
      let cell = UnsafeMutableRawPointer(pointee.left.unsafelyUnwrapped).assumingMemoryBound(to: Cell.self)
      // An error leaves the vector unchanged, and the nodes report it.
      do { try vector.append(cell.pointee) } catch { return failure }
      return self + 1
    }
  }

  /// The result of an instruction that assigns an object.
  @inline(__always) private var resultCell: UnsafeMutablePointer<Cell> {
    UnsafeMutableRawPointer(pointee.result.unsafelyUnwrapped).assumingMemoryBound(to: Cell.self)
  }

  @inline(__always)
  fileprivate func loadText() -> Self {
    Cell.loadText(from: left, at: right, into: resultCell) ? self + 1 : failure
  }

  @inline(never)
  fileprivate func tableText() -> Self {
    let column: RawCell = pointee.subject.unsafelyUnwrapped.load(as: RawCell.self)
    guard let words = left.withObject(as: Table.self, { $0.cell(row: right.integer, column: column)?.intoRaw() }) else {
      return failure
    }
    let text: Cell = Cell(owning: words)
    guard words.tag == pointee.tag else { return failure }
    resultCell.pointee = text
    return self + 1
  }

  @inline(never)
  fileprivate func equalTexts() -> Self {
    let first: String = left.withObject(as: StringObject.self) { $0.value }
    return branch(right.withObject(as: StringObject.self) { $0.value.hasSameBytes(as: first) })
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

  /// Multiplies by the reciprocal, which is several times as quick as a division. The estimate is at most 1 too small.
  @inline(__always)
  fileprivate func divideByConstant<Operation: ScalarOperation>(
    _ operation: Operation.Type, _ choose: (_ quotient: UInt64, _ remainder: UInt64) -> UInt64
  ) -> Self {
    let (dividend, divisor) = (left.bits, right.bits)
    guard _fastPath(left.integer >= 0) else { return pointee.tag == Cell.intTag ? ints(operation) : longs(operation) }
    let estimate = dividend.multipliedFullWidth(by: UInt64(UInt(bitPattern: pointee.subject))).high
    let rest = dividend &- estimate &* divisor
    let bits = rest < divisor ? choose(estimate, rest) : choose(estimate &+ 1, rest &- divisor)
    return give(RawCell(tag: pointee.tag, bits: bits))
  }

  @inline(__always)
  fileprivate func branch(_ holds: Bool) -> Self { holds == pointee.flag ? target : self + 1 }

  @inline(__always)
  fileprivate func next(_ read: (UnsafeMutablePointer<LoopCursor>) -> RawCell?) -> Self {
    let cursor = cursor
    if cursor.pointee.isOver { return self + 1 }
    let variable = pointee.result.unsafelyUnwrapped
    guard let value = read(cursor), _fastPath(value.tag == pointee.tag && !variable.pointee.isHeap),
      state.pointee.countQuietTurn()
    else { return failure }
    cursor.pointee.advance()
    variable.pointee = value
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
    // An error leaves the container unchanged, and the nodes report it.
    (try? pointee.result.unsafelyUnwrapped.pointee.replace(at: right, by: left)) == true ? self + 1 : failure
  }

  @inline(__always)
  fileprivate func checkClass() -> Self {
    let fits: Bool = left.withObject(as: InstanceObject.self) { instance in
      instance.proxy == nil && Unmanaged.passUnretained(instance.classObject.identity).toOpaque() == pointee.subject
    }
    return fits ? self + 1 : failure
  }

  /// The attribute number `right`.
  @inline(__always)
  fileprivate func attribute(of instance: RawCell) -> UnsafeMutablePointer<Cell> {
    instance.withObject(as: InstanceObject.self) { $0.fields } + Int(truncatingIfNeeded: right.bits)
  }

  @inline(__always)
  fileprivate func storeAttribute() -> Self {
    let value: RawCell = RawCell(tag: pointee.tag, bits: left.bits)
    attribute(of: pointee.result.unsafelyUnwrapped.pointee).initialize(to: Cell(owning: value))
    return self + 1
  }

  /// The old value may own the new one, so it is released last.
  @inline(__always)
  @discardableResult
  fileprivate func assign(reference value: RawCell) -> Self {
    replace(resultCell, LoadedOperand(raw: value, isOwned: false).cell())
    return self + 1
  }

  @inline(never)
  fileprivate func nextMember() -> Self {
    guard !cursor.pointee.isOver else { return self + 1 }
    let (members, index): (RawCell, RawCell) = (cursor.pointee.vector, .long(cursor.pointee.position))
    let member: RawCell? = members.member(at: index)
    guard member?.tag ?? Cell.stringTag == pointee.tag, state.pointee.countQuietTurn() else { return failure }
    if let member {
      assign(reference: member)
    } else if !Cell.loadText(from: members, at: index, into: resultCell) {
      return failure
    }
    cursor.pointee.advance()
    return target
  }

  /// Whether a vector has an element of the instruction's type at the index `right`.
  @inline(__always)
  private func fits(_ vector: Vector) -> Bool {
    guard _fastPath(vector.scalarTag == pointee.tag && right.bits < UInt64(truncatingIfNeeded: vector.count)) else {
      return false
    }
    if case .array = vector.storage { return false }
    return true
  }

  @inline(__always)
  fileprivate func load<Bits: FixedWidthInteger & BitwiseCopyable>(_: Bits.Type) -> Self {
    left.withObject(as: Vector.self) { vector in
      guard fits(vector) else { return failure }
      return give(
        RawCell(tag: pointee.tag, bits: UInt64(truncatingIfNeeded: vector.pointer(Bits.self)[Int(right.integer)])))
    }
  }

  @inline(__always)
  fileprivate func loadFloat() -> Self {
    left.withObject(as: Vector.self) { vector in
      guard fits(vector) else { return failure }
      let value: Float = vector.pointer(Float.self)[Int(right.integer)]
      let widened: Double = value == -.greatestFiniteMagnitude ? -.greatestFiniteMagnitude : Double(value)
      return give(RawCell(tag: Cell.floatTag, bits: widened.bitPattern))
    }
  }

  @inline(__always)
  fileprivate func store<Bits: FixedWidthInteger & BitwiseCopyable>(_: Bits.Type) -> Self {
    pointee.result.unsafelyUnwrapped.pointee.withObject(as: Vector.self) { vector in
      guard fits(vector), unsafeDowncast(vector, to: FixedVector.self).isBufferUnique else { return storeElement() }
      vector.pointer(Bits.self)[Int(right.integer)] = Bits(truncatingIfNeeded: left.bits)
      return self + 1
    }
  }

  @inline(never)
  fileprivate func tableCell() -> Self {
    let column = pointee.subject.unsafelyUnwrapped.load(as: RawCell.self)
    return giveChecked(left.withObject(as: Table.self) { $0.cell(row: right.integer, column: column)?.raw })
  }

  /// Saves only the bits of the registers, because each keeps its tag.
  @inline(__always)
  fileprivate func recurse() -> Self {
    let site = pointee.subject.unsafelyUnwrapped.load(as: TypedFunction.CallSite.self)
    let used = Int(truncatingIfNeeded: site.stack[0])
    guard _fastPath(used < TypedFunction.stackSize && !state.pointee.needsAttention) else { return failure }
    let top = used &+ site.savedCount &+ 1
    for index in 0..<site.savedCount { site.stack[used &+ 1 &+ index] = site.registers[index].bits }
    site.stack[top] = UInt64(UInt(bitPattern: self))
    site.stack[0] = UInt64(truncatingIfNeeded: top)
    // An argument may be another parameter, so all are read before one is written.
    for index in 0..<site.arguments.count { site.stack[top &+ 1 &+ index] = site.arguments[index].pointee.bits }
    Self.restore(site.registers, count: site.arguments.count, from: site.stack + top + 1)
    return target
  }

  @inline(__always)
  fileprivate func leave() -> Self {
    let stack = pointee.subject.unsafelyUnwrapped.assumingMemoryBound(to: UInt64.self)
    let (top, value) = (Int(truncatingIfNeeded: stack[0]), RawCell(tag: pointee.tag, bits: left.bits))
    let call = Self(bitPattern: UInt(stack[top])).unsafelyUnwrapped
    if let site = call.pointee.subject?.load(as: TypedFunction.CallSite.self) {
      Self.restore(site.registers, count: site.savedCount, from: stack + (top &- site.savedCount))
      stack[0] = UInt64(truncatingIfNeeded: top &- site.savedCount &- 1)
    }
    return call.give(value)
  }

  @inline(__always)
  private static func restore(_ registers: TypedInstruction.Words, count: Int, from bits: UnsafeMutablePointer<UInt64>)
  {
    for index in 0..<count { registers[index] = RawCell(tag: registers[index].tag, bits: bits[index]) }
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
