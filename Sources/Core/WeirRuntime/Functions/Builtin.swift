import WeirTables

/// How a function written for scalars and vectors is applied to matrices, tables, tuples and dictionaries. See
/// `AxisRule+Application`.
package enum AxisRule: Sendable {
  /// Not at all: the body handles every form.
  case whole
  /// Elementwise. The body gets scalars and vectors: for a matrix its values, for a tuple, dictionary or table each
  /// member.
  case elementwise
  /// An aggregate of vectors (a scalar counts as a vector of one element). A matrix gives one value per column, a table
  /// a table of one row, a tuple a tuple.
  case aggregate
  /// A function from a vector to a vector of equal length. Applied to each column of a matrix or table, and to each
  /// element of a tuple.
  case vector
}

/// An example in the help: a script, and the last lines that it shows.
package struct Example: Sendable {
  package let script: String
  package let result: String

  package init(_ script: String, gives result: String) {
    self.script = script
    self.result = result
  }

  /// The script, followed by the lines of the result as `//>` comments.
  package var text: String {
    let lines = result.split(separator: "\n", omittingEmptySubsequences: false)
    return ([script] + lines.map { $0.isEmpty ? "//>" : "//> " + $0 }).joined(separator: "\n")
  }
}

/// A kernel for `group by`: one pass over all rows instead of a call per group.
///
/// Takes the argument columns and the grouping, and gives one value per group; nil when it does not support these
/// types.
package typealias GroupedKernel = @Sendable (_ arguments: [Vector], _ grouping: RowGrouping) throws -> Vector?

/// The role of a function with one argument in an `ElementChain`.
package enum ChainRole: Sendable {
  /// A function of one number.
  case function(ElementFunction)
  /// An aggregate that skips nulls.
  case aggregate(ChainAggregate)
}

/// A condition on each element of the first argument; the second argument is taken as a whole.
package enum ElementTest: Sendable {
  /// Whether the element is in the second argument: `in`.
  case isMember
  /// Whether the element is in the range that the second argument gives: `between`.
  case isInRange
  case other
}

/// The way in which a row-wise function treats scalars.
package enum ScalarUse: Sendable {
  /// A scalar gives the value and the type that it gives as a row of a column.
  case asRows
  /// As `asRows`, but a scalar first argument stays a scalar beside rows: `nullFill`.
  case leading
  /// A scalar first argument chooses one of the two others, which keeps its type: `iif`.
  case condition
  /// The first scalar that is not null is the result, and keeps its type: `coalesce`.
  case firstValid
  /// The arguments after the first are parameters, which take other values as scalars than as rows: `round`.
  case parameters
  /// Scalars give one of the arguments as it is, and rows have the type of the first: `ifNull`.
  case selection
  /// The arguments after the first are limits. A null scalar is no limit, and a null in a row gives null: `clip`.
  case limits
  /// Scalars give other forms, types or values than rows do: `boxcox`.
  case own
}

/// A kernel for `over` windows: one value per range of rows; nil when it does not support these types.
package typealias WindowedKernel = @Sendable (_ arguments: [Vector], _ ranges: RowRanges) throws -> Vector?

/// A fast path for a call with one argument, which has no side effect and gives a scalar that the caller owns. Gives
/// `.missing` when the body has to compute the result. Its call has a node of its own, which saves some nanoseconds
/// over a `ScalarForm`, but skips the checks of `--portable` and of habits.
package typealias ScalarFunction = @Sendable (RawCell) -> RawCell

