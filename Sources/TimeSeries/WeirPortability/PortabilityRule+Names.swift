import WeirRuntime
import WeirSeries
import WeirSyntax

/// The name of a database, table, column or tag in a statement, or an alias.
struct CheckedName {
  let identifier: Identifier
  let bytesMax: Int?
  /// Whether it stands in single or double quotes.
  let isString: Bool

  /// - Parameter bytesMax: nil for an alias, which may have any length and any letters.
  init(_ identifier: Identifier, bytesMax: Int?, _ session: SessionContext) {
    self.identifier = identifier
    self.bytesMax = bytesMax
    let span = identifier.span
    isString = identifier.isQuoted && ["'", "\""].contains(session.sources[span]?.text(span).first)
  }

  static func all(in statement: Statement, _ session: SessionContext) -> [CheckedName] {
    var (tables, others): ([QualifiedName], [Identifier]) = ([], [])
    switch statement.kind {
    case .createDatabase(let create): others = create.name.parts
    case .createTable(let create):
      tables = [create.name]
      others = (create.columns + create.tags).map(\.name)
    case .createSubtables(let children): tables = children.map(\.name)
    case .describe(let name): tables = [name]
    case .drop(let drop) where [.database, .table, .superTable].contains(drop.kind): tables = drop.names
    case .alterTable(let alter):
      others = alter.changes.flatMap { change -> [Identifier] in
        switch change {
        case .addColumns(let columns): columns.map(\.name)
        case .addTag(let tag): [tag.name]
        case .renameColumn(_, let name), .renameTag(_, let name): [name]
        default: []
        }
      }
    default: break
    }
    return tables.flatMap(\.parts).map { CheckedName($0, bytesMax: 192, session) }
      + others.map { CheckedName($0, bytesMax: 64, session) }
  }
}

extension PortabilityRule {
  static let names: [PortabilityRule] = [
    Self(
      "name-length", "the name of a table has at most 192 bytes, and that of a database, column or tag 64",
      .name { $0.identifier.text.utf8.count > $0.bytesMax ?? .max }),
    Self("name-quotes", "only backquotes quote a name", .name { $0.isString }),
    Self(
      "name-letters", "a name with letters outside of ASCII needs backquotes",
      .name { $0.bytesMax != nil && !$0.identifier.isQuoted && !$0.identifier.text.allSatisfy(\.isASCII) }),
    Self(
      "reserved-word", "a name that is a keyword, such as `value` or `tag`, needs backquotes",
      .name { !$0.identifier.isQuoted && reservedWords.contains($0.identifier.text.lowercased()) }),
  ]

  /// The keywords of TDengine's parser that are likely as names.
  private static let reservedWords = Set(
    """
    add all alter and as asc between bigint binary bool buffer by case cast cluster column comment connection count \
    create database databases delete desc describe distinct double drop duration else end every exists file fill first \
    float from function grant group having if in index insert int integer interval into is join json keep key last \
    like limit match nchar not now null offset on or order partition port precision query range replica select \
    session set show sliding smallint stable stables start stream table tables tag tags then timestamp timezone \
    tinyint to today topic ttl union unsigned update use user users using value values varchar view when where with
    """.split(separator: " ").map(String.init))
}
