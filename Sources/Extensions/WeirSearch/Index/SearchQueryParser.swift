import WeirTables

/// Turns the text of `MATCHINDEX` and the query language of `QUERY` into conditions on the indexes of a table.
struct SearchQueryParser {
  private let schema: SearchSchema
  private let bytes: [UInt8]
  /// Serves words and ranges without an index.
  private var defaultIndex: String
  /// `default_op:OR`: one of several words is enough.
  private let needsAnyWord: Bool
  /// The indexes for which a text is one term.
  private var untokenized: [String] = []
  private var offset = 0
  private var depth = 0
  private var termCount = 0

  private static let termsMax = 10_000
  /// From the weakest to the strongest.
  private static let operators: [(word: String, join: @Sendable ([SearchMatch]) -> SearchMatch)] = [
    ("RANK", { .rank($0) }), ("OR", { .any($0) }), ("AND", { .all($0) }), ("ANDNOT", { .andNot($0) }),
  ]

  init(_ text: String, index: String, options: String, _ schema: SearchSchema) throws {
    (self.schema, bytes, defaultIndex) = (schema, Array(text.utf8), index.isEmpty ? "default" : index)
    var needsAnyWord = false
    for option in options.split(separator: ",") {
      let parts = option.split(separator: ":", maxSplits: 1).map(\.withoutOuterSpace)
      // Stop words are in no index, so they cannot be kept.
      if parts == ["remove_stopwords", "true"] || parts == ["tokenize_query", "true"] { continue }
      if parts == ["tokenize_query", "false"] || parts.count == 2 && parts[0] == "no_token_indexes" {
        untokenized +=
          parts[0] == "tokenize_query"
          ? schema.indexes.map(\.name) : parts[1].split(separator: ";").map(\.withoutOuterSpace)
        continue
      }
      guard parts.first == "default_op" else { throw SearchFailure.notBuilt("the option \(option.cited)") }
      guard parts.count == 2, ["AND", "OR"].contains(parts[1].uppercased()) else {
        throw SearchFailure("the option `default_op` is AND or OR, not \(option.cited)")
      }
      needsAnyWord = parts[1].uppercased() == "OR"
    }
    self.needsAnyWord = needsAnyWord
  }

  /// The whole text as the words of the default index.
  mutating func words() throws -> SearchMatch { try match(bytes, in: defaultIndex, isPhrase: false) }

  mutating func query() throws -> SearchMatch {
    let match = try operation(level: 0)
    guard peek() == nil else { throw error("an operator is expected") }
    return match
  }

  // MARK: Grammar

  private mutating func operation(level: Int) throws -> SearchMatch {
    guard level < Self.operators.count else { return try operand() }
    let (word, join) = Self.operators[level]
    var parts = [try operation(level: level + 1)]
    // Operands without an operator between them are joined by the default one.
    while takeWord(word) || word == (needsAnyWord ? "OR" : "AND") && startsOperand() {
      parts.append(try operation(level: level + 1))
    }
    return parts.count == 1 ? parts[0] : join(parts)
  }

  private mutating func startsOperand() -> Bool {
    guard let next = peek(), next != UInt8(ascii: ")") else { return false }
    var ahead = self
    return !Self.operators.contains { ahead.takeWord($0.word) }
  }

  private mutating func operand() throws -> SearchMatch {
    guard startsOperand() else { throw error("a word is expected") }
    var (index, ahead) = (defaultIndex, self)
    let name = String(decoding: ahead.word(), as: UTF8.self)
    if !name.isEmpty, ahead.take(":") || ahead.peek() == UInt8(ascii: "<") || ahead.peek() == UInt8(ascii: ">") {
      (index, self) = (name, ahead)
    }
    if let range = try range(of: index) { return range }
    guard take("(") else { return try terms(of: index) }
    depth += 1
    guard depth <= 200 else { throw error("brackets are nested more than 200 deep") }
    let outer = defaultIndex
    defaultIndex = index
    let inner = try operation(level: 0)
    guard take(")") else { throw error("`)` is expected") }
    (defaultIndex, depth) = (outer, depth - 1)
    return inner
  }

