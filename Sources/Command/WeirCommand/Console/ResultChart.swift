import WeirAnalytics
import WeirBuiltins
import WeirHost
import WeirTables

/// Chooses a chart for the columns of a result.
///
/// With a column of times, it draws a line for each numeric column and each combination of the strings. Without times,
/// the strings label columns. Without either, the first of several numeric columns is the x axis.
struct ResultChart {
  private let names: [String]
  private let columns: [Vector]
  private let axis: Int?
  private let keys: [Int]
  /// The indices of the columns that can be drawn.
  let measures: [Int]

  private static let rowsMax: Int = 1_000_000
  private static let barsMax: Int = 1000
  /// The legend has room for this many series. The title says when others are left out.
  private static let seriesMax: Int = 8

  init(names: [String], columns: [Vector]) {
    self.names = names
    self.columns = columns
    let flat: [Int] = columns.indices.filter { !columns[$0].storage.isNested }
    let numbers: [Int] = flat.filter { columns[$0].type.isNumeric || columns[$0].type.isDecimal }
    keys = flat.filter { columns[$0].type.isLiteral }
    let time: Int? = flat.first { columns[$0].type.isTemporal }
    let axis: Int? = time ?? (keys.isEmpty && numbers.count > 1 ? numbers.first : nil)
    self.axis = axis
    measures = numbers.filter { $0 != axis }
  }

  /// - Parameter measure: the column to draw; nil for all.
  /// - Throws: `.value` for a result without numbers, or with too many rows.
  func chart(of measure: Int?) throws -> Chart {
    let drawn: [Int] = measures.filter { measure == nil || $0 == measure }
    guard !drawn.isEmpty else { throw KernelError.value("a chart needs a numeric column") }
    let hasBars: Bool = axis == nil && !keys.isEmpty
    let limit: Int = hasBars ? Self.barsMax : Self.rowsMax
    guard columns[0].count <= limit else {
      throw KernelError.value("this chart can show \(limit) rows; summarise them with `group by`")
    }
    let series: [Chart.Series] = try drawn.prefix(Self.seriesMax).map {
      Chart.Series(name: names[$0], values: try NumberColumn.values(columns[$0], names[$0], "chart"))
    }
    let title: String = drawn.count > series.count ? "The first \(series.count) of \(drawn.count) columns" : ""
    let titles: [String] = [title, axis.map { names[$0] } ?? "", drawn.count == 1 ? series[0].name : ""]
    if let axis { return try lines(series, along: columns[axis], titles: titles) }
    let labels: Vector? = hasBars ? try StringVector((0..<columns[0].count).map(key)) : nil
    return try Chart(hasBars ? .column : .line, titles: titles, series: series, labels: labels)
  }

  private func key(at row: Int) -> String { keys.map { columns[$0].text(at: row) }.joined(separator: " ") }

  /// Sorts the rows along the axis, and splits each series by key. Rows of different keys with one x share a point.
  private func lines(_ series: [Chart.Series], along axis: Vector, titles: [String]) throws -> Chart {
    var groups: [(key: String, cells: [(point: Int, row: Int)])] = []
    var pointRows: [Int] = []
    var omitted: Set<String> = []
    for row in try SortKernel.order(keys: [SortKey(axis, descending: false)], threads: SerialThreads())
    where !axis.isNull(at: row) {
      let key: String = key(at: row)
      let group: Int = groups.firstIndex { $0.key == key } ?? groups.count
      guard (group + 1) * series.count <= Self.seriesMax else {
        omitted.insert(key)
        continue
      }
      if group == groups.count { groups.append((key, [])) }
      let sharesPoint: Bool =
        groups.count > 1 && groups[group].cells.last?.point != pointRows.count - 1
        && pointRows.last.map { axis.cell(at: $0).rawInteger } == axis.cell(at: row).rawInteger
      if !sharesPoint { pointRows.append(row) }
      groups[group].cells.append((pointRows.count - 1, row))
    }
    let lines: [Chart.Series] = groups.flatMap { group in
      series.map { whole -> Chart.Series in
        var values = [Double](repeating: .nan, count: pointRows.count)
        for cell in group.cells { values[cell.point] = whole.values[cell.row] }
        let name: String = group.key.isEmpty ? whole.name : series.count == 1 ? group.key : "\(group.key) \(whole.name)"
        return Chart.Series(name: name, values: values)
      }
    }
    var titles: [String] = titles
    if !omitted.isEmpty {
      titles[0] += "\(titles[0].isEmpty ? "The first" : ",") \(groups.count) of \(groups.count + omitted.count) keys"
    }
    return try Chart(.line, titles: titles, series: lines, labels: try axis.gather(pointRows))
  }
}
