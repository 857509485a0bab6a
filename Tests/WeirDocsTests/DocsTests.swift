import Glibc
import TestSamples
import Testing
import Weir
import WeirBuiltins
import WeirHost
import WeirRuntime

/// Keeps the README and `docs/` true. `WEIR_REWRITE=1` writes today's outputs, generated texts and pictures.
@Suite(.serialized) struct DocsTests {
  private static let isRewriting = getenv("WEIR_REWRITE") != nil

  @Test(arguments: try Page.chosen()) func showsWhatWeirDoes(page: Page) throws {
    guard SharedCases.claim(page.name) else { return }
    let written = try PagePart.parse(page.lines())
    let shell = try ScratchShell()
    let actual = try PageRun(written, in: shell).parts
    if Self.isRewriting {
      let text = actual.flatMap(\.lines).map { $0 + "\n" }.joined()
      if actual != written { try Repository.disk.replace(page.path, with: Array(text.utf8)) }
    } else {
      for (old, new) in zip(written, actual) where old != new {
        let changes = new.lines.difference(from: old.lines).map { change in
          switch change {
          case .remove(_, let line, _): "- " + line
          case .insert(_, let line, _): "+ " + line
          }
        }
        Issue.record("\(page.name) is stale (WEIR_REWRITE=1 updates it):\n\(changes.joined(separator: "\n"))")
      }
    }
    for link in written.flatMap(\.links) where link.hasSuffix(".svg") { try comparePicture(link, of: page, shell) }
    try requireOwnData(of: page, actual, shell)
  }

  /// The examples of a page must leave a reader's own data alone, and give the same results when they run again.
  private func requireOwnData(of page: Page, _ parts: [PagePart], _ shell: ScratchShell) throws {
    let stored: [String] = try shell.run("find . ~ -name lock -o -name private.lock 2>/dev/null").lines
    let foreign: [String] = stored.filter { !$0.hasPrefix("./example-") }
    #expect(foreign == [], "\(page.name) needs `--home :memory:`, or a directory whose name begins with `example-`")
    guard !stored.isEmpty else { return }
    let changes = try PageRun(parts, in: shell).parts.flatMap(\.lines).difference(from: parts.flatMap(\.lines))
    #expect(changes.isEmpty, "\(page.name) differs in its second run: \(Array(changes))")
  }

