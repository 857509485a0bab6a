import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// Payments, prices, yields and risks of bonds; insurance against their issuers.
extension ScienceCatalog {
  private static let terms = "start, maturity, issuePrice, coupon, frequency, dayCountConvention, bondType, settlement"

  static let bonds: [Builtin] = [
    Builtin("bondCashflow(start, maturity, coupon, frequency, dayCountConvention, bondType, [mode='Vector'])") { call in
      let mode = try call.string(6, default: "Vector")
      guard ["Vector", "Table"].contains(mode) else { throw call.invalid(6, "must be \"Vector\" or \"Table\"") }
      let bonds = try BondArguments(call)
      let answer = { (bond: Bond) -> Cell in
        let payments = bond.payments()
        return mode == "Table"
          ? .table(try table(payments)) : .vector(try FixedVector.ofDoubles(payments.map(\.total)))
      }
      if bonds.isScalar { return try answer(bonds[0]) }
      let answers = AnyVector(capacity: bonds.count)
      for row in 0..<bonds.count { answers.push(try answer(bonds[row])) }
      return .vector(answers)
    },
    Builtin("bondAccrInt(\(terms), [benchmark='Excel'])", aliases: ["fiAccrInt"]) { call in
      let bonds = try BondArguments(call)
      return try bonds.numbers { try bonds.valuation($0, call, .excel).accruedInterest }
    }.formerly(FormerBonds.accruedInterest),
    Builtin("bondDirtyPrice(\(terms), price, priceType, [benchmark='Excel'])", aliases: ["fiDirtyPrice"]) { call in
      let bonds = try BondPrices(call, [.yield, .clean], .excel)
      return try bonds.terms.numbers { try bonds.priced($0, call).dirtyPrice }
    }.formerly(FormerBonds.dirtyPrice),
    Builtin("bondDuration(\(terms), price, priceType, [benchmark='Excel'])", aliases: ["fiDuration"]) { call in
      let bonds = try BondPrices(call, [.yield], .excel)
      return try bonds.terms.numbers { try bonds.priced($0, call).risk.macaulayDuration }
    }.formerly(FormerBonds.duration),
    Builtin("bondConvexity(\(terms), price, priceType, [benchmark='Excel'])", aliases: ["fiConvexity"]) { call in
      let bonds = try BondPrices(call, [.yield], .excel)
      return try bonds.terms.numbers { try bonds.priced($0, call).risk.convexity }
    }.formerly(FormerBonds.convexity),
    Builtin("bondYield(\(terms), price, priceType, [method='newton'], [maxIter=100], [benchmark='Excel'])") { call in
      let bonds = try BondPrices(call, [.clean, .dirty], .excel)
      let steps = try yieldSteps(call)
      return try bonds.terms.numbers { row in
        try bonds.priced(row, call).yield(stepsMax: Int(min(steps[steps.count == 1 ? 0 : row], 1e6)))
      }
    }.formerly(FormerBonds.yield),
    Builtin(
      "bondCalculator(start, maturity, issuePrice, coupon, frequency, dayCountConvention, bondType, calendar, "
        + "businessDayConvention, settlement, price, priceType, [calcRisk=false], [benchmark='Qeubee'])"
    ) { call in
      try call.require("calendar", "CFET")
      try call.require("businessDayConvention", "Unadjusted")
      let hasRisk = try call.bool(call.index(of: "calcRisk"), default: false)
      let bonds = try BondPrices(call, BondPrices.Kind.allCases, .interbank)
      if bonds.terms.isScalar { return .dictionary(try bonds.priced(0, call).report(hasRisk: hasRisk)) }
      let answers = AnyVector(capacity: bonds.terms.count)
      for row in 0..<bonds.terms.count {
        answers.push(.dictionary(try bonds.priced(row, call).report(hasRisk: hasRisk)))
      }
      return .vector(answers)
    },
    Builtin("yearFrac(dayCountConvention, start, end, [referenceStart], [referenceEnd])") { call in
      .double(try years(call))
    },
    Builtin("crmwCBond(settlement, maturity, fv, ys, yd)") { call in
      let columns = [
        try dates(call, 0), try dates(call, 1), try numbers(call, 2), try numbers(call, 3), try numbers(call, 4),
      ]
      let count = try rowCount(call, columns)
      let values = try (0..<count).mapRows { row -> Double in
        let own = columns.map { $0.count == 1 ? $0[0] : $0[row] }
        guard !own.contains(where: \.isNull) else { return .null }
        guard own[0] < own[1] else { throw call.invalid(0, "must lie before `maturity`") }
        // The year that ends when the bond does.
        let end = Int(own[1])
        let share = (own[1] - own[0]) / Double(end - CivilDate(daysSinceEpoch: end).adding(months: -12).daysSinceEpoch)
        return own[2] / (1 + own[3] * share) - own[2] / (1 + own[4] * share)
      }
      return (0..<5).allSatisfy { call[$0].isScalar } ? .double(values[0]) : .vector(try FixedVector.ofDoubles(values))
    },
  ]

