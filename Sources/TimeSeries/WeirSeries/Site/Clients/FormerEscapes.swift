import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Decides how to read the lines of one request that have two backslashes in a row.
///
/// They are one backslash, as in TDengine. Releases before 0.9.0 kept both in names and tags. A line is still read in
/// that way if it has no other reading, or if the database has a table, tag or column that was named so.
struct FormerEscapes {
  private let unit: Int64
  private let target: LineParser.Target?
  /// By the names of a line in both readings.
  private var decided: [[[UInt8]]: (series: LineSeries, isFormer: Bool)] = [:]

  /// The key of a line's series, and the names of its fields.
  private typealias Reading = (key: TextBytes, fields: [[UInt8]])

  init(unit: Int64, target: LineParser.Target?) {
    self.unit = unit
    self.target = target
  }

  /// Sets the reading of the scanner's line, and reads its series.
  /// - Returns: nil, with nothing read, for a line without such backslashes, and for one that has no valid reading.
  mutating func readSeries(_ scanner: inout LineScanner) throws -> LineSeries? {
    scanner.pairsBackslashes = true
    guard scanner.hasBackslashPair else { return nil }
    var older: LineScanner = scanner
    older.pairsBackslashes = false
    // The caller reads an invalid line again, and reports its error.
    let (present, former) = (try? reading(scanner), try? reading(older))
    var names: [[UInt8]] = []
    for reading in [present, former] {
      names.append(reading.map { Array($0.key) } ?? [])
      names += reading?.fields ?? []
      names.append([])
    }
    if decided[names] == nil {
      let (new, old) = (present.flatMap { try? scanner.series($0.key) }, former.flatMap { try? older.series($0.key) })
      let fields: [[UInt8]] = (former?.fields ?? []).filter { present?.fields.contains($0) != true }
      if let old, try new.map({ try isStored(old, fields: fields, besides: $0) }) ?? true {
        decided[names] = (old, true)
      } else if let new {
        decided[names] = (new, false)
      }
    }
    guard let (series, isFormer) = decided[names] else { return nil }
    scanner.pairsBackslashes = !isFormer
    _ = try scanner.seriesKey()
    return series
  }

  private func reading(_ scanner: LineScanner) throws -> Reading {
    var scanner: LineScanner = scanner
    var reading: Reading = (try scanner.seriesKey(), [])
    repeat {
      let key: TextBytes = scanner.word(endsAtEquals: true)
      guard !key.isEmpty, scanner.take("=") else { throw scanner.error("`field=value` is expected") }
      reading.fields.append(scanner.plain(key))
      _ = try scanner.value()
    } while scanner.take(",")
    _ = try scanner.timestamp(unit: unit)
    return reading
  }

  /// - Parameter fields: the names that only the former reading has.
  private func isStored(_ old: LineSeries, fields: [[UInt8]], besides new: LineSeries) throws -> Bool {
    guard let (name, tableNameKey, session) = target else { return false }
    let site: SeriesSite = SeriesSite.of(session)
    return try site.withLock(on: .databases([name]), reads: false) {
      guard let family = site.database(name)?.superTable(old.measurement) else { return false }
      if old.measurement != new.measurement { return true }
      let child: String = old.name(givenBy: tableNameKey) ?? old.escapedName
      if child != new.name(givenBy: tableNameKey) ?? new.escapedName, try family.ordinal(of: child) != nil {
        return true
      }
      let tags: [String] = old.tags.map(\.name).filter { tag in !new.tags.contains { $0.name == tag } }
      return tags.contains { family.tags.index(of: $0) != nil }
        || fields.contains { family.columns.index(of: ForeignBytes.text($0)) != nil }
    }
  }
}
