import Weir
import WeirAnalytics
import WeirCommandIO
import WeirEditor
import WeirHost
import WeirRuntime
import WeirTables

/// A value with rows, which the page reads in pages. Only the thread that runs the session's requests uses it.
final class ConsoleResult: @unchecked Sendable {
  // `@unchecked`: `ConsoleResults` holds it under a lock, and hands it only to that thread.
  private let names: [String]
  private let columns: [Vector]
  private let rowCount: Int
  /// The order of the rows by the column that was asked for last.
  private var sorting: (column: Int, isDescending: Bool, rows: [Int])?

  /// The cells of one page; it has fewer rows than were asked for when they would be more.
  private static let pageCellsMax = 20_000
  private static let recordCellsMax = 500_000
  /// The bytes of a cell in a page. CSV has them all.
  private static let cellBytesMax = 1000

  /// Nil for a value that reads better as text: a scalar, a short vector, a dictionary of other containers.
  init?(_ value: borrowing Cell) throws {
    if let vector = value.vector, value.form == .vector, vector.count > DisplayOptions.standard.elementsMax {
      names = ["value"]
      columns = [vector.sharingHeader()]
    } else if value.dictionary?.valueType != .any, let parts = try ValueColumns(value) {
      names = parts.names
      columns = parts.vectors.map { $0.sharingHeader() }
    } else {
      return nil
    }
    rowCount = columns.first?.count ?? 0
  }

  var chart: ResultChart { ResultChart(names: names, columns: columns) }

  private var pageRows: Int { min(100, max(1, Self.pageCellsMax / max(1, columns.count))) }

  /// The columns, the size and the first page.
  func description(id: Int) throws -> JSONValue {
    let headings = zip(names, columns).map { name, column -> JSONValue in
      let isNumeric = column.storage != .array && (column.type.isNumeric || column.type.isDecimal)
      return [
        "name": .string(name), "type": .string(column.columnTypeName),
        "isNumeric": .bool(isNumeric && column.type != .bool),
      ]
    }
    return [
      "kind": "grid", "result": .whole(id), "columns": .array(headings), "rowCount": .whole(rowCount),
      "pageRows": .whole(pageRows), "rows": try Self.texts(try part(from: 0, count: pageRows, order: nil)),
      "measures": .array(chart.measures.map(JSONValue.whole)),
    ]
  }

  /// The rows from `offset` on, in the order of `sort`, as lists of strings and nulls.
  func page(_ request: JSONValue, on threads: any Threads) throws -> JSONValue {
    try Self.texts(try part(from: try offset(request), count: pageRows, order: try order(request, threads)))
  }

  /// The next records of a CSV file, in which no string is a formula.
  func records(_ request: JSONValue, on threads: any Threads) throws -> JSONValue {
    let offset = try offset(request)
    let count = max(1, Self.recordCellsMax / max(1, columns.count))
    let part = try part(from: offset, count: count, order: try order(request, threads))
    var format = try TextFormat(delimiter: ",")
    format.hasISOTimes = request.member("isoTimes")?.isTrue == true
    let writer = TextWriter(format, escapesFormulas: true)
    let text = try writer.text(names: offset == 0 ? names : nil, part.map(ConsoleDisplay.flat))
    return ["text": .string(text + "\n"), "end": .whole(min(rowCount, offset + count))]
  }

  private func offset(_ request: JSONValue) throws -> Int {
    guard let offset = request.member("offset")?.wholeNumber, (0...rowCount).contains(offset) else {
      throw KernelError.value("`offset` must be a number from 0 to \(rowCount)")
    }
    return offset
  }

  private func order(_ request: JSONValue, _ threads: any Threads) throws -> [Int]? {
    guard let sort = request.member("sort"), !sort.isNull else { return nil }
    guard let column = sort.member("column")?.wholeNumber, columns.indices.contains(column) else {
      throw KernelError.value("`sort.column` must be the index of a column")
    }
    let isDescending = sort.member("isDescending")?.isTrue == true
    if sorting?.column != column || sorting?.isDescending != isDescending {
      sorting = nil
      let rows = try SortKernel.order(keys: [SortKey(columns[column], descending: isDescending)], threads: threads)
      sorting = (column, isDescending, rows)
    }
    return sorting?.rows
  }

  private func part(from offset: Int, count: Int, order: [Int]?) throws -> [Vector] {
    let count = min(count, rowCount - offset)
    guard let order else { return columns.map { $0.slice(offset, count) } }
    let rows = Array(order[offset..<offset + count])
    return try columns.map { try $0.gather(rows) }
  }

  private static func texts(_ columns: [Vector]) throws -> JSONValue {
    func text(_ column: Vector, _ row: Int) throws -> JSONValue {
      if column.storage != .array, column.storage != .any, column.isNull(at: row) { return .null }
      let text = try ConsoleDisplay.cellText(column.cell(at: row))
      return .string(text.cut(toBytes: cellBytesMax))
    }
    return .array(try (0..<(columns.first?.count ?? 0)).map { row in .array(try columns.map { try text($0, row) }) })
  }
}

extension String {
  /// The start of a longer string, up to a whole Unicode scalar, followed by `…`.
  func cut(toBytes count: Int) -> String {
    guard utf8.count > count else { return self }
    var end = utf8.index(utf8.startIndex, offsetBy: count)
    while end > utf8.startIndex, UTF8.isContinuation(utf8[end]) { end = utf8.index(before: end) }
    return String(decoding: utf8[..<end], as: UTF8.self) + "…"
  }
}
