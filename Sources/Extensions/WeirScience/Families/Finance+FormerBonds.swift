import WeirBuiltins
import WeirRuntime
import WeirTables

/// The bond functions with the parameters that they had before DolphinDB 3.00.4. These name no start date, so every
/// coupon period is a whole one.
enum FormerBonds {
  private static let yieldTerms: String = "settlement, maturity, coupon, yield, [frequency], [basis=1], [bondType=0]"
  /// The values of `basis` and `bondType`. Each may also be given by its index.
  private static let bases: [String] = ["Thirty360US", "ActualActual", "Actual360", "Actual365", "Thirty360EU"]
  private static let kinds: [String] = ["FixedRate", "Discount", "ZeroCoupon"]
  private static let frequencies: [String: Int] = [
    "1": 1, "1y": 1, "2": 2, "6M": 2, "4": 4, "3M": 4, "12": 12, "1M": 12,
  ]

  static let accruedInterest: Builtin = declare(
    "bondAccrInt(settlement, maturity, coupon, frequency, [par=100], [basis=1])", .accruedInterest)
  static let dirtyPrice: Builtin = declare("bondDirtyPrice(\(yieldTerms))", .dirtyPrice)
  static let duration: Builtin = declare("bondDuration(\(yieldTerms))", .duration)
  static let convexity: Builtin = declare("bondConvexity(\(yieldTerms))", .convexity)
  static let yield: Builtin = declare(
    "bondYield(settlement, maturity, coupon, price, redemption, frequency, [basis=1], [method='newton'], [maxIter=100])",
    .yield)

  private enum Measure { case accruedInterest, dirtyPrice, duration, convexity, yield }

  private static func declare(_ signature: String, _ measure: Measure) -> Builtin {
    Builtin(signature) { call in
      let count: Int = try ScienceCatalog.bondCount(call)
      let terms: Terms = try Terms(call, measure)
      let values: Vector = try FixedVector.ofDoubles(
        try (0..<count).mapRows { try terms.value(measure, at: $0, call) })
      return (0..<call.count).allSatisfy { call[$0].isScalar || !call.has($0) } ? values.cell(at: 0) : .vector(values)
    }
  }

  /// The arguments of a call. Each has one element, or one for each bond.
  private final class Terms {
    private let settlements: [Double]
    private let maturities: [Double]
    private let coupons: [Double]
    /// The yields, or the clean prices for `bondYield`.
    private let quotes: [Double]
    /// `par` or `redemption`.
    private let principals: [Double]
    private let frequencies: [String]
    private let bases: [String]
    private let kinds: [String]
    private let stepsMax: Int

    init(_ call: borrowing Call, _ measure: Measure) throws {
      settlements = try ScienceCatalog.dates(call, 0)
      maturities = try ScienceCatalog.dates(call, 1)
      coupons = try ScienceCatalog.numbers(call, 2)
      quotes = measure == .accruedInterest ? [0] : try ScienceCatalog.numbers(call, 3)
      let hasPrincipal: Bool = measure == .yield || measure == .accruedInterest && call.has(4) && !call[4].isVoid
      principals = hasPrincipal ? try ScienceCatalog.numbers(call, 4) : [100]
      frequencies = try Self.words(call, "frequency", default: "")
      bases = try Self.words(call, "basis", default: "1")
      kinds = try Self.words(call, "bondType", default: "0")
      stepsMax = measure == .yield ? Int(min(try ScienceCatalog.yieldSteps(call).max() ?? 100, 1e6)) : 0
    }

    private static func words(_ call: borrowing Call, _ name: String, default fallback: String) throws -> [String] {
      guard call.hasParameter(name), case let index = call.index(of: name), call.has(index), !call[index].isVoid else {
        return [fallback]
      }
      let vector: Vector = try call.vectorOrScalar(index)
      return try (0..<vector.count).mapRows { vector.text(at: $0) }
    }

    private func choice(_ word: String, among words: [String], _ name: String, _ call: borrowing Call) throws -> String
    {
      if let index = Int(word), words.indices.contains(index) { return words[index] }
      if words.contains(word) { return word }
      throw call.invalid(
        call.index(of: name), "must be 0 to \(words.count - 1), or one of \(words.joined(separator: ", "))")
    }

    /// - Returns: null if a date or a number of the bond is null.
    func value(_ measure: Measure, at row: Int, _ call: borrowing Call) throws -> Double {
      func own<Value>(_ values: [Value]) -> Value { values[values.count == 1 ? 0 : row] }
      let numbers: [Double] = [settlements, maturities, coupons, quotes, principals].map(own)
      guard !numbers.contains(where: \.isNull) else { return .null }
      let settlement: Int = Int(own(settlements))
      let maturity: Int = Int(own(maturities))
      guard (1..<366_000).contains(maturity - settlement) else {
        throw call.invalid(0, "must lie before `maturity`, by at most 1000 years")
      }
      guard own(principals) > 0 else { throw call.invalid(4, "must be greater than 0") }
      let basis: String = try choice(own(bases), among: FormerBonds.bases, "basis", call)
      let kind: String = try choice(own(kinds), among: FormerBonds.kinds, "bondType", call)
      let isFixed: Bool = kind == "FixedRate"
      guard let frequency = isFixed ? FormerBonds.frequencies[own(frequencies)] : 0 else {
        throw call.invalid(call.index(of: "frequency"), "must be 1, 2, 4 or 12")
      }
      // A valuation repays 100, so other amounts are scaled. A zero-coupon bond also repays the interest of one year.
      let scale: Double = kind == "ZeroCoupon" ? 1 + own(coupons) : own(principals) / 100
      let bond: Bond = Bond(
        start: settlement - 366, maturity: maturity, coupon: own(coupons) / (measure == .yield ? scale : 1),
        frequency: frequency, dayCount: DayCount(rawValue: basis) ?? .actualActualISMA,
        kind: isFixed ? .fixedRate : .discount)
      let valuation: BondValuation = BondValuation(bond, settlement: settlement, .excel)
      let quote: Double = own(quotes)
      guard measure == .accruedInterest || quote > (measure == .yield ? 0 : valuation.leastYield) else {
        throw call.invalid(
          3, measure == .yield ? "must be greater than 0" : "is a yield at which the bond has no price")
      }
      return switch measure {
      case .accruedInterest: valuation.accruedInterest * scale
      case .dirtyPrice: valuation.price(yield: quote) * scale
      case .duration: valuation.risk(yield: quote).macaulayDuration
      case .convexity: valuation.risk(yield: quote).convexity
      case .yield: valuation.yield(price: quote / scale + valuation.accruedInterest, stepsMax: stepsMax)
      }
    }
  }
}
