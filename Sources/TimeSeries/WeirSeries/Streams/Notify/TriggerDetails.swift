import WeirRuntime
import WeirSyntax
import WeirTables

/// The expressions of a state window or an event window, whose values the events of `notify` have.
enum TriggerDetails {
  struct Condition {
    /// The parts that `conditionIndex` counts.
    let alternatives: [VectorExpression]
    /// The indices of the columns that the condition reads.
    let columns: [Int]
  }

  case states([VectorExpression])
  case conditions(start: Condition, end: Condition)

  /// - Returns: nil for other triggers.
  init?(_ kind: StreamEvent.Kind, over source: SeriesSource, _ format: NoticeFormat, _ context: QueryContext) throws {
    func alternatives(_ expression: Expression) -> [Expression] {
      switch expression.kind {
      case .tuple: expression.listed.flatMap(alternatives)
      case .binary(.or, let left, let right) where format == .legacy: alternatives(left) + alternatives(right)
      default: [expression]
      }
    }
    func condition(_ expression: Expression) throws -> Condition {
      let scope = RowScope(source, hasWindow: false)
      let binder = context.binder(scope)
      let bound = try alternatives(expression).map { binder.condition(try binder.bind($0)) }
      return Condition(alternatives: bound, columns: scope.named.sorted())
    }
    switch kind {
    case .window(.state(let states, _, _), _):
      let binder = context.binder(RowScope(source, hasWindow: false))
      self = .states(try states.map { try binder.bind($0) })
    case .window(.event(let start, let end), _):
      self = .conditions(start: try condition(start), end: try condition(end))
    default: return nil
    }
  }
}
