import WeirRuntime
import WeirTables

/// Finds date patterns that are written as in another language. Their letters stand for themselves here, or for other
/// fields.
private enum DatePatternCheck {
  /// Parts of patterns of `strftime`, SQL, Java and .NET with their translations. The first one that fits is taken.
  private static let translations: [(foreign: Substring, own: Substring)] = """
    %Y=yyyy %y=yy %m=MM %d=dd %H=HH %I=hh %M=mm %S=ss %f=nnnnnn %p=a %b=MMM %B=MMMM %F=yyyy-MM-dd %T=HH:mm:ss \
    %-m=M %-d=d %-H=H %e=d 'T'=T Y-m-d=yyyy-MM-dd H:i:s=HH:mm:ss \
    YYYY=yyyy YY=yy DD=dd MONTH=MMMM MON=MMM HH24=HH HH12=hh MI=mm :MI=:mm :MM=:mm \
    SSS=SSS :SSS=:SSS :SS=:ss .fff=.SSS
    """.split(separator: " ").map { entry in
      let sides = entry.split(separator: "=")
      return (sides[0], sides[1])
    }

  /// A quick test that most right patterns fail.
  static func mayBeForeign(_ pattern: String) -> Bool {
    var (last, hasMonth, hasMinute): (UInt8, Bool, Bool) = (0, false, false)
    for byte in pattern.utf8 {
      switch Unicode.Scalar(byte) {
      case "%", "'", "Y", "D", "I", "O", "f", "i", "1", "2": return true
      case "M" where last == UInt8(ascii: ":"), "S" where last == UInt8(ascii: ":"): return true
      case "M": hasMonth = true
      case "m": hasMinute = true
      default: break
      }
      last = byte
    }
    return hasMinute && !hasMonth && pattern.utf8.contains(UInt8(ascii: "y"))
  }

  /// The pattern that is probably meant; the same one when nothing is wrong.
  static func translation(of pattern: String) -> String {
    var (rest, result) = (pattern[...], "")
    while let next = rest.first {
      // In `yyyy:MM:dd` the letters after the colon are the month.
      let found = translations.first { rest.hasPrefix($0.foreign) && ($0.foreign != ":MM" || hasHour(result)) }
      result += found?.own ?? "\(next)"
      rest = rest.dropFirst(found?.foreign.count ?? 1)
    }
    // In `yyyy-mm-dd` the minutes are meant as the month.
    guard result.contains("yy"), !result.contains("M"), let minutes = result.firstRange(of: "mm"),
      !hasHour(String(result[..<minutes.lowerBound]))
    else { return result }
    result.replaceSubrange(minutes, with: "MM")
    return result
  }

  private static func hasHour(_ pattern: String) -> Bool { pattern.contains { $0 == "H" || $0 == "h" } }
}

extension Call {
  /// The date pattern in an argument, which is refused if it is written as in another language.
  func datePattern(_ index: Int) throws -> TemporalPattern {
    let text = try string(index)
    try checkDatePattern(text)
    return try TemporalPattern(text)
  }

  /// Checks the column `format` of a schema.
  func checkDatePatterns(in schema: Table) throws {
    guard case let rows = schema.snapshot, let index = rows.columnIndex("format") else { return }
    for row in 0..<rows.rowCount { try checkDatePattern(rows.columns[index].text(at: row)) }
  }

  private func checkDatePattern(_ text: String) throws {
    let meant: String =
      text.utf8.count <= 100 && DatePatternCheck.mayBeForeign(text) ? DatePatternCheck.translation(of: text) : text
    // Without AM or PM, `hh` is probably meant as the hours up to 23.
    let hasHalfDays: Bool = text.utf8.contains(UInt8(ascii: "h")) && text.contains("hh") && !text.contains("a")
    guard meant != text || hasHalfDays else { return }
    let right: String = hasHalfDays ? meant.replacing("hh", with: "HH") : meant
    let mistake: Mistake = Mistake(
      .datePattern, at: span, "the letters of the date pattern \"\(text)\" mean something else in this language",
      spelling: right.contains("%") ? "`.manual date-patterns` lists the letters" : "write \"\(right)\"")
    try meant == text ? session.warn(mistake) : session.refuse(mistake)
  }

  /// Warns when several strings were parsed, and none has matched the pattern.
  func checkMatches(of texts: Vector, in dates: Vector) throws {
    let rows = 0..<texts.count
    guard texts.count > 1, texts.type.isLiteral, !texts.storage.isNested, rows.allSatisfy({ dates.isNull(at: $0) }),
      let first = rows.first(where: { !texts.isNull(at: $0) }),
      rows.dropFirst(first + 1).contains(where: { !texts.isNull(at: $0) })
    else { return }
    try warn(
      .lostValue,
      "no string matches the date pattern, so all results are null",
      hint: !session.showsValuesInWarnings
        ? "check the pattern" : "the first string is \"\(texts.text(at: first).prefix(40))\"")
  }
}
