import WeirSyntax
import WeirTables

/// The result of one case of a text with unit tests, or of the statements before its first case.
package struct TestCaseResult: Sendable {
  /// False for the statements before the first case.
  package let isCase: Bool
  /// The name from the annotation.
  package let name: String?
  package let line: Int
  /// Failed assertions, and the error that ended the case.
  package internal(set) var failures: [TestFailure] = []
  /// Unknown attributes, and assertions that hold only because they compared an empty vector.
  package fileprivate(set) var warnings: [ScriptError] = []

  mutating func noteEmptyAssertion(at span: SourceSpan) {
    guard !warnings.contains(where: { $0.span == span }) else { return }
    warnings.append(ScriptError(.assertion, "this assertion checks nothing, because a vector is empty", at: span))
  }
}

/// A failed assertion, or an error in a test case.
package struct TestFailure: Sendable {
  /// `case_1` for the assertion 1 of a case, `case` for an error.
  package let name: String
  package let error: ScriptError
  package var mismatch: ValueMismatch?
}

extension SessionContext {
  /// The names of the cases of a text, without running it; nil for a case that has none.
  package static func testCaseNames(in text: String) -> [String?] {
    TestCaseSplitter.parts(of: text).dropFirst().map { part in
      let options = ParserOptions(ofTask: { _ in false }, .withoutSession)
      let parsed = parseUnit(SourceText(name: "", text: part.text), options: options)
      return parsed.unit.statements.first?.testAnnotation?.argument("case")?.constantText
    }
  }

  /// Runs the cases of a text, each from its `@testing: case="x"` to the next one. What fails ends no other case, and a
  /// failed assertion not even its own. A case with a syntax error does not run; with `syntaxError=1` it has to have
  /// one.
  /// - Parameters:
  ///   - isSelected: whether the case of an index runs. The statements before the first case always do.
  ///   - limit: runs the statements of each case, and may interrupt them. An interruption that it withdraws afterwards
  ///     fails that case alone.
  ///   - report: gets each result, first that of the statements before the first case.
  /// - Throws: an interruption.
  package func test(
    _ text: String, name: String, selecting isSelected: (Int) -> Bool = { _ in true },
    within limit: (() throws -> Void) throws -> Void = { try $0() }, report: (TestCaseResult) -> Void
  ) throws {
    measureStack()
    try asTask {
      for (index, part) in TestCaseSplitter.parts(of: text).enumerated() where index == 0 || isSelected(index - 1) {
        let source = addSource(part.text, name: name, linesBefore: part.linesBefore)
        let (statements, errors) = UnitReader(self).readSound(source)
        report(try runCase(statements, errors, isCase: index > 0, line: part.linesBefore + 1, within: limit))
      }
    }
  }

  private func runCase(
    _ statements: [Statement], _ syntaxErrors: [ScriptError], isCase: Bool, line: Int,
    within limit: (() throws -> Void) throws -> Void
  ) throws -> TestCaseResult {
    let annotation = statements.first?.testAnnotation
    let name = annotation?.argument("case")?.constantText
    testCase = name
    var result = TestCaseResult(isCase: isCase, name: name, line: line)
    result.warnings = annotation?.unknownAttributes ?? []
    runningCase = result
    defer { runningCase = nil }
    var errors = syntaxErrors + statements.compactMap(\.misspeltMarker)
    var expected = ExpectedError(annotation, session: self)
    expected.stage = errors.count > syntaxErrors.count ? .marking : errors.isEmpty ? .running : .parsing
    let units = statements.split(whereSeparator: \.isGo)
    do { if errors.isEmpty { try limit { for unit in units { try run(Array(unit)) } } } } catch {
      guard !cancellation.isRequested else { throw error }
      errors = ScriptError.list(error)
      if error is UnitErrors { expected.stage = .lowering }
    }
    errors = expected.failures(errors, at: statements.first?.span)
    result = runningCase ?? result
    result.failures += errors.map { TestFailure(name: name ?? "(no case)", error: $0.explained(in: sources)) }
    return result
  }
}

