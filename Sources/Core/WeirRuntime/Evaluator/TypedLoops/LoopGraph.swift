import WeirSyntax
import WeirTables

/// The control-flow graph of a loop, with the loops and branches inside it. Steps name each other by their indices.
///
/// It holds the nodes inside the loop, but not the loop, which owns it.
struct LoopGraph {
  enum Step {
    /// A statement that is not taken apart. It may contain `break` and `continue`.
    case statement(Action, next: Int, exits: Exits)
    case branch(Node, then: Int, otherwise: Int)
    /// Evaluates the source of an inner `for`.
    case begin(ForAction, cursor: Int, next: Int)
    /// Begins a turn of a `for`, or leaves it.
    case advance(Place, cursor: Int, body: Int, exit: Int)
    /// Releases the members of an inner `for`.
    case end(cursor: Int, next: Int)
    /// Begins a turn of a `do`.
    case turn(body: Int)
    case finish

    var beginsTurn: Bool {
      switch self {
      case .advance, .turn: true
      default: false
      }
    }
  }

  /// The steps that `break` and `continue` go to.
  struct Exits {
    let broken: Int
    let continued: Int
  }

  /// Statements beyond this many steps are not taken apart.
  private static let stepCountMax = 2_000

  private(set) var steps: [Step] = [.finish]
  /// For each step, the location for an error that has none.
  private(set) var errorSpans: [SourceSpan?] = [nil]
  /// For each step, the number of loops around it.
  private(set) var depths: [Int] = [0]
  private(set) var location: SourceSpan = .none
  /// The step that begins a turn of the outermost loop.
  private(set) var entry = 0
  /// One for each `for`; that of the outermost loop is the first.
  private(set) var cursorCount = 1
  private var errorSpan: SourceSpan?
  private var depth: Int = 0

  /// A graph without a loop, for a `TypedFunction`.
  init() {}

  /// - Precondition: `loop` is a `ForAction` or a `DoWhileAction`.
  init(_ loop: Action) {
    location = loop.location
    if let loop = loop as? ForAction { entry = turns(of: loop, cursor: 0, exit: 0) }
    if let loop = loop as? DoWhileAction { entry = turns(of: loop, exit: 0) }
  }

  /// The location of the statement or condition of a step.
  func location(of step: Int) -> SourceSpan {
    switch steps[step] {
    case .statement(let action, _, _): action.location
    case .branch(let condition, _, _): condition.span
    case .begin(let loop, _, _): loop.location
    default: errorSpans[step] ?? location
    }
  }

  private mutating func add(_ step: Step) -> Int {
    depths.append(depth)
    steps.append(step)
    errorSpans.append(errorSpan)
    return steps.count - 1
  }

  /// Adds the steps of `action`, which go on at `next`, and gives the first.
  private mutating func add(_ action: Action, next: Int, _ exits: Exits) -> Int {
    guard steps.count < Self.stepCountMax, !NestingLimit.isNearStackEnd else {
      return add(.statement(action, next: next, exits: exits))
    }
    switch action {
    case let block as BlockAction: return block.members.reversed().reduce(next) { add($1, next: $0, exits) }
    case let block as ProbeBlock:
      return block.loopMembers.reversed().reduce(next) { next, member in
        member is ProbeBlock ? add(.statement(member, next: next, exits: exits)) : add(member, next: next, exits)
      }
    case let choice as IfAction: return add([(choice.condition, choice.then)], choice.otherwise, next: next, exits)
    case let choice as BranchesAction: return add(choice.branches, choice.otherwise, next: next, exits)
    case let loop as DoWhileAction: return turns(of: loop, exit: next)
    case let loop as ForAction:
      let cursor = cursorCount
      cursorCount += 1
      let exit = loop.range == nil ? add(.end(cursor: cursor, next: next)) : next
      return add(.begin(loop, cursor: cursor, next: turns(of: loop, cursor: cursor, exit: exit)))
    case is BreakAction: return exits.broken
    case is ContinueAction: return exits.continued
    default: return add(.statement(action, next: next, exits: exits))
    }
  }

  private mutating func add(
    _ branches: [(condition: Node, body: Action)], _ otherwise: Action?, next: Int, _ exits: Exits
  ) -> Int {
    var rest = otherwise.map { add($0, next: next, exits) } ?? next
    for branch in branches.reversed() {
      rest = add(.branch(branch.condition, then: add(branch.body, next: next, exits), otherwise: rest))
    }
    return rest
  }

  private mutating func turns(of loop: ForAction, cursor: Int, exit: Int) -> Int {
    let outer = errorSpan
    errorSpan = loop.errorSpan ?? outer
    depth += 1
    defer {
      errorSpan = outer
      depth -= 1
    }
    let advance = add(.finish)
    let body = add(loop.body, next: advance, Exits(broken: exit, continued: advance))
    steps[advance] = .advance(loop.variable, cursor: cursor, body: body, exit: exit)
    return advance
  }

  private mutating func turns(of loop: DoWhileAction, exit: Int) -> Int {
    depth += 1
    defer { depth -= 1 }
    let turn = add(.finish)
    errorSpans[turn] = loop.span
    let isEndless = (loop.condition as? ConstantNode)?.value.isTrue == true
    let test = isEndless ? turn : add(.branch(loop.condition, then: turn, otherwise: exit))
    let body = add(loop.body, next: test, Exits(broken: exit, continued: test))
    steps[turn] = .turn(body: body)
    return turn
  }
}
