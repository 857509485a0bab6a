import Weir
import WeirRuntime
import WeirSyntax
import WeirTables

/// The tokens and the syntax tree of one text, read without a session and without its modules.
final class ParsedScript {
  let source: SourceText
  let tokens: [Token]
  let statements: [Statement]
  let errors: [SyntaxError]
  private let names: TimeSeriesNames
  private(set) lazy var nodes = TreeNodes(statements)

  /// A text that parses only if its `use` and `db.table` name time-series databases is read that way.
  static func parse(_ source: SourceText) -> ParsedScript {
    let plain = ParsedScript(source, .withoutSession)
    guard !plain.errors.isEmpty else { return plain }
    var names = TimeSeriesNames()
    names.isDatabase = { _ in true }
    let series = ParsedScript(source, names)
    return series.errors.isEmpty ? series : plain
  }

  private init(_ source: SourceText, _ names: TimeSeriesNames) {
    let options = ParserOptions(
      names, isFunction: { LanguageCatalog.functions.function($0) != nil })
    let parsed = parseUnit(source, options: options)
    self.source = source
    self.names = names
    tokens = tokenize(source, names)
    statements = parsed.unit.statements
    errors = parsed.diagnostics
  }

  /// Parses another text under the same assumptions.
  func reparsed(_ bytes: [UInt8]) -> ParsedScript { ParsedScript(SourceText(name: source.name, bytes: bytes), names) }

  /// The index of the first token that starts at or after an offset.
  func token(at offset: UInt32) -> Int {
    var (low, high) = (0, tokens.count - 1)
    while low < high {
      let middle = (low + high) / 2
      if tokens[middle].start < offset { low = middle + 1 } else { high = middle }
    }
    return low
  }

  /// The indices of the tokens of a span.
  func tokens(in span: SourceSpan) -> Range<Int> { token(at: span.start)..<token(at: max(span.start, span.end)) }

  /// For each opening bracket the index of its closing one, and the reverse; 0 for other tokens.
  private(set) lazy var partners: [Int] = {
    var partners = [Int](repeating: 0, count: tokens.count)
    var open: [Int] = []
    for index in tokens.indices {
      if tokens[index].opens { open.append(index) }
      guard tokens[index].closes, let opening = open.popLast() else { continue }
      (partners[opening], partners[index]) = (index, opening)
    }
    return partners
  }()

  /// The first and the last token of an expression, within its parentheses.
  func ends(of expression: Expression) -> (first: Int, last: Int) {
    let range = tokens(in: expression.span)
    var (first, last) = (range.lowerBound, max(range.lowerBound, range.upperBound - 1))
    while tokens[first].kind == .leftParenthesis, partners[first] == last { (first, last) = (first + 1, last - 1) }
    return (first, last)
  }
}

extension Token {
  var opens: Bool {
    switch kind {
    case .leftParenthesis, .leftBracket, .leftBrace: true
    default: false
    }
  }

  var closes: Bool {
    switch kind {
    case .rightParenthesis, .rightBracket, .rightBrace: true
    default: false
    }
  }

  var isString: Bool {
    switch kind {
    case .doubleQuoted, .singleQuoted, .word, .closedWord: true
    default: false
    }
  }

  /// Whether it is a name, a keyword or a literal without quotes.
  var isWordOrNumber: Bool {
    switch kind {
    case .identifier, .number, .temporal, .duration: true
    default: false
    }
  }
}
