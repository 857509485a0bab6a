import WeirHost
import WeirTables

/// The checked parameters of `otsstreamreader`.
struct ReaderOptions {
  /// A name, and the parameter that gave it.
  typealias Named = (text: String, node: JobNode)
  /// Milliseconds since 1970 UTC, and the parameter that gave them.
  typealias Limit = (time: Int64, node: JobNode)

  let parameters: JobNode
  let instance: String
  let dataTable: Named
  let statusTable: Named
  let start: Limit
  /// Not included.
  let end: Limit
  let hasSequence: Bool
  let retriesMax: Int
  /// The columns of row mode; nil for one line for each cell.
  let rowColumns: [String]?
  private(set) var warnings: [DataxError] = []

  private static let rowMode = "single_version_and_update_only"
  private static let connection = ["endpoint", "accessId", "accessKey"]
  private static let timeRanges = [
    ["startTimestampMillis", "endTimestampMillis"], ["date"], ["startTimeString", "endTimeString"],
  ]
  private static let otherNames = [
    "instanceName", "dataTable", "statusTable", "isExportSequenceInfo", "maxRetries", "mode", "column",
    "isTimeseriesTable", "threadNum", "enableSeekIterator", "enableTableGroupSupport", "confSimplifyEnable",
  ]

  /// The checks run in the documented order of their errors.
  init(_ file: JobFile, clock: any Clock) throws {
    let all = file.reader.parameters
    parameters = all
    let instanceNode = file.isDataWorks ? all["datasource"].or(all["instanceName"]) : all["instanceName"]
    let tableNode = file.isDataWorks ? all["dataTable"].or(all["table"]) : all["dataTable"]
    let needed =
      (file.isDataWorks ? [] : Self.connection.map { all[$0] }) + [instanceNode, tableNode, all["statusTable"]]
    for node in needed { try node.required() }
    for node in needed + Self.timeRanges.joined().map({ all[$0] }) { _ = try node.text() }
    instance = try instanceNode.requiredText()
    dataTable = (try tableNode.requiredText(), tableNode)
    statusTable = (try all["statusTable"].requiredText(), all["statusTable"])
    hasSequence = try all["isExportSequenceInfo"].flag() ?? false
    retriesMax = Int(try all["maxRetries"].integer(in: 0...Int64(Int32.max)) ?? 30)
    for name in Self.timeRanges[0] { _ = try all[name].integer() }
    let mode = try all["mode"].text()
    rowColumns = try mode?.lowercased() == Self.rowMode ? all["column"].list().map(Self.columnName) : nil
    if try all["isTimeseriesTable"].flag() == true {
      throw all["isTimeseriesTable"].error(.unsupported, "only wide tables have a change log here")
    }
    (start, end) = try Self.timeRange(all, clock)
    if let mode, rowColumns == nil, mode.lowercased() != "multi_version" {
      throw all["mode"].error(.unsupportedMode, "it is `multi_version` or `\(Self.rowMode)`, got '\(mode)'")
    }
    if rowColumns == nil, !all["column"].isEmpty {
      warnings.append(all["column"].error(.columnIgnored, "only the mode `\(Self.rowMode)` chooses columns"))
    }
    let known = Self.connection + Self.timeRanges.joined() + Self.otherNames
    let unknown = all.names.filter {
      !known.contains($0) && !(file.isDataWorks && ["datasource", "table"].contains($0))
    }
    if !unknown.isEmpty {
      let names = unknown.map { "`\($0)`" }.joined(separator: ", ")
      warnings.append(all.error(.unknownParameter, "otsstreamreader has no \(names)"))
    }
  }

  /// The name in `{"name": …}`, or a plain name.
  private static func columnName(_ item: JobNode) throws -> String {
    guard let name = try (item.json.text == nil ? item["name"] : item).text() else {
      throw item.error(.badParameter, "`{\"name\": …}` is expected")
    }
    return name
  }

  private static func timeRange(_ all: JobNode, _ clock: any Clock) throws -> (Limit, Limit) {
    let filled = timeRanges.joined().filter { !all[$0].isEmpty }
    guard let names = timeRanges.first(where: { $0.allSatisfy(filled.contains) }) else {
      let ways = timeRanges.map { $0.joined(separator: " and ") }.joined(separator: ", or ")
      throw all.error(.timeRangeMissing, "the time range needs \(ways)")
    }
    guard filled.count == names.count else {
      throw all.error(.timeRangeConflict, "the time range is given in several ways: \(filled.joined(separator: ", "))")
    }
    let (first, last) = (all[names[0]], all[names[names.count - 1]])
    let start: Int64
    let end: Int64
    if names == timeRanges[0] {
      (start, end) = (try first.integer() ?? 0, try last.integer() ?? 0)
    } else if names.count == 1 {
      start = try localTime(first, "yyyyMMdd", clock)
      end = start + 86_400_000
    } else {
      (start, end) = (try localTime(first, "yyyyMMddHHmmss", clock), try localTime(last, "yyyyMMddHHmmss", clock))
    }
    guard start < end else {
      let texts = (try first.requiredText(), try last.requiredText())
      throw first.error(.emptyTimeRange, "the start \(texts.0) is not before \(names[names.count - 1]) \(texts.1)")
    }
    return ((start, first), (end, last))
  }

  private static func localTime(_ node: JobNode, _ pattern: String, _ clock: any Clock) throws -> Int64 {
    let text = try node.requiredText()
    let digits = text.utf8.map { Int($0) - 48 }
    guard digits.count == pattern.count, digits.allSatisfy((0...9).contains) else {
      throw node.error(.badTime, "\(pattern.count) digits \(pattern) are expected, got '\(text)'")
    }
    let number = { (start: Int, count: Int) in digits.dropFirst(start).prefix(count).reduce(0) { $0 * 10 + $1 } }
    let date = CivilDate(year: number(0, 4), month: number(4, 2), day: number(6, 2))
    let (hour, minute, second) = (number(8, 2), number(10, 2), number(12, 2))
    guard date.isValid, hour < 24, minute < 60, second < 60 else {
      throw node.error(.badTime, "there is no such day or time: '\(text)'")
    }
    let seconds = date.daysSinceEpoch * 86_400 + hour * 3600 + minute * 60 + second
    return clock.utcMilliseconds(ofLocal: Int64(seconds) * 1000)
  }
}
