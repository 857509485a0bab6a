import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// What options are worth.
extension ScienceCatalog {
  static let options: [Builtin] = [
    Builtin(
      "vanillaOption(settlement, maturity, evalDate, spot, strike, riskFree, divYield, volatility, isCall, style, "
        + "basis, calendar, [method='BS'], [kwargs], [mode=0])"
    ) { call in
      let options = try OptionArguments(call)
      let mode = try call.int(14, default: 0)
      guard (0...2).contains(mode) else { throw call.invalid(14, "must be 0, 1 or 2") }
      let answers = try (0..<options.count).mapRows { try options.valuation($0, call) }
      return try options.assembled(answers, mode: mode)
    }
  ]
}

/// The arguments of `vanillaOption`. A scalar counts for all options.
private struct OptionArguments {
  private enum Method: String, CaseIterable {
    case blackScholes = "BS", grid = "FDBS", heston, periods = "PTDHeston"
  }

  let count: Int
  private let isScalar: Bool
  /// Of the parameters from `spot` to `volatility`.
  private let numbers: [[Double]]
  private let years: [Double]
  private let isCall: [Double]
  private let styles: [String]
  private let method: Method
  private let details: DictionaryObject?

  private static let conventions: [String: DayCount] = [
    "0": .thirty360US, "1": .actualActualISDA, "2": .actual360, "3": .actual365, "4": .thirty360EU,
    "Thirty360US": .thirty360US, "ActualActual": .actualActualISDA, "Actual360": .actual360, "Actual365": .actual365,
    "Thirty360EU": .thirty360EU,
  ]

