import WeirTables

/// Finds the layout of a text from its first records: the delimiter, the blanks after it, and the lines above the
/// header. It changes nothing that the format gives.
struct TextOpening {
  /// The format with the delimiter and the blanks that were found.
  private(set) var format: TextFormat
  /// Bytes and lines above the names: titles, comments, and the line `sep=;` that Excel takes as a hint.
  private(set) var skippedBytes: Int = 0
  private(set) var skippedLines: Int = 0
  /// Whether the delimiter is a guess that whole lines would fit as well.
  private(set) var isUncertain: Bool = false
  /// Whether the header lacks a name for the first column, as R writes row names.
  private(set) var hasRowNames: Bool = false
  private var hasTitles: Bool = false
  /// Another reading that fits too, and the argument for it.
  private var doubt: (text: String, hint: String)?

  private static let probeBytes: Int = 1 << 20
  /// A shorter text is copied whole. A longer one is read in place, without its last line.
  private static let copiedBytesMax: Int = 64 << 10
  /// The comma first: where others fit as well, it is the usual one.
  private static let delimiters: [[UInt8]] = [",", "\t", ";", "|"].map { Array($0.utf8) }

  /// - Parameter text: from the first line on that the format does not skip.
  init(_ text: UnsafeBufferPointer<UInt8>, _ given: TextFormat) {
    format = given
    guard !given.isSheet, let base = text.baseAddress, !text.isEmpty else { return }
    if text.count > Self.copiedBytesMax,
      let end = text.dropLast(TextPieces.marginBytes).prefix(Self.probeBytes).lastIndex(of: 10),
      end >= Self.copiedBytesMax / 2
    {
      choose(from: base, to: base + end + 1)
      return
    }
    let copy = TextPieces.padded(UnsafeBufferPointer(rebasing: text.prefix(Self.probeBytes)))
    defer { copy.deallocate() }
    if let start = copy.baseAddress { choose(from: start, to: start + copy.count - TextPieces.marginBytes) }
  }

  /// The notice about titles and comments.
  func notice(path: String) -> String? {
    guard hasTitles else { return nil }
    let count: String = TextFaults.counted(skippedLines, "line above the table is", "lines above the table are")
    return "'\(path)': \(count) skipped; `skipRows` of `loadText` sets that number"
  }

  func warning(path: String) -> TextWarning? { doubt.map { TextWarning(text: "'\(path)' \($0.text)", hint: $0.hint) } }

  private mutating func choose(from base: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>) {
    takeHint(UnsafeBufferPointer(start: base, count: end - base))
    let start: UnsafePointer<UInt8> = base + skippedBytes
    var best = RecordProbe(from: start, to: end, format)
    var others: [RecordProbe] = []
    for delimiter in Self.delimiters.dropFirst() where !format.isDelimiterGiven && (best.fit < 3 || best.hasTitles) {
      var other: TextFormat = format
      other.delimiter = delimiter
      let probe = RecordProbe(from: start, to: end, other)
      let isEarlier: Bool = (probe.records.first?.start ?? end) < (best.records.first?.start ?? end)
      if probe.fit > best.fit || probe.fit == 3 && isEarlier { best = probe } else { others.append(probe) }
    }
    // Some people align columns with tabs and spaces together.
    if best.fit == 0 || best.fit < 3 && best.format.delimiter == [9], !format.isDelimiterGiven {
      var other: TextFormat = format
      other.delimiter = [32]
      other.isAligned = true
      // Blanks do not show which cell of a short row is missing.
      other.nullPadding = format.nullPadding ?? false
      let probe = RecordProbe(from: start, to: end, other)
      // Tabs that leave only some rows short are the delimiter, unless there are runs of blanks.
      let keepsTabs: Bool = best.fit == 2 && !best.hasRowNames && !probe.records.contains(where: probe.hasRunOfBlanks)
      if !keepsTabs, Self.isAligned(probe) {
        best = probe
      } else if best.fit == 0 {
        doubtOneColumn(others, aligned: probe, base)
      }
    }
    isUncertain = best.format.delimiter != format.delimiter && (best.fit < 3 || best.format.isAligned)
    format = best.format
    hasRowNames = best.hasRowNames
    hasTitles = best.hasTitles
    if format.trimsCells == nil { format.skipsLeadingBlanks = best.hasBlankAfterDelimiters }
    if format.skippedLines == nil, format.hasHeader != false, let rival = best.rivalHeader {
      let count: Int = lines(above: rival, base)
      doubt = (
        "seems to have its header in line \(count + 1), which is read as a row",
        "pass `skipRows=\(count)` to `loadText` if it is the header")
    }
    // Empty records stay where they may be rows, or a header without names.
    guard let first = best.records.first,
      hasTitles || !format.keepsEmptyRecords && format.hasHeader.map({ $0 && best.areNames(first) }) ?? true
    else { return }
    skippedBytes = first.start - base
    skippedLines = ByteScan.count(10, 0, from: base, to: first.start).0
  }

  /// The line `sep=;`.
  private mutating func takeHint(_ bytes: UnsafeBufferPointer<UInt8>) {
    guard bytes.starts(with: "sep=".utf8), let lineBreak = bytes.firstIndex(of: 10) else { return }
    let sign: [UInt8] = bytes[4..<lineBreak].filter { $0 != 13 }
    guard sign.count == 1 else { return }
    if !format.isDelimiterGiven { format.delimiter = sign }
    format.isDelimiterGiven = true
    skippedBytes = lineBreak + 1
    skippedLines = 1
  }

  /// Whether runs of blanks give equally many columns, of which one is numeric.
  private static func isAligned(_ probe: RecordProbe) -> Bool {
    guard probe.fit == 3, probe.hasNumericColumn, let first = probe.records.first else { return false }
    // With single blanks, a title may be the header of one column.
    if probe.records.startIndex > 0 { return probe.records.contains(where: probe.hasRunOfBlanks) }
    if probe.areNames(first) { return true }
    // Each line may be one value, such as `15 Mar 2024` or `1 700`.
    var lines = ColumnSample(SampleRules(delimiter: 44))
    for record in probe.records {
      guard let last = probe.fields(of: record).last else { continue }
      lines.add(TextField(start: record.start, count: last.start + last.count - record.start, end: last.end))
    }
    return lines.reading(NumberMarks()).type.isLiteral
  }

  /// Notes a delimiter that splits most lines of a text that is read as one column.
  private mutating func doubtOneColumn(_ others: [RecordProbe], aligned: RecordProbe, _ base: UnsafePointer<UInt8>) {
    let argument: String
    if let (probe, row) = others.lazy.compactMap({ probe in probe.startOfEvenRows.map { (probe, $0) } }).first {
      let delimiter: String = String(decoding: probe.format.delimiter, as: UTF8.self).debugDescription
      argument = "delimiter=\(delimiter), skipRows=\(lines(above: row, base))"
    } else if 2 * aligned.records.count(where: aligned.hasRunOfBlanks) > max(2, aligned.records.count) {
      argument = #"delimiter="\\s+""#
    } else {
      return
    }
    doubt = (
      "is read as one column, although most lines have several",
      "pass `\(argument)` to `loadText` to split them, or `delimiter=\",\"` to keep them whole")
  }

  private func lines(above record: RecordProbe.Record, _ base: UnsafePointer<UInt8>) -> Int {
    (format.skippedLines ?? 0) + ByteScan.count(10, 0, from: base, to: record.start).0
  }
}
