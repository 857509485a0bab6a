import Glibc
import TestSamples
import Testing
import Weir
import WeirHost
import WeirRuntime

/// Functions and queries with long, tall and wide arguments give a result or an error under a small `maxMemSize`.
///
/// The arguments are small, but a matrix with their length on both sides is larger than the address space of the
/// process. So a function that allocates one without a check ends the process. The sanitizers need more address space.
@Suite(.enabled(if: getenv("WEIR_SANITIZE") == nil)) struct LargeShapeTests {
  /// `tall`, `wide` and `many` enlarge a value of any form. Only `many` enlarges integers too.
  private static let prelude = """
    setMaxMemSize(0.2)
    def longer(x, n) {
      if (type(x) >= 64 || type(x) == ANY) return take(x, n)
      if (typestr(x) like "%SYMBOL%") return symbol("s" + string(1..n))
      if (type(x) == STRING) return "s" + string(1..n)
      if (type(x) == BOOL || type(x) == CHAR) return take(x, n)
      if (type(x) == DOUBLE || type(x) == FLOAT) return x[0] + 0..(n - 1) + rand(0.5, n)
      try { return x[0] + 0..(n - 1) } catch (ex) { return take(x, n) }
    }
    def grown(x, n, isWide) {
      if (form(x) == 6) {
        if (isWide) return table(rand(1.0, x.rows() * n)$x.rows():n)
        return table(loop(longer{, n}, x.values())).rename!(x.columnNames())
      }
      if (form(x) == 3) return isWide ? rand(1.0, x.rows() * n)$x.rows():n : rand(1.0, x.columns() * n)$n:x.columns()
      if (form(x) != 1) return x
      if (type(x) == ANY && size(x) > 0 && form(x[0]) != 0) return loop(grown{, n, isWide}, x)
      return longer(x, n)
    }
    def tall(x) { return grown(x, 12000, false) }
    def wide(x) { return grown(x, 12000, true) }
    def many(x) {
      if (form(x) == 0 && type(x) in [INT, LONG]) return 11000
      if (form(x) == 2 && type(x) in [INT, LONG]) return x[0] < 0 ? -11000:11000 : 11000:11001
      return tall(x)
    }
    n = 12000
    rows = table(1..n as a, 1..n as b, rand(1.0, n) as v)
    thin = rand(1.0, 3 * n)$n:3
    flat = rand(1.0, 3 * n)$3:n

    """

  /// Calls that need rows × columns of memory.
  private static let tooLarge = [
    "select v from rows pivot by a, b",
    "exec sum(v) from rows pivot by a, b",
    "pivot(sum, rows.v, rows.a, rows.b)",
    "panel(rows.a, rows.b, rows.v)",
    "select sum(v) from rows group by b, interval(a, 1, \"prev\")",
    "select sum(v) from rows group by interval(a, 12000, \"prev\", 1)",
    "thin ** flat",
    "svd(thin)",
    "svd(flat)",
    "qr(thin)",
    "solve(flat, flat)",
    "histogram2d(rows.v, rows.v, n)",
    "kernelRidge(rows, `v, `a)",
    "randMultivariateNormal(take(0.0, 200), eye(200), 1000000)",
    "gmm(table(flat), 2)",
    "manova(thin, 0..(n - 1) / 2)",
    "corrMatrix(flat)",
    "each(add{rows.v}, rows.a)",
    "cj(rows, rows)",
    "oneHot(rows, `a)",
    "diag(rows.v)",
    "repmat(thin, 1, n)",
    "flat[take(0, n), ]",
    "transpose(take([rows.v], n))",
    "unpivot(table(rows.a as a, rows.v as v), `a, take(`v, n))",
    "concat(string(rows.a), repeat(\"x\", 120000))",
    "strReplace(repeat(\"x\", 40000), \"x\", repeat(\"y\", 40000))",
    "toJson(take([repeat(\"x\", 120000), 1], 2 * n))",
    "toStdJson(take([repeat(\"x\", 120000), 1], 2 * n))",
    "cast(take([repeat(\"x\", 120000), 1], 2 * n), STRING)",
    "rollingPanel(rows, 6000)",
    "adfuller(rows.v, 5900)",
    "pca(sqlDS(<select * from table(flat)>))",
    "table(flat)[take(0, n / 2)]",
    "tallSeries = setIndexedMatrix!(matrix(rows.v).rename!(1..n, [0]))\ntallSeries + transpose(tallSeries)",
  ]

  private func run(_ snippets: [String], secondsMax: Int, in name: String) throws -> [SnippetRunner.Answer] {
    let directory = "/tmp/weir-\(name)-\(getpid())"
    defer { try? LocalDisk().removeTree(directory) }
    let process = ScriptProcess(directory: directory, secondsMax: secondsMax, addressKiB: 900 << 10)
    return try SnippetRunner(process: process, prelude: Self.prelude).run(snippets, fill: 0)
  }

  @Test func resultsOfRowsTimesColumnsAreAMemoryError() throws {
    let snippets = Self.tooLarge.sampled(every: 6)
    for (snippet, answer) in zip(snippets, try run(snippets, secondsMax: 60, in: "wide")) {
      #expect("\(answer)".contains("out of memory"), "\(snippet)")
    }
  }

  /// Takes every eighth call, and all of them from a scale of 8 on. A call that computes for long is given up.
  @Test func noLargeArgumentEndsTheProcess() throws {
    var random = SeededRandom(seed: Scale.seed)
    let examples = LanguageCatalog.declarations.filter { $0.name != "setMaxMemSize" }.compactMap { ExampleCall($0) }
    let snippets = examples.flatMap(Self.enlarged).filter { _ in random.below(8) < Scale.factor }.sampled(every: 12)
    #expect(snippets.count > Sample.count(100, small: 8))
    for (snippet, answer) in zip(snippets, try run(snippets, secondsMax: 1, in: "shapes")) {
      guard case .ended(let ending) = answer, ending != .silent else { continue }
      Issue.record("seed \(Scale.seed): \(ending)\n\(snippet)")
    }
  }

  /// The example with all arguments enlarged, with one of them, and with a large number for each further parameter.
  private static func enlarged(_ example: ExampleCall) -> [String] {
    let plain = example.arguments
    guard !plain.isEmpty, !example.script(plain).contains("createSimCluster") else { return [] }
    let tall = plain.map { applying("tall", to: $0) }
    let many = plain.map { applying("many", to: $0) }
    var lists = [tall, many]
    if ["matrix", "table", "$", "eye"].contains(where: example.script(plain).contains) {
      let wide = plain.map { applying("wide", to: $0) }
      lists += [wide, [tall[0]] + wide.dropFirst(), [wide[0]] + plain.dropFirst()]
    }
    for index in plain.indices where plain.count > 1 {
      let isInteger = Int(plain[index].split(separator: "=").last ?? "") != nil
      var list = isInteger ? tall : plain
      list[index] = many[index]
      lists.append(list)
    }
    let parameters = BuiltinFunction(example.function).parameters.list.dropFirst(plain.count).map(\.name)
    lists += parameters.map { tall + ["\($0)=11000"] }
    return lists.map(example.script)
  }

  /// An argument within a call of `function`. Its keyword stays outside; metacode and aliases stay as they are.
  private static func applying(_ function: String, to argument: String) -> String {
    guard !argument.isEmpty, !argument.contains("<"), !argument.contains(" as ") || argument.hasSuffix(")") else {
      return argument
    }
    let keyword = argument.prefix { $0.isLetter || $0.isNumber }
    let rest = argument.dropFirst(keyword.count)
    guard rest.hasPrefix("="), !rest.hasPrefix("==") else { return "\(function)(\(argument))" }
    return "\(keyword)=\(function)(\(rest.dropFirst()))"
  }
}
