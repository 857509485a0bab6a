import WeirHost

/// Keeps the records by which the loss or corruption of a calendar's file is noticed.
package protocol HolidayFileObserver: Sendable {
  func willRead(_ path: String) throws
  func willChange(_ path: String) throws
  func didWrite(_ path: String)
}

/// The users' trading calendars on disk, in the format of DolphinDB: `NAME.csv` with the header `holidayDate` or
/// `tradingDate`, and one date per line.
package struct HolidayFiles: Sendable {
  private let disk: any Disk
  let directory: String
  /// Whether changes stay in memory.
  private let isReadOnly: Bool
  private let observer: any HolidayFileObserver

  /// - Parameter setting: `marketHolidayDir`; a relative path starts at the home.
  package init(on disk: any Disk, home: String, setting: String?, isReadOnly: Bool, observer: any HolidayFileObserver) {
    self.observer = observer
    (self.disk, self.isReadOnly) = (disk, isReadOnly)
    directory = FilePath.join(home, setting.flatMap { $0.isEmpty ? nil : $0 } ?? "marketHoliday")
  }

  /// The names of the files, without `.csv`.
  func names() throws -> [String] {
    guard try disk.exists(directory) else { return [] }
    return try disk.list(directory).filter { $0.hasSuffix(".csv") }.map { String($0.dropLast(4)) }
  }

  /// The first of the files with these names that exists; without one, that of the first name.
  private func path(_ names: [String]) throws -> String {
    let paths = names.map { FilePath.join(directory, $0 + ".csv") }
    return try paths.first { try disk.exists($0) } ?? paths[0]
  }

  /// Reads the calendar that has `names`, its own name first; nil without a file.
  /// - Throws: `.value` for a line that is no date.
  func read(_ names: [String]) throws -> TradingCalendar? {
    let path = try path(names)
    try observer.willRead(path)
    guard try disk.exists(path) else { return nil }
    return try Self.calendar(names[0], from: try disk.copiedContents(of: path), path: path)
  }

  /// Whether the contents of a file are a header followed by dates.
  package static func isCalendar(_ bytes: [UInt8]) throws -> Bool {
    do {
      let kind: TradingCalendar.Kind = try calendar("", from: bytes, path: "").kind
      let header: String = try DecodedText.string(bytes, path: "").prefix { !$0.isNewline }.filter(\.isLetter)
      return header.lowercased() == kind.rawValue.lowercased()
    } catch let error as KernelError where error.kind == .value || error.kind == .io {
      return false
    }
  }

  private static func calendar(_ name: String, from bytes: [UInt8], path: String) throws -> TradingCalendar {
    var (kind, days) = (TradingCalendar.Kind.holidayDate, [Int]())
    let text = try DecodedText.string(bytes, path: path)
    for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      let cell = line.filter { !" \t\",".contains($0) }
      if let day = HolidayFiles.day(cell[...]) {
        days.append(day)
      } else if index == 0, cell.allSatisfy({ $0.isLetter || $0 == "_" }) {
        if cell.lowercased() == "tradingdate" { kind = .tradingDate }
      } else if !cell.isEmpty {
        throw KernelError.value("\(path):\(index + 1): a date such as 2027.01.01 is expected, got '\(line.prefix(40))'")
      }
    }
    return TradingCalendar(name, kind, days: days)
  }

  /// Parses `2027.01.01`, `2027-1-1`, `2027/01/01` or `20270101`.
  private static func day(_ text: Substring) -> Int? {
    var parts = text.split(omittingEmptySubsequences: false) { ".-/".contains($0) }
    if parts.count == 1, text.count == 8 { parts = [text.prefix(4), text.dropFirst(4).prefix(2), text.suffix(2)] }
    guard parts.count == 3, parts[0].count == 4, let year = Int(parts[0]), let month = Int(parts[1]),
      let day = Int(parts[2]), (1...12).contains(month), (1...CivilDate.daysInMonth(year, month)).contains(day)
    else { return nil }
    return CivilDate(year: year, month: month, day: day).daysSinceEpoch
  }

  func write(_ calendar: TradingCalendar, _ names: [String]) throws {
    guard !isReadOnly else { return }
    var text = calendar.kind.rawValue + "\n"
    for day in calendar.days {
      guard TradingCalendar.days(of: 0...9999).contains(day) else {
        throw KernelError.value("a trading calendar has the years 0 to 9999 only")
      }
      text += Cell.integer(Int64(day), .date).text + "\n"
    }
    try disk.makeDurableDirectories(directory)
    let path = try path(names)
    try observer.willChange(path)
    try disk.commit(Array(text.utf8), to: path)
    observer.didWrite(path)
  }

  func remove(_ names: [String]) throws {
    while !isReadOnly, case let path = try path(names), try disk.exists(path) {
      try observer.willChange(path)
      try disk.remove(path)
      try disk.syncCommit(in: FilePath.parent(of: path))
    }
  }
}
