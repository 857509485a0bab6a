import WeirRuntime
import WeirSyntax
import WeirTables

/// The tables, joins and conditions of a query as a tree that rules rewrite.
///
///     let plan = try LogicalPlan(source, frame).rewritten(where: predicates, reading: reads, frame)
///     let rows = try PlanExecution(frame).rows(plan)
///
/// The columns of all tables are numbered in the order in which they are written, so each subtree has a range of them.
package struct LogicalPlan {
  package indirect enum Step {
    /// A table in memory, partitions, or a subquery.
    case table(OpenSource)
    /// A join that runs as it is written.
    case join(Join, left: LogicalPlan, right: LogicalPlan)
    /// Inner joins in any order. Without keys, a cross product.
    case innerJoin([LogicalPlan], keys: [JoinKey])
  }

  package struct Join {
    package let source: JoinSource
    let terms: JoinTerms
    /// The method whose rows the join gives; a rule may find a simpler one than the written method.
    var method: JoinMethod
    package var keys: [JoinKey] = []
    /// The other conditions of the join; nil when one of its conditions looks at other rows.
    package var conditions: [Predicate]?
    var hasComputedKeys = false
    /// Whether a condition after the join may be applied to one side before it.
    var admitsLeftFilters = false
    var admitsRightFilters = false
  }

  package var step: Step
  /// The names of the columns, without rows.
  package let layout: SourceRows
  package let columns: Range<Int>
  /// Conditions on the rows of this step.
  package var filters: [Predicate] = []
  /// Conditions of joins that were moved away from this step. One that failed is applied here.
  var movedConditions: [Predicate] = []
  /// The columns of a subquery that nobody reads, from 0.
  var unreadColumns: Set<Int> = []

  package init(step: Step, layout: SourceRows, columns: Range<Int>, filters: [Predicate] = []) {
    self.step = step
    self.layout = layout
    self.columns = columns
    self.filters = filters
  }

  /// A copy of the plan with `transform` applied to the inputs of its step.
  package func mappingInputs(_ transform: (LogicalPlan) throws -> LogicalPlan) rethrows -> LogicalPlan {
    var plan = self
    switch step {
    case .table: break
    case .join(let join, let left, let right):
      plan.step = .join(join, left: try transform(left), right: try transform(right))
    case .innerJoin(let inputs, let keys): plan.step = .innerJoin(try inputs.map(transform), keys: keys)
    }
    return plan
  }

  /// The columns of each table.
  var tableColumns: [Range<Int>] {
    switch step {
    case .table: [columns]
    case .join(_, let left, let right): left.tableColumns + right.tableColumns
    case .innerJoin(let inputs, _): inputs.flatMap(\.tableColumns)
    }
  }

  /// The plan after all rules, in their order.
  /// - Parameter reads: the columns that the query may read; nil for all.
  package func rewritten(
    where predicates: [Predicate], reading reads: ColumnReads?, _ frame: Frame
  ) throws -> LogicalPlan {
    var plan = self
    plan.filters += predicates
    guard frame.session.plansQueries else { return plan }
    plan = PruneColumns.apply(to: plan, reads)
    plan = ImplyFromDisjunctions.apply(to: plan)
    plan = try SimplifyOuterJoins.apply(to: plan, frame)
    plan = MergeInnerJoins.apply(to: plan)
    plan = PushFilters.apply(to: plan)
    return FindJoinKeys.apply(to: plan)
  }
}

extension SessionContext {
  var plansQueries: Bool { site.settings.configuration.plansQueries && Shortcut.planner.isOn }
}
