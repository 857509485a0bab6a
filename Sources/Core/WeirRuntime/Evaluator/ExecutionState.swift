import Synchronization
import WeirHost
import WeirSyntax
import WeirTables

/// What every call and every turn of a loop looks at: the cells of all frames, one behind the other, how deep the
/// native stack may grow, and whether to stop.
///
/// Kept behind a pointer that the session owns, so that reaching it costs neither a reference count nor an access
/// check.
///
/// The cells lie in two segments. The first is small, because each engine and each handler has a state of its own. The
/// second is allocated when a deep recursion needs it.
package struct ExecutionState {
  /// Whose state this is; it keeps the state, not the other way round.
  package let session: Unmanaged<SessionContext>
  private let base: UnsafeMutablePointer<Cell>
  private(set) var top: UnsafeMutablePointer<Cell>
  /// The address at which the first segment ends; 0 while `top` may lie in the second one.
  private var endAddress: UInt
  private var secondSegment: UnsafeMutablePointer<Cell>?
  /// The address below which the native stack of this thread must not grow.
  var stackLimit: UInt = 0
  /// Those of the session's cancellation, which the session keeps.
  private let flag: UnsafeMutablePointer<Atomic<Bool>>
  private let attention: UnsafeMutablePointer<Atomic<Bool>>
  /// Set by `SessionContext.withoutUserFunctions`.
  var refusesUserFunctions = false { didSet { watchesCalls = needsEachCall || placesCalls } }
  /// Whether statements run with the probes of a tool.
  var isProbed = false { didSet { watchesCalls = needsEachCall || placesCalls } }
  var needsEachCall: Bool { refusesUserFunctions || isProbed }
  /// Whether the running statement has a `ScriptPlace`, which the functions that it calls continue.
  var placesCalls: Bool = false { didSet { watchesCalls = needsEachCall || placesCalls } }
  /// Any of the three, so that an ordinary call tests one flag.
  private(set) var watchesCalls = false
  /// Whether the session may be in a round of a pipeline with a journal. See `RecordedRead`.
  package internal(set) var recordsReads: Bool = false
  /// The stack of the task that runs the session; nil without the profiler.
  var samples: UnsafeMutablePointer<SampleStack>?
  /// Whether `<` and its kin give null for a null operand: `nullAsMinValueForComparison=false`.
  package var propagatesNulls = false
  /// The rows in a block of `BlockEvaluator`.
  var blockRows = RowBlocks.defaultBlockRows {
    didSet { blockedRowsMin = Shortcut.blocks.threshold(blockRows * RowBlocks.blocksPerMorsel + 1) }
  }
  /// The rows from which an expression goes to the `BlockEvaluator`.
  private(set) var blockedRowsMin = Int.max
  /// Turns of loops so far.
  private(set) var turnCount: UInt32 = 0
  /// The turns after which a loop is compiled; `.max` for never.
  var typedLoopThreshold = TypedLoop.defaultThreshold
  /// The statements of loops that were compiled to typed instructions so far.
  var typedStatementCount = 0
  /// The location of the latest call of a built-in, for its warnings.
  package var callSpan = SourceSpan.none
  /// The location of the running SQL statement, or else of the top-level one, for the report of a crash.
  var statementSpan = SourceSpan.none
  var overflowReview: OverflowReview = .none
  /// The setting `warningsAsErrors`.
  var failsOnWarnings = false
  /// Whether the caller computes all rows at once when the running step fails.
  var isTrial = false
  /// The `MachineCodePolicy.defaultThreshold`, unless a test has set another.
  var machineCodeThreshold: Int = MachineCodePolicy.defaultThreshold
  /// How often loops were translated to machine code so far.
  var translationCount: Int = 0

  /// The cells of the first segment: enough for about 1,000 nested calls.
  private static let firstCapacity = 1 << 13
  /// A frame of an ordinary function takes 5 to 20 cells, so that the native stack ends first. Untouched pages cost
  /// address space only.
  private static let secondCapacity = 1 << 20

  init(session: SessionContext, cancellation: Cancellation, isHelper: Bool = false) {
    self.session = .passUnretained(session)
    // With one more cell, the end of this segment cannot be the beginning of the other.
    base = .allocate(capacity: ExecutionState.firstCapacity + 1)
    top = base
    endAddress = UInt(bitPattern: base + ExecutionState.firstCapacity)
    (flag, attention) = (cancellation.flag, isHelper ? cancellation.flag : cancellation.attention)
  }

  /// A state for a thread that calls built-in functions for the session.
  init(helping session: SessionContext) {
    self.init(session: session, cancellation: session.cancellation, isHelper: true)
    propagatesNulls = session.state.pointee.propagatesNulls
    failsOnWarnings = session.state.pointee.failsOnWarnings
  }

  /// Whether it belongs to a helper thread, which must not change the session, and so gives no warnings.
  var isHelper: Bool { flag == attention }

  /// - Precondition: no frame is left.
  func deallocate() {
    base.deallocate()
    secondSegment?.deallocate()
  }

  /// `size` cells, which the caller initialises.
  /// - Throws: `.depth` when the stack is full, `.memory` when it cannot grow.
  @inline(__always)
  package mutating func push(_ size: Int) throws -> UnsafeMutablePointer<Cell> {
    let cells = top
    guard UInt(bitPattern: cells + size) <= endAddress else { return try pushToEitherSegment(size) }
    top = cells + size
    return cells
  }

  @inline(never)
  private mutating func pushToEitherSegment(_ size: Int) throws -> UnsafeMutablePointer<Cell> {
    let firstEnd = base + ExecutionState.firstCapacity
    let isInFirst = base <= top && top <= firstEnd
    var cells = top
    if isInFirst, size <= firstEnd - top {
      endAddress = UInt(bitPattern: firstEnd)
    } else {
      let second = try secondSegment ?? ExecutionState.allocateSecondSegment()
      secondSegment = second
      // Frames end in the reverse order of their beginning, so the second segment is empty when `top` is in the first.
      if isInFirst { cells = second }
      guard size <= second + ExecutionState.secondCapacity - cells else { throw ExecutionState.overflow() }
      endAddress = 0
    }
    top = cells + size
    return cells
  }

  private static func allocateSecondSegment() throws -> UnsafeMutablePointer<Cell> {
    try BufferPool.checkAddressSpace(bytes: secondCapacity * MemoryLayout<Cell>.stride)
    return .allocate(capacity: secondCapacity)
  }

  /// Gives the cells back.
  /// - Precondition: they are the topmost ones, and no longer initialised.
  @inline(__always)
  package mutating func pop(to cells: UnsafeMutablePointer<Cell>) { top = cells }

  /// - Throws: `.depth` when the native stack is nearly used up: endless recursion is the script's error, not the end
  ///   of the process. `.interrupted` when the statement is to stop.
  @inline(__always)
  func check() throws {
    try checkDepth()
    try checkAttention()
  }

  /// - Throws: `.depth`
  @inline(__always)
  func checkDepth() throws {
    if ExecutionState.frameAddress() < stackLimit { throw ExecutionState.overflow() }
  }

  /// An address in the present frame.
  @inline(__always)
  private static func frameAddress() -> UInt {
    var marker: UInt8 = 0
    return withUnsafeMutablePointer(to: &marker) { UInt(bitPattern: $0) }
  }

  /// For each turn of a loop.
  /// - Throws: as `checkAttention`.
  @inline(__always)
  mutating func checkTurn() throws {
    turnCount &+= 1
    if turnCount % ExecutionState.turnsPerRest == 0 { rest() }
    try checkAttention()
  }

  /// Counts a turn for which `checkTurn` would do nothing else.
  /// - Returns: false, with nothing counted, when the turn needs `checkTurn`.
  @inline(__always)
  mutating func countQuietTurn() -> Bool {
    let count = turnCount &+ 1
    guard count % ExecutionState.turnsPerRest != 0, !attention.pointee.load(ordering: .relaxed) else { return false }
    turnCount = count
    return true
  }

  /// Whether `checkAttention` has something to do.
  @inline(__always) var needsAttention: Bool { attention.pointee.load(ordering: .relaxed) }

  static let turnsPerRest: UInt32 = 1 << 20

  /// The offsets of the fields that machine code needs for `countQuietTurn`.
  static var turnCountOffset: Int { MemoryLayout<Self>.offset(of: \.turnCount).unsafelyUnwrapped }
  static var attentionOffset: Int { MemoryLayout<Self>.offset(of: \.attention).unsafelyUnwrapped }

  /// Lets the other tasks of a simulation go on, and virtual time pass: a loop without end would stop them all.
  @inline(never)
  private func rest() {
    session._withUnsafeGuaranteedRef { session in
      if session.host.isSimulated { session.host.clock.sleep(nanoseconds: 1_000_000_000) }
      // Another task in the same engine may have taken the hint that was meant for this one.
      if session.cancellation.isRequested { session.cancellation.callAttention() }
    }
  }

  /// The check after a wait or a kernel, which ends early when it sees the task's `StopFlag`. A request raises that
  /// flag before the attention, so only the flag tells whether a result is complete.
  /// - Throws: as `checkAttention`.
  @inline(__always)
  package func checkCancellation() throws {
    try checkAttention()
    try Interruption.check()
  }

  /// As `checkCancellation`, after work that may have committed. An error of memory would deny that, so a shortage is
  /// left to the next check.
  @inline(__always)
  package func checkStopRequest() throws {
    if needsAttention { try ExecutionState.attend(flag, attention, session, checksMemory: false) }
    try Interruption.check()
  }

  /// The cheaper check for work that is always complete. It may notice a request only at its next call.
  /// - Throws: `.interrupted` when the statement is to stop, `.memory` when there is hardly any left.
  @inline(__always)
  func checkAttention() throws {
    if attention.pointee.load(ordering: .relaxed) { try ExecutionState.attend(flag, attention, session) }
  }

  /// Static, because a method would make each check copy the whole state.
  @inline(never)
  private static func attend(
    _ flag: UnsafeMutablePointer<Atomic<Bool>>, _ attention: UnsafeMutablePointer<Atomic<Bool>>,
    _ session: Unmanaged<SessionContext>, checksMemory: Bool = true
  ) throws {
    // A helper only stops.
    guard flag != attention else { return try Interruption.check() }
    if session._withUnsafeGuaranteedRef({ $0.cancellation.confirmRequest() }) { throw ExecutionState.interrupted }
    session._withUnsafeGuaranteedRef { $0.synchronizeVectors() }
    if checksMemory { try MemoryWatch.checkShortage() } else { attention.pointee.store(true, ordering: .relaxed) }
  }

  @inline(never)
  private static func overflow() -> any Error { KernelError(.depth, "the recursion is too deep") }

  private static let interrupted = KernelError(.interrupted, "interrupted")
}

