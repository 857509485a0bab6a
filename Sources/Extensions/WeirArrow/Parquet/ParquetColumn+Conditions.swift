import WeirTables

// The bounds of a query as conditions in DuckDB's SQL. A condition may hold for more rows than its bound, never for
// fewer: the query tests each row again.
extension ParquetColumn {
  /// Longer lists take longer to bind than rows to read.
  private static let listMax = 1000

  /// The form in which DuckDB compares the values of a column.
  private enum Domain {
    case integers, doubles, strings, dates, timestamps
  }

  private var domain: Domain? {
    guard leaf != nil, field.periodFrequency == nil, let type = type?.type else { return nil }
    switch field.format {
    case "c", "s", "i", "l", "C", "S", "I", "L": return type.category == .integral ? .integers : nil
    case "g": return type == .double ? .doubles : nil
    case "u": return Self.isString(type) ? .strings : nil
    case "tdD": return type == .date ? .dates : nil
    default: return field.format.hasPrefix("ts") && Self.hasTimeOfDay(type) ? .timestamps : nil
    }
  }

  /// Nil where the types of the column and the values give no condition.
  func condition(for values: ColumnBound.Values) -> String? {
    guard let domain else { return nil }
    switch values {
    case .between(let low, let high): return condition(from: low, to: high, domain)
    case .among(let values):
      guard (1...Self.listMax).contains(values.count) else { return nil }
      let members = (0..<values.count).map { values.slice($0, 1) }
      let lows = members.compactMap { limit($0, isHigh: false, domain) }
      guard lows.count == members.count else { return nil }
      // A dictionary or Bloom filter may tell 0.0 from -0.0, so doubles get ranges.
      if domain != .doubles, lows == members.map({ limit($0, isHigh: true, domain) }) {
        return "\(expression) in (\(lows.joined(separator: ", ")))"
      }
      return members.count == 1 ? condition(from: values, to: values, domain) : nil
    }
  }

  private func condition(from low: Vector?, to high: Vector?, _ domain: Domain) -> String? {
    let above = low.flatMap { limit($0, isHigh: false, domain) }.map { "\(expression) >= \($0)" }
    guard let below = high.flatMap({ limit($0, isHigh: true, domain) }).map({ "\(expression) <= \($0)" }) else {
      return above
    }
    if let above { return "\(above) and \(below)" }
    // Null is the least value. NaN is null too, and DuckDB loses it where it skips row groups by their statistics.
    return domain == .doubles ? nil : "(\(below) or \(expression) is null)"
  }

  /// A literal at or beyond the one element of `value`.
  private func limit(_ value: Vector, isHigh: Bool, _ domain: Domain) -> String? {
    guard !(value is ArrayVector), !value.storage.isNested, !value.isNull(at: 0) else { return nil }
    let cell = value.cell(at: 0)
    switch domain {
    case .integers where value.type.category == .integral: return String(cell.rawInteger)
    case .integers, .doubles:
      guard value.type == .double || value.type.category == .integral else { return nil }
      let number = value.type == .double ? cell.rawDouble : Double(cell.rawInteger)
      // Larger integers are rounded when they are compared with a double.
      guard number.magnitude < 0x1p53 else { return nil }
      return domain == .doubles ? "'\(number)'::double" : String(Int64(number.rounded(isHigh ? .up : .down)))
    case .strings:
      guard Self.isString(value.type), let text = cell.textValue, !text.utf8.contains(0) else { return nil }
      return DuckDBConnection.literal(text)
    case .dates, .timestamps:
      guard value.type == .date || Self.hasTimeOfDay(value.type) else { return nil }
      return timeLimit(cell.rawInteger, unitNanoseconds: value.type.nanosecondsPerUnit, isHigh: isHigh, domain)
    }
  }

  /// The first or last day or second that a time covers. DuckDB reads the literal in the type of the column.
  private func timeLimit(_ units: Int64, unitNanoseconds: Int64, isHigh: Bool, _ domain: Domain) -> String? {
    let (start, overflow) = units.multipliedReportingOverflow(by: unitNanoseconds)
    guard !overflow, start.magnitude < 9_000_000_000_000_000_000 else { return nil }
    let seconds = TemporalConversion.floorDivide(isHigh ? start + unitNanoseconds - 1 : start, 1_000_000_000)
    let margin = ArrowZone.utcNames.contains(field.zone ?? "") ? 0 : Self.zoneMillisecondsMax / 1000
    let end = domain == .dates ? seconds : isHigh ? seconds + 1 + margin : seconds - margin
    // The text has the form 2024.01.03T09:30:00.000.
    let text = Cell.integer(end * 1000, .timestamp).text
    let day = text.prefix(10).split(separator: ".").joined(separator: "-")
    return domain == .dates ? "'\(day)'" : "'\(day) \(text.dropFirst(11).prefix(8))+00'"
  }

  private static func isString(_ type: ElementType) -> Bool { type == .string || type == .symbol }

  private static func hasTimeOfDay(_ type: ElementType) -> Bool {
    type == .datetime || type == .timestamp || type == .nanotimestamp
  }
}
