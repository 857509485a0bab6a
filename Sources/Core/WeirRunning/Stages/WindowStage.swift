import WeirRuntime
import WeirSyntax
import WeirTables

/// The stage of metrics that computes calls of `rolling(func, args, window, [step], [fill])`: what it needs of the
/// stage before, what it computes, and what is left for the stages behind it.
package struct WindowStage {
  /// Lengths in units of time, and what stands for empty windows; nil for what is left out.
  package struct Windows {
    package let length: EmbeddedValue
    package let step: EmbeddedValue?
    package let fill: EmbeddedValue?
  }

  package let windows: Windows
  /// What the functions are called with, and columns that are needed outside of them.
  package let inputs: [CodeObject]
  /// Whether a stage has to compute the inputs. It calls them as `name` says.
  package let needsStageBefore: Bool
  /// Over the columns of the inputs, with one value for each window.
  package let items: [CodeObject]
  /// The metrics over the items, which are called as `name` says; nil where the items are the metrics.
  package let rest: [CodeObject]?

  /// What a stage calls its values.
  package static func name(_ index: Int) -> String { "col_\(index)_" }

  /// Takes the calls of `rolling` apart that have no other one in them.
  /// - Parameter fixed: the names of times and keys, which every stage has.
  /// - Returns: nil where there are none.
  /// - Throws: `ScriptError` when they do not have the same windows.
  package init?(
    _ metrics: [CodeObject], over shape: TableSnapshot, fixed: [String], author: SessionContext,
    direction: (BuiltinFunction) throws -> StagePlanner.Direction
  ) throws {
    let home = try ProgramSession(author: author)
    let parts = WindowParts(MetricExpander(home: home, columns: QueryColumns(names: shape.names)), fixed: Set(fixed))
    let outside = try metrics.flatMap { code in
      try code.items.map { try parts.outside(try parts.expander.expanded($0.expression, code.variables)) }
    }
    guard let windows = parts.windows else { return nil }
    self.windows = windows
    inputs = parts.inputs.map { CodeObject(.expression($0)) }
    needsStageBefore = parts.inputs.contains { $0.columnName == nil }
    let names = parts.inputs.enumerated().map { [needsStageBefore] index, input in
      needsStageBefore ? WindowStage.name(index) : input.columnName ?? ""
    }
    // Operators and the like are computed with the windows, as long as nothing else needs another engine.
    let needsStageBehind = try outside.contains { expression in
      try parts.expander.builtins(in: expression).contains { try $0.name == "rolling" || direction($0) != .either }
    }
    let values = parts.values(over: names)
    if needsStageBehind {
      items = values.map { CodeObject(.expression($0)) }
      rest = try outside.map { expression in
        CodeObject(.expression(try parts.filled(expression, values.indices.map { WindowStage.column($0) })))
      }
    } else {
      items = try outside.map { CodeObject(.expression(try parts.filled($0, values, isOverRows: true))) }
      rest = nil
    }
  }

  private static func column(_ index: Int) -> Expression { Expression(.quotedColumn(name(index))) }
}

/// Collects calls of `rolling` and columns outside of them. In the expressions around them a column with a name that no
/// script can write stands for each.
private final class WindowParts {
  private struct Value {
    /// Nil for a column, of which the last value counts.
    let function: Expression?
    let inputs: [Int]
    let span: SourceSpan
  }

  let expander: MetricExpander
  private let fixed: Set<String>
  private(set) var inputs: [Expression] = []
  private(set) var windows: WindowStage.Windows?
  /// The arguments of `rolling` that describe `windows`.
  private var windowArguments: Expression?
  private var collected: [Value] = []
  private var known: [StateKey: Int] = [:]

  init(_ expander: MetricExpander, fixed: Set<String>) { (self.expander, self.fixed) = (expander, fixed) }

