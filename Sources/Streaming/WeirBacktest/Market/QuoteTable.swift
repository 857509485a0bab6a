import WeirHost
import WeirTables

/// A table of bars or snapshots, with the columns that matching reads as plain numbers.
final class QuoteTable {
  let rows: TableSnapshot
  let symbolColumn: Int
  /// Nil for bars.
  let books: BookColumns?
  private let symbols: Vector
  /// For a SYMBOL column, the instrument of each code that has been looked up.
  private var instruments: [Instrument?] = []
  private let times: FixedVector
  private let days: FixedVector?
  private let open: DoubleColumn
  private let low: DoubleColumn
  private let high: DoubleColumn
  private let close: DoubleColumn
  private let volume: DoubleColumn
  private let upperLimit: DoubleColumn
  private let lowerLimit: DoubleColumn
  private let settlement: DoubleColumn

  /// - Throws: `.name` for a missing column, `.type` and `.shape` for one of another type.
  init(_ rows: TableSnapshot, _ rules: MarketRules) throws {
    let isBars: Bool = !rules.hasSnapshots
    let (noun, timeName) = isBars ? ("bars", "tradeTime") : ("snapshots", "timestamp")
    self.rows = rows
    symbolColumn = rows.columnIndex("symbol") ?? 0
    guard rows.columns.first != nil, rows.columns[symbolColumn].type.isLiteral else {
      throw KernelError.type("the \(noun) must have a column `symbol` of strings")
    }
    symbols = rows.columns[symbolColumn]
    let times = rows.columns[try rows.requiredColumn(timeName)]
    let days = rows.columnIndex("tradingDay").map { rows.columns[$0] }
    guard [times, days ?? times].allSatisfy({ $0.type.hasDate && $0.storage != .array }) else {
      throw KernelError.type("`\(timeName)` of the \(noun) must be a TIMESTAMP, and `tradingDay` a DATE")
    }
    self.times = try times.cast(to: .timestamp).longs()
    self.days = try days?.cast(to: .date).longs()
    open = try DoubleColumn("open", in: rows, isRequired: isBars)
    low = try DoubleColumn("low", in: rows, isRequired: isBars)
    high = try DoubleColumn("high", in: rows, isRequired: isBars)
    close = try DoubleColumn(isBars ? "close" : "lastPrice", in: rows, isRequired: true)
    volume = try DoubleColumn("volume", in: rows, isRequired: isBars)
    upperLimit = try DoubleColumn("upLimitPrice", in: rows)
    lowerLimit = try DoubleColumn("downLimitPrice", in: rows)
    settlement = try DoubleColumn("settlementPrice", in: rows)
    books = isBars ? nil : try BookColumns(rows, rules)
    if let codeCount = (symbols as? SymbolVector)?.dictionary.count, codeCount <= rows.rowCount {
      instruments = [Instrument?](repeating: nil, count: codeCount)
    }
  }

  /// - Precondition: all calls have the same exchange.
  func instrument(at row: Int, in exchange: Exchange) -> Instrument {
    guard !instruments.isEmpty else { return exchange.instrument(symbol(at: row)) }
    let code = Int(symbols.pointer(Int32.self)[row])
    if let known = instruments[code] { return known }
    let instrument: Instrument = exchange.instrument(symbol(at: row))
    instruments[code] = instrument
    return instrument
  }

  var count: Int { rows.rowCount }
  func symbol(at row: Int) -> String { symbols.text(at: row) }
  func time(at row: Int) -> Int64 { times.pointer(Int64.self)[row] }

  /// `tradingDay`, or where that is missing the date of the time.
  func day(at row: Int) -> Int64 {
    guard let day = days?.pointer(Int64.self)[row], !day.isNull else { return time(at: row).date }
    return day
  }

  func bar(at row: Int) -> Bar {
    Bar(
      time: time(at: row), day: day(at: row), open: open[row], low: low[row], high: high[row], close: close[row],
      volume: volume[row], upperLimit: upperLimit[row], lowerLimit: lowerLimit[row], settlement: settlement[row])
  }

  /// The name of its rows, for messages.
  var noun: String { books == nil ? "bar" : "snapshot" }
  var sortingHint: String { "sort the \(noun)s by `\(books == nil ? "tradeTime" : "timestamp")`" }

  /// The error for a row without a symbol or a time.
  func incomplete(_ row: Int) -> KernelError { .value("row \(row) of the \(noun)s has no symbol or no time") }

  /// The error for a row that is earlier than the one before it.
  func unsorted(_ row: Int, after previous: Int64) -> KernelError {
    let texts = [time(at: row), previous].map { Cell.integer($0, .timestamp).text }
    return KernelError(
      .value, "row \(row) of the \(noun)s, at \(texts[0]), is earlier than the \(noun) at \(texts[1]) before it",
      hint: sortingHint)
  }
}
