import TestSamples
import Testing
import WeirSyntax

/// The text with which metacode is stored and sent parses to an equal tree. Reflection compares all fields, so a field
/// that the printer forgets fails here.
struct ExactTextTests {
  /// Writes `f x` as `f(x)`, which is the same call.
  private struct CallSpelling: TreeWalker {
    let rewrites: Bool = true

    mutating func walk(_ expression: inout Expression) throws {
      if case .prefix(let function, let operand) = expression.kind {
        expression.kind = .call(function, [Argument(value: operand)])
      }
      try mapChildren(of: &expression)
    }
  }

  /// Finds the outermost expressions, and the statements that metacode can hold.
  private struct Finder: TreeWalker {
    var found: [Metacode] = []

    mutating func walk(_ expression: inout Expression) throws {
      switch expression.kind {
      case .metacode(let content): found.append(content)
      case .select: found.append(.statement(Statement(.expression(expression))))
      default: found.append(.expression(expression))
      }
    }

    mutating func walk(_ statement: inout Statement) throws {
      switch statement.kind {
      case .update(let update) where !update.setsTags: found.append(.statement(statement))
      case .insert, .delete: found.append(.statement(statement))
      case .expression, .assignment, .function, .block, .ifElse, .forIn, .doWhile, .returnValues, .tryCatch:
        try mapChildren(of: &statement)
      default: break
      }
    }
  }

  /// The fields that only record the spelling.
  private static let spelling: Set<String?> = [
    "clauses", "isCalledWithMinus", "overflow", "ambiguity", "isVertical", "isExported",
  ]

  private static func fields(of value: Any, into list: inout [String]) {
    let own: Any.Type = type(of: value)
    if own == SourceText.self || own == SourceSpan.self { return }
    if let text = value as? String { return list.append(text) }
    let children: Mirror.Children = Mirror(reflecting: value).children
    if children.isEmpty { return list.append("\(value)") }
    for child in children where !spelling.contains(child.label) {
      list.append(child.label ?? "")
      fields(of: child.value, into: &list)
    }
    list.append(")")
  }

  private static func fields(of code: Metacode) throws -> [String] {
    var (copy, walker, list): (Metacode, CallSpelling, [String]) = (code, CallSpelling(), [])
    try copy.accept(&walker)
    fields(of: copy, into: &list)
    return list
  }

  /// - Returns: the number of pieces of code in the text.
  private func check(_ text: String, name: String = "sentence") throws -> Int {
    let parsed: ParsedUnit = parseUnit(SourceText(name: name, text: text))
    guard parsed.diagnostics.isEmpty else { return 0 }
    var finder: Finder = Finder()
    for statement in parsed.unit.statements { finder.collect(from: statement) }
    for code in finder.found {
      let stored: String = TreePrinter(.exact).text(code)
      // The generator writes `*` as a key, which no query accepts.
      if stored.contains("grouping sets"), stored.contains("(*") || stored.contains(",*") { continue }
      // The functions that stored code calls are stored with it. Only a known one makes `f:E` a template.
      var functions: String = ""
      code.forEachPart { part in
        if case .template(let base, _) = part.kind, case .name(let name) = base.kind {
          functions += "def \(name.text)(){}\n"
        }
        return true
      }
      let again: ParsedUnit = parseUnit(SourceText(name: "stored", text: functions + "code = " + stored))
      guard again.diagnostics.isEmpty, case .assignment(let assignment)? = again.unit.statements.last?.kind,
        case .metacode(let read) = assignment.value.kind
      else {
        Issue.record("\(name): \(stored.prefix(2000)) fails: \(again.diagnostics.first?.message ?? "")")
        continue
      }
      let (old, new): ([String], [String]) = (try Self.fields(of: code), try Self.fields(of: read))
      guard old != new else { continue }
      let start: Int = max(0, zip(old, new).prefix { $0 == $1 }.count - 3)
      Issue.record("\(name): \(stored.prefix(2000)) has \(new[start...].prefix(8)) for \(old[start...].prefix(8))")
    }
    return finder.found.count
  }

  @Test func goldenScripts() throws {
    var count: Int = 0
    for file in RepositoryFiles.texts(in: "Tests/Scripts", suffix: ".dos").sampled(every: 3) {
      count += try check(file.text, name: file.path)
    }
    #expect(count > Sample.count(10_000, small: 2_500))
  }

  @Test(arguments: ["expression", "query", "insert", "update", "delete"])
  func generatedSentences(rule: String) throws {
    var generator: SentenceGenerator = SentenceGenerator(Grammar.shared, seed: rule.utf8.reduce(3) { $0 + UInt64($1) })
    var count: Int = 0
    for round in 0..<400 { count += try check(generator.sentence(rule, depth: 3 + round % 8)) }
    #expect(count > 100)
  }

  /// Stored graphs compare these texts, so only a value that would swallow its keyword gets parentheses.
  @Test(arguments: [
    ("a == b", "(a == b)"), ("a && b", "(a and b)"), ("1 2 3", "1 2 3"), ("a in b", "a in b"), ("a + b", "a + b"),
  ])
  func aKeywordKeepsItsValue(value: String, stored: String) throws {
    let text: String = "f(k=\(value))"
    let statement: Statement? = parseUnit(SourceText(name: "script", text: text)).unit.statements.first
    guard case .expression(let call)? = statement?.kind else { throw SyntaxError("no call", at: .none) }
    #expect(TreePrinter(.exact).text(call) == "f(k=\(stored))")
    #expect(try check(text) == 1)
  }

  @Test(arguments: [
    ("(a > 0) != (b > 0)", "(a > 0) != (b > 0)"), ("a between b and c", "a between b and c"),
    ("a between 1 and 2", "a between pair(1, 2)"), ("select tags loc from m", "select tags loc from m"),
    ("delete from m where `Site` != 'live'", "delete from m where `Site` != \"live\""),
  ])
  func displayKeepsTheMeaning(text: String, shown: String) throws {
    guard
      case .metacode(let code) = try parseExpressionText(SourceText(name: "code", text: "< \(text) >")).expression.kind
    else { throw SyntaxError("no metacode", at: .none) }
    #expect(TreePrinter(.display).content(code) == shown)
  }
}
