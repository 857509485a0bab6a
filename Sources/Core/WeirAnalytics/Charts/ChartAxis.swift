import CKernels
import WeirTables

/// Numbers along an axis, and which of them are written beside it.
struct ChartAxis {
  struct Tick {
    let value: Double
    let text: String
  }

  let low: Double
  let high: Double
  let ticks: [Tick]
  /// The values at which a pause is left out.
  var breaks: [Double] = []

  /// More marks would hide the chart.
  var markedBreaks: [Double] { breaks.count <= 40 ? breaks : [] }

  /// Where a value lies between the ends, from 0 to 1.
  func share(_ value: Double) -> Double { (value - low) / (high - low) }

  // MARK: Numbers

  /// - Parameters:
  ///   - isRounded: whether the ends are ticks.
  ///   - includesZero: as bars need it.
  static func numbers(_ values: [Double], ticksMax: Int, isRounded: Bool, includesZero: Bool = false) -> ChartAxis {
    var (low, high) = range(values, includesZero: includesZero)
    let step = roundStep((high - low) / Double(max(ticksMax, 1)))
    if isRounded { (low, high) = ((low / step).rounded(.down) * step, (high / step).rounded(.up) * step) }
    let digits = max(0, Int(-log10(step).rounded(.down)))
    let first = (low / step - 1e-9).rounded(.up)
    let count = Int(((high - first * step) / step + 1e-9).rounded(.down))
    let ticks = (0...max(count, 0)).map { index -> Tick in
      let value = (first + Double(index)) * step
      return Tick(
        value: value,
        text: digits > 6 || abs(value) >= 1e15
          ? NumberText.console(value) : NumberText.fixed(value == 0 ? 0 : value, digits: digits))
    }
    return ChartAxis(low: low, high: high, ticks: ticks)
  }

  private static func range(_ values: [Double], includesZero: Bool) -> (Double, Double) {
    var (low, high) = (Double.infinity, -Double.infinity)
    for value in values where !value.isNaN { (low, high) = (min(low, value), max(high, value)) }
    guard low <= high else { return (0, 1) }
    if includesZero { (low, high) = (min(low, 0), max(high, 0)) }
    let size = max(abs(low), abs(high))
    if size < 1e-300 { return (-1, 1) }
    // Values that are all alike lie in the middle.
    return high - low > size * 1e-9 ? (low, high) : (low - size / 2, high + size / 2)
  }

  /// The next of 1, 2, 5, 10, 20 …
  private static func roundStep(_ step: Double) -> Double {
    let power = pow(10, log10(step).rounded(.down))
    return power * ([1, 2, 5].first { step <= $0 * power * (1 + 1e-9) } ?? 10)
  }

  // MARK: Moments

  static let clockSteps: [Double] = [
    1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400, 172_800, 604_800,
  ]
  static let monthSteps = [1, 2, 3, 6, 12, 24, 60, 120, 240, 600, 1200, 6000, 12_000]

  /// - Parameter values: of `type`, in its units.
  static func moments(_ values: [Double], _ type: ElementType, ticksMax: Int) -> ChartAxis {
    let known = values.filter { !$0.isNaN }
    guard let first = known.min(), let last = known.max() else {
      return numbers([], ticksMax: ticksMax, isRounded: false)
    }
    let (low, high) = first == last ? (first - 1, last + 1) : (first, last)
    if type == .month {
      return ChartAxis(
        low: low, high: high, ticks: months(low, high, ticksMax, month: { Int($0) }, value: { Double($0) }))
    }
    let secondsPerUnit = Double(type.nanosecondsPerUnit) / 1e9
    let wanted = (high - low) * secondsPerUnit / Double(max(ticksMax, 1))
    let unitsPerDay = type.unitsPerDay
    if wanted > 604_800, type.hasDate {
      let month = { monthNumber($0, type) }
      let start = { (month: Int) in
        Double(CivilDate(year: month / 12, month: month % 12 + 1, day: 1).daysSinceEpoch) * unitsPerDay
      }
      return ChartAxis(low: low, high: high, ticks: months(low, high, ticksMax, month: month, value: start))
    }
    let step = max((wanted < 1 ? roundStep(wanted) : clockSteps.first { wanted <= $0 } ?? wanted) / secondsPerUnit, 1)
    let start = (low / step).rounded(.up) * step
    let ticks = stride(from: start, through: high, by: step).map {
      Tick(value: $0, text: text($0, type, step: step * secondsPerUnit, unitsPerDay: unitsPerDay))
    }
    return ChartAxis(low: low, high: high, ticks: ticks)
  }

  private static func months(
    _ low: Double, _ high: Double, _ ticksMax: Int, month: (Double) -> Int, value: (Int) -> Double
  ) -> [Tick] {
    let (first, last) = (month(low), month(high))
    let step = monthSteps.first { (last - first) / $0 <= ticksMax } ?? (last - first) / max(ticksMax, 1)
    return stride(from: (first + step - 1) / step * step, through: last, by: step).compactMap { month in
      value(month) >= low ? Tick(value: value(month), text: monthText(month, step: step)) : nil
    }
  }

  /// The months since the year 0.
  static func monthNumber(_ value: Double, _ type: ElementType) -> Int {
    if type == .month { return Int(value) }
    let day = CivilDate(daysSinceEpoch: Int((value / type.unitsPerDay).rounded(.down)))
    return day.year * 12 + day.month - 1
  }

  /// The year alone where ticks are whole years apart.
  static func monthText(_ month: Int, step: Int) -> String {
    step % 12 == 0 ? String(month / 12) : "\(month / 12).\(month % 12 < 9 ? "0" : "")\(month % 12 + 1)"
  }

  /// The day, or the time of day as exactly as the ticks need it.
  static func text(_ value: Double, _ type: ElementType, step: Double, unitsPerDay: Double) -> String {
    let day = (value / unitsPerDay).rounded(.down)
    let date = TemporalText.format(Int64(day), .date)
    if step >= 86_400 { return date }
    var nanoseconds = Int64((value - day * unitsPerDay) * Double(type.nanosecondsPerUnit))
    // A Double holds a NANOTIMESTAMP to 256 nanoseconds only.
    if type == .nanotimestamp, step >= 1e-6 { nanoseconds = (nanoseconds + 500) / 1000 * 1000 }
    if nanoseconds == 0, type.hasDate { return date }
    if step >= 60 { return String(TemporalText.format(nanoseconds / 60_000_000_000, .minute).dropLast()) }
    if step >= 1 { return TemporalText.format(nanoseconds / 1_000_000_000, .second) }
    return step >= 1e-3
      ? TemporalText.format(nanoseconds / 1_000_000, .time) : TemporalText.format(nanoseconds, .nanotime)
  }
}

extension ElementType {
  /// - Precondition: the type is temporal, and not MONTH.
  var unitsPerDay: Double { 86_400e9 / Double(nanosecondsPerUnit) }
}
