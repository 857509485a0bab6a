import WeirLog
import WeirTables

/// The names under which the query of a topic knows the columns and tags of its table, after some have changed.
///
/// The messages of such a topic are logged under these names, so its consumers and its earlier messages need no change.
struct TopicNames {
  /// By the present name, where that differs. It is a permutation, so no two columns get one name.
  private(set) var ofPresent: [String: String] = [:]
  /// The columns and tags that the query names and the table has lost. They are null.
  var dropped: (columns: [SeriesColumn], tags: [SeriesColumn]) = ([], [])

  private static let settingName: String = "topicNames"

  init() {}

  /// - Throws: `.io` for damaged names.
  init(storedIn definition: JournalStatement) throws {
    guard let bytes = definition.setting(Self.settingName).flatMap(BinaryText.bytes(of:)) else { return }
    try bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace("the names of a topic"))
      for _ in 0..<(try decoder.count()) {
        let present: String = try decoder.text()
        ofPresent[present] = try decoder.text()
      }
      dropped.columns = try decoder.states()
      dropped.tags = try decoder.states()
    }
  }

  /// Since format 10.
  func store(in definition: inout JournalStatement) throws {
    var encoder = ByteEncoder()
    encoder.add(UInt64(ofPresent.count))
    for present in ofPresent.keys.sorted() { for name in [present, self[present]] { encoder.add(name) } }
    encoder.add(dropped.columns)
    encoder.add(dropped.tags)
    try definition.keep(setting: Self.settingName, BinaryText.text(of: encoder.bytes))
  }

  subscript(present: String) -> String { ofPresent[present] ?? present }

  /// The present names by those of the topic.
  var inverse: [String: String] { Dictionary(uniqueKeysWithValues: ofPresent.map { ($1, $0) }) }

  /// Exchanges the topic's names for two present ones.
  mutating func swap(_ first: String, _ second: String) {
    for (present, own) in [(first, self[second]), (second, self[first])] {
      ofPresent[present] = present == own ? nil : own
    }
  }

  func renamed(_ columns: [SeriesColumn]) -> [SeriesColumn] {
    columns.map { SeriesColumn(name: self[$0.name], type: $0.type) }
  }

  func renamed(_ message: TopicMessage) -> TopicMessage {
    guard !ofPresent.isEmpty, case .rows(let rows) = message else { return message }
    return .rows(
      TopicRows(
        owner: rows.owner, columns: renamed(rows.columns), tags: renamed(rows.tags), runs: rows.runs,
        values: rows.values))
  }

  /// The table of the topic with the columns and tags that its query knows.
  func source(of found: SeriesMember, name: String?) -> SeriesSource {
    let (columns, tags): ([SeriesColumn], [SeriesColumn]) =
      switch found {
      case .table(let table): (renamed(table.columns), renamed(table.tagColumns))
      case .family(let family): (renamed(family.columns), renamed(family.tags))
      }
    func isMissing(_ column: SeriesColumn) -> Bool { (columns + tags).index(of: column.name) == nil }
    let all = (columns: columns + dropped.columns.filter(isMissing), tags: tags + dropped.tags.filter(isMissing))
    switch found {
    case .table(let table): return SeriesSource(table, all.columns, all.tags, name: name)
    case .family(let family): return SeriesSource(family, all.columns, all.tags, name: name)
    }
  }
}
