import Glibc
import TestSamples
import Testing
import WeirHost

/// The same rows in tables of every kind: queries give the same answers, and changes leave the same rows.
@Suite struct TableKindTests {
  private enum Kind: String, CaseIterable {
    case regular, keyed, indexed, shared, mvcc, partitioned, partitionedKeyed, onDisk, stream

    private static let schema = "1:0, `id`sym`val`price`day, [INT, SYMBOL, LONG, DOUBLE, DATE]"

    var setUp: String {
      switch self {
      case .regular: "t = table(\(Self.schema))"
      case .keyed: "t = keyedTable(`id, \(Self.schema))"
      case .indexed: "t = indexedTable(`id`day, \(Self.schema))"
      case .shared: "share table(\(Self.schema)) as t"
      case .mvcc: "t = mvccTable(\(Self.schema))"
      case .partitioned:
        "t = database(\"\", RANGE, 0 100 200 300 1000).createPartitionedTable(table(\(Self.schema)), `pt, `id)"
      case .partitionedKeyed:
        "t = database(\"\", HASH, [INT, 7]).createPartitionedTable(keyedTable(`id, \(Self.schema)), `pt, `id)"
      case .onDisk:
        """
        if (existsDatabase("dfs://kinds")) dropDatabase("dfs://kinds")
        months = database("dfs://kinds", RANGE, 2024.01.01 2024.02.01 2024.03.01 2025.01.01)
        t = months.createPartitionedTable(table(\(Self.schema)), `pt, `day)
        """
      case .stream: "t = streamTable(\(Self.schema))"
      }
    }

    var allowsChanges: Bool { self != .stream }
    var tearDown: String { self == .shared ? "undef(`t, SHARED)" : "undef(`t)" }
  }

  private static let statementsEach = 40

  @Test func allKindsGiveTheSameAnswers() throws {
    let seed = Scale.seed
    var random = SeededRandom(seed: seed)
    let directory = "/tmp/weir-kinds-\(getpid())"
    defer { try? LocalDisk().removeTree(directory) }
    let runner = SnippetRunner(process: ScriptProcess(directory: directory))
    for _ in 0..<Scale.rounds(12) {
      let isChanging = random.below(4) > 0
      var walk = TableWalk(random: SeededRandom(seed: random.next()), isChanging: isChanging)
      let statements = (0..<Self.statementsEach / Sample.count(1, small: 2)).map { _ in walk.statement() }
      let kinds = Kind.allCases.filter { !isChanging || $0.allowsChanges }
      let answers = try runner.run(kinds.map { Self.script($0, statements) }, fill: 0x55)
      for (kind, answer) in zip(kinds, answers) where Self.difference(answers[0], answer, statements) != nil {
        let few = try Self.shortened(statements, kind, runner)
        let pair = try runner.run([Kind.regular, kind].map { Self.script($0, few) }, fill: 0x55)
        let difference = Self.difference(pair[0], pair[1], few) ?? "nothing, when it is run again"
        Issue.record("seed \(seed), a \(kind.rawValue) table: \(difference)\n\(Self.script(kind, few))")
      }
    }
  }

  private static func script(_ kind: Kind, _ statements: [String]) -> String {
    // A process gives the warning once, so only the first kind would have it.
    let silence = "// weir: ignore-file null-comparison"
    return "\(silence)\n\(kind.setUp)\n\(statements.joined(separator: "\n"))\n\(kind.tearDown)"
  }

  /// The statements without those that the difference does not need.
  private static func shortened(_ statements: [String], _ kind: Kind, _ runner: SnippetRunner) throws -> [String] {
    var few = statements
    for index in statements.indices.reversed() {
      var fewer = few
      fewer.remove(at: index)
      let pair = try runner.run([Kind.regular, kind].map { script($0, fewer) }, fill: 0x55)
      if difference(pair[0], pair[1], fewer) != nil { few = fewer }
    }
    return few
  }

  /// Each statement prints one line.
  private static func difference(
    _ expected: SnippetRunner.Answer, _ found: SnippetRunner.Answer, _ statements: [String]
  ) -> String? {
    guard case .lines(let wanted) = expected, case .lines(let lines) = found else { return "\(expected) and \(found)" }
    if wanted == lines, lines.count == statements.count { return nil }
    let place = zip(wanted, lines).prefix { $0 == $1 }.count
    let (first, second) = (wanted.dropFirst(place).first ?? "nothing", lines.dropFirst(place).first ?? "nothing")
    return
      "\(place < statements.count ? statements[place] : "the end")\ngives\n\(second.prefix(600))\nfor\n\(first.prefix(600))"
  }
}
