import WeirHost
import WeirTables

/// Makes bars of a fixed length from snapshots. A bar has the columns of its last snapshot, and those of a minute bar.
///
/// A period includes its start and excludes its end, which is the time of its bars.
final class BarBuilder {
  private struct Forming {
    let instrument: Instrument
    /// The last snapshot.
    var quotes: QuoteTable
    var row = 0
    var open = 0.0
    var low = 0.0
    var high = 0.0
    var close = 0.0
    var volume = 0.0
    var amount = 0.0
  }

  private let milliseconds: Int64
  private var bars: [Forming] = []
  /// The end of the present period; nil while it has no snapshot.
  private(set) var end: Int64?
  /// The columns of all snapshots, and those of the latest table that only bars need.
  private var names: [String]?
  private var closes: DoubleColumn?
  private var amounts: DoubleColumn?
  private var hasVolume = false

  init(milliseconds: Int64) { self.milliseconds = milliseconds }

  /// - Throws: `.shape` for other columns than those of the first table.
  func prepare(for quotes: QuoteTable) throws {
    if let names, names != quotes.rows.names {
      throw KernelError.shape("the snapshots must have the columns of the first ones: \(names.joined(separator: ", "))")
    }
    closes = try DoubleColumn("close", in: quotes.rows)
    amounts = try DoubleColumn("amount", in: quotes.rows)
    hasVolume = quotes.rows.columnIndex("volume") != nil
    names = quotes.rows.names
  }

  /// - Precondition: the snapshot is the present one of its instrument, and lies before `end`.
  func add(row: Int, of quotes: QuoteTable, for instrument: Instrument) {
    let snapshot: Bar = instrument.bar
    end = end ?? (snapshot.time.flooredDivision(by: milliseconds) &* milliseconds).clampedSum(milliseconds)
    let index: Int = instrument.formingBar ?? bars.count
    if index == bars.count { bars.append(Forming(instrument: instrument, quotes: quotes)) }
    instrument.formingBar = index
    var bar: Forming = bars[index]
    let (low, high) = (snapshot.low.orPrice(snapshot.close), snapshot.high.orPrice(snapshot.close))
    let sides: Double = quotes.books.map { $0.boughtVolume[row] + $0.soldVolume[row] } ?? 0
    let volume: Double = hasVolume ? snapshot.volume : sides
    bar.quotes = quotes
    bar.row = row
    bar.open = bar.open.orPrice(snapshot.open.orPrice(snapshot.close))
    if low != 0 { bar.low = min(bar.low.orPrice(low), low) }
    if high != 0 { bar.high = max(bar.high.orPrice(high), high) }
    bar.close = (closes?[row] ?? 0).orPrice(snapshot.close).orPrice(bar.close)
    bar.volume += volume
    bar.amount += (amounts?[row] ?? 0).orPrice(volume * snapshot.close * instrument.multiplier)
    bars[index] = bar
  }

  /// Ends the period, and returns its bars; nil without any.
  func takeBars() throws -> TableSnapshot? {
    guard let end, let first = bars.first?.quotes.rows else { return nil }
    let finished: [Forming] = bars
    bars = []
    self.end = nil
    for bar in finished { bar.instrument.formingBar = nil }
    var names: [String] = first.names
    var columns: [Vector] = try first.columns.map { try $0.emptyLike(capacity: finished.count) }
    let types: [ElementType] = [.timestamp, .long, .double, .double, .double, .double, .double]
    let own: [Vector] = try types.map { try Vector.empty($0, capacity: finished.count) }
    for bar in finished {
      for index in columns.indices { try columns[index].append(bar.quotes.rows.columns[index].cell(at: bar.row)) }
      try own[0].append(.integer(end, .timestamp))
      try own[1].append(.long(bar.volume.wholeQuantity))
      try own[2].append(.double(bar.amount.orNull))
      for (index, price) in [bar.open, bar.low, bar.high, bar.close].enumerated() {
        try own[3 + index].append(.double(price.orPrice(.nan).orNull))
      }
    }
    for (name, column) in zip(["tradeTime", "volume", "amount", "open", "low", "high", "close"], own) {
      if let index = first.columnIndex(name) {
        columns[index] = column
      } else {
        names.append(name)
        columns.append(column)
      }
    }
    return TableSnapshot(differentNames: names, columns: columns)
  }
}