  /// Terms of one index with `&`, which binds more strongly, and `|` between them.
  private mutating func terms(of index: String) throws -> SearchMatch {
    var choices: [SearchMatch] = []
    repeat {
      var parts = [try term(of: index)]
      while take("&") { parts.append(try term(of: index)) }
      choices.append(parts.count == 1 ? parts[0] : .all(parts))
    } while take("|")
    return choices.count == 1 ? choices[0] : .any(choices)
  }

  private mutating func term(of index: String) throws -> SearchMatch {
    let first = peek()
    let isQuoted = first == UInt8(ascii: "'") || first == UInt8(ascii: "\"")
    let text = isQuoted ? try quoted() : word()
    guard isQuoted || !text.isEmpty else { throw error("a word is expected") }
    if take("^"), Double(String(decoding: word(), as: UTF8.self)) == nil { throw error("a number is expected") }
    return try match(text, in: index, isPhrase: first == UInt8(ascii: "\""))
  }

  /// `[1,5]`, `(1,5]`, `(,5)`, `>5`; nil when no range follows.
  private mutating func range(of name: String) throws -> SearchMatch? {
    var (low, high) = (Int128(-Int64.max), Int128(Int64.max))
    var ahead = self
    let opening = peek()
    if take("<") || take(">") {
      let excluded: Int128 = take("=") ? 0 : 1
      guard let limit = try limit() else { throw error("a number is expected") }
      if opening == UInt8(ascii: "<") { high = limit - excluded } else { low = limit + excluded }
    } else if take("[") || ahead.startsOpenRange() && take("(") {
      low = try limit().map { $0 + (opening == UInt8(ascii: "(") ? 1 : 0) } ?? low
      guard take(",") else { throw error("`,` is expected") }
      let (last, closing) = (try limit(), peek())
      guard take("]") || take(")") else { throw error("`]` or `)` is expected") }
      high = last.map { $0 - (closing == UInt8(ascii: ")") ? 1 : 0) } ?? high
    } else {
      return nil
    }
    let index = schema.indexes[try self.index(name, preferringRange: true)]
    guard index.kind == .range else {
      throw SearchFailure("a range needs an index of type RANGE, and \(name.cited) is of type \(index.kind.rawValue)")
    }
    try count(1)
    return low <= high ? .range(column: index.columns[0], Int64(low)...Int64(high)) : .nothing
  }

  private mutating func startsOpenRange() -> Bool {
    guard take("(") else { return false }
    _ = word()
    return take(",")
  }

  private mutating func limit() throws -> Int128? {
    let text = word()
    guard !text.isEmpty else { return nil }
    guard let value = text.withUnsafeBufferPointer(SearchType.integer) else {
      throw error(SearchType.int64.refusal(of: String(decoding: text, as: UTF8.self)))
    }
    return Int128(value)
  }

  // MARK: The grammar of sp_query_match

  /// `a:1+b:2|3!c:4`: `+` is AND, `!` is ANDNOT, and the weaker `|` and `#` are OR. A term without an index has the one
  /// that was named last.
  mutating func signedQuery() throws -> SearchMatch {
    let match = try signedChoices()
    guard peek() == nil else { throw error("an operator is expected") }
    return match
  }

  private mutating func signedChoices() throws -> SearchMatch {
    var choices: [SearchMatch] = []
    repeat {
      _ = take("+")
      var wanted = [try signedOperand()]
      var excluded: [SearchMatch] = []
      while true {
        let isJoined = take("+")
        if take("!") {
          excluded.append(try signedOperand())
        } else if isJoined, let next = peek(), !"|#)".utf8.contains(next) {
          wanted.append(try signedOperand())
        } else {
          break
        }
      }
      let all = wanted.count == 1 ? wanted[0] : .all(wanted)
      choices.append(excluded.isEmpty ? all : .andNot([all] + excluded))
    } while take("|") || take("#")
    return choices.count == 1 ? choices[0] : .any(choices)
  }

  private mutating func signedOperand() throws -> SearchMatch {
    var text = signedWord()
    if !text.isEmpty, take(":") {
      defaultIndex = String(decoding: text, as: UTF8.self)
      text = signedWord()
    }
    guard text.isEmpty else { return try match(text, in: defaultIndex, isPhrase: false) }
    guard take("(") else { throw error("a word is expected") }
    depth += 1
    guard depth <= 200 else { throw error("brackets are nested more than 200 deep") }
    let inner = try signedChoices()
    guard take(")") else { throw error("`)` is expected") }
    depth -= 1
    return inner
  }

