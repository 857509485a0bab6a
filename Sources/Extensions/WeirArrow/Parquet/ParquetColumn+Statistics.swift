import WeirHost
import WeirTables

// The ranges of values that a file's footer states.
extension ParquetColumn {
  /// No zone is further from UTC.
  static let zoneMillisecondsMax: Int64 = 24 * 3600 * 1000

  /// Whether the statistics show a timestamp in microseconds that NANOTIMESTAMP does not hold.
  func hasFarTimestamps(in footer: ParquetFooter) -> Bool {
    guard field.format.hasPrefix("tsu"), leaf?.unitsPerSecond == 1_000_000 else { return false }
    return footer.rowGroups.compactMap(statistics).contains { statistics in
      [statistics.least, statistics.greatest].contains {
        Self.integer(footer.statistic($0))?.multipliedReportingOverflow(by: 1000).overflow == true
      }
    }
  }

  /// Whether only the values show if these timestamps fit NANOTIMESTAMP. INT96 has no statistics, for example.
  func mayHaveFarTimestamps(in footer: ParquetFooter) -> Bool {
    guard type == nil, element.format.hasPrefix("tsu"), element.milliseconds == .ifNeeded else { return false }
    return footer.rowGroups.contains { Self.integer(footer.statistic(statistics($0)?.greatest)) == nil }
  }

  /// Whether the column has a value that is not null; nil if the footer does not tell.
  func hasValues(in footer: ParquetFooter) -> Bool? {
    guard footer.rowCount > 0, decodedLeaf?.annotation != .null else { return false }
    guard let leaf = leaf ?? decodedLeaf else { return true }
    var isKnown: Bool = true
    for group in footer.rowGroups where group.rowCount > 0 {
      guard let chunk = group.columns.dropFirst(leaf.leaf).first, chunk.nullCount != chunk.valueCount else { continue }
      if chunk.greatest != nil { return true }
      isKnown = false
    }
    return isKnown ? false : nil
  }

  /// Whether it is an unnamed index of pandas whose statistics show only integers that may be the numbers of rows.
  func numbersRows(in footer: ParquetFooter) -> Bool {
    guard isStored, field.format == "l", ArrowReader.isPandasIndex(name) else { return false }
    return footer.rowGroups.compactMap(statistics).allSatisfy { chunk in
      [chunk.least, chunk.greatest].allSatisfy {
        PandasMetadata.rowNumbers.contains(Self.integer(footer.statistic($0)) ?? 0)
      }
    }
  }

  /// Appends a value at or below all values of a row group, and one at or above them; null where that is unknown.
  /// - Parameters:
  ///   - low: has the type in which the column is read, as `high` has.
  func appendRange(of group: ParquetFooter.RowGroup, in footer: ParquetFooter, low: Vector, high: Vector) throws {
    // Without a column order, the bounds of strings are undefined. All writers agree on those of signed numbers.
    let isOrdered: Bool = field.format != "u" || leaf.map { footer.hasTypeOrder($0.leaf) } == true
    let statistics = isOrdered ? statistics(group) : nil
    // Null is the smallest value. NaN is null too, and the statistics do not count it.
    let hasLeast = statistics?.nullCount == 0 && field.format != "g"
    try low.append(try end(footer.statistic(hasLeast ? statistics?.least : nil), isHigh: false, as: low.type))
    try high.append(try end(footer.statistic(statistics?.greatest), isHigh: true, as: high.type))
  }

  private func statistics(_ group: ParquetFooter.RowGroup) -> ParquetFooter.Chunk? {
    leaf.flatMap { group.columns.dropFirst($0.leaf).first }
  }

  private func end(_ bytes: ArraySlice<UInt8>?, isHigh: Bool, as type: ElementType) throws -> Cell {
    guard let bytes, let leaf, field.periodFrequency == nil else { return .null(type) }
    if field.format == "u", type.isLiteral, let text = String(validating: bytes, as: UTF8.self) { return .string(text) }
    guard let number = Self.integer(bytes) else { return .null(type) }
    switch field.format {
    case "c", "s", "i", "l":
      guard type.category == .integral || type == .double else { break }
      return try Cell.integer(number, .long).castScalar(to: type)
    case "g":
      let value = Double(bitPattern: UInt64(bitPattern: number))
      if type == .double, bytes.count == 8, !value.isNaN { return .double(value) }
    case "tdD" where type.hasDate || type == .month: return try Cell.integer(number, .date).castScalar(to: type)
    case _ where field.format.hasPrefix("ts") && leaf.unitsPerSecond >= 1000 && type.hasDate:
      let milliseconds = TemporalConversion.floorDivide(number, Int64(leaf.unitsPerSecond / 1000))
      guard milliseconds.magnitude < 1 << 48 else { break }
      let isUTC: Bool = field.targetZone?.isUTC ?? TimeZone.arrowNamesOfUTC.contains(field.zone ?? "")
      let margin = isUTC ? 0 : Self.zoneMillisecondsMax
      let rest: Int64 = leaf.unitsPerSecond > 1000 ? 1 : 0
      return try Cell.integer(milliseconds + (isHigh ? margin + rest : -margin), .timestamp).castScalar(to: type)
    default: break
    }
    return .null(type)
  }

  /// An INT32 or INT64.
  private static func integer(_ bytes: ArraySlice<UInt8>?) -> Int64? {
    bytes?.withUnsafeBytes { bytes in
      bytes.count == 4
        ? Int64(bytes.loadUnaligned(as: Int32.self)) : bytes.count == 8 ? bytes.loadUnaligned(as: Int64.self) : nil
    }
  }
}
