import Synchronization
import WeirSyntax
import WeirTables

/// A block with a probe before each statement.
final class ProbeBlock: Action {
  struct Member {
    let action: Action
    let point: ProbePoint
    /// Whether the debugger can stop here: the statement is the first of its line, or of a loop's body.
    let beginsLine: Bool
  }

  let members: [Member]
  let isSampled: Bool
  private let probes: ScriptProbes
  private let source: SourceText
  fileprivate let actions: ChildList<Action>
  /// The numbers of the points, which are read without counting references.
  fileprivate let numbers: UnsafeMutablePointer<UInt32>

  init(_ members: [Member], in source: SourceText, for probes: ScriptProbes, span: SourceSpan) {
    self.members = members
    self.source = source
    self.probes = probes
    isSampled = probes.isSampling
    actions = ChildList(members.map(\.action))
    numbers = .allocate(capacity: members.count + 1)
    numbers.initialize(to: 0)
    for (index, member) in members.enumerated() { (numbers + index).initialize(to: member.point.number) }
    super.init(span: span)
  }

  deinit { numbers.deallocate() }

  /// The statements for a typed loop. It takes control flow apart, and keeps the probe of a statement that nodes run.
  var loopMembers: [Action] {
    members.map { member in
      switch member.action {
      case is IfAction, is BranchesAction, is ForAction, is DoWhileAction, is BreakAction, is ContinueAction:
        member.action
      default: ProbeBlock([member], in: source, for: probes, span: member.action.span)
      }
    }
  }

  /// Runs the block within the present call.
  override func run(_ frame: Frame) throws -> Completion {
    guard isSampled else { return try runCountedOrTraced(frame) }
    let slot = frame.state.pointee.samples.unsafelyUnwrapped.pointee.top
    let outer = slot.pointee.load(ordering: .relaxed)
    defer { slot.pointee.store(outer, ordering: .relaxed) }
    return try Unmanaged.passUnretained(self).runSampled(frame, slot)
  }

  /// Runs the block as the body of a function, or as a statement of the top level if there is no `code`.
  @inline(never)
  fileprivate func enterCountedOrTraced(_ frame: Frame, _ code: FunctionCode?) throws -> Completion {
    guard let observer = probes.observer else { return try runCountedOrTraced(frame) }
    let trace = TaskTrace.current
    trace.frames.append(ScriptFrame(frame, of: code, in: source, at: span))
    defer {
      trace.frames.removeLast()
      if code != nil, trace.frames.isEmpty, trace.stepDepth != nil { observer.didStepOut(of: trace) }
    }
    return try runCountedOrTraced(frame)
  }

  @inline(never)
  private func runCountedOrTraced(_ frame: Frame) throws -> Completion {
    let observer = probes.observer
    let trace = observer == nil ? nil : TaskTrace.current
    let depth = trace?.frames.count ?? 0
    let outer = trace?.frames.last?.span ?? .none
    defer { trace?.frames[depth - 1].span = outer }
    for member in members {
      if let observer, let trace {
        trace.frames[depth - 1].span = member.action.location
        if member.beginsLine,
          member.point.isArmed.load(ordering: .relaxed) || probes.isHalting.load(ordering: .relaxed)
            || depth <= trace.stepDepth ?? 0
        {
          do { try observer.reach(member.point, in: trace) } catch { throw member.action.placed(error) }
        }
      } else {
        member.point.hits.wrappingAdd(1, ordering: .relaxed)
      }
      let completion = try member.action.run(frame)
      guard case .normal = completion else { return completion }
    }
    return .normal
  }
}

extension Unmanaged<ProbeBlock> {
  /// Runs the block as a call of its own: the body of `code`, or else a statement of the top level.
  ///
  /// For the profiler this is the hot path. It counts no references, and costs one store for each statement.
  @inline(__always)
  func enter(_ frame: Frame, _ code: Unmanaged<FunctionCode>?) throws -> Completion {
    guard let stack = frame.state.pointee.samples else {
      return try takeUnretainedValue().enterCountedOrTraced(frame, code?.takeUnretainedValue())
    }
    return try sampling(stack) { try runSampled(frame, $0) }
  }

  /// Evaluates the result of a body that only returns a value, as a call of its own under the profiler.
  @inline(__always)
  func evaluate(_ result: Unmanaged<Node>, _ frame: Frame, _ stack: UnsafeMutablePointer<SampleStack>) throws -> Cell {
    try sampling(stack) { slot in
      slot.pointee.store(_withUnsafeGuaranteedRef { $0.numbers[0] }, ordering: .relaxed)
      return try result.eval(frame)
    }
  }

  /// Gives a call the next slot of a sample stack.
  @inline(__always)
  private func sampling<Value: ~Copyable>(
    _ stack: UnsafeMutablePointer<SampleStack>, _ call: (SampleStack.Slot) throws -> Value
  ) throws -> Value {
    let caller = stack.pointee.top
    let slot = caller == stack.pointee.last ? caller : caller + 1
    let outer = slot.pointee.load(ordering: .relaxed)
    stack.pointee.top = slot
    do {
      let result = try call(slot)
      slot.pointee.store(outer, ordering: .relaxed)
      stack.pointee.top = caller
      return result
    } catch {
      slot.pointee.store(outer, ordering: .relaxed)
      stack.pointee.top = caller
      throw error
    }
  }

  @inline(__always)
  fileprivate func runSampled(_ frame: Frame, _ slot: SampleStack.Slot) throws -> Completion {
    var index = 0
    while index < _withUnsafeGuaranteedRef({ $0.actions.count }) {
      slot.pointee.store(_withUnsafeGuaranteedRef { $0.numbers[index] }, ordering: .relaxed)
      let completion = try _withUnsafeGuaranteedRef { $0.actions[index] }.run(frame)
      guard case .normal = completion else { return completion }
      index &+= 1
    }
    return .normal
  }
}

/// A statement of the top level with its probe.
final class TopLevelProbe: Action {
  private let block: ProbeBlock

  init(_ block: ProbeBlock) {
    self.block = block
    super.init(span: block.span)
  }

  override func run(_ frame: Frame) throws -> Completion { try Unmanaged.passUnretained(block).enter(frame, nil) }
}
