import Testing

/// Looks for what should not stay: leftovers, forbidden imports, files that have grown too long.
@Suite struct TidyTests {
  @Test(arguments: RepositoryFile.all()) func leavesNothingBehind(file: RepositoryFile) {
    for finding in file.findings() { Issue.record("\(file.path):\(finding)") }
  }

  /// The rules themselves: a file of one line in the module `WeirTables`, and what they say about it.
  @Test(
    arguments: [
      ("let a = 1", nil),
      ("let a = load() // FIX" + "ME: later", "a leftover mark"),
      ("/// XX" + "X", "a leftover mark"),
      ("// let a = load()", "code in a comment"),
      ("// if a > b {", "code in a comment"),
      ("// Returns early (see above); the rest is load(a).", nil),
      ("let a = try! load()", "`try!`"),
      ("let a = b as! Int", "`as!`"),
      ("let text = \"try! as! public #12\"", nil),
      ("let text = #\"a \" try! \"#", nil),
      ("public func a() {}", "`public` outside of the front door"),
      ("package func publicName() {}", nil),
      ("import WeirHost", nil),
      ("import CKernels", nil),
      ("@testable import WeirHost", "`@testable`"),
      ("import Glibc", "`WeirTables` must not import `Glibc`"),
      ("import CLibrary", "`WeirTables` must not import `CLibrary`"),
      ("usleep(10)", "`usleep` outside of `WeirHost`"),
      ("let key = pthread_key_t()", "`pthread_key_t` outside of `WeirHost`"),
      ("import Foundation", "`WeirTables` must not import `Foundation`"),
      ("import Dispatch", "`WeirTables` must not import `Dispatch`"),
      ("import WeirRuntime", "`WeirTables` must not import `WeirRuntime`"),
      ("@preconcurrency import struct WeirRuntime.Value", "`WeirTables` must not import `WeirRuntime`"),
      ("// As issue #12 says.", "an issue's number"),
      ("/// Headed `#0`, `#1`.", nil),
      ("let a = #line", nil),
      ("if error.text.contains(\"full\") {}", "an error matched by its wording"),
      ("if (error as? KernelError)?.hint == advice {}", "an error matched by its wording"),
      ("if error.hint == nil, word.text.hasPrefix(\"_\") {}", nil),
      ("if TreePrinter().text(left) == column {}", "printed text as a key"),
      ("parts[TreePrinter.metacode.text(key)] = 1", "printed text as a key"),
      ("let name = alias ?? TreePrinter.metacode.text(item)", nil),
      ("throw KernelError(error.kind, text)", "an error rebuilt without its cause"),
      ("throw KernelError(error.kind, text, cause: error.cause)", nil),
      ("let text = \"" + String(repeating: "a", count: 200) + "\"", nil),
      ("let " + String(repeating: "a", count: 120), "124 letters"),
    ] as [(String, String?)])
  func rulesFindWhatTheyLookFor(line: String, expected: String?) {
    let file = RepositoryFile(path: "Sources/Core/WeirTables/A.swift", text: line + "\n")
    #expect(file.findings().map(\.text) == (expected.map { [$0] } ?? []))
  }

  /// A reader who meets a type looks for its name: there must be one answer.
  @Test func everyTypeHasANameOfItsOwn() {
    var files: [String: [String]] = [:]
    for file in RepositoryFile.all() where file.isSwift && file.module != nil {
      for name in file.declaredTypes { files[name, default: []].append(file.path) }
    }
    #expect(files.count > 500)
    for (name, paths) in files.sorted(by: { $0.key < $1.key }) where paths.count > 1 {
      Issue.record("`\(name)` is declared in \(paths.joined(separator: " and "))")
    }
  }

  @Test func findsDeclaredTypes() {
    let text = """
      package final class A: B {
        struct Inner {}
      }
      @frozen public enum C {}
      private struct D {}
      protocol E: AnyObject {}
      typealias F = A
      extension A {}
      func enumerate() {}
      """
    #expect(RepositoryFile(path: "Sources/Libraries/Weir/A.swift", text: text).declaredTypes == ["A", "C", "D", "E"])
  }

  /// Newcomers begin at these pages and at the modules' code maps, which must not name a file that has moved.
  @Test func everyPathForContributorsExists() {
    let files = RepositoryFile.all()
    let paths = NamedPaths(among: files)
    let guides = files.filter { ["ARCHITECTURE.md", "CONTRIBUTING.md", "Tests/README.md"].contains($0.path) }
    let codeMaps = files.filter { $0.path.hasSuffix(".docc/CodeMap.md") }
    #expect(guides.count == 3 && !codeMaps.isEmpty)
    for map in codeMaps {
      let isLinked = guides.contains { $0.text.contains("](\(map.path))") }
      #expect(isLinked, "ARCHITECTURE.md has no link to \(map.path)")
    }
    for page in guides + codeMaps {
      var folder = ""
      for (index, line) in page.text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
        for path in paths.missing(in: line, &folder) {
          Issue.record("\(page.path):\(index + 1): there is no `\(path)`")
        }
      }
    }
  }

  @Test func everyModuleIsInTheTableOfTests() throws {
    let files = RepositoryFile.all()
    let page = try #require(files.first { $0.path == "Tests/README.md" })
    let rows = page.text.split(separator: "\n").filter { $0.hasPrefix("| `Weir") }
    let listed = Set(rows.flatMap { $0.split(separator: "|")[0].split(separator: "`").map(String.init) })
    let modules = Set(files.filter(\.isSwift).compactMap(\.module).filter { $0.hasPrefix("Weir") })
    #expect(modules.count > 20)
    #expect(modules.subtracting(listed) == [])
  }

  @Test func findsMissingPaths() {
    let files = ["Sources/Core/WeirTables/Table/Table.swift", "Tests/Scripts/joins/left.dos"]
      .map { RepositoryFile(path: $0, text: "") }
    let line = """
      `Tables/Table/Table.swift`, `Table.swift`, `Row.swift`, `Tables/Rows/`, `Tests/Scripts/<area>/*.dos`, `a / b`, `Cell`
      """
    var folder = ""
    #expect(NamedPaths(among: files).missing(in: line[...], &folder) == ["Row.swift", "Tables/Rows/"])
  }

  @Test func wholeFilesAreJudgedToo() {
    let long = RepositoryFile(path: "Sources/Libraries/Weir/A.swift", text: String(repeating: "\n", count: 901))
    #expect(long.findings().map(\.text) == ["901 lines: more than one idea"])
    let open = RepositoryFile(path: "grammar/a.ebnf", text: "a = b ;")
    #expect(open.findings().map(\.text) == ["no newline at the end"])
  }
}
