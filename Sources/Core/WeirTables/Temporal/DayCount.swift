/// Day count conventions: the share of a year between two days, for interest.
///
/// - Source: ISDA Definitions (2006), section 4.16; ICMA Rule 251.
package enum DayCount: String, Sendable, CaseIterable {
  case thirty360US = "Thirty360US"
  case thirty360EU = "Thirty360EU"
  case actual360 = "Actual360"
  case actual365 = "Actual365"
  case actualActualISDA = "ActualActualISDA"
  case actualActualISMA = "ActualActualISMA"

  /// - Parameters:
  ///   - start, end: days since 1970.01.01, `start` before `end`.
  ///   - period: a coupon period, and the number of periods per year; for `actualActualISMA`. Other periods of the same
  ///     length precede and follow it.
  package func years(from start: Int, to end: Int, in period: (start: Int, end: Int, perYear: Double)) -> Double {
    switch self {
    case .actual360: return Double(end - start) / 360
    case .actual365: return Double(end - start) / 365
    case .actualActualISMA:
      guard start < period.start || end > period.end else {
        return Double(end - start) / Double(period.end - period.start) / period.perYear
      }
      let months = Int((12 / period.perYear).rounded())
      return (periods(to: end, from: period.start, months) - periods(to: start, from: period.start, months))
        / period.perYear
    case .actualActualISDA:
      let (first, last) = (CivilDate(daysSinceEpoch: start).year, CivilDate(daysSinceEpoch: end).year)
      return (first...last).reduce(0) { sum, year in
        let (begin, next) = (DayCount.newYear(year), DayCount.newYear(year + 1))
        return sum + Double(min(end, next) - max(start, begin)) / Double(next - begin)
      }
    case .thirty360US, .thirty360EU:
      let (from, to) = (CivilDate(daysSinceEpoch: start), CivilDate(daysSinceEpoch: end))
      let first = min(from.day, 30)
      let last = self == .thirty360EU || first == 30 ? min(to.day, 30) : to.day
      let months: Int = 12 * (to.year - from.year) + to.month - from.month
      let days: Int = 30 * months + last - first
      return Double(days) / 360
    }
  }

  /// Periods of `months` months from `anchor` to `day`, the last one in part; negative for an earlier day.
  private func periods(to day: Int, from anchor: Int, _ months: Int) -> Double {
    let (first, last) = (CivilDate(daysSinceEpoch: anchor), CivilDate(daysSinceEpoch: day))
    let begin = { (index: Int) in first.adding(months: index * months).daysSinceEpoch }
    var whole = (12 * (last.year - first.year) + last.month - first.month) / months
    while begin(whole) > day { whole -= 1 }
    while begin(whole + 1) <= day { whole += 1 }
    return Double(whole) + Double(day - begin(whole)) / Double(begin(whole + 1) - begin(whole))
  }

  private static func newYear(_ year: Int) -> Int { CivilDate(year: year, month: 1, day: 1).daysSinceEpoch }
}

extension CivilDate {
  /// Adds months; when the month has no such day, gives its last day.
  package func adding(months: Int) -> CivilDate {
    let total = year * 12 + month - 1 + months
    let month = (total % 12 + 12) % 12 + 1
    let year = (total + 1 - month) / 12
    return CivilDate(year: year, month: month, day: min(day, CivilDate.daysInMonth(year, month)))
  }
}
