import WeirTables

extension TimeFormat {
  /// Reads a string in the format. Missing fields are those of 1970-01-01 00:00:00; blanks do not count.
  /// - Throws: `.value` for a string of another form.
  func ticks(_ text: TextBytes, _ clock: SeriesClock) throws -> Int64 {
    var reading = Reading(rest: text)
    for part in parts where !reading.take(part, names) {
      throw KernelError.value("`\(text.string)` is not written as the format of `to_timestamp` says")
    }
    guard let ticks = reading.ticks(clock) else { throw KernelError.value("`\(text.string)` is not a valid date or time") }
    return ticks
  }

  private struct Reading {
    var rest: TextBytes
    /// The fields that were read, by their raw values; `Int.min` for the others.
    var values = SIMD16<Int>(repeating: .min)

    subscript(field: Field) -> Int? {
      get { values[field.rawValue] == .min ? nil : values[field.rawValue] }
      set { values[field.rawValue] = newValue ?? .min }
    }

    mutating func take(_ part: Part, _ names: [[UInt8]]) -> Bool {
      skipBlanks()
      switch part {
      // A letter of the format that the string does not have is left out.
      case .byte(let byte): take(byte)
      case .name(let field, let own):
        guard let index = own.first(where: { take(name: names[$0]) }) else { return false }
        self[field] = index - own.lowerBound + 1
      case .number(.zone, _):
        self[.zone] = takeZone()
        return self[.zone] != nil
      case .number(let field, let digits):
        guard case (var value, let length)? = takeNumber(digits) else { return false }
        if field == .year, value < 1000 { value += length > 2 || value < 70 ? 2000 : 1900 }
        if field == .fraction { value = (length..<9).reduce(value) { scaled, _ in scaled * 10 } + (self[field] ?? 0) }
        self[field] = value
      }
      return true
    }

    private mutating func skip(_ count: Int) { rest = rest.bytes(count..<rest.count) }

    /// Skips white space, also that beyond ASCII.
    private mutating func skipBlanks() {
      while true {
        skip(rest.firstIndex(where: { $0 != 32 && $0 &- 9 > 4 }) ?? rest.count)
        guard rest.first ?? 0 >= 0xC2, let next = String(decoding: rest.prefix(3), as: UTF8.self).unicodeScalars.first,
          next.properties.isWhitespace
        else { return }
        skip(UTF8.width(next))
      }
    }

    @discardableResult
    private mutating func take(_ byte: UInt8) -> Bool {
      guard rest.first == byte else { return false }
      skip(1)
      return true
    }

    private mutating func take(name: [UInt8]) -> Bool {
      let letters = name.prefix { $0 != 32 }
      guard rest.starts(with: letters, by: { $0 | 32 == $1 | 32 }) else { return false }
      skip(letters.count)
      return true
    }

    private mutating func takeNumber(_ digits: Int) -> (value: Int, length: Int)? {
      let written = rest.prefix(digits).prefix { $0 &- 48 <= 9 }
      skip(written.count)
      return written.isEmpty ? nil : (written.reduce(0) { $0 * 10 + Int($1 - 48) }, written.count)
    }

    /// `Z`, `8`, `+08` or `-03:30` as seconds ahead of UTC.
    private mutating func takeZone() -> Int? {
      if take(UInt8(ascii: "Z")) || take(UInt8(ascii: "z")) { return 0 }
      let sign = take(UInt8(ascii: "+")) || !take(UInt8(ascii: "-")) ? 1 : -1
      guard let hours = takeNumber(2)?.value else { return nil }
      take(UInt8(ascii: ":"))
      let minutes = takeNumber(2)?.value ?? 0
      return hours < 24 && minutes < 60 ? sign * (hours * 3600 + minutes * 60) : nil
    }

    /// Nil for a date or time that there is not.
    func ticks(_ clock: SeriesClock) -> Int64? {
      let date = CivilDate(year: self[.year] ?? 1970, month: self[.month] ?? 1, day: self[.day] ?? 1)
      var (hour, minute, second) = (self[.hour12] ?? self[.hour24] ?? 0, self[.minute] ?? 0, self[.second] ?? 0)
      guard date.isValid, minute < 60, second < 60, (self[.half] == nil ? 0...23 : 1...12).contains(hour) else {
        return nil
      }
      if hour == 12, self[.half] != nil || self[.hour12] != nil { hour = 0 }
      if self[.half] == 2 { hour += 12 }
      let day = self[.dayOfYear].map { CivilDate(year: date.year, month: 1, day: 1).daysSinceEpoch + $0 - 1 }
      let local = (day ?? date.daysSinceEpoch) * 86_400 + hour * 3600 + minute * 60 + second
      return clock.ticks(ofLocal: Int64(local), Int64(self[.fraction] ?? 0), offset: self[.zone].map { Int64($0) })
    }
  }
}