extension UnsafeMutablePointer<ExecutionState> {
  /// Every frame has this many locals at least, so that a small one is filled and emptied without a loop.
  @inline(__always) private static var localsMin: Int { 4 }

  /// A frame of `size` empty locals.
  /// - Throws: `.depth` when the stack ends.
  @inline(__always)
  func pushFrame(_ size: Int) throws -> Frame {
    let frame = Frame(header: try pointee.push(Swift.max(size, Self.localsMin) &+ Frame.headerSize), state: self)
    for slot in 0..<Self.localsMin { (frame.locals + slot).initialize(to: .missing) }
    var slot = Self.localsMin
    while slot < size {
      (frame.locals + slot).initialize(to: .missing)
      slot &+= 1
    }
    return frame
  }

  /// Empties the topmost frame and gives it back.
  @inline(__always)
  func popFrame(_ frame: Frame, _ size: Int) {
    let locals = frame.locals
    let kinds = locals[0].kindByte | locals[1].kindByte | locals[2].kindByte | locals[3].kindByte
    if size > Self.localsMin || UInt64(kinds) >= Cell.firstHeapTag { Self.empty(locals, count: size) }
    pointee.pop(to: locals - Frame.headerSize)
  }

  @inline(never)
  private static func empty(_ locals: UnsafeMutablePointer<Cell>, count: Int) { emptyCells(locals, count: count) }
}
