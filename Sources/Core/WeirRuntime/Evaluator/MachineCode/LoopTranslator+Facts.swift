import WeirTables

/// The result of a check, which the code need not repeat while it holds on all paths (available expressions).
struct CheckedFact: Equatable {
  enum Kind {
    /// The bits of `cell`, as a number of `tag`, pass `check`.
    case ordinary
    /// The cursor at `cell` has a range of `tag`.
    case range
    /// `cell` is an index below the `readableCount` or `writableCount` of the view of `container` for `tag`.
    case readable, writable
    /// `xmm14` holds no operand that `screen` has still to check.
    case screened
  }

  /// The point up to which a fact is worth keeping.
  enum Reach { case step, turn, loop }

  let kind: Kind
  var reach: Reach = .step
  var cell: UnsafeRawPointer?
  var container: UnsafeRawPointer?
  var tag: UInt64 = 0

  static var screened: CheckedFact { CheckedFact(kind: .screened) }
}

extension LoopTranslator {
  /// A further fact replaces the oldest one, which bounds the time of a translation.
  private static let factCountMax: Int = 32

  @inline(never)
  func knows(_ fact: CheckedFact) -> Bool { facts.contains(fact) }

  @inline(never)
  func learn(_ fact: CheckedFact) {
    guard !knows(fact) else { return }
    if facts.count == Self.factCountMax { facts.removeFirst() }
    facts.append(fact)
  }

  /// Drops the facts of a cell or cursor that changes; for nil, the fact `screened`.
  @inline(never)
  func forget(_ cell: UnsafeRawPointer?) { facts.removeAll { $0.cell == cell || cell != nil && $0.container == cell } }

  /// The fact that an operand passes `check`.
  @inline(never)
  func ordinariness(of operand: Operand) -> CheckedFact {
    // A null in a variable that no operator reads must not keep the interpreter from entering the code.
    let reach: CheckedFact.Reach =
      operand.kind != .variable ? .step : graph.operatorInputs.contains(operand.cell) ? .loop : .turn
    let tag: UInt64 = operand.isFloating ? Cell.doubleTag : operand.tag
    return CheckedFact(kind: .ordinary, reach: reach, cell: operand.cell, tag: tag)
  }

  /// Leaves a node, to which the present code goes, only the facts that hold here too.
  func passFacts(to node: Node) {
    guard let assumed = node.facts else {
      node.facts = facts.filter { node.beginsTurn ? $0.reach == .loop : node.first != nil || $0.reach != .step }
      return
    }
    let kept: [CheckedFact] = assumed.filter(knows)
    if node.isEmitted { node.hasLatePath = true }
    if node.isEmitted, kept.count < assumed.count { isSound = false }
    node.facts = kept
  }

  /// Checks the facts that the beginning of a turn assumes, when the interpreter enters the code there.
  func emitChecks(of node: Node, failure: Int) {
    for fact in node.facts ?? [] {
      let cell: UnsafeRawPointer = fact.cell.unsafelyUnwrapped
      if fact.kind == .range {
        code.emit(.compareWith, pointee(cell, offset: Self.offset(of: \.tag)), Int32(fact.tag))
        code.emitJump(to: failure, if: .notEqual)
      } else {
        let words: TypedInstruction.Words = .init(mutating: cell.assumingMemoryBound(to: RawCell.self))
        emitCheck(of: Operand(cell: words, tag: fact.tag, kind: .variable), failure: failure)
      }
    }
  }
}
