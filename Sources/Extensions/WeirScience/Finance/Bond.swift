import WeirAnalytics
import WeirTables

/// The terms of a bond with a face value of 100.
package struct Bond: Sendable {
  package enum Kind: String, Sendable, CaseIterable {
    /// Pays interest in every coupon period.
    case fixedRate = "FixedRate"
    /// Pays no interest, and is issued below its face value.
    case discount = "Discount"
    /// Pays all interest at maturity.
    case zeroCoupon = "ZeroCoupon"
  }

  /// Days since 1970.01.01, as `maturity`.
  package let start: Int
  package let maturity: Int
  package let issuePrice: Double
  /// The interest of a year as a share of the face value.
  package let coupon: Double
  /// Coupon payments per year; 0 for a single one at maturity.
  package let frequency: Int
  package let dayCount: DayCount
  package let kind: Kind

  /// - Precondition: `start` lies before `maturity`.
  package init(
    start: Int, maturity: Int, issuePrice: Double = 100, coupon: Double, frequency: Int, dayCount: DayCount, kind: Kind
  ) {
    (self.start, self.maturity, self.issuePrice, self.coupon) = (start, maturity, issuePrice, coupon)
    (self.frequency, self.dayCount, self.kind) = (frequency, dayCount, kind)
  }

  package struct Payment: Sendable {
    package let day: Int
    package let interest: Double
    package let principal: Double
    package var total: Double { interest + principal }
  }

  /// Whether the bond pays once, at maturity.
  var paysOnce: Bool { kind != .fixedRate || frequency == 0 }

  /// All payments. Coupon dates are counted back from maturity; the first period may be shorter than the others.
  package func payments() -> [Payment] {
    guard !paysOnce else {
      return [Payment(day: maturity, interest: interestAtMaturity(until: maturity), principal: 100)]
    }
    var payments: [Payment] = []
    var day = maturity
    while day > start {
      let before = couponDay(payments.count + 1)
      let years =
        before >= start
        ? 1 / Double(frequency) : dayCount.years(from: start, to: day, in: (before, day, Double(frequency)))
      payments.append(Payment(day: day, interest: 100 * coupon * years, principal: day == maturity ? 100 : 0))
      day = before
    }
    return payments.reversed()
  }

  /// The coupon date `periods` periods before maturity.
  func couponDay(_ periods: Int) -> Int {
    CivilDate(daysSinceEpoch: maturity).adding(months: -12 / frequency * periods).daysSinceEpoch
  }

  /// The interest that a bond which pays once has earned on `day`. Its years begin on the days of `start`.
  func interestAtMaturity(until day: Int) -> Double {
    guard kind != .discount else { return 0 }
    let firstYear = CivilDate(daysSinceEpoch: start).adding(months: 12).daysSinceEpoch
    return 100 * coupon * dayCount.years(from: start, to: day, in: (start, firstYear, 1))
  }
}
