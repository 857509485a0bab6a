import WeirSyntax

/// The level of indentation of each line.
///
/// The lines within a bracket, a statement or a query are one level deeper than the line on which it begins. Several
/// brackets that open on one line thus add one level together.
struct Indentation {
  /// A construct that is open at the current token.
  private struct Context {
    enum Kind { case bracket, statement, query }

    let kind: Kind
    /// The level of the line on which it begins.
    let level: Int
    let tokens: Range<Int>
    /// The level of the clauses of a query.
    var clauseLevel = 0
    /// The level of the other lines within it.
    var innerLevel: Int
  }

  /// For each token that begins a line, the level of the line.
  private(set) var levels: [Int]
  /// For each token that begins a line, the level of the comments above it.
  private(set) var commentLevels: [Int]
  private let tokens: [Token]
  private let blockBraces: Set<Int>
  private var open: [Context] = []

  private static let clauseWords: Set<Keyword> = [
    .select, .exec, .from, .where, .group, .context, .cgroup, .pivot, .csort, .having, .order, .limit, .map, .set,
    .union, .except, .intersect, .join, .inner, .left, .right, .full, .cross, .natural, .asof, .window, .partition,
    .interval, .sliding, .session, .stateWindow, .eventWindow, .countWindow, .externalWindow, .fill, .range, .every,
    .slimit,
  ]

  init(_ script: ParsedScript, blockBraces: Set<Int>) {
    tokens = script.tokens
    self.blockBraces = blockBraces
    levels = [Int](repeating: 0, count: tokens.count)
    commentLevels = levels
    // The index after the last token of each construct, at the index of its first token; 0 for none.
    var (statementEnds, bracketEnds) = (levels, levels)
    var changes: Set<Int> = []
    for statement in script.nodes.statements {
      var spans = [statement.span]
      switch statement.kind {
      case .update, .delete: changes.insert(script.token(at: statement.span.start))
      case .classDefinition(let definition): spans += definition.methods.map(\.span)
      default: break
      }
      for range in spans.map(script.tokens(in:)) { statementEnds[range.lowerBound] = range.upperBound }
    }
    for index in tokens.indices where tokens[index].opens { bracketEnds[index] = script.partners[index] + 1 }
    for expression in script.nodes.expressions {
      switch expression.kind {
      case .metacode, .caseWhen:
        let (first, last) = script.ends(of: expression)
        if tokens[last].kind == .greater || tokens[last].keyword == .end { bracketEnds[first] = last + 1 }
      default: continue
      }
    }
    var level = 0
    for index in tokens.indices {
      while let context = open.last, context.tokens.upperBound <= index { level = open.removeLast().level }
      if tokens[index].hasNewlineBefore { level = beginLine(at: index, isStatement: statementEnds[index] > 0) }
      if statementEnds[index] > index { begin(.statement, index..<statementEnds[index], level) }
      if let outer = open.last, outer.kind != .query, changes.contains(index) || beginsQuery(index) {
        begin(.query, index..<max(index + 1, outer.tokens.upperBound - (outer.kind == .bracket ? 1 : 0)), level)
      }
      if bracketEnds[index] > index { begin(.bracket, index..<bracketEnds[index], level) }
    }
  }

  private mutating func begin(_ kind: Context.Kind, _ range: Range<Int>, _ level: Int) {
    let clauseLevel = tokens[range.lowerBound].hasNewlineBefore ? level : level + 1
    open.append(Context(kind: kind, level: level, tokens: range, clauseLevel: clauseLevel, innerLevel: level + 1))
  }

  private func beginsQuery(_ index: Int) -> Bool {
    switch tokens[index].keyword {
    case .select, .exec: tokens[index + 1].kind != .assign
    case .with: open.last?.tokens.lowerBound == index
    default: false
    }
  }

  private mutating func beginLine(at index: Int, isStatement: Bool) -> Int {
    guard let context = open.last else { return 0 }
    var level = context.innerLevel
    switch context.kind {
    case .bracket: if index == context.tokens.upperBound - 1 { level = context.level }
    case .statement: if !isStatement, continuesHead(index, of: context) { level = context.level }
    case .query:
      let before = tokens[index - 1]
      guard Self.clauseWords.contains(tokens[index].keyword), before.kind != .comma, before.keyword != .select,
        before.keyword != .by, BinaryOperator(before.kind) == nil || before.kind == .multiply
      else { break }
      level = context.clauseLevel
      open[open.count - 1].innerLevel = level + 1
    }
    levels[index] = level
    commentLevels[index] = context.kind == .bracket ? context.innerLevel : level
    return level
  }

  /// Whether a line stands at the level of its statement: `else`, a `def` below its annotation, or an opening bracket
  /// on a line of its own.
  private func continuesHead(_ index: Int, of statement: Context) -> Bool {
    let token = tokens[index]
    if blockBraces.contains(index) || token.opens && tokens[index + 1].hasNewlineBefore { return true }
    if [.else, .catch, .while].contains(token.keyword) { return true }
    return tokens[statement.tokens.lowerBound].kind == .at
      && (token.kind == .at || [.def, .defg].contains(token.keyword))
  }
}
