// Statements and clauses of other databases. Their errors say what to write instead.
extension Parser {
  /// The error of a statement that only other databases have; nil for any other statement.
  func foreignStatement() -> SyntaxError? {
    guard peek(1).kind == .identifier, !endsLine(peek(1)) else { return nil }
    let words = (text(current).lowercased(), text(peek(1)).lowercased())
    let hint: String
    switch words {
    case ("merge", "into"):
      hint = "`upsert!(t, rows, keyColNames=`id)` updates the rows that are there and adds the others"
    case ("replace", "into"): hint = "`insert into` replaces rows with the same key in a table that `keyedTable` made"
    case ("truncate", "table") where isName(peek(2)): hint = "`delete from t` removes all rows"
    case ("begin", "transaction"), ("start", "transaction"), ("begin", "work"):
      hint = "write `transaction { … }` around the statements"
    case ("insert", _) where isUnknown(text(current)): hint = "write `insert into \(text(peek(1))) …`"
    case ("del", _) where isUnknown(text(current)): hint = "write `undef \(text(peek(1)))`"
    case ("import", _) where isUnknown(text(current)),
      ("from", _) where peek(2).kind == .identifier && text(peek(2)) == "import":
      hint = "built-in functions need no import, and `use` loads a module"
    default: return missingStatement()
    }
    return SyntaxError(
      "`\(words.0) \(words.1)` is not supported", at: span(current).through(span(peek(1))), hint: hint)
  }

  /// The error of `let x = 5`, `int x = 5` and `x := 5`; nil for any other statement.
  func foreignAssignment() -> SyntaxError? {
    let (word, next) = (text(current), peek(1))
    if next.kind == .identifier, !endsLine(next), peek(2).kind == .assign, !isClause(word) {
      return SyntaxError(
        "`\(word)` is not allowed before a variable", at: span(current), hint: "write `\(text(next)) = …`")
    }
    guard next.kind == .colon, peek(2).kind == .assign, isAdjacent(peek(2)) else { return nil }
    return SyntaxError("`:=` is not supported", at: span(next).through(span(peek(2))), hint: "write `\(word) = …`")
  }

  /// `where x = 1`, `wher x = 1`, `retrun x = 1`: a word of this language that stands alone, or is misspelt.
  private func isClause(_ word: String) -> Bool {
    let words = ["where", "having", "return", "select", "update", "delete", "insert"]
    return words.contains(word.lowercased()) || Suggestion.nearest(to: word, among: words) != nil
  }

  /// The error of a clause that only other databases have, at the place where a statement should end. Its first word
  /// may have been taken for the alias of a table.
  func foreignClause() -> SyntaxError? {
    guard isAt(.identifier), index > 0 else { return nil }
    let (previous, word, next) = (tokens[index - 1], text(current).lowercased(), text(peek(1)).lowercased())
    let first = previous.kind == .identifier ? text(previous).lowercased() : ""
    func error(_ name: String, from token: Token, _ hint: String) -> SyntaxError {
      SyntaxError("`\(name)` is not supported", at: span(token).through(span(current)), hint: hint)
    }
    switch (first, word, next) {
    case (_, "on", "duplicate"), (_, "on", "conflict"):
      return error("on \(next)", from: current, "a table made by `keyedTable` replaces the row with the same key")
    case (_, "into", _): return error("select … into", from: current, "write `t = select …`")
    case ("group", _, _), ("groupby", _, _), ("order", _, _), ("orderby", _, _):
      let clause = first.prefix(5) + " by"
      return SyntaxError(
        "expected `\(clause)`, found `\(first)`", at: span(previous), hint: "write `\(clause) \(text(current))`")
    case ("qualify", _, _):
      return error("qualify", from: previous, "write `select * from (select …) where …`")
    case (_, "returning", _): return error("returning", from: current, "select the rows in a statement of its own")
    default: return nil
    }
  }

  /// The error of a join that is written with a function here, or with another word; nil for any other join.
  func foreignJoin() -> SyntaxError? {
    guard isNext(.join) else { return nil }
    let hint: String
    switch current.keyword {
    case .asof: hint = "write ``from aj(t, u, `sym`time)``"
    case .window: hint = "write ``from wj(t, u, -5s:0s, <avg(price)>, `sym`time)``"
    case .outer: hint = "write `full join`, or `left join`"
    case .anti: hint = "write `where sym not in (exec sym from u)`"
    case .semi: hint = "write `left semi join`, or `where sym in (exec sym from u)`"
    default: return nil
    }
    return SyntaxError(
      "`\(text(current).lowercased()) join` is not supported", at: span(current).through(span(peek(1))), hint: hint)
  }

  /// The error for `x -- some words`: two signs and a blank in front of a text are meant as a comment.
  func dashComment(by sign: Token) -> SyntaxError? {
    guard sign.kind == .subtract, isAt(.subtract), isAdjacent(current), sign.hasBlankBefore || sign.hasNewlineBefore,
      peek(1).hasBlankBefore, peek(1).kind == .identifier,
      mode.isQuery ? !options.legacy.lacksCommentsInChanges : peek(2).kind == .identifier && !endsLine(peek(2))
    else { return nil }
    if mode.isQuery { return ambiguousDashes(at: index - 1) }
    return SyntaxError(
      "`--` opens a comment only at the beginning of a line", at: span(sign).through(span(current)),
      hint: "write `//`")
  }

  /// The error of `interval '1 day'`, `interval 1 day` and `extract(year from x)` in a query.
  func foreignOperand() -> SyntaxError? {
    guard mode.isQuery, isAt(.identifier) else { return nil }
    if text(current).lowercased() == "interval", !endsLine(peek(1)) {
      let isNumber = peek(1).kind == .number && peek(2).kind == .identifier && !endsLine(peek(2))
      guard isNumber || peek(1).kind == .singleQuoted else { return nil }
      return SyntaxError(
        "`interval \(isNumber ? "n unit" : "'…'")` is not supported",
        at: span(current).through(span(peek(isNumber ? 2 : 1))), hint: "write a duration such as `1d`, `2H` or `30m`")
    }
    if peek(1).kind == .leftParenthesis, peek(3).keyword == .from, text(current).lowercased() == "extract" {
      let part = text(peek(2)).lowercased()
      let functions = [
        "day": "dayOfMonth", "dow": "weekday", "doy": "dayOfYear", "hour": "hour", "minute": "minuteOfHour",
        "month": "monthOfYear", "quarter": "quarterOfYear", "second": "secondOfMinute", "week": "weekOfYear",
        "year": "year",
      ]
      guard let function = functions[part] else { return nil }
      return SyntaxError(
        "`extract(\(part) from …)` is not supported", at: span(current).through(span(peek(3))),
        hint: "write `\(function)(…)`")
    }
    return nil
  }
}