  /// An example of the page must have written a file with the name and the bytes of the picture.
  private func comparePicture(_ link: String, of page: Page, _ shell: ScratchShell) throws {
    let name = String(try #require(link.split(separator: "/").last))
    let drawn = try Repository.disk.contents(of: FilePath.join(shell.directory, name))
    let path = FilePath.join(FilePath.parent(of: page.path), link)
    if Self.isRewriting { try Repository.disk.replace(path, with: drawn) }
    let isCurrent = try Repository.disk.contents(of: path) == drawn
    #expect(isCurrent, "\(link) of \(page.name) is stale (WEIR_REWRITE=1 updates it)")
  }

  @Test(arguments: try Page.all() + Page.outsideTheManual)
  func linksLeadSomewhere(page: Page) throws {
    var known: [String: [Substring]] = [:]
    for link in try PagePart.parse(page.lines()).flatMap(\.links) where !link.hasPrefix("http") {
      let words = link.split(separator: "#", omittingEmptySubsequences: false).map(String.init)
      let path = words[0].isEmpty ? page.path : FilePath.join(FilePath.parent(of: page.path), words[0])
      try #require(try Repository.disk.exists(path), "\(page.name): there is no \(link)")
      guard words.count > 1 else { continue }
      let anchors =
        try known[path]
        ?? Repository.text(of: path).lines.filter { $0.hasPrefix("#") }.map { heading in
          heading.lowercased().filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.dropFirst()
            .replacing(" ", with: "-")
        }
      known[path] = anchors
      #expect(anchors.contains(words[1][...]), "\(page.name): there is no heading for \(link)")
    }
  }

  /// Neither `.manual` nor the wheel has the source tree, so a user's fact must not stand there.
  @Test(arguments: try Page.all() + Page.outsideTheManual)
  func onlyTheFooterLinksIntoTheSources(page: Page) throws {
    var lines: [String] = try page.lines()
    if lines.last?.hasPrefix("For contributors: ") == true { lines.removeLast() }
    #expect(try PagePart.parse(lines).flatMap(\.links).filter { $0.split(separator: "/").contains("Sources") } == [])
  }

  @Test func theTableOfContentsListsEveryPage() throws {
    let contents = Page(name: "docs/README.md")
    let listed = try PagePart.parse(contents.lines()).flatMap(\.links).map { "docs/" + $0 } + [contents.name]
    let guides: [String] = try Page.all().dropFirst().map(\.name).filter { !$0.hasPrefix("docs/functions/") }
    #expect(guides.filter { !listed.contains($0) } == [])
  }

  /// A new topic needs a page with its title and the marker `generated: functions: TITLE`.
  @Test func eachTopicOfFunctionsHasAPage() throws {
    let index: String = try GeneratedText.named("reference").joined()
    let linked: Set<String> = Set(index.parts(between: "](functions/", and: "#"))
    #expect(try linked == Set(Repository.disk.list(Repository.root + "/docs/functions")))
  }

  @Test func theIndexOfTheExamplesListsEveryScript() throws {
    let listed: [String] = try PagePart.parse(Page(name: "examples/README.md").lines()).flatMap(\.links)
    for folder in ["", "generators/"] {
      let names: [String] = try Repository.disk.list(Repository.root + "/examples/" + folder)
      #expect(names.filter { $0.hasSuffix(".dos") && !listed.contains(folder + $0) } == [])
    }
  }

  @Test func theGeneratorsWriteTheSampleData() throws {
    let generate: String = "for script in examples/generators/*.dos; do weir $script; done"
    let shell: ScratchShell = try ScratchShell()
    let run = try shell.run("set -e; cp -r examples/data old; rm examples/data/*; \(generate); diff -qr old */data")
    #expect(run.status == 0, "\(run.lines)")
  }

  /// The README puts one figure of the page on performance into words.
  @Test func theReadmeAgreesWithThePageOnPerformance() throws {
    #expect(try Page(name: "README.md").lines().contains { $0.contains("about half of DuckDB's time") })
    let rows = try Page(name: "docs/performance.md").lines().filter { $0.hasPrefix("|") && $0.contains("TPC-H") }
    let figures = rows.flatMap { $0.split(separator: "|") }.compactMap { cell in Double(cell.filter { $0 != " " }) }
    let median = try #require(figures.first)
    #expect(median >= 0.4 && median <= 0.6)
  }

  @Test func theChangelogAndTheExtensionHaveTheVersionOfTheCommand() throws {
    let releases = try Page(name: "CHANGELOG.md").lines().filter { $0.hasPrefix("## ") }
    #expect(releases.first == "## \(WeirVersion.text)")
    let manifest = try Repository.text(of: Repository.root + "/grammar/vscode/package.json")
    #expect(manifest.parts(between: "\"version\": \"", and: "\"") == [WeirVersion.text])
  }

  @Test func ownFunctionsExist() {
    let declared = LanguageCatalog.declarations.flatMap { [$0.name] + $0.aliases }
    #expect(LanguageCatalog.ownNames.subtracting(declared) == [])
  }

  /// Finds `configuration.values["NAME"]` and `configuration.number("NAME", default: N)` in the sources.
  @Test func settingsThatAreReadAreDeclared() throws {
    let defaults = Dictionary(uniqueKeysWithValues: SettingDeclaration.all.map { ($0.name, $0.defaultValue) })
    let lines = try Repository.swiftFiles(under: Repository.root + "/Sources").flatMap { path in
      let text = try Repository.text(of: path)
      // Searching all sources as Swift strings would take a minute in a debug build.
      return text.withCString { strstr($0, "onfiguration.") != nil } ? text.lines : []
    }
    let calls = lines.flatMap { $0.parts(between: "onfiguration.number(\"", and: ")") }
    let lookups = lines.flatMap { $0.parts(between: "onfiguration.values[\"", and: "]") }
    #expect(!calls.isEmpty && !lookups.isEmpty)
    for arguments in calls + lookups {
      let name = String(arguments.prefix { $0 != "\"" })
      let declared = try #require(defaults[name], "`\(name)` is missing in SettingDeclaration")
      let literal = (arguments + ",").parts(between: "default: ", and: ",").first?.filter { $0 != "_" }
      if let literal, Int(literal) != nil { #expect(declared == literal, "the default of `\(name)`") }
    }
  }

  @Test func aWrongOutputIsReplaced() throws {
    let page = "```dos\nx = 2\n```\n\n```dos\nx + 1\n```\n\n```text\n4\n```\n```console\n$ weir -c '1 + 1'\n4\n```\n"
    let lines = try PageRun(PagePart.parse(page.lines), in: ScratchShell()).parts.flatMap(\.lines)
    #expect(lines.filter { Int($0) != nil } == ["3", "2"])
  }

  @Test(arguments: [
    ("varies", "rows 3 time 12.5", true), ("varies", "rows 2 size 0.25", false),
    ("varies=[0-9]+[.][0-9]+", "rows 2   time 12.5", true), ("varies=[0-9]+[.][0-9]+", "rows 3 time 12.5", false),
  ]) func onlyTheMarkedPartsOfAnOutputMayVary(marker: String, written: String, isKept: Bool) throws {
    let page = "```dos\nprint(\"rows 2 time 0.25\")\n```\n\n```text \(marker)\n\(written)\n```\n"
    let lines = try PageRun(PagePart.parse(page.lines), in: ScratchShell()).parts.flatMap(\.lines)
    #expect(lines[5] == (isKept ? written : "rows 2 time 0.25"))
  }

  @Test(arguments: [
    "```dos\n1 + 1\n```", "```dos\nx = unknown\n```", "```console\n$ weir -c 'exit(1)'\n```", "```sh\nweir a.dos\n```",
    "```text\n2\n```", "```swift\nlet unknown = 1\n```", "```dos\nx = 1", "```console fails\n$ true\n```",
    "```console fails\n$ false\n$ false\n```",
  ]) func anUncheckedOrFailingBlockIsRefused(page: String) {
    #expect(throws: PageError.self) { try PageRun(PagePart.parse(page.lines), in: ScratchShell()) }
  }
}
