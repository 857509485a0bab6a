import WeirRuntime
import WeirSyntax
import WeirTables

/// Cuts metrics into stages that are computed one after another: along the rows of each key, then across the latest
/// rows of all keys, then along rows again.
///
/// Stages with an even number compute along the rows of each key, the others across keys. A stage gets the results of
/// earlier stages as columns.
package final class StagePlanner {
  package struct Stage {
    package let isAcrossKeys: Bool
    /// What it computes for the next stage, without the columns that go through all stages. In the last stage these are
    /// the metrics.
    package fileprivate(set) var items: [CodeObject] = []
    /// What the next stage calls them.
    package fileprivate(set) var names: [String] = []
    fileprivate var known: [StateKey: String] = [:]
  }

  /// Which rows the result of a built-in depends on.
  package enum Direction {
    /// Depends on earlier rows of the key.
    case alongRows
    /// Depends on the rows of other keys.
    case acrossKeys
    /// Depends on the row only.
    case either
  }

  private let expander: MetricExpander
  /// Columns that every stage hands on under their names.
  private let fixed: Set<String>
  private let classify: (BuiltinFunction) throws -> Direction
  private var metrics: [Expression] = []
  private var stages: [Stage] = []
  private var levels: [StateKey: Int] = [:]

  /// - Parameters:
  ///   - shape: names and types of the columns.
  ///   - fixed: the names of the columns that every stage has: times and keys.
  ///   - author: the session whose functions and variables the metrics name.
  package init(
    _ shape: TableSnapshot, fixed: [String], author: SessionContext,
    direction: @escaping (BuiltinFunction) throws -> Direction
  ) throws {
    expander = MetricExpander(home: try ProgramSession(author: author), columns: QueryColumns(names: shape.names))
    self.fixed = Set(fixed)
    classify = direction
  }

  package func add(_ code: CodeObject) throws {
    metrics += try code.items.map { try expander.expanded($0.expression, code.variables) }
  }

  /// How many metrics there are.
  package var metricCount: Int { metrics.count }

  /// Removes the metrics that are nothing but one of these columns.
  package func leaveOut(_ columns: [String]) {
    metrics.removeAll { if case .quotedColumn(let name) = $0.kind { columns.contains(name) } else { false } }
  }

  /// - Parameter endsAlongRows: whether the last stage must go along rows, if only to hand on what comes across keys.
  package func plan(endingAlongRows endsAlongRows: Bool = false) throws -> [Stage] {
    var last = max(try metrics.map { try level($0) }.max() ?? 0, 0)
    if endsAlongRows { last += last % 2 }
    stages = (0...last).map { Stage(isAcrossKeys: $0 % 2 == 1) }
    let items = try metrics.map { StagePlanner.code(try expression($0, in: last)) }
    stages[last].items = items
    return stages
  }

  /// Metacode of a column.
  package static func column(_ name: String) -> CodeObject { code(Expression(.quotedColumn(name))) }

  private static func code(_ expression: Expression) -> CodeObject { CodeObject(.expression(expression)) }

  // MARK: Levels

  /// The first stage that can compute an expression; -1 for what reads no column.
  private func level(_ expression: Expression) throws -> Int {
    switch expression.kind {
    case .quotedColumn: return 0
    case .constant, .constants, .embedded, .name, .lambda, .defaultValue, .operatorFunction: return -1
    default: break
    }
    let key = expander.key(of: expression)
    if let known = levels[key] { return known }
    var highest = -1
    _ = try parts(of: expression) { part in
      highest = max(highest, try self.level(part))
      return part
    }
    let direction = try direction(of: expression)
    let level =
      switch direction {
      case .either: highest
      // A call along rows goes into the stage of its arguments, if that goes along rows too.
      case .alongRows: max(highest + max(highest, 0) % 2, 0)
      // One across keys needs a stage behind that of its arguments.
      case .acrossKeys: highest % 2 == 1 ? highest + 2 : max(highest, 0) + 1
      }
    levels[key] = level
    return level
  }

  private func direction(of expression: Expression) throws -> Direction {
    guard let function = builtin(expression) else { return .either }
    do { return try classify(function) } catch { throw ScriptError(error, at: expression.span) }
  }

  private func builtin(_ expression: Expression) -> BuiltinFunction? { expander.builtin(expression) }

  /// The expression with other parts.
  private func parts(
    of expression: Expression, _ replace: @escaping (Expression) throws -> Expression
  ) throws -> Expression {
    var isWhole = true
    return try TreeRewriter(replace: { part in
      guard !isWhole else {
        isWhole = false
        return nil
      }
      return try replace(part)
    }).rewrite(expression)
  }

  // MARK: Columns

  /// How a stage computes an expression over the columns that it gets.
  private func expression(_ expression: Expression, in stage: Int) throws -> Expression {
    let level = try level(expression)
    if level < 0 { return expression }
    if case .quotedColumn = expression.kind, stage == 0 { return expression }
    // A function is no column: what is fixed in it is handed on.
    if case .partial = expression.kind, level < stage {
      return try parts(of: expression) { try self.expression($0, in: stage) }
    }
    guard level == stage, !expression.isColumn else {
      return Expression(.quotedColumn(try column(expression, of: stage - 1)), span: expression.span)
    }
    let computed = try parts(of: expression) { try self.expression($0, in: stage) }
    guard case .acrossKeys = try direction(of: expression), let function = builtin(expression),
      case .call(_, let arguments) = computed.kind
    else { return computed }
    let across = EmbeddedValue(.function(FunctionAcrossRows(function)))
    return Expression(.call(Expression(.embedded(across), span: expression.span), arguments), span: expression.span)
  }

  /// The name under which a stage hands an expression on.
  private func column(_ expression: Expression, of stage: Int) throws -> String {
    if case .quotedColumn(let name) = expression.kind, fixed.contains(name) { return name }
    let key = expander.key(of: expression)
    if let known = stages[stage].known[key] { return known }
    let item = StagePlanner.code(try self.expression(expression, in: stage))
    let name = WindowStage.name(stages[stage].items.count)
    stages[stage].items.append(item)
    stages[stage].names.append(name)
    stages[stage].known[key] = name
    return name
  }
}

extension Expression {
  fileprivate var isColumn: Bool { if case .quotedColumn = kind { true } else { false } }
}
