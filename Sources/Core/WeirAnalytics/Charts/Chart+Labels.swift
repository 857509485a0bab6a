import WeirTables

// The x axis of a chart, and the texts along it.
extension Chart {
  /// Where the points of a line lie along the x axis.
  struct Positions {
    let axis: ChartAxis
    let values: [Double]
  }

  /// - Parameter width: the length of the axis in characters.
  func positions(ticksMax: Int, width: Int) -> Positions {
    let places = (0..<pointCount).map { Double($0) }
    guard let labels, pointCount > 0 else {
      return Positions(axis: .numbers(places, ticksMax: ticksMax, isRounded: false), values: places)
    }
    guard let numbers = labelNumbers else {
      let ticks = labelTicks(ticksMax: ticksMax, width: width)
      let axis = ChartAxis(low: pointCount == 1 ? -1 : 0, high: Double(max(pointCount - 1, 1)), ticks: ticks)
      return Positions(axis: axis, values: places)
    }
    guard labels.type.isTemporal else {
      return Positions(axis: .numbers(numbers, ticksMax: ticksMax, isRounded: kind == .scatter), values: numbers)
    }
    guard kind != .scatter, !keepsPauses, let times = ascendingTimes,
      let (values, breaks) = ChartAxis.closingPauses(times, labels.type)
    else { return Positions(axis: .moments(numbers, labels.type, ticksMax: ticksMax), values: numbers) }
    let axis = ChartAxis(low: 0, high: values[values.count - 1], ticks: [], breaks: breaks)
    return Positions(axis: axis.withTicks(atTimes: times, labels.type, positions: values, width: width), values: values)
  }

  /// The axis of columns and candles: each point has the same room.
  /// - Parameter width: the length of the axis in characters.
  func columnAxis(ticksMax: Int, width: Int) -> ChartAxis {
    let (low, high) = (-0.5, Double(max(pointCount, 1)) - 0.5)
    guard let labels, let times = ascendingTimes, pointCount > 1 else {
      return ChartAxis(low: low, high: high, ticks: labelTicks(ticksMax: ticksMax, width: width))
    }
    return ChartAxis(low: low, high: high, ticks: [])
      .withTicks(atTimes: times, labels.type, positions: times.indices.map { Double($0) }, width: width)
  }

  /// The labels if they are times in ascending order without nulls.
  private var ascendingTimes: [Double]? {
    guard labels?.type.isTemporal == true, let times = labelNumbers, times.first?.isNaN == false else { return nil }
    return zip(times, times.dropFirst()).allSatisfy { $0 <= $1 } ? times : nil
  }

  /// Ticks at equal distances. Strings are cut to fit; for times and numbers there are fewer ticks instead.
  private func labelTicks(ticksMax: Int, width: Int) -> [ChartAxis.Tick] {
    func points(_ most: Int) -> [Int] {
      Array(stride(from: 0, to: pointCount, by: max(pointCount - 1, 0) / max(most, 1) + 1))
    }
    var shown = points(ticksMax)
    var room = min(width / max(shown.count, 1) - 1, 40)
    if labels == nil || labelNumbers != nil {
      let longest = labelTexts(shown, width: .max).map(\.count).max() ?? 0
      (shown, room) = (points(min(ticksMax, width / (longest + 2))), .max)
    }
    return zip(shown, labelTexts(shown, width: room)).map { ChartAxis.Tick(value: Double($0), text: $1) }
  }

  /// The labels of some points. Times lose the date and the zeros that all of them share. Other labels that are too
  /// long first lose their common beginning, then their end.
  func labelTexts(_ points: [Int], width: Int) -> [String] {
    let texts = points.map(labelText)
    if labels?.type.isTemporal == true { return Self.shortTimes(texts) }
    let (width, longest) = (max(width, 4), texts.map(TextWidth.of).max() ?? 0)
    guard longest > width, let first = texts.first else { return texts }
    let shared = texts.map { text in zip(first, text).prefix { $0 == $1 }.count }.min() ?? 0
    let dropped = shared < 4 || texts.allSatisfy({ $0 == first }) ? 0 : min(shared, longest - width + 1)
    return texts.map { text in
      let rest = dropped == 0 ? text : "…" + text.dropFirst(dropped)
      return TextWidth.of(rest) > width ? Self.cut(rest, to: width) : rest
    }
  }

  /// The beginning of a text with an ellipsis, `width` characters wide at most.
  private static func cut(_ text: String, to width: Int) -> String {
    var start = String(text.prefix(width - 1))
    while TextWidth.of(start) >= width { start.removeLast() }
    return start + "…"
  }

  private static func shortTimes(_ texts: [String]) -> [String] {
    var texts = texts
    let areAll = { (texts: [String], test: (String) -> Bool) in texts.allSatisfy { $0.isEmpty || test($0) } }
    for zeros in [".000000000", ".000", ":00", "T00:00"] {
      // The minutes of `09:00` stay.
      guard areAll(texts, { $0.hasSuffix(zeros) && (zeros != ":00" || $0.count { $0 == ":" } == 2) }) else { continue }
      texts = texts.map { String($0.dropLast(zeros.count)) }
    }
    guard texts.count > 1, let date = texts.first(where: { $0.contains(":") })?.prefix(11), date.last == "T",
      areAll(texts, { $0.hasPrefix(date) })
    else { return texts }
    return texts.map { String($0.dropFirst(date.count)) }
  }
}
