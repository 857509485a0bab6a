import WeirHost
import WeirRuntime
import WeirTables

/// The checked dictionary `config` of a backtest. Keys that only tune, and unknown ones, are ignored.
struct BacktestSettings {
  private(set) var rules = MarketRules()
  /// DATE values.
  let startDay: Int64
  let endDay: Int64
  let passesTables: Bool
  let benchmark: String?
  /// Whether `getTradeDetails` has the reasons of refusals, and a number for each row.
  let showsReasons: Bool
  let showsSequence: Bool
  /// A copy of the dictionary.
  let given: EmbeddedValue

  /// - Throws: `.arguments` for a missing key, `.type` and `.value` for a wrong value, `.unsupported` for a setting
  ///   that would change the results and is not built.
  init(_ dictionary: DictionaryObject) throws {
    guard dictionary.keyType.isLiteral else { throw KernelError.type("the keys of `config` must be strings") }
    given = EmbeddedValue(try Cell.dictionary(dictionary).deepCopy())
    let config = ConfigReader(dictionary: dictionary)
    rules = try BacktestSettings.rules(config)
    startDay = try config.day("startDate")
    endDay = try config.day("endDate")
    guard startDay <= endDay else { throw KernelError.value("`startDate` of `config` is after `endDate`") }
    passesTables = try config.flag("msgAsTable")
    benchmark = try config.text("benchmark")
    showsReasons = try config.flag("outputOrderInfo")
    showsSequence = try config.flag("outputSeqNum")
  }

  private static func rules(_ config: ConfigReader) throws -> MarketRules {
    try config.require(["startDate", "endDate", "strategyGroup", "dataType", "cash"])
    var rules = MarketRules()
    switch try config.text("strategyGroup") ?? "" {
    case "stock", "stocks": break
    case "future", "futures": rules.isFutures = true
    case let group:
      throw KernelError.unsupported("`strategyGroup` '\(group)' is not built: use \"stock\" or \"futures\"")
    }
    let dataType = try config.number("dataType", in: 0...100) ?? 0
    guard dataType == 3 || dataType == 4 else {
      throw KernelError.unsupported(
        "`dataType` \(Int(dataType)) is not built: use 3 for minute bars or 4 for daily bars")
    }
    try refuseUnbuilt(config)
    rules.isDaily = dataType == 4
    rules.cash = try config.number("cash", in: 0...1e18) ?? 0
    rules.commission = rules.isFutures ? 0 : try config.number("commission", in: 0...1) ?? 0
    rules.tax = rules.isFutures ? 0 : try config.number("tax", in: 0...1) ?? 0
    let minimum = "enableMinimumPerTransactionFee"
    rules.commissionMin = try config.value(minimum)?.isTrue == true ? 5 : try config.number(minimum, in: 0...1e9) ?? 0
    rules.mode = MarketRules.MatchingMode(rawValue: Int(try config.number("matchingMode", in: 1...3) ?? 1)) ?? .later
    let ratio = try config.number("matchingRatio", in: 0...1) ?? config.number("orderBookMatchingRatio", in: 0...1e9)
    rules.volumeRatio = min(ratio ?? 0.2, 1)
    rules.latencyMilliseconds = Int64(try config.number("latency", in: 0...1e12) ?? 0)
    rules.restrictsSameDaySales = try config.flag("enableSellCloseRestrict")
    return rules
  }

  private static func refuseUnbuilt(_ config: ConfigReader) throws {
    for key in ["stockDividend", "setLastDayPosition"] {
      guard let value = try config.value(key), value.table?.rowCount != 0 else { continue }
      throw KernelError.unsupported("`\(key)` of `config` is not built")
    }
    guard try config.flag("isBacktestMode", default: true) else {
      throw KernelError.unsupported("`isBacktestMode=false` is not built")
    }
    guard try config.number("frequency", in: 0...1e12) ?? 0 == 0 else {
      throw KernelError.unsupported("a `frequency` other than 0 is not built: give the bars that the strategy needs")
    }
  }

  /// A new context with the variables of the key `context`.
  func makeContext() throws -> DictionaryObject {
    let context = try DictionaryObject(keyType: .string, valueType: .any)
    guard let value = try given.cell.dictionary?.value(.string("context")), !value.isVoid else { return context }
    guard let first = try value.deepCopy().dictionary, first.keyType.isLiteral else {
      throw KernelError.type("`context` of `config` must be a dictionary with strings as keys")
    }
    let (keys, values) = (try first.keys, try first.values)
    for row in 0..<keys.count { try context.set(keys.cell(at: row), values.cell(at: row)) }
    return context
  }
}

/// Reads typed values of `config`. A null counts as absent.
private struct ConfigReader {
  let dictionary: DictionaryObject

  func value(_ key: String) throws -> Cell? {
    guard let value = try dictionary.value(.string(key)), !value.isNull else { return nil }
    return value
  }

  func require(_ keys: [String]) throws {
    for key in keys {
      guard let _ = try value(key) else { throw KernelError.arguments("`config` must have the key `\(key)`") }
    }
  }

  func number(_ key: String, in range: ClosedRange<Double>) throws -> Double? {
    guard let value = try value(key) else { return nil }
    let type = value.elementType
    guard value.isScalar, type.isNumeric || type.isDecimal || type == .bool, range.contains(try value.asDouble()) else {
      throw wrong(key, value, "a number from \(Int(range.lowerBound)) to \(Int(range.upperBound))")
    }
    return try value.asDouble()
  }

  func flag(_ key: String, default fallback: Bool = false) throws -> Bool {
    try number(key, in: 0...1).map { $0 != 0 } ?? fallback
  }

  func text(_ key: String) throws -> String? {
    guard let value = try value(key) else { return nil }
    guard let text = value.stringValue else { throw wrong(key, value, "a string") }
    return text
  }

  func day(_ key: String) throws -> Int64 {
    let value = try value(key) ?? .void
    guard value.isScalar, value.elementType.hasDate else { throw wrong(key, value, "a DATE") }
    return try value.cast(to: .date).rawInteger
  }

  private func wrong(_ key: String, _ value: borrowing Cell, _ expected: String) -> KernelError {
    .value("`\(key)` of `config` must be \(expected), got \(ValueDescription.short(value))")
  }
}

extension ElementType {
  /// Whether its values are days, or times on a day.
  var hasDate: Bool { [.date, .dateHour, .datetime, .timestamp, .nanotimestamp].contains(self) }
}
