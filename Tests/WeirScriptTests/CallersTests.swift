import Testing
import Weir
import WeirHost
import WeirRuntime

@Suite struct CallersTests {
  @Test func everyFunctionDeclaresItsCallers() {
    #expect(LanguageCatalog.declarations.filter { $0.callers == nil }.map(\.name) == [])
  }

  @Test func theManualNamesTheFunctionsThatASettingCanOpen() throws {
    let page = String(decoding: try Host.system.disk.contents(of: ScriptFile.root + "/docs/rights.md"), as: UTF8.self)
    let quoted: Set<String> = Set(page.split(separator: "`").map { String($0) })
    let names: [String] = LanguageCatalog.declarations.filter { $0.callers?.group == .operators }.map(\.name)
    #expect(names.contains("setLogLevel"))
    #expect(names.filter { !quoted.contains($0) } == [])
  }
}
