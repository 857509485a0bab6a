import Testing
import Weir
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirSeries

/// The help texts as the library parses them. `Tests/Python/manual/test_help_texts.py` checks the files themselves.
@Suite struct HelpTextTests {
  /// A new file must be added to `Sources/Libraries/CWeir/topics.c`.
  @Test func theLibraryHasEveryTopic() throws {
    let files = try Host.system.disk.list(ScriptFile.root + "/Sources/Libraries/CWeir/Topics")
    #expect(HelpTopic.all.map { $0.name + ".txt" }.sorted() == files.sorted())
  }

  @Test func entriesAndDeclarationsHaveTheSameSignatures() {
    func headings(ofSeries: Bool) -> [String] {
      HelpTopic.all.filter { $0.isOfSeriesQueries == ofSeries }.flatMap(\.functions).map(\.heading).sorted()
    }
    let builtins = LanguageCatalog.declarations.map(\.signature).sorted()
    #expect(Array(headings(ofSeries: false).difference(from: builtins)) == [])
    let seriesFunctions = SeriesFunctionDeclaration.all.map(\.signature).sorted()
    #expect(Array(headings(ofSeries: true).difference(from: seriesFunctions)) == [])
  }

  /// The reference prints the shared sections of a file under one heading.
  @Test func aFileHasTheFunctionsOfOneTopic() {
    let pairs = LanguageCatalog.topics.flatMap { topic in topic.functions.map { ($0.name, topic.title) } }
    let titles = Dictionary(pairs) { first, _ in first }
    for topic in HelpTopic.all where !topic.isOfSeriesQueries {
      let found = Set(topic.functions.compactMap { titles[$0.name] })
      #expect(found.count == 1, "\(topic.name)")
    }
  }

  @Test func helpShowsEveryParameter() {
    let incomplete = LanguageCatalog.declarations.filter { declaration in
      let shown = (declaration.help?.allParameters ?? []).flatMap(\.names)
      return shown.sorted() != BuiltinFunction(declaration).parameters.list.map(\.name).sorted()
    }
    #expect(incomplete.map(\.name) == [])
  }

  @Test func theFunctionHelpHasDescriptionParametersAndExample() throws {
    let help = try #require(LanguageCatalog.functions.function("avg")?.declaration.help)
    let text = Player().play("help(mean)").map { $0.dropFirst(4) }.joined(separator: "\n")
    let parts = [help.heading, help.summary, "Also called mean.", "\n- X: ", try #require(help.examples.first).text]
    #expect(parts.filter { !text.contains($0) } == [])
  }

  @Test func anEntryIsJoinedWithItsSharedSections() throws {
    let text = """
      # A comment.
      == f(X, Y, [n|count=2], [old], args...)
      Returns a
      number.

      Second paragraph.

      uses: two words
      - n: Its own
        text.
      - old (no effect):
      - args (no effect): A reason: none.

      example:
        x = 1
        x
        //> 1

        table(1 as a)
        //> a
        //>

      sample:
        f(1, 2)
        //> 3

      == shared two words
      Shared paragraph.

      - Y, X, Z: Vectors.
      - n, count: Replaced.
      """
    let entries = HelpParser.functions(in: Array(text.utf8) + [0])
    let entry = try #require(entries.first)
    #expect(entries.map(\.name) == ["f"])
    #expect(entry.allParagraphs == ["Returns a number.", "Second paragraph.", "Shared paragraph."])
    let lines = ["X, Y: Vectors.", "n: Its own text.", "old: Has no effect.", "args: Has no effect. A reason: none."]
    #expect(entry.allParameters.map(\.line) == lines)
    #expect(entry.examples.map(\.text) == ["x = 1\nx\n//> 1\ntable(1 as a)\n//> a\n//>"])
    #expect(entry.examples.first?.steps.count == 2)
    #expect(entry.sampleScript == "f(1, 2)")
  }
}
