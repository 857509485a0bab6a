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
  /// Assertions that hold only because they compared an empty vector.
  package private(set) var warnings: [ScriptError] = []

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
      let parsed = parseUnit(SourceText(name: "", text: part.text), options: ParserOptions(ofTask: { _ in false }))
      return parsed.unit.statements.first?.testAnnotation?.argument("case")?.constantText
    }
  }

  /// Runs the cases of a text, each from its `@testing: case="x"` to the next one. What fails ends no other case, and a
  /// failed assertion not even its own. A case with a syntax error does not run; with `syntaxError=1` it has to have
  /// one.
  /// - Parameters:
  ///   - isSelected: whether the case of an index runs. The statements before the first case always do.
  ///   - report: gets each result, first that of the statements before the first case.
  /// - Throws: an interruption.
  package func test(
    _ text: String, name: String, selecting isSelected: (Int) -> Bool = { _ in true },
    report: (TestCaseResult) -> Void
  ) throws {
    measureStack()
    try asTask {
      for (index, part) in TestCaseSplitter.parts(of: text).enumerated() where index == 0 || isSelected(index - 1) {
        let source = addSource(part.text, name: name, linesBefore: part.linesBefore)
        let (statements, errors) = UnitReader(self).readSound(source)
        report(try runCase(statements.filter { !$0.isGo }, errors, isCase: index > 0, line: part.linesBefore + 1))
      }
    }
  }

  private func runCase(
    _ statements: [Statement], _ syntaxErrors: [ScriptError], isCase: Bool, line: Int
  ) throws -> TestCaseResult {
    let annotation = statements.first?.testAnnotation
    let name = annotation?.argument("case")?.constantText
    testCase = name
    let expectsError = annotation?.isSet("exception") ?? false || annotation?.isSet("syntaxError") ?? false
    var result = TestCaseResult(isCase: isCase, name: name, line: line)
    runningCase = result
    defer { runningCase = nil }
    var errors: [ScriptError] = []
    do { if syntaxErrors.isEmpty { try run(statements) } else { errors = syntaxErrors } } catch {
      guard !cancellation.isRequested else { throw error }
      errors = ScriptError.list(error)
    }
    if expectsError {
      errors = errors.isEmpty ? [ScriptError(.assertion, "an error was expected", at: statements[0].span)] : []
    }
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
}

extension Annotation {
  fileprivate func argument(_ name: String) -> Argument? { arguments.first { $0.keyword?.text == name } }

  /// Whether it has `name=1`.
  fileprivate func isSet(_ name: String) -> Bool {
    argument(name).map { $0.value.map(TreePrinter.metacode.text) != "0" } ?? false
  }
}