  /// Checks `method` of `bondYield`, and returns `maxIter`.
  static func yieldSteps(_ call: borrowing Call) throws -> [Double] {
    let index = call.index(of: "method")
    if call.has(index), !call[index].isVoid {
      let methods = ["newton", "brent", "brentq", "nm", "bfgs", "lbfgs"]
      guard try call.strings(index).allSatisfy(methods.contains) else {
        throw call.invalid(index, "must be \"newton\", \"brent\", \"nm\", \"bfgs\" or \"lbfgs\"")
      }
    }
    let steps = call.has(index + 1) && !call[index + 1].isVoid ? try numbers(call, index + 1) : [100]
    guard steps.allSatisfy({ !$0.isNull && $0 >= 1 }) else { throw call.invalid(index + 1, "must be greater than 0") }
    return steps
  }

  /// The number of bonds in a call. A scalar counts for all of them.
  static func bondCount(_ call: borrowing Call) throws -> Int {
    let sizes = (0..<call.count).map { call[$0].vector?.count ?? 1 }
    let count = sizes.first { $0 != 1 } ?? 1
    if let index = sizes.firstIndex(where: { $0 != count && $0 != 1 }) {
      throw call.invalid(index, "must be a scalar or have \(count) elements")
    }
    return count
  }

  private static func table(_ payments: [Bond.Payment]) throws -> Table {
    let days = try FixedVector(.date, count: payments.count)
    for (row, payment) in payments.enumerated() {
      days.pointer(Int32.self)[row] = Int32(truncatingIfNeeded: payment.day)
    }
    let columns = try [payments.map(\.interest), payments.map(\.principal), payments.map(\.total)].map(
      FixedVector.ofDoubles)
    return try Table(names: ["paymentDate", "coupon", "notional", "total"], columns: [days] + columns)
  }

  private static func years(_ call: borrowing Call) throws -> Double {
    let dayCount = try call.dayCount(try call.string(0), 0)
    let days = try (1..<5).map { index in
      guard index < 3 || call.has(index) && !call[index].isVoid else { return Double.null }
      let days = try dates(call, index)
      guard days.count == 1, !days[0].isNull else { throw call.expected(index, "a DATE") }
      return days[0]
    }
    let (start, end) = (Int(days[0]), Int(days[1]))
    guard start <= end else { throw call.invalid(1, "must not lie after `end`") }
    guard days[2].isNull == days[3].isNull else {
      throw KernelError.arguments("yearFrac: `referenceStart` and `referenceEnd` must be given together")
    }
    let isGiven = !days[2].isNull
    guard !isGiven || days[2] < days[3] else { throw call.invalid(3, "must lie before `referenceEnd`") }
    let period = isGiven ? (Int(days[2]), Int(days[3])) : (start, end)
    // A period is taken for the nearest number of months, one that is shorter than half a month for a year.
    let months = (12 * Double(period.1 - period.0) / 365).rounded()
    guard months > 0 else {
      let year = CivilDate(daysSinceEpoch: period.0).adding(months: 12).daysSinceEpoch
      return dayCount.years(from: start, to: end, in: (period.0, year, 1))
    }
    return dayCount.years(from: start, to: end, in: (period.0, period.1, 12 / months))
  }

  /// Days after 1970.01.01; nulls stay null.
  static func dates(_ call: borrowing Call, _ index: Int) throws -> [Double] {
    let vector = try call.vectorOrScalar(index)
    guard vector.type == .date else { throw call.expected(index, "a DATE or a vector of them") }
    return (0..<vector.count).map { vector.isNull(at: $0) ? .null : Double(vector.cell(at: $0).rawInteger) }
  }

