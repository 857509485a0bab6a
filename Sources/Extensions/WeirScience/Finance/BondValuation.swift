import CKernels
import WeirAnalytics
import WeirTables

/// What a bond is worth on its settlement day: the payments still to come, and the interest earned since the last one.
///
/// - Source: the documented results of `bondCalculator` and its kin; Microsoft, "PRICE function" and "YIELD function";
///   for bonds in their last year the National Interbank Funding Center, "Bond yield calculation standards" (2007).
package struct BondValuation: Sendable {
  /// Whose formulas to follow. They differ in the time that is left in the last coupon period.
  package enum Benchmark: Sendable {
    case excel
    /// The Chinese interbank market ("Qeubee"): days by the length of the year that ends at maturity.
    case interbank
  }

  /// Years from settlement to the next payment.
  private let firstTime: Double
  /// Payments per year, and how often interest is compounded.
  private let perYear: Double
  /// Amounts of the payments after settlement, one every `1 / perYear` years.
  private let amounts: [Double]
  package let accruedInterest: Double

  /// A single payment within one period earns simple interest.
  private var isSimple: Bool { amounts.count == 1 && firstTime * perYear <= 1 }

  /// - Parameter settlement: days since 1970.01.01, from the start of the bond to the day before maturity.
  package init(_ bond: Bond, settlement: Int, _ benchmark: Benchmark) {
    let year = CivilDate(daysSinceEpoch: bond.maturity).adding(months: -12).daysSinceEpoch
    /// Whole years are counted back from maturity.
    func yearsLeft(_ dayCount: DayCount) -> Double {
      dayCount.years(from: settlement, to: bond.maturity, in: (year, bond.maturity, 1))
    }
    guard !bond.paysOnce else {
      firstTime = yearsLeft(benchmark == .interbank ? .actualActualISMA : bond.dayCount)
      perYear = 1
      amounts = [100 + bond.interestAtMaturity(until: bond.maturity)]
      let discount = (100 - bond.issuePrice) * Double(settlement - bond.start) / Double(bond.maturity - bond.start)
      accruedInterest = bond.kind == .discount ? discount : bond.interestAtMaturity(until: settlement)
      return
    }
    perYear = Double(bond.frequency)
    var left = 1
    while bond.couponDay(left) > settlement { left += 1 }
    let period = (start: bond.couponDay(left), end: bond.couponDay(left - 1), perYear: perYear)
    let isCountedIn30s = bond.dayCount == .thirty360US || bond.dayCount == .thirty360EU
    // In documented results a first period that is too short is counted from `start`, but not with months of 30 days.
    let earning = isCountedIn30s ? period.start : max(period.start, bond.start)
    let earned = bond.dayCount.years(from: earning, to: settlement, in: period)
    let interest = 100 * bond.coupon / perYear
    accruedInterest = 100 * bond.coupon * earned
    amounts = Array(repeating: interest, count: left - 1) + [100 + interest]
    if left == 1, benchmark == .interbank {
      firstTime = yearsLeft(.actualActualISMA)
    } else if isCountedIn30s || bond.dayCount == .actualActualISMA {
      firstTime = 1 / perYear - earned
    } else {
      firstTime = bond.dayCount.years(from: settlement, to: period.end, in: period)
    }
  }

  // MARK: Price and yield

  /// The price with accrued interest.
  /// - Parameter yield: above `leastYield`.
  package func price(yield: Double) -> Double {
    isSimple ? amounts[0] / (1 + yield * firstTime) : sums(growth: growth(yield)).value
  }

  /// Yields must lie above it: there a payment would be worth an infinite amount.
  package var leastYield: Double { isSimple ? (firstTime > 0 ? -1 / firstTime : -.infinity) : -perYear }

  /// The yield to maturity at which `price` returns `price`.
  ///
  /// With continuous compounding, the logarithm of the price is a convex, falling function of the yield: Newton's
  /// method converges from any start.
  /// - Parameter price: with accrued interest, above 0.
  package func yield(price: Double, stepsMax: Int = 100) -> Double {
    if isSimple { return (amounts[0] / price - 1) / firstTime }
    var growth = 0.0
    for _ in 0..<stepsMax {
      let sums = sums(growth: growth)
      let step = log(sums.value / price) * sums.value / sums.timed
      growth += step
      if abs(step) <= 1e-15 + 1e-14 * abs(growth) { break }
    }
    return perYear * expm1(growth / perYear)
  }

  /// The yield with continuous compounding.
  private func growth(_ yield: Double) -> Double { perYear * log1p(yield / perYear) }

  /// The sum of the discounted payments, and the sums with the payments' times and squared times as weights.
  private func sums(growth: Double) -> (value: Double, timed: Double, squared: Double) {
    var (value, timed, squared) = (0.0, 0.0, 0.0)
    for (place, amount) in amounts.enumerated() {
      let time = firstTime + Double(place) / perYear
      let discounted = amount * exp(-growth * time)
      value += discounted
      timed += discounted * time
      squared += discounted * time * time
    }
    return (value, timed, squared)
  }

  // MARK: Risk

  package struct Risk: Sendable {
    /// The mean time of the payments in years, weighted by their discounted amounts.
    package let macaulayDuration: Double
    /// The relative fall of the price per unit of the yield.
    package let modifiedDuration: Double
    /// The second derivative of the price with respect to the yield, relative to the price.
    package let convexity: Double
    /// The fall of the price when the yield grows by a basis point.
    package let basisPointValue: Double
  }

  package func risk(yield: Double) -> Risk {
    let price = price(yield: yield)
    if isSimple {
      let modified = firstTime / (1 + yield * firstTime)
      return Risk(
        macaulayDuration: firstTime, modifiedDuration: modified, convexity: 2 * modified * modified,
        basisPointValue: price * modified / 10_000)
    }
    let sums = sums(growth: growth(yield))
    let (mean, period) = (sums.timed / sums.value, 1 + yield / perYear)
    return Risk(
      macaulayDuration: mean, modifiedDuration: mean / period,
      convexity: (sums.squared + sums.timed / perYear) / sums.value / (period * period),
      basisPointValue: price * mean / period / 10_000)
  }
}