  /// The expression with names in the place of its parts.
  func outside(_ expression: Expression) throws -> Expression {
    try TreeRewriter(replace: { part in
      if let name = part.columnName {
        guard !self.fixed.contains(name) else { return nil }
        return self.placeholder(part) { Value(function: nil, inputs: [self.input(part)], span: part.span) }
      }
      guard case .call(_, let arguments) = part.kind, self.expander.builtin(part)?.name == "rolling",
        !arguments.contains(where: { $0.value.map(self.hasWindows) == true })
      else { return nil }
      return try self.placeholder(part) { try self.value(of: part, arguments) }
    }).rewrite(expression)
  }

  private func hasWindows(_ expression: Expression) -> Bool {
    expander.builtins(in: expression).contains { $0.name == "rolling" }
  }

  private func placeholder(_ part: Expression, _ make: () throws -> Value) rethrows -> Expression {
    let key = expander.key(of: part)
    if known[key] == nil {
      collected.append(try make())
      known[key] = collected.count - 1
    }
    return Expression(.quotedColumn("\u{1}\(known[key] ?? 0)"), span: part.span)
  }

  private func input(_ expression: Expression) -> Int {
    let key = expander.key(of: expression)
    if let index = inputs.firstIndex(where: { expander.key(of: $0) == key }) { return index }
    inputs.append(expression)
    return inputs.count - 1
  }

  private func value(of call: Expression, _ arguments: [Argument]) throws -> Value {
    guard let rolling = expander.builtin(call) else { preconditionFailure("`rolling` is a built-in") }
    let ordered = try RowProgramBuilder.ordered(arguments, rolling, at: call.span)
    guard ordered.count > 2, let function = ordered[0], let columns = ordered[1], let length = ordered[2] else {
      throw ScriptError(.arguments, "rolling: `func`, `funcArgs` and `window` must be given", at: call.span)
    }
    let own = Expression(.tuple(Array(ordered.dropFirst(2))))
    if let first = windowArguments, ExpressionKey(written: first) != ExpressionKey(written: own) {
      let texts = [first, own].map { "`\(TreePrinter.metacode.text($0).dropFirst().dropLast())`" }
      throw ScriptError(
        .unsupported, "the calls of `rolling` in metrics must have the same windows: \(texts[0]) and \(texts[1])",
        at: call.span)
    }
    windowArguments = own
    windows = WindowStage.Windows(
      length: EmbeddedValue(try expander.value(of: length)), step: try given(ordered, 3), fill: try given(ordered, 4))
    let members: [Expression] =
      switch columns.kind {
      case .tuple(let members), .vector(let members): members.compactMap(\.self)
      default: [columns]
      }
    return Value(function: function, inputs: members.map(input), span: call.span)
  }

  private func given(_ arguments: [Expression?], _ index: Int) throws -> EmbeddedValue? {
    guard index < arguments.count, let argument = arguments[index] else { return nil }
    return EmbeddedValue(try expander.value(of: argument))
  }

  /// What the parts are computed by.
  /// - Parameter names: of the inputs.
  func values(over names: [String]) -> [Expression] {
    collected.map { value in
      let columns = value.inputs.map { Argument(value: Expression(.quotedColumn(names[$0]), span: value.span)) }
      return Expression(
        .call(value.function ?? Expression(.name(Name(builtin: "last")), span: value.span), columns), span: value.span)
    }
  }

  /// The expression with others in the place of its parts.
  /// - Parameter isOverRows: whether keys and times are columns with a value for each row, too.
  func filled(_ expression: Expression, _ values: [Expression], isOverRows: Bool = false) throws -> Expression {
    try TreeRewriter(replace: { part in
      guard let name = part.columnName else { return nil }
      if name.hasPrefix("\u{1}"), let index = Int(name.dropFirst()) { return values[index] }
      return isOverRows
        ? Expression(.call(Expression(.name(Name(builtin: "last"))), [Argument(value: part)]), span: part.span) : nil
    }).rewrite(expression)
  }
}

extension Expression {
  fileprivate var columnName: String? { if case .quotedColumn(let name) = kind { name } else { nil } }
}