  /// How many answers there are: a scalar stands for as many as the vectors have.
  fileprivate static func rowCount(_ call: borrowing Call, _ columns: [[Double]]) throws -> Int {
    let count = columns.map(\.count).first { $0 != 1 } ?? 1
    for (index, column) in columns.enumerated() where column.count != count && column.count != 1 {
      throw call.invalid(index, "must be a scalar or have \(count) elements")
    }
    return count
  }
}

extension Call {
  /// - Throws: `.value` for a convention that does not exist.
  fileprivate func dayCount(_ word: String, _ index: Int) throws -> DayCount {
    // The spelling before DolphinDB 3.00.4, which its compatibility notes equate with ISMA.
    if word == "ActualActual" { return .actualActualISMA }
    guard let dayCount = DayCount(rawValue: word) else {
      throw invalid(index, "must be one of \(DayCount.allCases.map(\.rawValue).joined(separator: ", "))")
    }
    return dayCount
  }

  /// Checks an argument that has a single documented value.
  fileprivate func require(_ name: String, _ value: String) throws {
    let index = index(of: name)
    guard has(index), !self[index].isVoid else { return }
    guard try strings(index).allSatisfy({ $0 == value }) else { throw invalid(index, "must be \"\(value)\"") }
  }
}

/// The terms of bonds in the arguments of a call, found by the names of the parameters. A scalar counts for all bonds.
private struct BondArguments {
  private let bonds: [Bond]
  private let settlements: [Int]
  let count: Int
  /// Whether every argument is a scalar.
  let isScalar: Bool

  private static let frequencies = ["Once": 0, "Annual": 1, "Semiannual": 2, "Quarterly": 4, "Monthly": 12]
  /// Bonds that run longer would have millions of payments.
  private static let yearsMax = 1000

  subscript(row: Int) -> Bond { bonds[bonds.count == 1 ? 0 : row] }

  init(_ call: borrowing Call) throws {
    isScalar = (0..<call.count).allSatisfy { call[$0].isScalar || !call.has($0) }
    count = try ScienceCatalog.bondCount(call)
    bonds = try BondArguments.bonds(call)
    settlements = call.hasParameter("settlement") ? try BondArguments.days(call, "settlement") : []
  }

  private static func days(_ call: borrowing Call, _ name: String) throws -> [Int] {
    let index = call.index(of: name)
    return try ScienceCatalog.dates(call, index).map { day in
      guard !day.isNull else { throw call.invalid(index, "must not be null") }
      return Int(day)
    }
  }

  /// - Parameter fallback: for a parameter that the function does not have.
  private static func numbers(_ call: borrowing Call, _ name: String, default fallback: Double) throws -> [Double] {
    guard call.hasParameter(name) else { return [fallback] }
    let index = call.index(of: name)
    let values = try ScienceCatalog.numbers(call, index)
    guard !values.contains(where: \.isNull) else { throw call.invalid(index, "must not be null") }
    return values
  }

  /// One value per word of an argument.
  private static func words<Value>(
    _ call: borrowing Call, _ name: String, _ read: (_ word: String, _ index: Int) throws -> Value
  ) throws -> [Value] {
    let index = call.index(of: name)
    let vector = try call.vectorOrScalar(index)
    return try (0..<vector.count).mapRows { try read(vector.text(at: $0), index) }
  }

  private static func bonds(_ call: borrowing Call) throws -> [Bond] {
    let (starts, ends) = (try days(call, "start"), try days(call, "maturity"))
    let issuePrices = try numbers(call, "issuePrice", default: 100)
    let coupons = try numbers(call, "coupon", default: 0)
    let perYear = try words(call, "frequency") { word, index in
      guard let frequency = frequencies[word] ?? Int(word), frequencies.values.contains(frequency) else {
        throw call.invalid(index, "must be 0, 1, 2, 4 or 12")
      }
      return frequency
    }
    let dayCounts = try words(call, "dayCountConvention") { try call.dayCount($0, $1) }
    let kinds = try words(call, "bondType") { word, index in
      guard let kind = Bond.Kind(rawValue: word) else {
        throw call.invalid(index, "must be FixedRate, Discount or ZeroCoupon")
      }
      return kind
    }
    let sizes = [
      starts.count, ends.count, issuePrices.count, coupons.count, perYear.count, dayCounts.count, kinds.count,
    ]
    return try (0..<(sizes.first { $0 != 1 } ?? 1)).mapRows { row in
      func own<Value>(_ values: [Value]) -> Value { values[values.count == 1 ? 0 : row] }
      let (start, end) = (own(starts), own(ends))
      guard start < end else { throw call.invalid(0, "must lie before `maturity`") }
      guard end - start < 366 * yearsMax else { throw call.invalid(1, "must lie within \(yearsMax) years of `start`") }
      return Bond(
        start: start, maturity: end, issuePrice: own(issuePrices), coupon: own(coupons), frequency: own(perYear),
        dayCount: own(dayCounts), kind: own(kinds))
    }
  }

