import WeirTables

/// An instruction of a `TypedProgram`. Its operands are the addresses of cells whose tags the compiler knows.
struct TypedInstruction {
  typealias Address = UnsafeMutablePointer<TypedInstruction>
  typealias Words = UnsafeMutablePointer<RawCell>
  /// Takes the address of an instruction, and gives that of the instruction to run next.
  typealias Handler = @convention(c) (UnsafeMutableRawPointer) -> UnsafeMutableRawPointer

  enum Opcode: UInt8 {
    /// `result = left op right`, for operands of the named type.
    case addInts, subtractInts, multiplyInts, divideInts, ratioInts, moduloInts
    case addLongs, subtractLongs, multiplyLongs, divideLongs, ratioLongs, moduloLongs
    case addDoubles, subtractDoubles, multiplyDoubles, divideDoubles, ratioDoubles, moduloDoubles
    /// `result = left op right`, for integers of `tag` and a positive constant. `subject` is (2^64 - 1) / `right`.
    case divideByConstant, moduloByConstant
    /// `result = op(left, right)`. They fail for a null.
    case minimumDoubles, maximumDoubles, minimumIntegers, maximumIntegers
    /// `result = left operation right` for a comparison.
    case compareIntegers, compareDoubles
    /// The forms of `function` for `abs`, `sqrt` of a DOUBLE, and `size` of a vector.
    case absoluteInteger, absoluteDouble, squareRoot, size
    /// `isNull(left)` for a number, or without `flag` `isValid(left)`.
    case isNull
    /// `result = op left`. Only `assign` releases the old value.
    case intToLong, intToDouble, longToDouble, roundToFloat, move, assign
    /// `result` is the FLOAT `left` as an element of DOUBLE. Fails for NaN, which the nodes convert.
    case floatToDouble
    /// `result` is the number `left` as an element of `tag`. Fails when the nodes would report a loss.
    case narrow
    /// Goes to `target` when the comparison of `left` and `right` equals `flag`.
    case lessIntegers, lessOrEqualIntegers, equalIntegers, lessDoubles, lessOrEqualDoubles, equalDoubles
    /// The same for the equality of two strings.
    case equalTexts
    case jump
    /// Fails unless `left` has `tag`.
    case checkTag
    /// Fails unless the function `left` has the `FunctionCode` `subject`.
    case checkCode
    /// `result` is the captured value number `right` of the closure `left`. Fails unless it has `tag`.
    case capture
    /// Fails unless the instance `left` is of the class with the identity `subject`, and of this session.
    case checkClass
    /// `result` is the member `left[right]` of a tuple or dictionary, or the attribute number `right` of an instance.
    /// The container keeps the reference. They fail unless it has `tag`.
    case member, attribute
    /// The attribute number `right` of the instance `result` becomes `left`. Both values are inline scalars.
    case storeAttribute
    /// `assign` for an object that an assignment does not copy.
    case assignReference
    /// `result = left operation right`, `left[right]` and `subject(left)`. They fail unless the result has `tag`.
    case operation, element, function
    /// `result` is the value of the `ScalarCallSite` at `subject`. Fails unless it has `tag`.
    case scalarForm
    /// Copies the generator of the `ExecutionState` at `left` to `subject`, or back.
    case saveRandom, restoreRandom
    /// `result.append!(left)`. Fails unless the vector takes the value as it is.
    case append
    /// `element` and `tableCell` for a string. `result` is a cell that owns its value.
    case loadText, tableText
    /// `result[right] = left` in a vector or dictionary. Fails when that needs more than a store.
    case storeElement
    /// `element` and `storeElement` for a vector whose elements have `tag` and so many bits.
    case load8, load32, load64, loadFloat, store8, store32, store64
    /// `result` is the cell of the table `left` in row `right` and the column at `subject`. Fails unless it has `tag`.
    case tableCell
    /// Calls the own function at `target`; `subject` is a `TypedFunction.CallSite`. Fails when the stack is full, and
    /// when the `ExecutionState` at `left` needs attention.
    case recurse
    /// Returns `left` to the latest `recurse` on the stack `subject`.
    case leave
    /// Writes the values of the matrix `result`, and the position of `[left, right]` in them, to the two temporaries
    /// at `subject`. Fails when there is no such element.
    case locate
    /// Lets the statement `subject` replace the number at the key `right` of the dictionary `result` by `left`, and
    /// goes to `target`. Goes on when that needs more than a store.
    case storeEntry
    /// Gives the value `left` and the index `right` to the statement `subject`.
    case assignElement
    /// Appends the values at the `RowAppendSite` `subject` to a table or an engine, or else the table `left[right]`.
    /// Fails unless that is an element of a tuple.
    case appendRow
    /// Sets the cursor `subject` to `left..right`, or without `flag` to `left:right`. Fails for a null.
    case beginRange
    /// Moves the next value of the cursor `subject` to `result` and goes to `target`; goes on when there is none. Fails
    /// unless the value has `tag`, when `result` holds an object, and when the turn needs `checkTurn` of the
    /// `ExecutionState` at `left`.
    case nextNumber, nextElement
    /// The same for a string or a member of a tuple. It releases the old value.
    case nextMember
    /// Counts a turn and goes to `target`. Fails when the turn needs `checkTurn`.
    case turn
    case endCursor
    /// Runs the statement `subject`; `break` goes to `target`, `continue` to `failure`.
    case runStatement
    /// Evaluates the condition `subject`; goes to `target` when it is false.
    case runCondition
    /// The general forms of `beginRange`, `nextNumber` and `turn`. `tag` of `runBegin` numbers the cursor.
    case runBegin, runNext, runTurn
    /// Stands for code that is not compiled yet.
    case stub
    /// Ends the loop, or a function with the result `left`.
    case finish
  }

