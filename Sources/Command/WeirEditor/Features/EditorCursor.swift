import WeirSyntax

/// A position in a document, and what the tokens around it tell. The statement at the cursor need not parse.
struct EditorCursor {
  let document: EditorDocument
  let offset: Int
  let source: SourceText
  let tokens: [Token]
  /// The index of the word that the cursor is in or touches; nil without one.
  let word: Int?
  /// The number of tokens before that word, or before the cursor.
  let before: Int

  init(in document: EditorDocument, at offset: Int) {
    let source = SourceText(name: document.path, bytes: document.text.bytes)
    let tokens = tokenize(source, .withoutSession)
    let next = tokens.firstIndex { $0.start >= offset } ?? tokens.count - 1
    let word = [next - 1, next].first { index in
      index >= 0 && tokens[index].kind == .identifier && tokens[index].start <= offset && offset <= tokens[index].end
    }
    (self.document, self.offset, self.source, self.tokens) = (document, offset, source, tokens)
    (self.word, before) = (word, word ?? next)
  }

  /// The token `distance` before the word or the cursor, from 1.
  func previous(_ distance: Int = 1) -> Token? { before >= distance ? tokens[before - distance] : nil }

  var wordStart: Int { word.map { Int(tokens[$0].start) } ?? offset }

  /// The part of the word before the cursor.
  var prefix: String { String(decoding: source.bytes[wordStart..<offset], as: UTF8.self) }

  /// Whether the cursor is in a comment, string or number.
  var isInLiteral: Bool {
    guard word == nil else { return false }
    let end = previous().map { Int($0.end) } ?? 0
    if let token = previous(), offset < end || offset == end && [.invalid, .number, .word].contains(token.kind) {
      return true
    }
    // Between two tokens there are only blanks and comments.
    var gap = source.bytes[end..<offset]
    while let start = gap.firstIndex(where: { "/-#".utf8.contains($0) }) {
      let isBlock = gap[start...].starts(with: "/*".utf8)
      guard let close = gap[start...].dropFirst(isBlock ? 2 : 1).firstRange(of: (isBlock ? "*/" : "\n").utf8) else {
        return true
      }
      gap = gap[close.upperBound...]
    }
    return false
  }

  /// Whether the statement is one on time-series tables, as far as the lexer can tell.
  var isInTimeSeries: Bool { (word.map { tokens[$0] } ?? previous())?.flags.contains(.timeSeries) == true }

  /// The modules before the token at an index, `a` and `b` of `a::b::f`, and the index of the first token of the name.
  func modulePath(before index: Int) -> (path: [String], start: Int) {
    var (path, start) = ([String](), index)
    while start > 1, tokens[start - 1].kind == .doubleColon, !tokens[start - 1].hasBlankBefore,
      tokens[start - 2].kind == .identifier
    {
      start -= 2
      path.insert(source.text(tokens[start]), at: 0)
    }
    return (path, start)
  }

  /// The name that ends with the token at an index.
  func name(at index: Int) -> Name { Name(source.text(tokens[index]), modulePath: modulePath(before: index).path) }

  /// The name before the dot that precedes the word or the cursor.
  var owner: Name? { previous()?.kind == .dot && previous(2)?.kind == .identifier ? name(at: before - 2) : nil }

  // MARK: Calls

  struct CallSite {
    /// The index of the token with the function's name.
    let callee: Int
    /// The position of the argument at the cursor, from 0.
    let argument: Int
    /// The name of that argument, if it is given as `name=value`.
    let keyword: String?
  }

  /// The innermost call whose arguments the cursor is in.
  var call: CallSite? {
    var (depth, commas, argumentStart) = (0, 0, Int?.none)
    for index in statement.lowerBound..<before {
      let place = statement.lowerBound + before - 1 - index
      switch tokens[place].kind {
      case .rightParenthesis, .rightBracket, .rightBrace: depth += 1
      case .comma where depth == 0: (commas, argumentStart) = (commas + 1, argumentStart ?? place + 1)
      case .leftParenthesis, .leftBracket, .leftBrace:
        depth -= 1
        guard depth < 0 else { continue }
        if tokens[place].kind != .leftBracket, place > 0, isCallee(place - 1) {
          let first = argumentStart ?? place + 1
          let hasKeyword = first + 1 < tokens.count && tokens[first + 1].kind == .assign
          return CallSite(callee: place - 1, argument: commas, keyword: hasKeyword ? source.text(tokens[first]) : nil)
        }
        (depth, commas, argumentStart) = (0, 0, nil)
      default: continue
      }
    }
    return nil
  }

  private func isCallee(_ index: Int) -> Bool {
    tokens[index].kind == .identifier && !Keyword.reserved.contains(tokens[index].keyword)
      && (index == 0 || ![.def, .defg].contains(tokens[index - 1].keyword))
  }

  // MARK: Statements

  /// The farthest that the ends of a statement are looked for.
  private static let statementTokensMax = 2_000

  /// The tokens of the statement at the cursor, found by brackets, line ends and indentation.
  var statement: Range<Int> {
    var (start, depth) = (before, 0)
    let isOnNewLine = source.bytes[min(offset, previous().map { Int($0.end) } ?? 0)..<offset].contains(10)
    if start > 0, !isOnNewLine || continuesLine(start) {
      repeat {
        start -= 1
        depth = max(0, depth - Self.nesting(tokens[start]))
      } while start > max(0, before - Self.statementTokensMax) && (depth > 0 || !beginsStatement(start))
    }
    var end = word.map { $0 + 1 } ?? before
    while end < min(tokens.count - 1, before + Self.statementTokensMax), !beginsStatement(end) { end += 1 }
    return start..<end
  }

  private static func nesting(_ token: Token) -> Int {
    switch token.kind {
    case .leftParenthesis, .leftBracket, .leftBrace: 1
    case .rightParenthesis, .rightBracket, .rightBrace: -1
    default: 0
    }
  }

  private func beginsStatement(_ index: Int) -> Bool {
    index == 0 || tokens[index - 1].kind == .semicolon || tokens[index].hasNewlineBefore && !continuesLine(index)
  }

  private func continuesLine(_ index: Int) -> Bool {
    let (last, next) = (tokens[index - 1], tokens[index])
    if [.comma, .leftParenthesis, .leftBracket, .assign].contains(last.kind) { return true }
    return [.select, .exec, .from, .where, .by, .and, .or, .on].contains(last.keyword)
      || Self.clauseWords.contains(next.keyword) && tokens[index + 1].kind != .assign
  }

  private static let clauseWords: Set<Keyword> = [
    .from, .where, .group, .context, .cgroup, .pivot, .csort, .having, .order, .limit, .partition, .interval, .set,
    .values, .on, .and, .or, .join, .left, .right, .inner, .full,
  ]

  /// The words among the tables of the statement: after `from`, `update`, `into` and `join`, up to the next clause.
  /// Each comes with the word after it, which may be its alias.
  var tableWords: [(name: Name, alias: String?)] {
    var words: [(name: Name, alias: String?)] = []
    var isInside = false
    for index in statement {
      let token = tokens[index]
      if [.from, .update, .into, .join].contains(token.keyword) {
        isInside = true
      } else if Self.clauseWords.contains(token.keyword) || token.keyword == .select {
        isInside = false
      } else if isInside, token.kind == .identifier, index != word {
        let next = tokens[tokens[index + 1].keyword == .as ? index + 2 : index + 1]
        words.append((name(at: index), next.kind == .identifier ? source.text(next) : nil))
      }
    }
    return words
  }
}
