import TestSamples
import Testing
import WeirBuiltins
import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Typed loops and their machine code give what the nodes give: output, errors with their locations, and the variables
/// at the end.
@Suite struct TypedLoopTests {
  @Test(arguments: [false, true]) func randomLoopsRunAlikeAllWays(isInterrupted: Bool) {
    var endings: Set<ScriptError.Kind?> = []
    var typedStatementCount = 0
    // Fewer rounds would not reach each kind of ending.
    let roundCount = Sample.count(150, small: 25) * Scale.factor
    for round in 0..<UInt64(roundCount) {
      var generator = RandomLoops(seed: Scale.seed &* 1_000_003 &+ round, isInterrupted: isInterrupted)
      let script = generator.script()
      let byNodes = LoopRun(script, threshold: .max)
      #expect(byNodes.typedStatementCount == 0)
      endings.insert(byNodes.ending)
      for (threshold, machineCode): (UInt64, Int) in [(0, .max), (7, .max), (0, 1)] {
        let typed = LoopRun(script, threshold: threshold, machineCode: machineCode)
        typedStatementCount += typed.typedStatementCount
        #expect(typed.lines == byNodes.lines, "WEIR_TEST_SEED=\(Scale.seed), round \(round):\n\(script)")
      }
    }
    #expect(typedStatementCount > 10 * roundCount)
    #expect(endings.isSuperset(of: isInterrupted ? [.interrupted] : Sample.count([nil, .user, .range], small: [nil])))
    #expect(!endings.contains(.syntax))
  }

  /// The fast paths of scalars, which both ways share, against the kernels, which a vector of one element takes.
  @Test(arguments: [
    "x + y", "x - y", "x * y", "x / y", "x \\ y", "mod(x, y)", "x < y", "x <= y", "x == y", "x != y", "x > y", "x >= y",
    "x & y", "x | y", "x ^ y", "x << y", "x >> y", "min(x, y)", "max(x, y)", "pow(x, y)", "0 + -x", "!x", "abs(x)",
    "floor(x)", "ceil(x)", "round(x)", "isNull(x)", "isValid(x)", "int(x)", "long(x)", "double(x)",
  ])
  func scalarsGiveWhatVectorsGive(expression: String) {
    let values = RandomLoops.integers + RandomLoops.doubles + RandomLoops.others.dropLast() + ["31", "32", "64l"]
    let script = """
      def computed(x, y) { return \(expression) }
      def shown(x, y) {
        try { r = computed(x, y) } catch (ex) { return "error" }
        if (form(r) == VECTOR) { r = r[0] }
        return typestr(r) + string(r)
      }
      def compare(values) {
        for (x in values) { for (y in values) { if (shown(x, y) != shown([x], [y])) print((x, y, shown(x, y))) } }
        print(shown(1, 2) != "error")
      }
      compare((\(values.joined(separator: ", "))))
      """
    #expect(LoopRun(script, threshold: .max).lines == ["BOOL 1"])
  }

  @Test(arguments: [
    // The session gets more variables, which move, while the loop runs.
    "s = 0; for (i in 0:300) { s += i; runScript(\"v\" + string(i) + \" = s\"); s += 1 }",
    // Other code removes a variable, or gives it an object.
    "s = 0; k = 1; for (i in 0:9) { s += k; if (i == 5) undef(`k) }",
    "s = 0; for (i in 0:9) { s = s + i; if (i == 5) runScript(\"s = 1..3\") }",
    // The loop runs at more depths than it has programs, and inside itself.
    "def f(n) { s = 0; for (i in 0:4) { s += i; if (n && i == 1) s += f(n - 1) }; return s }; r = f:E(0..40)",
    "def g() { s = 0; for (i in 0:9) s += i; return s }; def f(n) { return n ? f(n - 1) : g() }; r = f:E(0..40)",
    // The function in a variable changes.
    "s = 0; for (i in 0:20) { f = x -> x + i; for (j in 0:5) s += f(j) }; undef(`f)",
    // Copies of a vector keep their elements.
    "v = 1..5; for (i in 0:5) { w = v; v[i] = 0; v[4 - i] += w[i] }; s = 0; for (x in v) { v[4] = 9; s += x }",
    "for (i in 9223372036854775800l..9223372036854775807l) s = i + 1; for (j in 5:1) t = j",
  ])
  func unusualLoopsRunAlikeAllWays(script: String) {
    let typed = LoopRun(script, threshold: 0)
    #expect(typed.lines == LoopRun(script, threshold: .max).lines)
    #expect(typed.lines == LoopRun(script, threshold: 0, machineCode: 1).lines)
    #expect(typed.typedStatementCount > 0)
  }

  @Test(arguments: [Int.max, 1]) func anEndlessTypedLoopIsInterrupted(machineCode: Int) {
    let script = "n = 0; do { n += 1; z = interrupt(n - 5000) } while (true)"
    let run = LoopRun(script, threshold: 0, machineCode: machineCode)
    #expect(run.ending == .interrupted)
    #expect(run.lines.contains("n: INT 5000"))
  }
}

/// A script that has run in a session of its own.
final class LoopRun: OutputSink {
  /// The output, the error, and the variables.
  private(set) var lines: [String] = []
  private(set) var ending: ScriptError.Kind?
  private(set) var typedStatementCount = 0
  private(set) var translationCount = 0

  /// `interrupt(0)` is Ctrl-C at a known moment. As a fast path for scalars, it is not followed by a check.
  private static let catalog = FunctionCatalog(
    StandardCatalog.declarations + [
      Builtin(
        "interrupt(X)",
        scalar: { argument in
          if argument.bits == 0 { SessionContext.ofTask.value?.cancellation.request() }
          return argument
        }
      ) { $0[0].copy() }
    ], queries: Lowerer.withSQL)

  /// - Parameter machineCode: the session's `machineCodeThreshold`.
  init(_ script: String, threshold: UInt64, machineCode: Int = .max, legacy: LegacyRules = .current) {
    let session = SessionContext(host: .system, catalog: Self.catalog, output: self)
    session.typedLoopThreshold = threshold
    session.machineCodeThreshold = machineCode
    session.legacy = legacy
    do { try session.run(script, name: "loops") } catch {
      let error = ScriptError.list(error)[0]
      ending = error.kind
      let spans = [error.span] + error.calls.entries.map(\.span)
      lines.append("\(error.code) \(error) \(spans.map(\.range)) \(error.calls.entries.map(\.function))")
    }
    typedStatementCount = session.typedStatementCount
    translationCount = session.translationCount
    for name in session.globals.definedNames {
      if let value = session.globals.value(name) { lines.append("\(name): \(Self.text(value))") }
    }
  }

  func show(_ value: borrowing Cell, in session: SessionContext) {}
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) { lines.append(Self.text(value)) }

  private static func text(_ value: borrowing Cell) -> String {
    // The keys of a dictionary without erased entries are always there.
    if let dictionary = value.dictionary, let keys = try? dictionary.keys, let values = try? dictionary.values {
      return text(.vector(keys)) + text(.vector(values))
    }
    if let vector = value.vector { return "\((0..<vector.count).map { text(vector.cell(at: $0)) })" }
    let type = value.elementType
    if value.isHeap { return "\(type.name) \(value.stringValue ?? "")" }
    return "\(type.name) \(type.isFloating ? "\(value.rawDouble)" : "\(value.rawInteger)")"
  }
}
