/// The facts about the earlier part of a request or `.sql` file that decide whether a statement is TDengine's SQL.
final class SeriesScope {
  private let session: TimeSeriesNames
  private var isDatabaseInUse: Bool
  /// The words of script statements, any of which may be a variable, and the ordinary tables that the text creates.
  private var variables: Set<String> = []
  /// The time-series tables that the text creates, in lower case.
  private var tables: Set<String> = []
  private(set) var braceDepth: Int = 0
  /// Whether the text since the last `;` began with a statement of the script language.
  var isInScript: Bool = false

  init(_ session: TimeSeriesNames) {
    self.session = session
    isDatabaseInUse = session.isDatabaseInUse
  }

  func isVariable(_ name: String) -> Bool { variables.contains(name) || session.isVariable(name) }

  func isSchema(_ name: String) -> Bool { session.isSchema(name) && !session.isDatabase(name.lowercased()) }

  /// Whether a word is a statement of the shell: the name of a table shows its rows.
  func isShellStatement(_ word: String) -> Bool {
    let name: String = word.lowercased()
    return ["q", "quit", "exit", "go", "timer"].contains(name) || tables.contains(name) || session.isTable(name)
  }

  /// Takes in the newest token of a lexer that reads by the rules of scripts.
  func noteScriptToken(of lexer: Lexer) {
    let index: Int = lexer.tokens.count - 1
    switch lexer.tokens[index].kind {
    case .leftBrace: braceDepth += 1
    case .rightBrace: braceDepth -= 1
    case .identifier, .word:
      if lexer.tokens[index].keyword == .share { isInScript = true }
      if isInScript, lexer.sql?.kind == nil { variables.insert(lexer.word(lexer.tokens[index])) }
    case .assign where index > 0 && lexer.sql?.kind == nil: variables.insert(lexer.word(lexer.tokens[index - 1]))
    default: break
    }
  }

  /// Takes in each `use` and `create table` among the tokens of a trial.
  func noteDefinitions(of lexer: Lexer) {
    for index in lexer.tokens.indices {
      let keyword: Keyword = lexer.tokens[index].keyword
      if keyword == .use { isDatabaseInUse = true }
      guard keyword == .create || keyword == .temporary, [.table, .stable].contains(lexer.token(index + 1).keyword)
      else { continue }
      let position: Int = index + (lexer.token(index + 2).keyword == .if ? 5 : 2)
      let isQualified: Bool = lexer.token(position + 1).kind == .dot
      let name: String = lexer.word(lexer.token(isQualified ? position + 2 : position))
      if keyword == .temporary || !isDatabaseInUse && !isQualified {
        variables.insert(name)
      } else {
        tables.insert(name.lowercased())
      }
    }
  }
}
