import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// A checksum of the values that the text of an engine's metrics does not show: those of variables, and generated ones.
/// Snapshots store it, so it is the same in every process. Tables and dictionaries do not count, because they may
/// change while the engine runs.
final class MetricValues {
  /// FNV-1a.
  private(set) var checksum: UInt64 = MetricValues.emptyChecksum
  /// The variables of the session that the metrics name.
  private(set) var globalNames: [String] = []
  private let session: SessionContext
  private let columns: Set<String>
  /// Whether the engine may keep the arguments of any function of a script, for the rows of a window.
  private var hasWindows: Bool = true
  /// Whether stored metacode counts like its original.
  private var isAsWritten: Bool = false
  /// Has visited the calls that may have a state.
  private lazy var survey: CodeSurvey = CodeSurvey(in: session)

  private static let emptyChecksum: UInt64 = 0xcbf2_9ce4_8422_2325

  /// The checksums of the named functions in the calls that may have a state.
  var functionChecksums: [(name: String, checksum: UInt64)] {
    survey.definitions.filter { !$0.name.isEmpty }.map { ($0.name, Self.checksum(Self.emptyChecksum, adding: $0.text)) }
  }

  init(of call: borrowing Call, over inputs: [TableSnapshot], isAsWritten: Bool = false) throws {
    session = call.session
    self.isAsWritten = isAsWritten
    columns = Set(inputs.flatMap(\.names).map { $0.lowercased() })
    for name in ["metrics", "metrics1", "metrics2", "filter"] where call.hasParameter(name) && call.isGiven(name) {
      try add(call[call.index(of: name)])
    }
  }

  /// Counts only the values in the arguments of calls that may have a state. `limit` in `<iif(sum(x) > limit, 1, 0)>`
  /// affects only later results, and a function counts by the layout of its state.
  init(
    inCallsOf metrics: borrowing Cell, of kind: EngineKind, over inputs: [TableSnapshot], in session: SessionContext
  ) throws {
    self.session = session
    hasWindows = ![.reactiveState, .narrowReactiveState, .dualOwnership].contains(kind)
    columns = Set(inputs.flatMap(\.names).map { $0.lowercased() })
    try addCalls(in: metrics)
  }

  @inline(never)
  private func addCalls(in value: borrowing Cell) throws {
    try ValueWalk.check()
    if let tuple = value.tuple { for index in 0..<tuple.count { try addCalls(in: tuple.cell(at: index)) } }
    guard let code = value.code else { return }
    for item in code.items {
      try item.expression.forEachPart { part in
        switch part.kind {
        case .name, .embedded, .unary, .binary, .comparisons, .conditional, .vector, .tuple, .named: return true
        case .caseWhen, .cast, .between, .isNull: return true
        default: if isStateless(part) { return true }
        }
        try addData(in: part, code.variables)
        survey.add(part, code.variables)
        return false
      }
    }
  }

  /// Whether an expression calls a function that computes each row by itself.
  private func isStateless(_ expression: Expression) -> Bool {
    guard let call = PlainCall(expression), let function = session.function(named: call.name) else { return false }
    if let script = function as? ScriptFunction {
      return !hasWindows && !script.definition.annotations.contains { $0.name.text == "state" }
    }
    guard let declaration = (function as? BuiltinFunction)?.declaration else { return false }
    if declaration.isElementwise || declaration.rowArguments != nil { return true }
    return call.arguments.count >= (declaration.rowwiseFrom ?? Int.max)
  }

  /// Adds values in the order of the text, because stored metacode has variables in place of embedded values.
  private func addData(in expression: Expression, _ variables: CapturedVariables) throws {
    var found: [EmbeddedValue] = []
    expression.forEachPart { part in
      if case .embedded(let value as EmbeddedValue) = part.kind { found.append(value) }
      // The parameters of a function hide variables.
      if case .lambda = part.kind { return false }
      guard case .name = part.kind else { return true }
      var words = NameCollector()
      words.visit(part)
      for name in words.allNames where !columns.contains(name.lowercased()) {
        found.append(variables[name] ?? EmbeddedValue(session.globals.value(name) ?? .missing))
      }
      return false
    }
    for value in found where !value.cell.isMissing && value.cell.function == nil && value.cell.code == nil {
      try add(value.cell)
    }
  }

  private func add(_ text: String) { checksum = Self.checksum(checksum, adding: text) }

  private static func checksum(_ start: UInt64, adding text: String) -> UInt64 {
    (Array(text.utf8) + [0xff]).reduce(start) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
  }

  @inline(never)
  private func add(_ value: borrowing Cell) throws {
    try ValueWalk.check()
    if let given = value.code {
      let code: CodeObject = isAsWritten ? try given.asWritten() : given
      for item in code.items { try add(item.expression, code.variables) }
    } else if let elements = value.vector ?? value.pair?.elements {
      add("\(elements.count) elements")
      for index in 0..<elements.count { try add(elements.cell(at: index)) }
    } else if let function = value.function {
      add(function.name)
    } else if value.isScalar {
      // The text of a DOUBLE is rounded.
      add(value.elementType.isFloating ? String(value.rawDouble.bitPattern) : value.text)
    }
  }

  private func add(_ expression: Expression, _ variables: CapturedVariables) throws {
    var words = NameCollector()
    words.visit(expression)
    for name in words.allNames.sorted() where !columns.contains(name.lowercased()) {
      let value: Cell = variables[name]?.cell.copy() ?? session.globals.value(name) ?? .missing
      if !value.isMissing, variables[name] == nil { globalNames.append(name) }
      // Stored metacode has captured the functions that its original finds by their names.
      if isAsWritten, let function = value.function, ("::" + function.name).hasSuffix("::" + name) { continue }
      if !value.isMissing, value.code == nil { try add(value) }
    }
    try expression.forEachPart { part in
      if case .embedded(let value as EmbeddedValue) = part.kind { try add(value.cell) }
      return true
    }
  }
}