extension Statement {
  /// The annotation that begins a test case.
  fileprivate var testAnnotation: Annotation? {
    guard case .annotation(let annotation) = kind, annotation.name.text == "testing" else { return nil }
    return annotation
  }

  /// The error for an annotation such as `@tesing: case="x"`, whose statements would join the case before it.
  fileprivate var misspeltMarker: ScriptError? {
    guard case .annotation(let annotation) = kind, annotation.name.text != "testing",
      Suggestion.nearest(to: annotation.name.text.lowercased(), among: ["testing"]) != nil
        || ["testing", "test"].contains(annotation.name.text.lowercased())
    else { return nil }
    return ScriptError(
      .syntax, "`@\(annotation.name.text)` begins no test case", at: annotation.name.span, hint: "write `@testing`")
  }
}

/// The errors that `exception=1` and `syntaxError=1` ask for.
///
/// - Source: DolphinDB's guide to unit tests, which keeps the two apart; an unknown name is a syntax error there.
private struct ExpectedError {
  enum Stage { case marking, parsing, lowering, running }

  /// The stage at which the errors of the case were found.
  var stage = Stage.running
  private let wantsException: Bool
  private let wantsSyntaxError: Bool
  private let span: SourceSpan
  private let session: SessionContext

  init(_ annotation: Annotation?, session: SessionContext) {
    wantsException = annotation?.isSet("exception") ?? false
    wantsSyntaxError = annotation?.isSet("syntaxError") ?? false
    span = annotation?.name.span ?? .none
    self.session = session
  }

  /// The failures of a case that has ended with these errors.
  func failures(_ errors: [ScriptError], at statement: SourceSpan?) -> [ScriptError] {
    guard wantsException || wantsSyntaxError, stage != .marking else { return errors }
    guard var first = errors.first else {
      return [ScriptError(.assertion, "an error was expected", at: statement ?? span)]
    }
    guard first.kind != .interrupted, first.cause != .notBuilt else { return errors }
    let isMistake = isMistakeOfText(first)
    if wantsException, !isMistake { return [] }
    if wantsSyntaxError, isMistake || stage == .lowering || [.syntax, .name, .arguments].contains(first.kind) {
      return []
    }
    let advice =
      isMistake
      ? "`exception=1` expects an error of code that runs; `syntaxError=1` expects this one"
      : "`syntaxError=1` expects code that cannot run; `exception=1` expects this error"
    first.notes.append(ScriptError.Note(text: advice, span: .none))
    return [first] + errors.dropFirst()
  }

  /// Whether the case does not parse, or has an unknown name. A query finds its functions only when it runs.
  private func isMistakeOfText(_ error: ScriptError) -> Bool {
    guard stage == .running else { return stage == .parsing || [.name, .unsupported].contains(error.kind) }
    guard error.kind == .name, error.cause == .unknownName, error.span.file == span.file,
      let source = session.sources[error.span]
    else { return false }
    return source.bytes.dropFirst(Int(error.span.end)).first == UInt8(ascii: "(")
  }
}

extension Annotation {
  private static let attributes = ["case", "exception", "syntaxError"]

  fileprivate func argument(_ name: String) -> Argument? { arguments.first { $0.keyword?.text == name } }

  fileprivate var unknownAttributes: [ScriptError] {
    arguments.compactMap(\.keyword).filter { !Self.attributes.contains($0.text) }.map { name in
      let hint = Suggestion.nearest(to: name.text, among: Self.attributes).map { "did you mean `\($0)`?" }
      return ScriptError(.arguments, "the attribute `\(name.text)` has no effect", at: name.span, hint: hint)
    }
  }

  /// Whether it has `name=1`.
  fileprivate func isSet(_ name: String) -> Bool {
    argument(name).map { $0.value?.integerLiteral != 0 } ?? false
  }
}
