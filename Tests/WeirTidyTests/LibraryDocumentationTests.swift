import Testing

/// The DocC pages of the module `Weir`.
@Suite struct LibraryDocumentationTests {
  private let files = RepositoryFile.all()

  /// The lines without their indentation, and without the mark of a documentation comment.
  private func lines(of file: RepositoryFile) -> [Substring] {
    file.text.split(separator: "\n", omittingEmptySubsequences: false).map {
      $0.trimmingPrefix { $0 == " " }.trimmingPrefix("///").trimmingPrefix { $0 == " " }
    }
  }

  @Test func everyExampleIsCompiled() throws {
    let compiled = lines(of: try #require(files.first { $0.path == "Tests/WeirTests/DocumentationExamples.swift" }))
    var count = 0
    for file in files where file.module == "Weir" {
      for block in lines(of: file).split(separator: "```swift", omittingEmptySubsequences: false).dropFirst() {
        count += 1
        for paragraph in block.prefix(while: { $0 != "```" }).split(separator: "") {
          let isCompiled = compiled.firstRange(of: paragraph) != nil
          #expect(isCompiled, "\(file.path): \(paragraph.joined(separator: "\n"))")
        }
      }
    }
    #expect(count > 20)
  }

  @Test func everyPublicTypeHasAnExampleAndATopic() throws {
    let page = try #require(files.first { $0.path == "Sources/Libraries/Weir/Weir.docc/Weir.md" }).text
    for file in files where file.module == "Weir" && file.isSwift {
      var hasExample = false
      for line in file.text.split(separator: "\n") {
        if line.hasPrefix("public "), let name = RepositoryFile(path: "", text: String(line)).declaredTypes.first {
          #expect(hasExample, "`\(name)` has no example")
          let hasTopic = page.contains("- ``\(name)``")
          #expect(hasTopic, "the first page does not list `\(name)`")
        }
        hasExample = line.hasPrefix("///") && (hasExample || line == "/// ```swift")
      }
    }
  }
}
