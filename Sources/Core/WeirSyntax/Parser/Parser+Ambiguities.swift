// Records the assumptions of the parser; see `Ambiguity`.
extension Parser {
  /// The state of the records at the first token of a statement or function.
  struct AmbiguityMark {
    fileprivate let index: Int
    fileprivate let mode: Mode
    fileprivate let lookupCount: Int
    fileprivate let queryCount: Int
    fileprivate let placeCount: Int
    fileprivate let outerNamesMark: Int
  }

  mutating func beginAmbiguity() -> AmbiguityMark {
    defer { statementNamesMark = names.mark }
    return AmbiguityMark(
      index: index, mode: mode, lookupCount: lookups.entries.count, queryCount: ambiguousQueries.count,
      placeCount: ambiguousPlaceCount, outerNamesMark: statementNamesMark)
  }

  /// The assumptions since `mark` that no nested statement has taken; nil if there are none.
  mutating func endAmbiguity(_ mark: AmbiguityMark) -> Ambiguity? {
    defer {
      statementNamesMark = mark.outerNamesMark
      ambiguousPlaceCount = mark.placeCount
    }
    guard lookups.entries.count > mark.lookupCount || ambiguousQueries.count > mark.queryCount else { return nil }
    let outer = lookups.entries[mark.lookupCount...].filter { $0.definitionMark < statementNamesMark }
    let assumed = outer.filter { $0.isOpen && !options.legacy.keepsAssumedNames }.map {
      Ambiguity.AssumedName(text: $0.name, isFunction: $0.shape == .function, mayBeColumn: $0.mayBeColumn)
    }
    for entry in mark.lookupCount..<lookups.entries.count { lookups.entries[entry].isOpen = false }
    let queries = Array(ambiguousQueries[mark.queryCount...])
    ambiguousQueries.removeLast(queries.count)
    guard !assumed.isEmpty || !queries.isEmpty, !options.legacy.ignoresAmbiguities else { return nil }
    let origin = Ambiguity.Origin(
      source: source, tokens: tokens, tightComments: tightComments, range: mark.index..<index, mode: mark.mode,
      functionDepth: names.functionDepth, legacy: options.legacy,
      shapes: Dictionary(outer.map { ($0.name, $0.shape) }) { first, _ in first })
    return Ambiguity(names: assumed, queries: queries, origin: origin)
  }

  // MARK: SQL statements

  /// The state of the records at the first token of an SQL statement.
  struct SQLMark {
    fileprivate let start: UInt32
    fileprivate let placeCount: Int
    fileprivate let outerMinuses: SourceSpan?
  }

  /// Sets the reading for the SQL statement that begins here. The caller restores the mode.
  mutating func beginSQL() -> SQLMark {
    let assumed: SQLReading = current.flags.contains(.seriesSQL) ? .timeSeries : .script
    mode.reading = mode.isStored ? .timeSeries : readings[current.start] ?? assumed
    mode.isTable = false
    defer { twoMinuses = nil }
    return SQLMark(start: current.start, placeCount: ambiguousPlaceCount, outerMinuses: twoMinuses)
  }

  /// Records the statement if its dialect matters for how it is read.
  mutating func endSQL(_ mark: SQLMark, _ kind: @autoclosure () -> Statement.Kind) {
    defer { twoMinuses = mark.outerMinuses }
    guard let reading = mode.reading, !mode.isStored else { return }
    let guess = lexicalGuess(since: mark)
    if guess != nil { ambiguousPlaceCount += 1 }
    guard ambiguousPlaceCount > mark.placeCount else { return }
    let statement = Statement(kind(), span: span(from: mark.start))
    if case .comment? = guess?.kind, case .expression(let expression) = statement.kind,
      case .select(let query) = expression.kind, query.source == nil
    {
      cuttingComment = guess?.span.start
    }
    ambiguousQueries.append(
      Ambiguity.Query(
        statement: statement, reading: reading, variables: names.defined(since: statementNamesMark), guess: guess,
        isQuoted: mode.isQuoted))
  }

  /// The text of a stream, view or topic is stored, so it reads the same in every session.
  mutating func beginStoredDefinition() {
    guard !options.legacy.readsDefinitionsAsScript else { return }
    mode.isStored = true
    mode.reading = .timeSeries
  }

  /// Notes a place that the dialects read differently, and returns the reading that holds.
  mutating func readingOfAmbiguousPlace() -> SQLReading {
    guard let reading = mode.reading else { return .script }
    ambiguousPlaceCount += 1
    return reading
  }

  private mutating func lexicalGuess(since mark: SQLMark) -> Ambiguity.LexicalGuess? {
    var own: UInt32?
    for offset in tightComments[firstTightComment(after: mark.start)...] {
      guard offset < current.start else { break }
      // On a later line, two minuses would begin the next statement.
      if mode.newlinesEnd, offset > previousEnd, source.bytes[Int(previousEnd)..<Int(offset)].contains(0x0A) { break }
      // The innermost query ends first.
      let owner = commentOwners[offset] ?? mark.start
      commentOwners[offset] = owner
      if owner == mark.start, own == nil { own = offset }
    }
    if let own { return guess(ofCommentAt: own) }
    guard index > 0, !tokens[index - 1].flags.contains(.timeSeries) else { return nil }
    if let twoMinuses { return .init(kind: .twoMinuses, span: twoMinuses) }
    return isAt(.subtract) && endsLine(current) ? .init(kind: .nextStatement, span: span(current)) : nil
  }

  private func guess(ofCommentAt offset: UInt32) -> Ambiguity.LexicalGuess {
    let words = source.bytes[Int(offset)...].prefix { $0 != UInt8(ascii: "\n") }.split { !isNamePart($0) }
    let hasFrom = words.contains { $0.lazy.map(lowered).elementsEqual("from".utf8) }
    return .init(kind: .comment(hasFrom: hasFrom), span: SourceSpan(start: offset, end: offset + 2, file: source.file))
  }

  /// Adds a hint to the error of a statement that has a tight comment before it.
  /// - Parameter start: the first token of the statement.
  func hintingAtComment(_ error: SyntaxError, from start: Int) -> SyntaxError {
    guard let offset = cuttingComment ?? tightComments[firstTightComment(after: tokens[start].start)...].first,
      error.isIncomplete || offset < error.span.start
    else { return error }
    var error = error
    error.notes.append(.init(message: "this opens a comment", span: guess(ofCommentAt: offset).span))
    error.hint = "`--` is ambiguous after an operand: write `a - -b` to subtract, or `//` for a comment"
    return error
  }

  private func firstTightComment(after offset: UInt32) -> Int {
    var range = tightComments.indices
    while !range.isEmpty {
      let middle = range.lowerBound + range.count / 2
      range = tightComments[middle] > offset ? range.lowerBound..<middle : middle + 1..<range.upperBound
    }
    return range.lowerBound
  }
}
