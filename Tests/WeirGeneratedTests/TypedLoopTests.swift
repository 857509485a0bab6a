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

  @Test(arguments: [
    // Members change their types, are missing, or are replaced while a statement reads them.
    "t = (1, 2.5, 3l, `a, 5); s = 0; for (i in 0:40) { if (i % 5 != 3) s += t[i % 5] }; for (i in 0:9) s += t[i]",
    "t = ((1, 2), (3, 4.5), (5, 6)); s = 0; for (i in 0:30) s += t[i % 3][i % 2]; for (p in t) s += p[1]",
    "t = (1..3, 4..6); u = t; for (i in 0:12) { t[i % 2][i % 3] += i; w = t[0] }; for (p in t) { p[0] = 0 }",
    "d = dict(STRING, ANY); for (k in `a`b) d[k] = dict(`x`y, 1 2); for (i in 0:20) d[`a`b[i % 2]][`x] += d.b.y",
    "d = dict(STRING, ANY); d[`a] = dict(`x`y, 1 2); for (i in 0:20) { d[`a][`x] += 1; if (i == 9) d[`a] = 1..3 }",
    "d = dict(INT, ANY); for (i in 0:20) { d[i % 3] = i % 4 ? i : 0.5; s = d[(i + 1) % 3] }; d[0] = `a; for (i in 0:9) d[0] = i",
    "d = dict(`a`b, `x`y); n = 0; for (i in 0:20) { k = `a`b`c[i % 3]; v = d[k]; if (v == `x) n += 1; d[`a] = string(i) }",
    "w = `one`two``three; n = 0; for (i in 0:5) { for (x in w) { if (x == `two) last = x; n += strlen(x) }; w[1] = `z }",
    "t = (`a, 1, sum, `b, 1..2); n = 0; for (i in 0:5) { for (x in t) { y = x; n += 1 } }; undef(`t); undef(`x); undef(`y)",
    // An inner call loads the same members as its caller.
    "def f(t, i) { if (i <= 0) return 0; return f(t, t[i]) + t[i] }; s = 0; for (k in 0:9) s += f((0, 0, 1, 2, 3, 4), 5)",
    // A method fails after it has assigned, or reaches one instance by two names.
    """
    class A { n :: INT \n v :: DOUBLE \n def A() { n = 0; v = 0.0 } \n
      def add(x) { n += 1; if (x == 25) throw "no"; v += x \\ n } \n def take(o) { n += 1; v += o.n } }
    a = A(); b = A(); for (i in 0:20) { a.take(i < 10 ? b : a); b.add(i) }
    try { for (i in 0:30) a.add(i) } catch (ex) {}
    r = (a.n, a.v, b.n, b.v); undef(`a`b)
    """,
    // The class of an instance changes, and an attribute converts or refuses its value.
    """
    class A { n :: INT \n def A() { n = 0 } \n def f(x) { n = x; return n } }
    class B : A { m :: ANY \n def B() { m = `text } \n def f(x) { m = x; return -1 } }
    t = (A(), A(), B()); s = 0; for (i in 0:30) { o = t[i \\ 10 >= 2 ? 2 : i % 2]; s += o.f(i + 0.5) + o.n }
    o = t[0]; undef(`t); for (i in 0:30) { s += o.f(i < 20 ? i : 1e12) }; undef(`o)
    """,
  ])
  func loopsWithReferencesRunAlikeAllWays(script: String) {
    let byNodes = LoopRun(script, threshold: .max)
    #expect(byNodes.ending != .syntax)
    for (threshold, machineCode): (UInt64, Int) in [(0, .max), (3, .max), (0, 1)] {
      let typed = LoopRun(script, threshold: threshold, machineCode: machineCode)
      #expect(typed.lines == byNodes.lines)
      #expect(typed.typedStatementCount > 0)
    }
  }

  /// Machine code computes four turns of such loops at once, unless they depend on each other or meet a special case.
  @Test func randomLoopsOverElementsRunAlikeAllWays() {
    for round in 0..<UInt64(Sample.count(120, small: 25) * Scale.factor) {
      var random = SeededRandom(seed: Scale.seed &* 7919 &+ round)
      func pick(_ choices: [String]) -> String { choices[Int(random.next() % UInt64(choices.count))] }
      func element() -> String {
        pick(["a", "b", "c"]) + pick(["[j]", "[j]", "[j]", "[j + 1]", "[j - 1]", "[j + 3]"])
      }
      func formula(_ depth: Int) -> String {
        guard depth > 0 else { return pick([element(), element(), element(), "p", "n", "0.5", "x"]) }
        let (left, right) = (formula(depth - 1), formula(Int(random.next() % UInt64(depth))))
        return pick(
          ["+", "-", "*", "/"].map { "(\(left) \($0) \(right))" }
            + ["max(\(left), \(right))", "min(\(left), \(right))", "abs(\(left))", "sqrt(\(left))"])
      }
      let special = pick(["1.5", "1.5", "0.0", "00F", "-1e308", "1e308", "double(`inf)", "double(`nan)"])
      let script = """
        def f(mutable a, mutable b, mutable c, p, n) {
          x = 0.25
          try {
            for (i in 0:6) {
              for (j in \(pick(["1", "1", "0", "2l", "30"])):(\(pick(["30", "33", "41"])) - i)) {
                \(pick(["x = " + element() + " * p", "x = " + element() + " * p", "x += 1.0", ""]))
                \(element()) = \(formula(2))
                \(pick(["", element() + " = " + formula(1)]))
              }
              if (i == 3) c[17] = \(special)
            }
          } catch (ex) { print(ex[1]) }
          return (j, x)
        }
        a = 1.0 + (1..40) % 7; b = 0.5 * (1..40); c = 3.0 + (1..40) % 3; b[9] = \(special)
        \(pick(["", "", "b = a"]))
        r = f(a, b, c, \(pick(["0.75", "0.75", special])), 3)
        """
      let typed = LoopRun(script, threshold: 0, machineCode: 1)
      #expect(typed.lines == LoopRun(script, threshold: .max).lines, "\(script)")
      #expect(typed.ending == nil && typed.typedStatementCount > 0, "\(script)")
    }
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