/// The declaration of a built-in function. Its description and examples are in `Sources/Libraries/CWeir/Topics`.
///
/// A class, because the start joins the lists of all families, which then copies no declaration. Modifiers such as
/// `pure` complete a new declaration and return it.
package final class Builtin: @unchecked Sendable {
  // Unchecked: the modifiers run only while the list of a family is made.
  package typealias Body = @Sendable (borrowing Call) throws -> Cell

  /// `msum(X, window, [minPeriods])`. Brackets mark optional parameters, `args...` any number of arguments, `[x=3]` a
  /// default, `x|y` two names for one; the prefix `mutable ` an argument that the function changes.
  package let signature: String
  package let aliases: [String]
  package let axis: AxisRule
  /// Whether SQL takes it as an aggregate, with one value per group.
  package let isAggregate: Bool
  package let grouped: GroupedKernel?
  package let windowed: WindowedKernel?
  /// How partial results of partitions are merged; nil when they cannot be.
  package let merge: MergeForm?
  /// The role in an `ElementChain`, for calls with one argument.
  package let chain: ChainRole?
  package let scalar: ScalarFunction?
  /// The operator whose fast path for scalars computes a call with two arguments.
  package let operation: BinaryOperation?
  /// Whether the body needs the source text of its arguments, to name columns (`Call.argumentName`).
  package let wantsArgumentNames: Bool
  /// Whether a query written as the argument is run with `HINT_EXPLAIN`, so that the body gets the explanation.
  package let explainsQueries: Bool
  /// Whether calls may run concurrently: the body uses only its arguments, and does not change them.
  package let isConcurrent: Bool
  /// The time line on which the function of one argument never decreases; nil for other functions. Conditions on such
  /// functions can select partitions.
  package let ascendsOver: TemporalLine?
  /// The minimum number of arguments from which the result is computed row by row; nil when it never is, or when `axis`
  /// says so already.
  package let rowwiseFrom: Int?
  /// For functions such as `in` and `between`, which test each element of the first argument.
  package let tests: ElementTest?
  /// Whether the function gives the table named by its first argument, so that a query can qualify columns with that
  /// name.
  package let findsTableByName: Bool
  /// The parameter whose text becomes a name in all sessions, such as `sharedName` of `share`. Statements after the
  /// call may use that name.
  package let sharesUnder: String?
  /// The incremental form of a function that depends on earlier rows; nil when it depends on later rows, or on no
  /// others.
  package let running: RunningForm?
  /// The parameters whose texts become names of databases on disk: later statements may write `catalog.schema.table`.
  package private(set) var namesSchemas: [String] = []
  /// The parameter that takes `x` of `x.f(…)`, where that is not the first one.
  package private(set) var receiver: String?
  /// Whether `pivot by` calls the function with the pivoted matrix instead of the source columns.
  package private(set) var takesPivot = false
  /// Whether a tuple of scalars gives a vector, as it does for functions that convert to a type.
  package private(set) var joinsScalars = false
  /// Whether an array vector is a row for each element, which the function looks at by itself: `rowSum(bids)`.
  package private(set) var takesRows = false
  /// The arguments that the function takes row by row, where neither `axis` nor `rowwiseFrom` says so: each value
  /// depends on their elements at its position, and on the other arguments as a whole.
  package private(set) var rowArguments: Range<Int>?
  /// Tells whether one call on columns can replace a call for the scalars of each group.
  package private(set) var scalarUse = ScalarUse.asRows
  /// Whether a row-wise function gets all rows in one call, on the thread of the session, and not in blocks: each call
  /// has a costly set-up, checks the result as a whole, or is not thread-safe.
  package private(set) var takesWholeColumns = false
  /// Nil unless the host program has defined the function.
  package var hostTraits: HostTraits?
  /// Whether the function calls its first argument with the others from the row on where each has had a value.
  package private(set) var startsBehindNulls = false
  /// For `toArray` and its kin, which give the values of a group as one: makes the column out of the values of all
  /// groups and of where those of each begin.
  package private(set) var groupList: (@Sendable (_ values: Vector, _ offsets: [Int]) -> Vector)?
  /// Whether a call with at least `rowwiseFrom` arguments may be a step of an `ElementChain`; see
  /// `ElementChain.make(calling:_:count:)` for the conditions.
  private(set) var fuses = false
  /// Whether a call is concurrent if the function in its first argument is.
  private(set) var inheritsConcurrency = false
  package let body: Body
  /// Nil only for a function that is in no catalog, such as the predictor of a model.
  package private(set) var callers: Callers?
  /// The argument that may be a `SpilledResult`, when a query is written there.
  private(set) var partedArgument: Int?

  /// The names for which `f().name` is run as `f("name")`, so that the function knows which part the script reads.
  private(set) var selectableMembers: [String] = []
  private var declaredStability: Stability?
  /// Nil for a function that reads only its arguments, or that may have side effects.
  package private(set) var outsideInput: OutsideInput?
  private var declaredRowUse: RowUse?
  /// Whether the function calls functions among its arguments, and so has their stability too.
  package private(set) var callsArguments = false
  /// Tells from the other arguments that an elementwise function does not count from the least value of its input.
  private var hasFixedOrigin: (@Sendable (_ argument: (Int) -> KnownArgument) -> Bool)?
  /// How partial results are merged where `merge` does not say it.
  package private(set) var formula: MergeFormula?
  /// How an aggregate that cannot be merged takes its rows in parts.
  package private(set) var fold: Fold.Form?
  /// A grouped kernel that also gets the arguments which are no columns, such as `q` of `quantile`. The columns of the
  /// call have the rows of all groups. It gives nil for arguments that it does not take.
  package private(set) var groupedCall: (@Sendable (borrowing Call, RowGrouping) throws -> Vector?)?
  /// A kernel for a function that gives a vector for each group, such as `ols`. The columns of the call, also those in
  /// a tuple, have the rows of all groups, which begin at the offsets. It gives nil for other arguments.
  package private(set) var groupedLists: (@Sendable (borrowing Call, _ offsets: [Int]) throws -> ArrayVector?)?
  /// Whether a row of nulls is as good as no row for an aggregate. Over a window, `filter` relies on that.
  package private(set) var skipsNulls: Bool = false
  /// Whether the value of an aggregate is independent of the order of rows, but for the last digits of a sum.
  package private(set) var ignoresOrder: Bool = false
  /// Nil for a function that computes with the values of its first argument in any other way.
  package private(set) var operandUse: OperandUse?
  /// The function with the parameters of earlier DolphinDB releases. It takes fewer arguments than this one requires.
  private(set) var former: Builtin?
  /// Nil for a function that needs its body for scalars too.
  package private(set) var scalarForm: ScalarForm?

  package init(
    _ signature: String, aliases: [String] = [], axis: AxisRule = .whole, isAggregate: Bool? = nil,
    grouped: GroupedKernel? = nil, windowed: WindowedKernel? = nil, merge: MergeForm? = nil, chain: ChainRole? = nil,
    scalar: ScalarFunction? = nil, operation: BinaryOperation? = nil, wantsArgumentNames: Bool = false,
    explainsQueries: Bool = false, isConcurrent: Bool = false, ascendsOver: TemporalLine? = nil,
    rowwiseFrom: Int? = nil, tests: ElementTest? = nil, findsTableByName: Bool = false, sharesUnder: String? = nil,
    running: RunningForm? = nil, body: @escaping Body
  ) {
    self.signature = signature
    self.aliases = aliases
    self.axis = axis
    if case .aggregate = axis {
      self.isAggregate = isAggregate ?? true
    } else {
      self.isAggregate = isAggregate ?? false
    }
    self.grouped = grouped
    self.windowed = windowed
    self.merge = merge
    self.chain = chain
    self.scalar = scalar
    self.operation = operation
    self.wantsArgumentNames = wantsArgumentNames
    self.explainsQueries = explainsQueries
    self.isConcurrent = isConcurrent
    self.ascendsOver = ascendsOver
    self.rowwiseFrom = rowwiseFrom
    self.tests = tests
    self.findsTableByName = findsTableByName
    self.sharesUnder = sharesUnder
    self.running = running
    self.body = body
  }

  /// Sets `stability`.
  package func with(_ stability: Stability) -> Builtin {
    declaredStability = stability
    return self
  }

  /// Sets `outsideInput`.
  package func reading(_ input: OutsideInput) -> Builtin {
    outsideInput = input
    return self
  }

  /// Sets `rowUse`.
  package func onRows(_ use: RowUse) -> Builtin {
    declaredRowUse = use
    return self
  }

  /// Makes the function immutable, unless it declares another stability.
  package var pure: Builtin { with(declaredStability ?? .immutable) }

  /// Sets `callsArguments`, for a function without effects of its own.
  package var calling: Builtin {
    callsArguments = true
    return pure
  }

  /// Sets `hasFixedOrigin`.
  package func anchored(unless isFixed: @escaping @Sendable ((Int) -> KnownArgument) -> Bool) -> Builtin {
    hasFixedOrigin = isFixed
    return self
  }

  /// Sets `scalarForm`.
  @inline(never)
  package func onScalars(
    giving type: ElementType? = nil, draws: Bool = false, _ body: @escaping ScalarForm.Body
  ) -> Builtin {
    scalarForm = ScalarForm(resultType: type, draws: draws, body)
    return self
  }

  /// Sets `formula`.
  package func merging(by formula: MergeFormula) -> Builtin {
    self.formula = formula
    return self
  }

  /// Sets `former`.
  package func formerly(_ declaration: Builtin) -> Builtin {
    former = declaration
    return self
  }

  /// Sets `skipsNulls`.
  package var skippingNulls: Builtin {
    skipsNulls = true
    return self
  }

  /// Sets `ignoresOrder`.
  package var ignoringOrder: Builtin {
    ignoresOrder = true
    return self
  }

  /// Sets `operandUse`.
  package func using(by use: OperandUse) -> Builtin {
    operandUse = use
    return self
  }

  /// Sets `fold`.
  package func folding(columns: Int = 1, _ make: @escaping @Sendable (borrowing Call) throws -> Fold) -> Builtin {
    fold = Fold.Form(columnCount: columns, make: make)
    return self
  }

  /// Sets `groupedCall`.
  package func grouping(by kernel: @escaping @Sendable (borrowing Call, RowGrouping) throws -> Vector?) -> Builtin {
    groupedCall = kernel
    return self
  }

  /// Sets `callers`, unless they are declared already.
  package func callable(by callers: Callers) -> Builtin {
    if self.callers == nil { self.callers = callers }
    return self
  }

  /// Sets `groupedLists`.
  package func groupingLists(by kernel: @escaping @Sendable (borrowing Call, [Int]) throws -> ArrayVector?) -> Builtin {
    groupedLists = kernel
    return self
  }

  /// Sets `namesSchemas`.
  package func namingSchemas(_ parameters: String...) -> Builtin {
    namesSchemas = parameters
    return self
  }

  /// Sets `receiver`.
  package func receiving(as parameter: String) -> Builtin {
    receiver = parameter
    return self
  }

  /// Sets `selectableMembers`.
  package func selecting(_ members: [String]) -> Builtin {
    selectableMembers = members
    return self
  }

  /// Sets `partedArgument`.
  package func takingParts(_ argument: Int) -> Builtin {
    partedArgument = argument
    return self
  }

  /// Sets `fuses`.
  package var fusing: Builtin {
    fuses = true
    return self
  }

  /// Sets `inheritsConcurrency`.
  package var inheritingConcurrency: Builtin {
    inheritsConcurrency = true
    return self
  }

  /// Sets `takesRows`.
  package var takingRows: Builtin {
    takesRows = true
    return self
  }

  /// Sets `rowArguments`.
  package func takingRowByRow(_ arguments: some RangeExpression<Int>) -> Builtin {
    rowArguments = arguments.relative(to: 0..<Int.max)
    return self
  }

  /// Sets `rowArguments` to one argument.
  package func takingRowByRow(_ argument: Int) -> Builtin { takingRowByRow(argument...argument) }

  /// Sets `scalarUse`.
  package func usingScalars(_ use: ScalarUse) -> Builtin {
    scalarUse = use
    return self
  }

  /// Sets `takesWholeColumns`.
  package var takingWholeColumns: Builtin {
    takesWholeColumns = true
    return self
  }

  /// Sets `startsBehindNulls`.
  package var startingBehindNulls: Builtin {
    startsBehindNulls = true
    return self
  }

  /// Sets `groupList`.
  package func listingGroups(by make: @escaping @Sendable (Vector, [Int]) -> Vector) -> Builtin {
    groupList = make
    return self
  }

  /// Sets `joinsScalars`.
  package var joiningScalars: Builtin {
    joinsScalars = true
    return self
  }

  /// Sets `takesPivot`.
  package var takingPivot: Builtin {
    takesPivot = true
    return self
  }

  /// Whether each element of the result depends only on the elements at its position.
  package var isElementwise: Bool {
    if case .elementwise = axis { return true }
    if case .function? = chain { return true }
    return false
  }

  /// Whether an element of the result depends on the elements at its position alone, at least of some arguments.
  package var goesRowByRow: Bool { isElementwise || tests != nil || rowArguments != nil || rowwiseFrom != nil }

  /// Functions over rows are immutable, and all others volatile, unless they declare otherwise. A function that changes
  /// an argument is volatile in any case.
  package var stability: Stability {
    if let declaredStability { return declaredStability }
    guard case .whole = axis else { return .immutable }
    return goesRowByRow || isAggregate || isConcurrent || running != nil ? .immutable : .volatile
  }

  /// The arguments that a call with so many takes row by row; nil when it looks at other rows.
  package func rowArguments(of count: Int) -> Range<Int>? {
    if tests != nil, count == 2 { return 0..<1 }
    if isElementwise || count >= rowwiseFrom ?? .max { return 0..<count }
    return rowArguments?.clamped(to: 0..<count)
  }

  /// Applies to the calls for which `rowArguments(of:)` is nil.
  package var rowUse: RowUse? {
    if let declaredRowUse { return declaredRowUse }
    if case .vector = axis { return .combining }
    return isAggregate || running != nil ? .combining : takesRows ? .moving : nil
  }

  /// Whether the values of a call may depend on the least value of its input, as those of `transFreq(day, "2D")` do.
  package func isAnchored(_ arguments: [KnownArgument]) -> Bool {
    hasFixedOrigin?({ $0 < arguments.count ? arguments[$0] : .omitted }) == false
  }

  /// Whether `isAnchored` holds for some values of so many arguments.
  package func mayBeAnchored(argumentCount: Int) -> Bool {
    hasFixedOrigin?({ $0 < argumentCount ? .unknown : .omitted }) == false
  }

  /// Whether calls may run concurrently when no argument is a function. An immutable aggregate or function along a
  /// column must use no state of its session.
  package var isConcurrentOnColumns: Bool {
    if case .vector = axis { return stability == .immutable }
    return isConcurrent || (isAggregate || running != nil) && stability == .immutable
  }

  /// Whether the function looks at earlier rows of a single column, and so at those of each column of a matrix.
  package var goesAlongColumn: Bool { running?.columns == [0] }

  /// The name, from the signature.
  package var name: String { String(Substring(signature.utf8.prefix { $0 != UInt8(ascii: "(") })) }
}

