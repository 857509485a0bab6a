import Testing

/// SwiftPM lets a module import whatever lies behind its dependencies, so only a test keeps the manifest true.
@Suite struct ManifestTests {
  /// The list `imports` of each module and program, whose name is the first string of its declaration.
  private static func dependencies(in manifest: String) -> [String: Set<String>] {
    func strings(_ text: Substring) -> [String] {
      let parts = text.split(separator: "\"", omittingEmptySubsequences: false)
      return parts.enumerated().filter { $0.offset % 2 == 1 }.map { String($1) }
    }
    var targets: [String: Set<String>] = [:]
    for part in manifest.replacing("  program(", with: "  module(").split(separator: "  module(").dropFirst() {
      guard let name = strings(part).first, let list = part.firstRange(of: "imports: [") else { continue }
      targets[name] = Set(strings(part[list.upperBound...].prefix { $0 != "]" }))
    }
    return targets
  }

  /// An indented `import` belongs to a text in another language, or to another platform.
  private static func imports(of file: RepositoryFile) -> [String] {
    file.text.utf8.split(separator: 10).map(Substring.init)
      .filter { $0.hasPrefix("import ") || $0.hasPrefix("@preconcurrency import ") }
      .compactMap { $0.split(separator: " ").last?.split(separator: ".").first.map(String.init) }
  }

  @Test func targetsListWhatTheyImport() throws {
    let files = RepositoryFile.all()
    let targets = Self.dependencies(in: try #require(files.first { $0.path == "Package.swift" }).text)
    let others: Set<String> = ["Swift", "Synchronization"]
    let modules = Dictionary(grouping: files.filter { $0.isSwift && $0.module?.hasPrefix("Weir") == true }) {
      $0.module ?? ""
    }
    #expect(modules.count > 20)
    for (module, sources) in modules.sorted(by: { $0.key < $1.key }) {
      let imported = Set(sources.flatMap(Self.imports)).subtracting(others)
      let listed = try #require(targets[module], "Package.swift has no target `\(module)`")
      #expect(imported.subtracting(listed) == [], "`\(module)` imports these without listing them")
      #expect(listed.subtracting(imported) == [], "`\(module)` lists these without importing them")
    }
  }
}