  /// - Throws: `.value` when the settlement day is not in the life of the bond.
  func valuation(_ row: Int, _ call: borrowing Call, _ benchmark: BondValuation.Benchmark) throws -> BondValuation {
    let (bond, settlement) = (self[row], settlements[settlements.count == 1 ? 0 : row])
    guard settlement >= bond.start, settlement < bond.maturity else {
      throw call.invalid(call.index(of: "settlement"), "must lie between `start` and `maturity`")
    }
    return BondValuation(bond, settlement: settlement, benchmark)
  }

  /// A number per bond; a scalar when all arguments are.
  func numbers(_ body: (_ row: Int) throws -> Double) throws -> Cell {
    let values = try FixedVector.ofDoubles(try (0..<count).mapRows(body))
    return isScalar ? values.cell(at: 0) : .vector(values)
  }
}

/// Bonds with a price or yield each.
private struct BondPrices {
  /// What the argument `price` is.
  enum Kind: String, CaseIterable { case yield = "YTM", clean = "CleanPrice", dirty = "DirtyPrice" }

  let terms: BondArguments
  private let benchmark: BondValuation.Benchmark
  private let priceIndex: Int
  /// Not a number where the price is null: so are the results then.
  private let prices: [Double]
  private let kinds: [Kind]

  init(_ call: borrowing Call, _ allowed: [Kind], _ benchmark: BondValuation.Benchmark) throws {
    try call.require("benchmark", benchmark == .excel ? "Excel" : "Qeubee")
    terms = try BondArguments(call)
    self.benchmark = benchmark
    let index = call.index(of: "price")
    priceIndex = index
    prices = try ScienceCatalog.numbers(call, index).map { $0.isNull ? .nan : $0 }
    kinds = try call.strings(index + 1).map { word in
      guard let kind = Kind(rawValue: word), allowed.contains(kind) else {
        let words = allowed.map { "\"\($0.rawValue)\"" }
        throw call.invalid(index + 1, "must be \(words.joined(separator: " or "))")
      }
      return kind
    }
  }

  func priced(_ row: Int, _ call: borrowing Call) throws -> PricedBond {
    let bond = PricedBond(
      valuation: try terms.valuation(row, call, benchmark), kind: kinds[kinds.count == 1 ? 0 : row],
      price: prices[prices.count == 1 ? 0 : row])
    if bond.kind == .yield, bond.price <= bond.valuation.leastYield {
      throw call.invalid(priceIndex, "is a yield at which the bond has no price: \(NumberText.console(bond.price))")
    }
    if bond.kind != .yield, bond.dirtyPrice <= 0 { throw call.invalid(priceIndex, "must be greater than 0") }
    return bond
  }
}

/// A bond on its settlement day, and its price or yield.
private struct PricedBond {
  let valuation: BondValuation
  let kind: BondPrices.Kind
  let price: Double

  var dirtyPrice: Double {
    switch kind {
    case .yield: valuation.price(yield: price)
    case .clean: price + valuation.accruedInterest
    case .dirty: price
    }
  }

  func yield(stepsMax: Int = 100) -> Double {
    kind == .yield ? price : valuation.yield(price: dirtyPrice, stepsMax: stepsMax)
  }

  var risk: BondValuation.Risk { valuation.risk(yield: yield()) }

  func report(hasRisk: Bool) throws -> DictionaryObject {
    let (dirty, yield) = (dirtyPrice, yield())
    var members = [
      ("dirtyPrice", dirty), ("cleanPrice", dirty - valuation.accruedInterest), ("ytm", yield),
      ("accruedInterest", valuation.accruedInterest),
    ]
    if hasRisk {
      let risk = valuation.risk(yield: yield)
      members += [
        ("macaulayDuration", risk.macaulayDuration), ("modifiedDuration", risk.modifiedDuration),
        ("convexity", risk.convexity), ("pvbp", risk.basisPointValue),
      ]
    }
    return try DictionaryObject(
      keys: try StringVector(members.map(\.0)), values: try FixedVector.ofDoubles(members.map(\.1)), isOrdered: true)
  }
}