/// A built-in function as a value.
package final class BuiltinFunction: Function, @unchecked Sendable {
  package let declaration: Builtin
  private let axis: AxisRule
  private let body: Builtin.Body
  let operation: BinaryOperation?
  /// The declaration keeps it, so that a call counts no reference.
  let scalarForm: Unmanaged<ScalarForm>?
  private let changesFirstArgument: Bool
  override var returnsChangedArgument: Bool { changesFirstArgument }

  package init(_ declaration: Builtin) {
    self.declaration = declaration
    axis = declaration.axis
    body = Callers.guardedBody(of: declaration)
    operation = declaration.operation
    scalarForm = declaration.scalarForm.map { .passUnretained($0) }
    let parameters: FunctionParameters = SignatureParser.parse(declaration.signature)
    changesFirstArgument = parameters.list.first?.isMutable == true
    super.init(name: declaration.name, parameters: parameters, isAggregate: declaration.isAggregate)
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell {
    if let scalar: RawCell = scalarResult(call) {
      let result = Cell(owning: scalar)
      try call.state.pointee.checkAttention()
      return result
    }
    if AccessGate.isActive { try requireReadableTables(in: call) }
    if call.mayReadRetainedRows(changingFirst: changesFirstArgument) { return try evaluateInScope(call) }
    return try evaluateRecording(call)
  }

  @inline(never)
  private func evaluateInScope(_ call: borrowing Call) throws -> Cell {
    try RetainedRowScope.run { try evaluateRecording(call) }
  }

  @inline(__always)
  private func evaluateRecording(_ call: borrowing Call) throws -> Cell {
    if call.state.pointee.recordsReads, let result = try call.recordingReads(by: self, evaluateWhole) { return result }
    return try evaluateWhole(call)
  }

  @inline(__always)
  private func evaluateWhole(_ call: borrowing Call) throws -> Cell {
    let result = try evaluate(call)
    // After an interruption the result is incomplete.
    try call.state.pointee.checkStopRequest()
    return result
  }

  @inline(__always)
  private func scalarResult(_ call: borrowing Call) -> RawCell? {
    if let operation, call.count == 2 {
      let operation = call.state.pointee.propagatesNulls ? operation.propagatingNulls : operation
      let scalar = operation.apply(scalars: call.arguments[0].raw, call.arguments[1].raw)
      if scalar.tag != noFastPath { return scalar }
    }
    guard let scalarForm, Shortcut.typedLoops.isOn else { return nil }
    let scalar: RawCell? = scalarForm._withUnsafeGuaranteedRef { $0.body(call) }
    assert(scalar?.isPlain != false, "a scalar form returns an inline scalar")
    return scalar
  }

  @inline(__always)
  private func evaluate(_ call: borrowing Call) throws -> Cell {
    switch axis {
    case .whole: try body(call)
    // A scalar in place is the common case of a loop: no form to look into.
    case .elementwise where call.count > 0 && !call[0].isHeap: try body(call)
    default: try axis.apply(declaration, call)
    }
  }
}

extension Function {
  /// Returns `Builtin.former` if a call fits its parameters, and else this function.
  /// - Parameter keywords: the keyword of each argument; nil for a positional one.
  func form(for keywords: @autoclosure () -> [String?]) -> Function {
    guard let former = (self as? BuiltinFunction)?.declaration.former.map(BuiltinFunction.init) else { return self }
    let given: [String?] = keywords()
    let fits: Bool = given.allSatisfy { keyword in keyword.map { former.parameters.index(of: $0) != nil } ?? true }
    return fits && (former.parameters.required...former.parameters.list.count).contains(given.count) ? former : self
  }
}

/// Reads the parameters out of a signature's text.
enum SignatureParser {
  static func parse(_ signature: String) -> FunctionParameters {
    guard let open = signature.firstIndex(of: "("), let close = signature.lastIndex(of: ")") else {
      return FunctionParameters([])
    }
    let inside = signature[signature.index(after: open)..<close]
    let list: [FunctionParameter] = split(inside).map(parameter)
    // The first parameter of a method is its receiver.
    return FunctionParameters(list, implicit: list.first?.name == "self" ? 1 : 0)
  }

  /// At commas outside of brackets and quotes.
  private static func split(_ text: Substring) -> [String] {
    var parts: [String] = []
    var current = ""
    var depth = 0
    for character in text {
      switch character {
      case "(", "{": depth += 1
      case ")", "}": depth -= 1
      default: break
      }
      if character == ",", depth == 0 {
        parts.append(current)
        current = ""
      } else {
        current.append(character)
      }
    }
    return (current.contains { $0 != " " } ? parts + [current] : parts).map { part in String(part.drop { $0 == " " }) }
  }

  private static func parameter(_ text: String) -> FunctionParameter {
    var word = text.filter { $0 != "[" && $0 != "]" }
    let isOptional = text.hasPrefix("[")
    let isMutable = word.hasPrefix("mutable ")
    if isMutable { word.removeFirst("mutable ".count) }
    let isVariadic = word.hasSuffix("...")
    if isVariadic { word.removeLast(3) }
    let names = word.prefix { $0 != "=" && $0 != ":" && $0 != " " }.split(separator: "|").map(String.init)
    return FunctionParameter(
      name: names.first ?? "", synonyms: Array(names.dropFirst()),
      isOptional: isOptional || isVariadic || word.contains("="), isVariadic: isVariadic,
      isMutable: isMutable)
  }
}
