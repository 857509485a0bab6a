import WeirTables

/// Dividends, bonus shares, splits and rights issues: the rows of `stockDividend`, and their effect on an account.
///
/// The position at the close of the record date is entitled. The equity includes the entitlement from the ex-date, on
/// which the price falls. The cash and the new shares become available on their own dates.
final class CorporateActions {
  private final class Action {
    var symbol = ""
    var recordDay: Int64 = 0
    var exDay: Int64 = 0
    var payDay: Int64 = 0
    var listingDay: Int64 = 0
    /// For each share: the cash, the free shares, and the shares that can be bought at `rightsPrice`.
    var cash = 0.0
    var shareRatio = 0.0
    var rightsRatio = 0.0
    var rightsPrice = 0.0
    /// The entitled shares, until the ex-date.
    var entitled: Double?
    var unpaidCash = 0.0
    var unlistedShares: Int64 = 0
  }

  /// The actions before their record dates, the latest first.
  private var upcoming: [Action] = []
  private var running: [Action] = []

  /// Replaces the actions whose record date has not passed.
  /// - Parameter firstDay: earlier ex-dates are ignored.
  /// - Throws: `.name`, `.type` and `.value` for a table that has no such actions; nothing changes then.
  func replace(with rows: TableSnapshot, from firstDay: Int64) throws {
    guard rows.rowCount > 0 else { return upcoming = [] }
    let symbols: Vector = rows.columns[try rows.requiredColumn("symbol")]
    _ = try rows.requiredColumn("recordDate")
    let dates = try ["recordDate", "exDate", "payDate", "divListDate"].map { try DateColumn($0, in: rows) }
    let names: [String] = ["afterTaxCashDiv", "bonusRatio", "capitalConversion", "allotRatio", "allotPrice"]
    if !names.contains(where: { rows.columnIndex($0) != nil }) { _ = try rows.requiredColumn(names[0]) }
    let numbers = try names.map { try DoubleColumn($0, in: rows) }
    var actions: [Action] = []
    var seen: Set<String> = []
    for row in 0..<rows.rowCount {
      // Data vendors also list proposals, which have no dates.
      guard let recordDay = dates[0][row] ?? dates[1][row].map({ $0 - 1 }) else { continue }
      let action = Action()
      action.symbol = symbols.text(at: row)
      action.recordDay = recordDay
      action.exDay = max(dates[1][row] ?? recordDay, recordDay + 1)
      action.payDay = dates[2][row] ?? action.exDay
      action.listingDay = dates[3][row] ?? action.exDay
      action.cash = numbers[0][row]
      action.shareRatio = numbers[1][row] + numbers[2][row]
      action.rightsRatio = numbers[3][row]
      action.rightsPrice = numbers[4][row]
      guard action.cash >= 0, action.shareRatio > -1, action.rightsRatio >= 0,
        action.rightsPrice > 0 || action.rightsRatio == 0, dates[1][row] ?? recordDay >= recordDay
      else {
        throw KernelError.value(
          "row \(row) of `stockDividend` has a negative amount, a ratio of shares of -1 or less, rights without a "
            + "price, or an `exDate` before its `recordDate`")
      }
      let isKnown: Bool = running.contains { $0.symbol == action.symbol && $0.exDay == action.exDay }
      // Data vendors repeat a row for each announcement.
      let terms: String = "\(action.symbol) \(action.exDay) \(numbers.prefix(4).map { $0[row] })"
      if action.exDay >= firstDay, !isKnown, seen.insert(terms).inserted { actions.append(action) }
    }
    upcoming = actions.sorted { $0.recordDay < $1.recordDay }.reversed()
  }

  /// Applies what is due before the first quote of the exchange's new day. A second call applies only new rows.
  func apply(to exchange: Exchange) {
    for action in running { advance(action, exchange) }
    while let recordDay = upcoming.last?.recordDay, recordDay < exchange.day {
      // The rows of one record date all count the same shares.
      let first: Int = running.count
      while upcoming.last?.recordDay == recordDay, let action = upcoming.popLast() {
        action.entitled = Double(exchange.knownInstrument(action.symbol)?.long.quantity ?? 0)
        running.append(action)
      }
      for action in running[first...] { advance(action, exchange) }
    }
    // Those of today stay, so that `replace` knows them.
    running.removeAll { exchange.day > max($0.exDay, $0.payDay, $0.listingDay) }
  }

  private func advance(_ action: Action, _ exchange: Exchange) {
    guard exchange.day >= action.exDay, let instrument = exchange.knownInstrument(action.symbol) else { return }
    if let entitled = action.entitled {
      action.entitled = nil
      adjustPrice(of: instrument, for: action)
      if entitled > 0 || action.shareRatio < 0 && instrument.long.quantity > 0 {
        grant(action, for: entitled, of: instrument, exchange)
      }
      if action.shareRatio != 0 { exchange.splitExits(of: instrument, by: 1 + action.shareRatio) }
    }
    if exchange.day >= action.payDay {
      exchange.account.collect(action.unpaidCash)
      action.unpaidCash = 0
    }
    if exchange.day >= action.listingDay {
      instrument.long.unlisted -= min(action.unlistedShares, instrument.long.unlisted)
      action.unlistedShares = 0
    }
  }

  /// Lowers the last price to the theoretical one, so that the equity does not jump while a stock has no quotes.
  private func adjustPrice(of instrument: Instrument, for action: Action) {
    let value: Double = instrument.lastPrice - action.cash + action.rightsPrice * action.rightsRatio
    let price: Double = value / (1 + action.shareRatio + action.rightsRatio)
    guard instrument.lastPrice > 0, price > 0 else { return }
    instrument.openingShares *= instrument.lastPrice / price
    instrument.lastPrice = price
  }

  private func grant(_ action: Action, for entitled: Double, of instrument: Instrument, _ exchange: Exchange) {
    let account: TradingAccount = exchange.account
    let held: Int64 = instrument.long.quantity
    action.unpaidCash = entitled * action.cash
    account.accrue(action.unpaidCash, of: instrument)
    // After a reverse split, open sales would offer more shares than there are.
    if action.shareRatio < 0 { for order in instrument.openOrders { exchange.end(order, as: .cancelled) } }
    // A reverse split merges every share, whenever it was bought.
    let affected: Double = action.shareRatio < 0 ? Double(held) : entitled
    account.split(instrument, into: (Double(held) + affected * action.shareRatio).wholeQuantity)
    if action.rightsRatio > 0 {
      exchange.note(.rightsIssue)
      let quantity: Int64 = min(entitled * action.rightsRatio, account.availableCash / action.rightsPrice).wholeQuantity
      if quantity > 0 { account.book(instrument, .buyToOpen, quantity: quantity, price: action.rightsPrice, fee: 0) }
    }
    action.unlistedShares = max(0, instrument.long.quantity - held)
    instrument.long.unlisted += action.unlistedShares
  }
}
