import WeirTables

// Time axes whose distances are not proportional to time: of columns, of candles, and of lines without their nights.
// Their ticks stand at points.
extension ChartAxis {
  /// The length of the intervals whose first points get ticks.
  private enum TimeStep {
    case seconds(Double)
    case months(Int)
  }

  /// Ticks at the first point of each interval of a round length, as many as have room.
  /// - Parameters:
  ///   - times: ascending, without nulls, in the units of `type`.
  ///   - positions: of the points along the axis.
  ///   - width: the length of the axis in characters.
  func withTicks(atTimes times: [Double], _ type: ElementType, positions: [Double], width: Int) -> ChartAxis {
    let steps = Self.steps(for: times, type)
    // Within one day the ticks are those of a line.
    let isOneDay = type != .month && times[times.count - 1] - times[0] < type.unitsPerDay
    let ticksMax = isOneDay && times.count > 12 ? 8 : 13
    for (index, step) in steps.enumerated() {
      let length = Self.text(times[times.count - 1], type, step).count
      let most = index == steps.count - 1 ? Int.max : min(width / (length + 2), ticksMax)
      guard let starts = Self.starts(times, type, step, most: most) else { continue }
      let ticks = Self.rankedTicks(starts, times, type, step).map { Tick(value: positions[$0.point], text: $0.text) }
      return ChartAxis(low: low, high: high, ticks: ticks, breaks: breaks).withoutOverlaps(width: width)
    }
    return self
  }

  /// Drops each tick whose text would touch that of a tick before it in the list, and sorts the others.
  func withoutOverlaps(width: Int) -> ChartAxis {
    var kept: [Tick] = []
    for tick in ticks {
      let hasRoom = kept.allSatisfy { other in
        let distance = abs(share(tick.value) - share(other.value)) * Double(width)
        return distance >= Double(TextWidth.of(tick.text) + TextWidth.of(other.text)) / 2 + 1
      }
      if hasRoom { kept.append(tick) }
    }
    return ChartAxis(low: low, high: high, ticks: kept.sorted { $0.value < $1.value }, breaks: breaks)
  }

  /// The possible steps, from the distance of the nearest two points upwards.
  private static func steps(for times: [Double], _ type: ElementType) -> [TimeStep] {
    let months = monthSteps.map(TimeStep.months)
    if type == .month { return months }
    let unit = Double(type.nanosecondsPerUnit) / 1e9
    let nearest = (zip(times.dropFirst(), times).lazy.map { $0 - $1 }.filter { $0 > 0 }.min() ?? 1) * unit
    let fractions = [1e-9, 1e-8, 1e-7, 1e-6, 1e-5, 1e-4, 1e-3, 1e-2, 1e-1].flatMap { [$0, 2 * $0, 5 * $0] }
    let seconds = fractions + clockSteps.filter { type.hasDate || $0 < 86_400 } + (type.hasDate ? [1_209_600] : [])
    let first = seconds.lastIndex { $0 <= nearest * (1 + 1e-9) } ?? 0
    return seconds[first...].map(TimeStep.seconds) + (type.hasDate ? months : [])
  }

  /// The points that begin an interval; nil when there are more than `most`.
  private static func starts(_ times: [Double], _ type: ElementType, _ step: TimeStep, most: Int) -> [Int]? {
    var (starts, last) = ([Int](), Double.nan)
    for point in times.indices {
      let number = interval(times[point], type, step)
      if number != last { starts.append(point) }
      if starts.count > most { return nil }
      last = number
    }
    return starts
  }

  /// The number of the interval that contains a time.
  private static func interval(_ time: Double, _ type: ElementType, _ step: TimeStep) -> Double {
    switch step {
    case .months(let count): return (Double(monthNumber(time, type)) / Double(count)).rounded(.down)
    case .seconds(let seconds):
      // 1970 began on a Thursday, and weeks begin on Mondays.
      let shift = seconds >= 604_800 ? 3 * type.unitsPerDay : 0
      return ((time + shift) / max((seconds / 86_400 * type.unitsPerDay).rounded(), 1)).rounded(.down)
    }
  }

  private static func text(_ time: Double, _ type: ElementType, _ step: TimeStep) -> String {
    switch step {
    case .months(let count): monthText(monthNumber(time, type), step: count)
    case .seconds(let seconds): text(time, type, step: seconds, unitsPerDay: type.unitsPerDay)
    }
  }

  /// The ticks in the order of their importance: first the dates on an axis with times of several days, last a first
  /// point that lies within its interval.
  private static func rankedTicks(
    _ starts: [Int], _ times: [Double], _ type: ElementType, _ step: TimeStep
  ) -> [(point: Int, text: String)] {
    let isRound = interval(times[0] - 1, type, step) != interval(times[0], type, step)
    let ticks = (isRound ? starts : starts.dropFirst() + [0]).map { (point: $0, text: text(times[$0], type, step)) }
    let day = TimeStep.seconds(86_400)
    guard case .seconds(let seconds) = step, seconds < 86_400, type.hasDate,
      let days = Self.starts(times, type, day, most: .max), days.count > 1
    else { return ticks }
    return days.map { (point: $0, text: text(times[$0], type, day)) } + ticks
  }

  // MARK: Nights

  /// The positions of points on an axis that leaves out long pauses, such as nights and lunch breaks of an exchange.
  ///
  /// A pause lasts at least an hour, and at least five times as long as the median interval. It gets the width of that
  /// interval.
  /// - Returns: nil unless there are few pauses, and these take a quarter of the axis or more.
  static func closingPauses(_ times: [Double], _ type: ElementType) -> (positions: [Double], breaks: [Double])? {
    guard type != .month, type != .date else { return nil }
    let intervals = zip(times.dropFirst(), times).map { $0 - $1 }
    let hour = type.unitsPerDay / 24
    guard intervals.contains(where: { $0 >= hour }) else { return nil }
    let sorted = intervals.filter { $0 > 0 }.sorted()
    let median = sorted[sorted.count / 2]
    let least = max(hour, 5 * median)
    let pauses = intervals.filter { $0 >= least }
    guard pauses.count * 4 <= intervals.count, pauses.reduce(0, +) * 4 >= times[times.count - 1] - times[0] else {
      return nil
    }
    var (positions, breaks, position) = ([0.0], [Double](), 0.0)
    for interval in intervals {
      if interval >= least { breaks.append(position + median / 2) }
      position += interval >= least ? median : interval
      positions.append(position)
    }
    return (positions, breaks)
  }
}
