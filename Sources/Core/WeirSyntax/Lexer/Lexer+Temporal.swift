extension Lexer {
  /// The length of the date or time that begins here; nil if none does.
  ///
  /// grammar: temporal
  func temporalLength() -> Int? {
    if let date = dateLength() {
      return byte(date - 1) == UInt8(ascii: "d") ? date : date + timePartLength(after: date)
    }
    if let month = monthLength() { return month }
    return timeLength(at: 0)
  }

  private func hasDigits(_ count: Int, at distance: Int) -> Bool {
    for index in 0..<count where !isDigit(byte(distance + index)) { return false }
    return true
  }

  private func ends(at distance: Int) -> Bool { !isNamePart(byte(distance)) }

  /// The length of a literal with digits up to `distance` and perhaps one of `letters`; nil if a name goes on.
  private func length(endingAt distance: Int, letters: String) -> Int? {
    if ends(at: distance) { return distance }
    return letters.utf8.contains(byte(distance)) && ends(at: distance + 1) ? distance + 1 : nil
  }

  /// `2012.06.13`, `2012.06.13d`
  private func dateLength() -> Int? {
    guard hasDigits(4, at: 0), byte(4) == UInt8(ascii: "."), hasDigits(2, at: 5), byte(7) == UInt8(ascii: "."),
      hasDigits(2, at: 8)
    else { return nil }
    return byte(10) == UInt8(ascii: "T") ? 10 : length(endingAt: 10, letters: "d")
  }

  /// `2012.06M`
  private func monthLength() -> Int? {
    guard hasDigits(4, at: 0), byte(4) == UInt8(ascii: "."), hasDigits(2, at: 5), byte(7) == UInt8(ascii: "M"),
      ends(at: 8)
    else { return nil }
    return 8
  }

  /// A `T` or one blank and a time behind a date, or `T` and an hour; 0 if the date stands alone.
  private func timePartLength(after date: Int) -> Int {
    if byte(date) == UInt8(ascii: "T") {
      if let time = timeLength(at: date + 1) { return 1 + time }
      if hasDigits(2, at: date + 1), byte(date + 3) == UInt8(ascii: ":"), hasDigits(2, at: date + 4), ends(at: date + 6)
      {
        return 6
      }
      return hasDigits(2, at: date + 1) && ends(at: date + 3) ? 3 : 0
    }
    guard byte(date) == UInt8(ascii: " "), let time = timeLength(at: date + 1) else { return 0 }
    return "mtn".utf8.contains(bytes[position + date + time]) ? 0 : 1 + time
  }

  /// `13:30m`, `13:30:10`, `13:30:10s`, `13:30:10.008`, `13:30:10.008007006`, each perhaps with the letter of a type
  private func timeLength(at distance: Int) -> Int? {
    guard hasDigits(2, at: distance), byte(distance + 2) == UInt8(ascii: ":"), hasDigits(2, at: distance + 3) else {
      return nil
    }
    if byte(distance + 5) == UInt8(ascii: "m"), ends(at: distance + 6) { return 6 }
    guard byte(distance + 5) == UInt8(ascii: ":"), hasDigits(2, at: distance + 6), !isDigit(byte(distance + 8)) else {
      return nil
    }
    guard byte(distance + 8) == UInt8(ascii: "."), isDigit(byte(distance + 9)) else {
      return length(endingAt: distance + 8, letters: "stnDTN").map { $0 - distance }
    }
    var end = distance + 9
    while isDigit(byte(end)) { end += 1 }
    return length(endingAt: end, letters: "tnDTN").map { $0 - distance }
  }
}
