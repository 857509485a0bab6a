import Weir
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// A line or a function at which the debugger stops.
struct Breakpoint: Sendable {
  enum Target: Equatable, Sendable {
    /// - Parameter path: the canonical path of the file.
    case line(Int, path: String)
    /// A function with or without its module or class.
    case function(String)
  }

  var number = 0
  let target: Target
  /// The target as people read it: `prices.dos:12` or `vwap`.
  let title: String
  let condition: String?
  var hitCount = 0
  /// Why the debugger may pass it without a stop.
  var remark: String?

  static let stateRemark: String =
    "an engine compiles this `@state` function and does not stop here; call the function directly to debug it"

  /// A breakpoint at the first statement of a function.
  /// - Throws: for an invalid name or condition.
  init(function name: String, condition: String?) throws {
    let words = name.split(separator: "::", omittingEmptySubsequences: false)
    guard words.allSatisfy({ $0.first?.isNumber == false && $0.allSatisfy(Self.isOfName) }) else {
      throw KernelError.value("`\(name)` is not the name of a function")
    }
    target = .function(name)
    title = name
    self.condition = try Self.checked(condition)
  }

  /// A breakpoint at the statement that contains a line, or else at the next statement.
  /// - Throws: when the file cannot be read or has no such statement, and for an invalid condition.
  init(line: Int, in file: String, condition: String?, on disk: any Disk) throws {
    let source = SourceText(name: file, text: try disk.text(of: file))
    let lines = StatementLines(source)
    guard line > 0, let first = lines.statementLine(from: line) else {
      throw KernelError.value("\(file) has no statement at or after line \(line)")
    }
    target = .line(first, path: try disk.canonical(file))
    title = "\(file):\(first)"
    if lines.ofStateFunctions.contains(first) { remark = Self.stateRemark }
    self.condition = try Self.checked(condition)
  }

  // The optimiser of Swift 6.3 crashes where it inlines this.
  @inline(never) var line: Int? { if case .line(let line, _) = target { line } else { nil } }

  /// - Parameter path: returns the canonical path of the point's file.
  func matches(_ point: ProbePoint, path: () -> String) -> Bool {
    switch target {
    case .line(let line, let file): point.line == line && path() == file
    case .function(let name):
      point.entryLine != nil && (point.function == name || point.function?.hasSuffix("::" + name) == true)
    }
  }

  private static func isOfName(_ character: Character) -> Bool {
    character.isLetter || character.isNumber || character == "_" || character == "!"
  }

  /// - Returns: nil for an empty condition.
  private static func checked(_ condition: String?) throws -> String? {
    guard let condition, !condition.allSatisfy(\.isWhitespace) else { return nil }
    let parsed = SourceText(name: "", text: condition).parsedWithoutSession
    if let error = parsed.diagnostics.first { throw KernelError.value("the condition is invalid: \(error.message)") }
    guard parsed.unit.statements.count == 1, case .expression = parsed.unit.statements[0].kind else {
      throw KernelError(.value, "a condition is one expression", hint: "compare with `==`")
    }
    return condition
  }
}

extension FunctionDefinition {
  var isState: Bool { annotations.contains { $0.name.text == "state" } }
}

extension SourceText {
  var parsedWithoutSession: ParsedUnit {
    parseUnit(
      self,
      options: ParserOptions(
        .withoutSession, isFunction: { LanguageCatalog.functions.function($0) != nil }, isStopped: { false }))
  }
}

/// The lines of a text at which the debugger can stop.
private final class StatementLines {
  private let source: SourceText
  private let hasErrors: Bool
  private var starts: Set<Int> = []
  private(set) var ofStateFunctions: Set<Int> = []
  /// The lines of each statement that contains no other one.
  private var simple: [ClosedRange<Int>] = []

  init(_ source: SourceText) {
    self.source = source
    let parsed = source.parsedWithoutSession
    hasErrors = !parsed.diagnostics.isEmpty
    add(parsed.unit.statements, isTopLevel: true)
  }

  func statementLine(from line: Int) -> Int? {
    // A text may parse only with the names of its session.
    if starts.contains(line) || hasErrors && !source.line(line).isEmpty { return line }
    return simple.first { $0.contains(line) }?.lowerBound ?? starts.filter { $0 > line }.min()
  }

  private func line(at offset: UInt32) -> Int { source.position(of: UInt32(source.startOfLine(at: offset))).line }

  private func add(_ statements: [Statement], isTopLevel: Bool = false) {
    for statement in statements {
      let countBefore = starts.count
      let first = line(at: statement.span.start)
      switch statement.kind {
      case .module, .include, .go, .mapReduce, .use: continue
      case .block(let body):
        add(body)
        continue
      case .classDefinition(let definition):
        definition.methods.forEach(add)
        continue
      case .function(let definition):
        add(definition)
        if isTopLevel { continue }
      case .ifElse(let branches, let otherwise): add(branches.flatMap(\.body) + (otherwise ?? []))
      case .forIn(_, _, let body), .doWhile(let body, _), .timer(_, let body), .transaction(let body, _): add(body)
      case .tryCatch(let body, _, let handler): add(body + handler)
      case .expression(let value), .constant(_, let value): addFunctions(in: value)
      case .assignment(let assignment): addFunctions(in: assignment.value)
      case .returnValues(let values): values.forEach(addFunctions)
      default: break
      }
      if starts.count == countBefore { simple.append(first...max(first, line(at: max(statement.span.end, 1) - 1))) }
      starts.insert(first)
    }
  }

  private func add(_ definition: FunctionDefinition) {
    let before: Set<Int>? = definition.isState ? starts : nil
    defer { if let before { ofStateFunctions.formUnion(starts.subtracting(before)) } }
    switch definition.body {
    case .block(let statements): add(statements)
    case .expression(let expression): starts.insert(line(at: expression.span.start))
    case .none: break
    }
  }

  private func addFunctions(in expression: Expression) {
    expression.forEachPart { part in
      guard case .lambda(let definition) = part.kind else { return true }
      self.add(definition)
      return false
    }
  }
}
