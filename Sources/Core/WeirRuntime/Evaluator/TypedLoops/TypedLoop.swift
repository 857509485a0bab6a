import Synchronization
import WeirTables

/// Decides when a loop runs as a `TypedProgram`, and keeps its programs.
///
/// A program holds the addresses of the variables, so there is one for each address at which the loop's frame is seen
/// often: one for each caller, or each level of a recursion.
final class TypedLoop {
  /// The turns that cost about as much as compiling does. Debug builds compile early, so that tests run both ways.
  static var defaultThreshold: UInt64 {
    #if DEBUG
      UInt64(Shortcut.typedLoops.threshold(3, eager: 1))
    #else
      UInt64(Shortcut.typedLoops.threshold(256, eager: 1))
    #endif
  }

  /// Entering a program pays from this many turns on.
  @inline(__always) static var turnCountMin: UInt64 { 4 }

  private static let programCountMax = 16

  /// Whether the variables are the session's.
  private let isTopLevel: Bool
  /// The address of the `ExecutionState` that may use the programs; 0 until the loop first runs.
  private let owner = Atomic<UInt>(0)
  /// The turns without a program since the last one was made or moved.
  private var slowTurns: UInt64 = 0
  private var programs: [Unmanaged<TypedProgram>] = []

  init(isTopLevel: Bool) { self.isTopLevel = isTopLevel }

  deinit { for program in programs { program.release() } }

  /// The program for `loop` in this frame; nil while the nodes are to run it.
  /// - Parameter turns: how many turns are about to run.
  func program(for loop: Action, _ frame: Frame, turns: UInt64) -> Unmanaged<TypedProgram>? {
    // Programs evaluate calls in line, and `&&` without regard to columns.
    guard owner.isClaimed(by: frame.state), !frame.state.pointee.refusesUserFunctions, frame.columns == nil else {
      return nil
    }
    let variables = isTopLevel ? frame.sessionVariables : frame.locals
    for program in programs where program._withUnsafeGuaranteedRef({ $0.variables == variables && !$0.isRunning }) {
      return program
    }
    slowTurns &+= min(turns, UInt64(UInt32.max))
    guard slowTurns >= frame.state.pointee.typedLoopThreshold else { return nil }
    slowTurns = 0
    return makeProgram(for: loop, variables)
  }

  /// A new program, or else the oldest that is idle, moved to `variables`.
  @inline(never)
  private func makeProgram(for loop: Action, _ variables: UnsafeMutablePointer<Cell>) -> Unmanaged<TypedProgram>? {
    if programs.count < Self.programCountMax {
      programs.append(.passRetained(TypedProgram(LoopGraph(loop), variables: variables, isTopLevel: isTopLevel)))
    } else {
      guard let idle = programs.firstIndex(where: { !$0.takeUnretainedValue().isRunning }) else { return nil }
      let program = programs.remove(at: idle)
      program.takeUnretainedValue().move(to: variables)
      programs.append(program)
    }
    return programs.last
  }
}

extension SessionContext {
  /// The turns after which a loop is compiled; `.max` for never. For tests, which compare both ways.
  package var typedLoopThreshold: UInt64 {
    get { state.pointee.typedLoopThreshold }
    set { state.pointee.typedLoopThreshold = newValue }
  }

  /// The statements of loops that were compiled to typed instructions so far.
  package var typedStatementCount: Int { state.pointee.typedStatementCount }
}
