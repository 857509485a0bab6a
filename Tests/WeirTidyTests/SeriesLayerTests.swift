import Testing

@Suite struct SeriesLayerTests {
  @Test func noFileUsesAHigherLayer() {
    let files = RepositoryFile.all()
    #expect(files.count { $0.path.hasPrefix(SeriesLayers.folder) } > 300)
    for violation in SeriesLayers(files).violations { Issue.record("\(violation)") }
  }

  @Test(
    arguments: [
      ("Store/A.swift", "let book: Book", ":1: `Book` belongs to the layer Streams"),
      ("Queries/Parts/A.swift", "rows.evict()", ":1: `evict` belongs to the layer Streams"),
      ("Store/A.swift", "let name = \"Book\"  // See `Book.evict`.", nil),
      ("Store/A.swift", "enum Step { case keep, evict }; let step = Step.evict", nil),
      ("Streams/A.swift", "Book().rows.evict()", nil),
      ("Site/A.swift", "Book().rows.evict()", nil),
      ("Other/A.swift", "", " is in no layer"),
    ] as [(String, String, String?)])
  func findsUsesOfHigherLayers(path: String, text: String, expected: String?) {
    let streams = RepositoryFile(
      path: SeriesLayers.folder + "Streams/Book.swift", text: "struct Book {}\nextension Rows { func evict() {} }")
    let file = RepositoryFile(path: SeriesLayers.folder + path, text: text)
    #expect(SeriesLayers([streams, file]).violations == (expected.map { [file.path + $0] } ?? []))
  }
}