  /// The bytes up to the next sign. They may have blanks.
  private mutating func signedWord() -> [UInt8] {
    _ = peek()
    let text = bytes[offset...].prefix { !"#&=+!|^~,:;()[]{}".utf8.contains($0) }
    offset += text.count
    return Array(text)
  }

  // MARK: Terms

  private func index(_ name: String, preferringRange: Bool = false) throws -> Int {
    guard let index = schema.index(named: name, preferringRange: preferringRange) else {
      let known = schema.indexes.map(\.name.cited).joined(separator: ", ")
      throw SearchFailure("there is no index \(name.cited) to search; the table has \(known)")
    }
    return index
  }

  private mutating func count(_ terms: Int) throws {
    termCount += terms
    guard termCount <= Self.termsMax else { throw SearchFailure("a search has at most \(Self.termsMax) words") }
  }

  private mutating func match(_ text: [UInt8], in name: String, isPhrase: Bool) throws -> SearchMatch {
    let number = try index(name)
    let index = schema.indexes[number]
    try count(1)
    if let settings = index.vector {
      return try text.withUnsafeBufferPointer {
        .nearest(try SearchVectorQuery($0, index: number, settings, hasCategories: !index.columns.isEmpty))
      }
    }
    let column = schema.columns[index.columns[0]]
    guard let analyzer = column.analyzer else {
      guard let term = text.withUnsafeBufferPointer(column.term) else { return .nothing }
      guard index.kind == .range else { return index.kind == .key ? .keys([term]) : .term(term, in: number) }
      return term.withUnsafeBufferPointer(SearchType.integer).map { .range(column: index.columns[0], $0...$0) }
        ?? .nothing
    }
    if untokenized.contains(name) { return .term(text.withUnsafeBufferPointer(analyzer.term), in: number) }
    var (words, position) = ([(term: [UInt8], offset: Int)](), 0)
    text.withUnsafeBufferPointer { text in
      analyzer.forEachTerm(of: text, position: &position) {
        if words.count <= Self.termsMax { words.append((Array($0), $1)) }
      }
    }
    guard !words.isEmpty else { return .nothing }
    try count(words.count - 1)
    if isPhrase || words.count == 1 { return .phrase(index: number, words) }
    let terms = words.map { SearchMatch.term($0.term, in: number) }
    return needsAnyWord ? .any(terms) : .all(terms)
  }

  // MARK: Characters

  /// Skips white space, and gives the next byte.
  private mutating func peek() -> UInt8? {
    while offset < bytes.count, bytes[offset] <= 32 { offset += 1 }
    return offset < bytes.count ? bytes[offset] : nil
  }

  private mutating func take(_ sign: Unicode.Scalar) -> Bool {
    guard peek() == UInt8(ascii: sign) else { return false }
    offset += 1
    return true
  }

  private mutating func word() -> [UInt8] {
    _ = peek()
    let start = offset
    while offset < bytes.count, bytes[offset] > 32, !"()[]:&|^'\"<>,".utf8.contains(bytes[offset]) { offset += 1 }
    return Array(bytes[start..<offset])
  }

  private mutating func takeWord(_ expected: String) -> Bool {
    guard peek() == expected.utf8.first else { return false }
    let start = offset
    if word().elementsEqual(expected.utf8) { return true }
    offset = start
    return false
  }

  private mutating func quoted() throws -> [UInt8] {
    let quote = bytes[offset]
    var (text, index) = ([UInt8](), offset + 1)
    while index < bytes.count, bytes[index] != quote {
      if bytes[index] == UInt8(ascii: "\\"), index + 1 < bytes.count, [quote, 92].contains(bytes[index + 1]) {
        index += 1
      }
      text.append(bytes[index])
      index += 1
    }
    guard index < bytes.count else { throw error("the quote is not closed") }
    offset = index + 1
    return text
  }

  private func error(_ reason: String) -> SearchFailure {
    let text = String(decoding: bytes.prefix(400), as: UTF8.self)
    return SearchFailure("the query \(text.cited) does not parse at byte \(offset + 1): \(reason)")
  }
}