  /// The handler of the opcode, or the entry into `MachineCode`.
  var handler: Handler
  let opcode: Opcode
  /// Whether `handler` does the work; otherwise it gives the instruction back.
  let isTyped: Bool
  var flag = false
  var operation = BinaryOperation.add
  /// The step that the instruction belongs to; for a stub, its number.
  var index: Int32 = 0
  let tag: UInt64
  var result: Words?
  var left: Words?
  var right: Words?
  var target: Address?
  /// The code that runs the step again in another way.
  var failure: Address?
  /// A node, a statement, a cursor or the code of a function.
  var subject: UnsafeMutableRawPointer?

  init(_ opcode: Opcode, tag: UInt64 = 0) {
    self.opcode = opcode
    self.tag = tag
    if let handler = opcode.handler {
      (self.handler, isTyped) = (handler, true)
    } else {
      handler = { $0 }
      isTyped = false
    }
  }
}

/// A cell whose tag is known to the compiler.
struct TypedRegister {
  enum Kind {
    case variable, constant
    /// A temporary that one instruction writes. A reference in it is borrowed until the step changes something.
    case value
    /// A temporary that several branches write.
    case merged
    /// A cell of the program that owns a string. One instruction writes it.
    case text
  }

  let words: TypedInstruction.Words
  let tag: UInt64
  let kind: Kind

  /// A value of the register's type. An object is the one that the register holds at present.
  var sample: RawCell {
    let scalar = RawCell(tag: tag, bits: 1)
    return scalar.isHeap ? words.pointee : scalar
  }
}

/// The data of the instruction `scalarForm`. Other instructions move the arguments that are not constant into place.
struct ScalarCallSite {
  let function: Unmanaged<BuiltinFunction>
  let form: Unmanaged<ScalarForm>
  let arguments: TypedInstruction.Words
  let count: Int
  let state: UnsafeMutablePointer<ExecutionState>

  /// The arguments as cells, which own no references.
  var cells: UnsafeMutablePointer<Cell> { UnsafeMutableRawPointer(arguments).assumingMemoryBound(to: Cell.self) }

  @inline(__always)
  func result() -> RawCell? {
    function._withUnsafeGuaranteedRef { function in
      form._withUnsafeGuaranteedRef { $0.body(Call(cells, count: count, state: state, function: function)) }
    }
  }
}

/// The tags of variables by their slots, as far as they are known at a point of a program.
typealias KnownTags = [Int: UInt64]

/// A point of a program where a step is to run.
struct StepRequest {
  let step: Int
  var known: KnownTags
  /// The guesses of the versions that failed before this point is reached.
  var failedGuesses: [[UInt64]] = []
  /// Whether the version that failed last may have drawn random numbers.
  var followsDraws: Bool = false
}

/// The instructions of one version of a step, before they have addresses.
struct StepCode {
  struct Draft {
    var instruction: TypedInstruction
    var result: TypedRegister?
    var left: TypedRegister?
    var right: TypedRegister?
    /// Indices in `labels`.
    var target: Int?
    var failure: Int?
    /// Whether the result is a variable that has its tag already.
    var keepsTag: Bool = false
  }

  enum Label {
    case draft(Int)
    case step(StepRequest)
  }

  /// The checks of tags, which come before all drafts.
  var checks: [Draft] = []
  var drafts: [Draft] = []
  var labels: [Label] = []
  /// The step that follows the last draft.
  var next: StepRequest?
  /// The objects whose addresses the instructions hold: constant lists, and the functions that were compiled in line.
  var inlined: [AnyObject] = []
}