  init(_ call: borrowing Call) throws {
    let sizes = (0..<12).map { call[$0].vector?.count ?? 1 }
    let count = sizes.first { $0 != 1 } ?? 1
    if let index = sizes.firstIndex(where: { $0 != count && $0 != 1 }) {
      throw call.invalid(index, "must be a scalar or have \(count) elements")
    }
    self.count = count
    isScalar = (0..<12).allSatisfy { call[$0].isScalar }
    numbers = try (3..<8).map { try ScienceCatalog.numbers(call, $0) }
    isCall = try ScienceCatalog.numbers(call, 8)
    styles = try call.strings(9)
    guard styles.allSatisfy(["european", "american"].contains) else {
      throw call.invalid(9, "must be \"european\" or \"american\"")
    }
    years = try OptionArguments.years(call, count)
    guard let method = Method(rawValue: try call.string(12, default: "BS")) else {
      throw call.invalid(12, "must be one of \(Method.allCases.map { "\"\($0.rawValue)\"" }.joined(separator: ", "))")
    }
    guard method == .grid || !styles.contains("american") else {
      throw call.invalid(12, "must be \"FDBS\" for american options")
    }
    self.method = method
    details = method == .blackScholes ? nil : try call.dictionary(13)
  }

  private static func years(_ call: borrowing Call, _ count: Int) throws -> [Double] {
    let (settlements, ends) = (try ScienceCatalog.dates(call, 0), try ScienceCatalog.dates(call, 1))
    _ = try ScienceCatalog.dates(call, 2)
    let bases = try call.vectorOrScalar(10)
    return try (0..<count).mapRows { row in
      let (start, end) = (settlements[settlements.count == 1 ? 0 : row], ends[ends.count == 1 ? 0 : row])
      guard let dayCount = conventions[bases.text(at: bases.count == 1 ? 0 : row)] else {
        throw call.invalid(10, "must be a number from 0 to 4, or the name of a convention such as \"Actual365\"")
      }
      guard !start.isNull, !end.isNull, start < end else { throw call.invalid(0, "must lie before `maturity`") }
      return dayCount.years(from: Int(start), to: Int(end), in: (Int(start), Int(end), 1))
    }
  }

  /// nil where an argument is null.
  func valuation(_ row: Int, _ call: borrowing Call) throws -> VanillaOption.Valuation? {
    func own<Value>(_ values: [Value]) -> Value { values[values.count == 1 ? 0 : row] }
    let own = numbers.map { own($0) } + [own(isCall)]
    guard !own.contains(where: \.isNull) else { return nil }
    for (place, index) in [(0, 3), (1, 4), (4, 7)] where own[place] <= 0 {
      throw call.invalid(index, "must be greater than 0")
    }
    let option = VanillaOption(
      spot: own[0], strike: own[1], rate: own[2], dividend: own[3], volatility: own[4],
      years: years[row], isCall: own[5] != 0, isAmerican: styles[styles.count == 1 ? 0 : row] == "american")
    return try option.valuation(try method(row, call))
  }

  // MARK: Details of the methods

  private func method(_ row: Int, _ call: borrowing Call) throws -> VanillaOption.Method {
    switch method {
    case .blackScholes: return .blackScholes
    case .grid:
      let sizes = try [("xGrid", 2.0), ("tGrid", 1), ("dampingSteps", 0)].map { name, least in
        let size = try detail(name, row, call)
        guard size >= least, size <= 1e5 else {
          throw call.invalid(13, "must have `\(name)` from \(Int(least)) to 100000")
        }
        return Int(size)
      }
      return .grid(PriceGrid(priceSteps: sizes[0], timeSteps: sizes[1], dampingSteps: sizes[2]))
    case .heston:
      let own = try ["theta", "kappa", "rho", "sigma"].map { try detail($0, row, call) }
      return .heston([try period(.infinity, own, call)])
    case .periods:
      let own = try ["times", "theta", "kappa", "rho", "sigma"].map { try series($0, row, call) }
      guard let first = own.first, !first.isEmpty, own.allSatisfy({ $0.count == first.count }) else {
        throw call.invalid(13, "must have as many `times`, `theta`, `kappa`, `rho` and `sigma`")
      }
      guard zip(first, first.dropFirst()).allSatisfy({ $0 < $1 }) else {
        throw call.invalid(13, "must have ascending `times`")
      }
      return .heston(
        try first.indices.map { place in try period(first[place], own.dropFirst().map { $0[place] }, call) })
    }
  }

  private func period(_ end: Double, _ own: [Double], _ call: borrowing Call) throws -> HestonPeriod {
    guard own[3] > 0, abs(own[2]) <= 1 else {
      throw call.invalid(13, "must have `sigma` greater than 0, and `rho` from -1 to 1")
    }
    return HestonPeriod(end: end, mean: own[0], speed: own[1], correlation: own[2], volatility: own[3])
  }

  private func member(_ name: String, _ call: borrowing Call) throws -> Cell {
    guard let member = try details?.value(.string(name)) else {
      throw call.invalid(13, "must have the member `\(name)`")
    }
    return member
  }

  /// A number for all options, or one per option.
  private func detail(_ name: String, _ row: Int, _ call: borrowing Call) throws -> Double {
    let values = try DenseMatrix(try vectorized(try member(name, call)), call.name).values
    guard values.count == 1 || values.count == count else {
      throw call.invalid(13, "must have one `\(name)` or \(count) of them")
    }
    return values[values.count == 1 ? 0 : row]
  }

  private func vectorized(_ cell: consuming Cell) throws -> Cell {
    cell.isScalar ? .vector(try Vector.repeating(cell, count: 1)) : cell
  }

  /// A vector for all options, or the row of an array vector.
  private func series(_ name: String, _ row: Int, _ call: borrowing Call) throws -> [Double] {
    let member = try member(name, call)
    guard let lists = member.vector as? ArrayVector else {
      return try DenseMatrix(try vectorized(member), call.name).values
    }
    guard lists.count == 1 || lists.count == count else {
      throw call.invalid(13, "must have one row of `\(name)` or \(count) of them")
    }
    return try DenseMatrix(.vector(lists.row(lists.count == 1 ? 0 : row)), call.name).values
  }

  // MARK: Results

  func assembled(_ answers: [VanillaOption.Valuation?], mode: Int) throws -> Cell {
    let rows = answers.map { $0?.numbers ?? Array(repeating: .nan, count: VanillaOption.Valuation.names.count) }
    let column = { (place: Int) throws -> Cell in
      let values = try FixedVector.ofDoubles(rows.map { $0[place] })
      return isScalar ? values.cell(at: 0) : .vector(values)
    }
    guard mode > 0 else { return try column(0) }
    if mode == 1 {
      let tuples = rows.map { row in
        let tuple = AnyVector(capacity: row.count)
        for value in row { tuple.push(.double(value.isFinite ? value : .null)) }
        return tuple
      }
      return .vector(isScalar ? tuples[0] : AnyVector(vectors: tuples))
    }
    let result = try DictionaryObject.model()
    for (place, name) in VanillaOption.Valuation.names.enumerated() { try result.set(name, try column(place)) }
    return .dictionary(result)
  }
}
