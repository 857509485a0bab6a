import WeirAnalytics
import WeirRuntime
import WeirTables

// Charts, in the terminal and as files.
extension StandardCatalog {
  static let charts: [Builtin] = [
    Builtin(
      "plot(data, [labels], [title], [chartType=LINE], [stacking=false], [extras])", wantsArgumentNames: true
    ) { call in try ChartArguments.plot(call) },
    Builtin("plotHist(data, [binNum], [range], [title])", wantsArgumentNames: true) { call in
      var chart = try ChartArguments.chart(
        call, .histogram, labels: nil, titles: call.has(3) && !call[3].isVoid ? try call.strings(3) : [])
      if call.has(1), !call[1].isVoid { chart.binCount = try call.positiveInt(1, default: 1) }
      if call.has(2), !call[2].isVoid { chart.binRange = try ChartArguments.range(call, 2) }
      return .chart(try ChartObject(chart))
    },
    Builtin("saveChart(chart, filename)") { call in
      guard let object = call[0].chart else { throw call.expected(0, "a chart, such as `plot` makes") }
      let path = try call.string(1)
      guard path.lowercased().hasSuffix(".svg") else {
        throw call.invalid(1, "must end in `.svg`, the only format of charts")
      }
      let text = SVGChart.text(object.chart)
      try naming(call.name) { try call.session.dataFile(path).write(Array(text.utf8)) }
      return .bool(true)
    },
  ]
}

private enum ChartArguments {
  static func plot(_ call: borrowing Call) throws -> Cell {
    let number = try call.int(3, default: Chart.Kind.line.rawValue)
    guard let kind = Chart.Kind(rawValue: number) else {
      throw call.invalid(3, "must be a type of chart such as LINE, BAR or PIE")
    }
    let labels = call.has(1) && !call[1].isVoid ? try call.vectorOrScalar(1) : nil
    var chart = try self.chart(
      call, kind, labels: labels, titles: call.has(2) && !call[2].isVoid ? try call.strings(2) : [])
    chart.isStacked = try call.bool(4, default: false) && [.line, .area, .bar, .column].contains(kind)
    if call.has(5), !call[5].isVoid { try readExtras(try call.dictionary(5), &chart, call) }
    return .chart(try ChartObject(chart))
  }

  private static func readExtras(_ extras: DictionaryObject, _ chart: inout Chart, _ call: borrowing Call) throws {
    let keys = try extras.keys
    for index in 0..<keys.count where !["multiYAxes", "keepPauses"].contains(keys.text(at: index)) {
      let error = call.invalid(5, "has the unknown key `\(keys.text(at: index))`; there is `multiYAxes`")
      throw error.hinting("for time axes also `keepPauses`")
    }
    if let flag = try extras.value(.string("multiYAxes")) { chart.hasOwnAxes = try flag.asInt64() == 1 }
    if let flag = try extras.value(.string("keepPauses")) { chart.keepsPauses = try flag.asInt64() == 1 }
  }

  static func range(_ call: borrowing Call, _ index: Int) throws -> ClosedRange<Double> {
    guard let pair = call[index].pair?.elements else { throw call.expected(index, "a pair of numbers") }
    let (low, high) = (try pair.cell(at: 0).asDouble(), try pair.cell(at: 1).asDouble())
    guard !low.isNull, !high.isNull, low < high, max(abs(low), abs(high)) < 1e300 else {
      throw call.invalid(index, "must have a lower end before its upper end")
    }
    return low...high
  }

  // MARK: Series

  static func chart(_ call: borrowing Call, _ kind: Chart.Kind, labels: Vector?, titles: [String]) throws -> Chart {
    var (columns, names, ownLabels) = try self.columns(call)
    // A first column of temporal values or strings has the labels of the others.
    if labels == nil, ownLabels == nil, columns.count > 1, columns[0].type.isTemporal || columns[0].type.isLiteral {
      ownLabels = columns.removeFirst()
      names.removeFirst()
    }
    if columns.count == 1, labels?.type.isNumeric == true || labels?.type.isDecimal == true,
      columns[0].type.isTemporal || columns[0].type.isLiteral
    {
      throw call.expected(0, "numbers", hint: "the data comes first, then the labels, as in `plot(price, time)`")
    }
    if let key = columns.firstIndex(where: { $0.type.isLiteral }), let table = call[0].table?.snapshot,
      let value = columns.firstIndex(where: { $0.type.isNumeric || $0.type.isDecimal })
    {
      let time: String = table.columns.firstIndex { $0.type.isTemporal }.map { table.names[$0] } ?? "…"
      let type: String = columns[key].type.name
      throw KernelError.type("\(call.name): the column `\(names[key])` must hold numbers, not \(type)")
        .hinting("for one series per key, plot `select \(names[value]) from … pivot by \(time), \(names[key])`")
    }
    let series = try zip(columns, names).map {
      Chart.Series(name: $1, values: try NumberColumn.values($0, $1, call.name))
    }
    return try naming(call.name) { try Chart(kind, titles: titles, series: series, labels: labels ?? ownLabels) }
  }

  private static func columns(_ call: borrowing Call) throws -> ([Vector], [String], labels: Vector?) {
    if let table = call[0].table?.snapshot { return (table.columns, table.names, nil) }
    if let matrix = call[0].matrix {
      return (
        (0..<matrix.columns).map { matrix.column($0) },
        (0..<matrix.columns).map { matrix.columnLabels?.text(at: $0) ?? "col\($0)" }, matrix.rowLabels
      )
    }
    guard let tuple = call[0].tuple else {
      return ([try call.vectorOrScalar(0)], [call.argumentName(0) ?? "data"], nil)
    }
    let names = call.elementNames(0)
    let columns = try (0..<tuple.count).map { index in
      guard let column = tuple.cell(at: index).vector else {
        throw call.expected(0, "a vector, a tuple of vectors, a matrix or a table")
      }
      return column
    }
    return (
      columns, columns.indices.map { names.flatMap { $0.count == columns.count ? $0 : nil }?[$0] ?? "col\($0)" }, nil
    )
  }
}
