/// The dialect by whose rules the clauses of an SQL statement are read. It follows from the kinds of its tables.
package enum SQLReading: Sendable {
  /// `abs -x` is a call, `2 -1` a vector, and `'a''b'` two strings.
  case script
  /// For tables of both kinds: a name before a minus is no call.
  case mixed
  /// Blanks before a minus mean nothing, and a doubled quote is one quote.
  case timeSeries
}

/// The assumptions under which the parser read a statement that has more than one reading.
///
/// `count -1` is a call or a subtraction, and `(3 -2)` a vector or a number. Only the meaning of names decides that.
/// So the lowerer checks the assumptions, and has the same tokens read again if one is wrong:
///
///     var choices = Ambiguity.Choices()
///     choices.isFunction["count"] = false
///     let statement = try ambiguity.statement(choices, options)
package final class Ambiguity: Sendable {
  /// A name whose kind decided how the tokens after it were read.
  package struct AssumedName: Sendable {
    package let text: String
    package let isFunction: Bool
    /// Whether it stands in a query or in metacode, whose columns are not known yet.
    package let mayBeColumn: Bool
  }

  /// A query or another SQL statement that has an ambiguous place, or contains a query with one.
  package struct Query: Sendable {
    package let statement: Statement
    package let reading: SQLReading
    /// The parameters and variables that the surrounding statement binds before it.
    package let variables: Set<String>
    package let guess: LexicalGuess?
    /// Whether it stands in metacode.
    package let isQuoted: Bool
  }

  /// A place at which the lexer had to guess the dialect. The other dialect has other tokens there.
  package struct LexicalGuess: Sendable {
    package enum Kind: Sendable {
      /// `a--1` was taken for a comment, which may have the `from` of the query.
      case comment(hasFrom: Bool)
      /// `a--1` was taken for `a - -1`.
      case twoMinuses
      /// A line that begins with a minus was taken for the next statement.
      case nextStatement
    }

    package let kind: Kind
    package let span: SourceSpan

    /// The error for a guess that was wrong.
    package var error: SyntaxError {
      let hint = "write `a - -b` to subtract, or `//` for a comment"
      return switch kind {
      case .comment:
        SyntaxError(
          "`--` is ambiguous here: it opens a comment only in a statement on time-series tables", at: span, hint: hint)
      case .twoMinuses:
        SyntaxError(
          "`--` is ambiguous here: a variable elsewhere in the text has the name of this time-series table", at: span,
          hint: hint)
      case .nextStatement:
        SyntaxError(
          "this line is ambiguous: it may continue the statement on a time-series table before it", at: span,
          hint: "end that statement with `;`, or move the minus to the end of its line")
      }
    }
  }

  /// The corrections of wrong assumptions.
  package struct Choices: Sendable {
    package var isFunction: [String: Bool] = [:]
    /// The reading of each query by its source offset; `.script` for the others.
    package var readings: [UInt32: SQLReading] = [:]

    package init() {}
  }

  /// The state of the parser at the first token.
  struct Origin: Sendable {
    let source: SourceText
    let tokens: [Token]
    let tightComments: [UInt32]
    let range: Range<Int>
    let mode: Parser.Mode
    let functionDepth: Int
    let legacy: LegacyRules
    /// The names that the parser has asked for, also in nested blocks.
    let shapes: [String: NameShape]
  }

  /// The names that the statement does not bind itself. Nested statements have an ambiguity of their own.
  package let names: [AssumedName]
  /// Inner queries come before those around them.
  package let queries: [Query]
  private let origin: Origin

  init(names: [AssumedName], queries: [Query], origin: Origin) {
    self.names = names
    self.queries = queries
    self.origin = origin
  }

  package var isInSQLFile: Bool { origin.source.isSQLFile }

  /// Reads a statement again, also one in metacode.
  package func statement(_ choices: Choices, _ options: ParserOptions) throws(SyntaxError) -> Statement {
    try read(choices, options) { parser throws(SyntaxError) in
      guard origin.mode.isMetacode, let statement = try parser.parseQueryStatementHere() else {
        return try parser.parseStatement()
      }
      return statement
    }
  }

  /// Reads a function again, without its annotations.
  package func function(_ choices: Choices, _ options: ParserOptions) throws(SyntaxError) -> FunctionDefinition {
    try read(choices, options) { parser throws(SyntaxError) in try parser.parseFunction(annotations: []) }
  }

  /// Reads the text of `parseExpressionText` again.
  package func item(_ choices: Choices, _ options: ParserOptions) throws(SyntaxError) -> SelectItem {
    try read(choices, options) { parser throws(SyntaxError) in try parser.parseSelectItem(bareAlias: false) }
  }

  private func read<Tree>(
    _ choices: Choices, _ options: ParserOptions, _ parse: (inout Parser) throws(SyntaxError) -> Tree
  ) throws(SyntaxError) -> Tree {
    var options = options
    options.legacy = origin.legacy
    var parser = Parser(source: origin.source, tokens: origin.tokens, origin.tightComments, options: options)
    let corrections = choices.isFunction.mapValues { $0 ? NameShape.function : .variable }
    parser.names = NameShapes(origin.shapes.merging(corrections) { $1 }, functionDepth: origin.functionDepth)
    parser.readings = choices.readings
    parser.index = origin.range.lowerBound
    parser.mode = origin.mode
    let tree = try parse(&parser)
    guard parser.index == origin.range.upperBound else {
      throw SyntaxError(
        "the end of this statement is ambiguous", at: parser.span(parser.current),
        hint: "write calls with parentheses, and a space on both sides of a minus")
    }
    return tree
  }
}
