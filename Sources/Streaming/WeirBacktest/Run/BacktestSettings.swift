import WeirHost
import WeirRuntime
import WeirTables

/// The checked dictionary `config` of a backtest. Keys that only tune, and unknown ones, are ignored.
final class BacktestSettings {
  let rules: MarketRules
  /// DATE values.
  let startDay: Int64
  let endDay: Int64
  let passesTables: Bool
  /// Whether `onSnapshot` gets all snapshots of one time together.
  let groupsSnapshots: Bool
  /// The length of the bars that are made from snapshots; nil for none.
  let barMilliseconds: Int64?
  let callsOnSnapshot: Bool
  let benchmark: String?
  /// Whether `getTradeDetails` has the reasons of refusals, and a number for each row.
  let showsReasons: Bool
  let showsSequence: Bool
  /// The table `setLastDayPosition`.
  let openingPositions: TableSnapshot?
  /// A copy of the dictionary.
  let given: EmbeddedValue

  /// - Throws: `.arguments` for a missing key, `.type` and `.value` for a wrong value, `.unsupported` for a setting
  ///   that would change the results and is not built.
  init(_ dictionary: DictionaryObject) throws {
    let config = try ConfigReader(dictionary)
    given = EmbeddedValue(try Cell.dictionary(dictionary).deepCopy())
    rules = try BacktestSettings.rules(config)
    startDay = try config.day("startDate")
    endDay = try config.day("endDate")
    passesTables = try config.flag("msgAsTable")
    // DolphinDB's manual prints this key with a zero-width space, which scripts copy.
    groupsSnapshots = try config.flag("msgAsPiecesOnSnapshot", default: config.flag("msgAs\u{200B}PiecesOnSnapshot"))
    let frequency = Int64(try config.number("frequency", in: 0...1e12) ?? 0)
    barMilliseconds = frequency > 0 ? frequency : nil
    callsOnSnapshot = try config.number("callbackForSnapshot", in: 0...2) != 2
    benchmark = try config.text("benchmark")
    showsReasons = try config.flag("outputOrderInfo")
    showsSequence = try config.flag("outputSeqNum")
    openingPositions = try config.table("setLastDayPosition")
    guard startDay <= endDay else { throw KernelError.value("`startDate` of `config` is after `endDate`") }
    guard rules.hasSnapshots || frequency == 0 else {
      throw KernelError.unsupported("a `frequency` other than 0 is not built for bars: give the bars that you need")
    }
    guard callsOnSnapshot || frequency > 0 || !rules.hasSnapshots else {
      throw KernelError.value("`callbackForSnapshot` 2 calls only `onBar`, so it needs a `frequency`")
    }
  }

  private static func rules(_ config: ConfigReader) throws -> MarketRules {
    try config.require(["startDate", "endDate", "strategyGroup", "dataType", "cash"])
    var rules = MarketRules()
    switch try config.text("strategyGroup") ?? "" {
    case "stock", "stocks": break
    case "future", "futures", "universal": rules.isFutures = true
    case let group:
      throw KernelError.unsupported("`strategyGroup` '\(group)' is not built: use \"stock\" or \"futures\"")
    }
    let dataType = Int(try config.number("dataType", in: 0...100) ?? 0)
    guard let data = MarketRules.MarketData(rawValue: dataType) else {
      throw KernelError.unsupported(
        "`dataType` \(dataType)\([0, 5, 6].contains(dataType) ? " (ticks)" : "") is not built: use 1 or 2 for "
          + "snapshots, 3 for minute bars or 4 for daily bars")
    }
    guard try config.flag("isBacktestMode", default: true) else {
      throw KernelError.unsupported("`isBacktestMode=false` is not built")
    }
    rules.data = data
    rules.cash = try config.number("cash", in: 0...1e18) ?? 0
    rules.commission = rules.isFutures ? 0 : try config.number("commission", in: 0...1) ?? 0
    rules.tax = rules.isFutures ? 0 : try config.number("tax", in: 0...1) ?? 0
    let minimum = "enableMinimumPerTransactionFee"
    rules.commissionMin = try config.value(minimum)?.isTrue == true ? 5 : try config.number(minimum, in: 0...1e9) ?? 0
    rules.mode = MarketRules.MatchingMode(rawValue: Int(try config.number("matchingMode", in: 1...3) ?? 1)) ?? .later
    rules.restrictsSameDaySales = try config.flag("enableSellCloseRestrict")
    if rules.hasSnapshots {
      try config.readBookRules(into: &rules)
      return rules
    }
    let ratio = try config.number("matchingRatio", in: 0...1) ?? config.number("orderBookMatchingRatio", in: 0...1e9)
    rules.volumeRatio = min(ratio ?? 0.2, 1)
    rules.latencyMilliseconds = Int64(try config.number("latency", in: 0...1e12) ?? 0)
    return rules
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
