/// A token: twelve bytes, without its text.
package struct Token: Sendable {
  package var kind: TokenKind
  /// The keyword with this spelling. The parser decides whether it is one in its position.
  package var keyword: Keyword
  package var flags: Flags
  package var start: UInt32
  package var end: UInt32

  package struct Flags: OptionSet, Sendable {
    package let rawValue: UInt8
    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// A newline precedes this token.
    package static let newlineBefore = Flags(rawValue: 1)
    /// A blank, newline or comment precedes this token.
    package static let blankBefore = Flags(rawValue: 2)
    /// A keyword written in lower case.
    package static let lowerCase = Flags(rawValue: 4)
    /// The token is part of a statement on time-series tables, as far as `SQLTracker` can tell.
    package static let timeSeries = Flags(rawValue: 8)
    /// An identifier that is a file path without quotes.
    package static let path = Flags(rawValue: 16)
    /// An identifier that is `?` or `$name`, and stands for a value: see `ParameterMarker`.
    package static let parameter = Flags(rawValue: 32)
    /// The token was read by the rules of TDengine's SQL: see `Lexer.scanSeriesSQL`.
    package static let seriesSQL = Flags(rawValue: 64)
    /// A newline precedes this token, and counts as a blank.
    package static let joinedLine = Flags(rawValue: 128)
  }

  package var hasNewlineBefore: Bool { flags.contains(.newlineBefore) }
  package var hasBlankBefore: Bool { flags.contains(.blankBefore) }
}

package enum TokenKind: UInt8, Sendable {
  case endOfText
  /// An invalid character; an error was recorded.
  case invalid
  case identifier
  case number
  /// `2012.06.13T13:30:10`, `13:30m`, `2012.06M`.
  case temporal
  case duration
  /// `"…"`
  case doubleQuoted
  /// `'…'`
  case singleQuoted
  /// `` `word ``
  case word
  /// `` `any text` ``
  case closedWord
  /// `_"…"`
  case quotedColumn
  /// `_$name`
  case macro
  /// `_$$name`
  case macroList

  case leftParenthesis
  case rightParenthesis
  case leftBracket
  case rightBracket
  case leftBrace
  case rightBrace
  case comma
  case semicolon
  case dot
  case doubleDot
  case ellipsis
  case colon
  case doubleColon
  case question
  case arrow
  case assign
  case addAssign
  case subtractAssign
  case multiplyAssign
  case divideAssign
  case ratioAssign
  case hash

  case orSign
  case andSign
  case less
  case lessOrEqual
  case equal
  case greater
  case greaterOrEqual
  case notEqual
  case bitOr
  case bitXor
  case bitAnd
  case shiftLeft
  case shiftRight
  case add
  case subtract
  case multiply
  case matrixMultiply
  case divide
  case ratio
  case modulo
  case cast
  case joinSign
  case at
  case bang
}
