import WeirTables

/// Decides when a `TypedProgram` gets machine code, gets it again, and loses it. It counts, and reads no clock.
///
/// All decisions follow from one number, the `credit`, whose unit is about the time of an interpreted instruction. The
/// interpreter lowers it with each jump, and calls `review` when it is negative. Machine code raises it with each turn,
/// and lowers it with each exit. So the credit of machine code runs out only if its exits cost more than it gains.
final class MachineCodePolicy {
  /// The jumps that the interpreter makes before a translation, for each instruction and for `fixedCost`.
  static var defaultThreshold: Int { Shortcut.machineCode.threshold(2_000, eager: 1) }

  /// The cost of leaving machine code and entering it again, without that of its views.
  static let entryCost: Int = 16
  /// The change of the credit at an exit to instructions that were compiled after the translation.
  static let missingCodeSignal: Int = -1 << 61

  /// The cost of a translation that does not depend on its size, in instructions.
  private static let fixedCost: Int = 100
  /// A larger program is not translated.
  private static let instructionCountMax: Int = 20_000

  let credit: UnsafeMutablePointer<Int> = .allocate(capacity: 1)
  private(set) var code: MachineCode?
  /// How often the code was dropped because it did not pay.
  private(set) var setbackCount: Int = 0
  /// The credit that the interpreter has got since the program last had code.
  private var waited: Int = 0
  private var translationCount: Int = 0
  /// The `resolvedCount` of the program at the latest translation.
  private var translatedCount: Int = 0
  /// The exits with `missingCodeSignal` since then.
  private var missCount: Int = 0
  /// The credit with which machine code begins.
  private var allowance: Int = .max

  init() { credit.initialize(to: 0) }

  deinit { credit.deallocate() }

  /// Keeps the gains of earlier runs from hiding the losses of the next one.
  @inline(__always)
  func beginRun() { credit.pointee = min(credit.pointee, allowance) }

  /// Frees the code. The next translation needs a longer wait, so their total cost stays small.
  func dropCode() {
    guard code != nil else { return }
    code = nil
    setbackCount += 1
    waited = 0
    allowance = .max
    credit.pointee = 0
  }

  /// - Precondition: the machine code is not running.
  @inline(never)
  func review(_ program: TypedProgram, _ state: UnsafeMutablePointer<ExecutionState>) {
    let threshold: Int = state.pointee.machineCodeThreshold
    let size: Int = Self.fixedCost + program.instructionCount
    guard Self.obstacle(program, state) == nil else {
      dropCode()
      credit.pointee = .max
      return
    }
    if code != nil {
      let isMiss: Bool = credit.pointee < Self.missingCodeSignal / 2
      credit.pointee = allowance
      if isMiss {
        missCount += 1
        if missCount <= (1 + threshold / 64) << min(translationCount / 4, 20) { return }
      }
      if program.resolvedCount == translatedCount {
        // The eager mode keeps code that does not pay, so that tests reach its exits.
        if threshold == 1 { return }
        dropCode()
      }
    }
    let wait: Int = (size * (setbackCount == 0 ? threshold - 1 : threshold)) << min(setbackCount, 20)
    if code == nil, waited < wait {
      credit.pointee = wait - waited
      waited = wait
      return
    }
    // The old code restores the handlers when it is freed.
    code = nil
    code = MachineCode(program, state: state)
    translationCount += 1
    translatedCount = program.resolvedCount
    missCount = 0
    guard code != nil else {
      // The limit of the pages may leave room later.
      credit.pointee = (size * threshold) << min(translationCount, 20)
      allowance = .max
      return
    }
    allowance = size * threshold / 8
    credit.pointee = allowance
    state.pointee.translationCount += 1
  }

  /// The reason why the program cannot have machine code; nil when it can.
  static func obstacle(_ program: TypedProgram, _ state: UnsafeMutablePointer<ExecutionState>) -> String? {
    guard MachineCode.isAvailable else { return "this system does not run generated code" }
    let session: SessionContext = state.pointee.session.takeUnretainedValue()
    let scope: MachineCodeScope = session.site.settings.configuration.machineCodeScope
    guard state.pointee.machineCodeThreshold != .max, scope == .all || scope == .local && !session.isRemote else {
      return "machine code is turned off"
    }
    return program.instructionCount > instructionCountMax ? "the loop is too long" : nil
  }
}

/// The setting `machineCode`: the sessions whose loops may become machine code.
enum MachineCodeScope: String {
  case off
  /// All but those of a server's clients, and those with the policy of a host program.
  case local
  case all
}

extension Configuration {
  var machineCodeScope: MachineCodeScope { values["machineCode"].flatMap(MachineCodeScope.init) ?? .local }
}

extension SessionContext {
  /// The `MachineCodePolicy.defaultThreshold` of this session; 1 for at once, `.max` for never. For tests.
  package var machineCodeThreshold: Int {
    get { state.pointee.machineCodeThreshold }
    set { state.pointee.machineCodeThreshold = newValue }
  }

  /// How often loops were translated to machine code so far.
  package var translationCount: Int { state.pointee.translationCount }
}
