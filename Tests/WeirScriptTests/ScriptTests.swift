import Glibc
import TestSamples
import Testing
import Weir
import WeirHost
import WeirRuntime
import WeirTables

@Suite(.serialized)
struct ScriptTests {
  /// `WEIR_REWRITE=1 swift test --filter ScriptTests` writes the answers of today into the scripts.
  static let isRewriting = getenv("WEIR_REWRITE") != nil

  @Test(arguments: ScriptFile.all)
  func givesItsAnswers(file: ScriptFile) throws {
    guard !ModeExceptions.skips(file.name), !file.isLeftOut, SharedCases.claim(file.name) else { return }
    let text = try file.text()
    let script = GoldenScript(text)
    // Some scripts write to fixed paths, and several processes play scripts at once.
    let descriptor = open(ScriptFile.root, O_RDONLY | O_CLOEXEC)
    defer { close(descriptor) }
    if text.contains("/tmp/") { try #require(flock(descriptor, LOCK_EX) == 0) }
    if ScriptTests.isRewriting {
      let rewritten = script.rewritten(path: file.path)
      if rewritten != text { try Host.system.disk.replace(file.path, with: Array(rewritten.utf8)) }
      return
    }
    for difference in script.differences(path: file.path) {
      Issue.record(
        """
        \(file.name): in
        \(difference.code)
        expected
        \(difference.expected.joined(separator: "\n"))
        got
        \(difference.actual.joined(separator: "\n"))
        """)
    }
  }

  /// Fails, too, for `WEIR_SCRIPTS` that choose no script.
  @Test func thereAreScripts() { #expect(!ScriptFile.all.isEmpty) }

  /// The examples and the sample of every function, of both languages, show what its help says.
  @Test(arguments: HelpTopic.all.flatMap(\.functions).indices)
  func exampleIsTrue(index: Int) {
    let help = Self.helpEntries[index]
    #expect(!help.examples.isEmpty, "\(help.name) has no example")
    for example in help.examples + [help.sample].compactMap({ $0 }) {
      let player = Player()
      for step in example.steps {
        let shown = player.play(step.script).map { String($0.dropFirst(4)) }
        let expected = step.result.split(separator: "\n", omittingEmptySubsequences: false).map {
          GoldenScript.trimmed(String($0))
        }
        #expect(Array(shown.suffix(expected.count)) == expected, "\(help.name): \(step.script)")
      }
    }
  }

  private static let helpEntries = HelpTopic.all.flatMap(\.functions)

  /// A function that is built has to leave the list of those that are not.
  @Test func unbuiltFunctionsAreNotBuilt() {
    let built = LanguageCatalog.functions.unbuilt.all.filter { LanguageCatalog.functions.function($0) != nil }
    #expect(built.isEmpty, "take \(built.sorted()) out of UnbuiltFunctions.swift")
  }

  /// Names are unique, and every declaration can be read by the signature parser.
  @Test func declarationsAreWellFormed() {
    var seen: [String: String] = [:]
    for declaration in LanguageCatalog.declarations {
      for name in [declaration.name] + declaration.aliases {
        #expect(seen[name] == nil, "\(name) is declared by \(declaration.name) and \(seen[name] ?? "")")
        seen[name] = declaration.name
      }
      #expect(declaration.signature.contains("(") && declaration.signature.hasSuffix(")"), "\(declaration.signature)")
    }
  }
}

/// One script of `Tests/Scripts` or `examples`.
struct ScriptFile: Sendable, CustomTestStringConvertible {
  let path: String
  let name: String

  var testDescription: String { name }

  /// The scripts whose large inputs take half the time of all scripts on the unoptimised build.
  private static let large: Set<String> = [
    "concurrency/cancelled_query_takes_rows_from_a_subscriber.dos", "data/many_rows.dos",
    "databases/block_statistics.dos", "databases/long_columns_of_many_partitions.dos", "databases/marked_rows.dos",
    "databases/packed_columns.dos",
    "files/cells_beyond_the_sample.dos", "files/save_text_changes_only_its_file.dos", "language/long_chains.dos",
    "operators/fused_functions.dos", "series/script_functions.dos", "tables/partitions_merged.dos",
    "text/strings_in_long_columns.dos", "windows/large_panels.dos", "windows/long_columns_equal_their_batches.dos",
  ]

  /// The scripts that take minutes on the unoptimised build when the plain mode takes their shortcuts away.
  private static let largeWhenPlain: Set<String> = ["planner/subqueries_as_joins.dos"]

  /// A small run has a large script only when `WEIR_SCRIPTS` chooses it.
  var isLeftOut: Bool {
    guard Sample.isSmall, getenv("WEIR_SCRIPTS") == nil else { return false }
    return Self.large.contains(name) || ExecutionMode.current == .plain && Self.largeWhenPlain.contains(name)
  }

  func text() throws -> String { String(decoding: try Host.system.disk.contents(of: path), as: UTF8.self) }

  static let root: String = {
    let parts = #filePath.split(separator: "/")
    return "/" + parts.dropLast(3).joined(separator: "/")
  }()

  static let all: [ScriptFile] = {
    var files: [ScriptFile] = []
    let scripts = FilePath.join(root, "Tests/Scripts")
    for area in names(in: scripts) {
      let folder = FilePath.join(scripts, area)
      for file in names(in: folder) where file.hasSuffix(".dos") {
        files.append(ScriptFile(path: FilePath.join(folder, file), name: "\(area)/\(file)"))
      }
    }
    guard let chosen = getenv("WEIR_SCRIPTS") else { return files }
    let prefixes = String(cString: chosen).split(separator: ",")
    return files.filter { prefixes.contains(where: $0.name.hasPrefix) }
  }()

  private static func names(in folder: String) -> [String] {
    do { return try Host.system.disk.list(folder).sorted() } catch { return [] }
  }
}
