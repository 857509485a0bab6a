/// A name in an expression: `x`, `a::b::f`, `::f`, `&f`.
package struct Name: Sendable, Hashable {
  /// The modules before the last `::`, outermost first.
  package var modulePath: [String]
  package var text: String
  /// `::f`: looked up in the root module.
  package var isRoot: Bool
  /// `&f`: the function, also when a variable or column has its name.
  package var isFunction: Bool
  /// `f -x`: a call that may be meant as a subtraction.
  package var isCalledWithMinus = false
  package var binding: Binding = .written

  /// The meaning of a name that both a built-in and a function of the script may have. No text shows it.
  package enum Binding: Sendable {
    /// The ordinary look-up decides.
    case written
    /// The engine has made the call, and means the built-in.
    case builtin
    /// The script's function hides the built-in.
    case hiding
  }

  /// The name by which planners know a function. That of a hiding function is `::sum`, so it matches no built-in.
  package var key: String { binding == .hiding ? "::" + text : text }

  /// The name of a built-in in a call that the engine makes.
  package init(builtin text: String, isFunction: Bool = false) {
    self.init(text, isFunction: isFunction)
    binding = .builtin
  }

  package init(_ text: String, modulePath: [String] = [], isRoot: Bool = false, isFunction: Bool = false) {
    self.text = text
    self.modulePath = modulePath
    self.isRoot = isRoot
    self.isFunction = isFunction
  }

  /// A name as it is written with its modules, `a::b::f`.
  package init(qualified text: String) {
    let words = text.split(separator: ":").map(String.init)
    self.init(words.last ?? text, modulePath: words.dropLast())
  }
}

/// A word that names a new thing in a statement: an alias, a new table, a parameter.
package struct Identifier: Sendable, Hashable {
  package var text: String
  package var span: SourceSpan
  /// Written in quotes or as a closed backquoted word: its case is kept in time-series databases.
  package var isQuoted: Bool

  package init(_ text: String, span: SourceSpan, isQuoted: Bool = false) {
    self.text = text
    self.span = span
    self.isQuoted = isQuoted
  }
}

/// The name of a table, stream or database in a statement: one to three parts, `catalog.schema.table`, `db.t`, `t`.
package struct QualifiedName: Sendable, Hashable {
  package var parts: [Identifier]

  package init(parts: [Identifier]) { self.parts = parts }

  package var last: Identifier { parts[parts.count - 1] }
  package var qualifiers: ArraySlice<Identifier> { parts.dropLast() }
  package var span: SourceSpan { parts[0].span.through(last.span) }
}

extension QualifiedName {
  /// Reads the name of a table that comes as a string, such as ``plant.`Pump1` ``. Nil for a text without a name.
  package init?(text: String) {
    var isInQuotes: Bool = false
    let words: [Substring] = text.split { letter in
      if letter == "`" { isInQuotes.toggle() }
      return letter == "." && !isInQuotes
    }
    guard !words.isEmpty else { return nil }
    parts = words.map { word in
      let isQuoted: Bool = word.count > 2 && word.first == "`" && word.last == "`"
      return Identifier(String(isQuoted ? word.dropFirst().dropLast() : word), span: .none, isQuoted: isQuoted)
    }
  }

  /// The name with each part in backquotes, so that its case counts.
  package var quoted: QualifiedName {
    QualifiedName(parts: parts.map { Identifier($0.text, span: $0.span, isQuoted: true) })
  }
}

extension Identifier {
  /// The name in a time-series database: in small letters, unless it is in backquotes.
  package var seriesText: String { isQuoted ? text : text.lowercased() }
}

/// A type as written where a type is expected: `INT`, `DECIMAL64(3)[]`, `INT VECTOR`, `BIGINT UNSIGNED`, `VARCHAR(20)`.
package struct TypeName: Sendable, Hashable {
  /// The words in a row, as written: `["BIGINT", "UNSIGNED"]`, `["INT", "VECTOR"]`.
  package var words: [String]
  /// The text in parentheses after the first word: a size or a scale.
  package var parameters: [String]
  /// `[]` follows.
  package var isArray: Bool
  package var span: SourceSpan

  package init(words: [String], parameters: [String] = [], isArray: Bool = false, span: SourceSpan) {
    self.words = words
    self.parameters = parameters
    self.isArray = isArray
    self.span = span
  }
}
