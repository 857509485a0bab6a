import WeirTables

/// The levels of one side of all snapshots in a table, or the trades before each of them, as flat arrays.
final class Ladder {
  private let prices: DoubleColumn
  private let quantities: DoubleColumn
  /// The offset of each row, and the end of the last one.
  private let offsets: [Int]

  /// A column of scalars has one level.
  /// - Throws: `.name` for a missing column, `.type` and `.shape` for columns that are no lists of the same lengths.
  init(_ priceName: String, _ quantityName: String, in rows: TableSnapshot) throws {
    let priceLists: ArrayVector = try Ladder.lists(priceName, in: rows)
    let quantityLists: ArrayVector = try Ladder.lists(quantityName, in: rows)
    offsets = priceLists.offsets
    guard offsets == quantityLists.offsets else {
      throw KernelError.shape("`\(priceName)` and `\(quantityName)` must have as many values in each row")
    }
    prices = try DoubleColumn(priceName, values: priceLists.values)
    quantities = try DoubleColumn(quantityName, values: quantityLists.values)
  }

  private static func lists(_ name: String, in rows: TableSnapshot) throws -> ArrayVector {
    let column: Vector = rows.columns[try rows.requiredColumn(name)]
    if let lists = column as? ArrayVector { return lists }
    guard column.storage == .any else { return ArrayVector(offsets: Array(0...column.count), values: column) }
    let lists = try ArrayVector(.double)
    try lists.append(contentsOf: column)
    return lists
  }

  /// The indices of the first levels of a row.
  func levels(of row: Int, atMost count: Int) -> Range<Int> {
    offsets[row]..<offsets[row] + min(count, offsets[row + 1] - offsets[row])
  }

  /// 0 for an empty level.
  func price(_ level: Int) -> Double { quantities[level] > 0 ? prices[level] : 0 }
  func quantity(_ level: Int) -> Double { quantities[level] }
}

/// The columns of a table of snapshots that only the matching against books reads.
final class BookColumns {
  let bids: Ladder
  let offers: Ladder
  /// The trades since the previous snapshot; nil where only their volume counts.
  let trades: Ladder?
  /// The volumes that buyers and sellers have traded since the previous snapshot.
  let boughtVolume: DoubleColumn
  let soldVolume: DoubleColumn

  init(_ rows: TableSnapshot, _ rules: MarketRules) throws {
    bids = try Ladder("bidPrice", "bidQty", in: rows)
    offers = try Ladder("offerPrice", "offerQty", in: rows)
    trades = rules.data == .snapshotsWithTrades ? try Ladder("tradePrice", "tradeQty", in: rows) : nil
    let needsVolume: Bool = trades == nil && rules.matchesBooks && rules.volumeRatio > 0 && rows.rowCount > 0
    boughtVolume = try DoubleColumn("totalBidQty", in: rows, isRequired: needsVolume)
    soldVolume = try DoubleColumn("totalOfferQty", in: rows, isRequired: needsVolume)
  }

  func side(buying: Bool) -> Ladder { buying ? bids : offers }
}

/// The latest snapshot of a symbol, as a row of its table, and the orders that meet it.
final class Book {
  /// Nil before the first snapshot of a day.
  private(set) var columns: BookColumns?
  private(set) var row = 0
  private(set) var time = Int64.min
  /// The time of the first snapshot of the day.
  private(set) var firstTime = Int64.min
  /// The time of the latest snapshot at which an arriving order has ended with a rest.
  var failedTime: Int64?
  /// The quantities that fills have taken from the snapshot, by `slot`.
  private var taken: [Int64] = []
  /// The orders that have arrived, by price and then by time.
  private(set) var purchases: [Order] = []
  private(set) var sales: [Order] = []
  /// The orders that are in transit, oldest first. An order is listed again for its cancellation.
  var inTransit: [Order] = []

  func show(row: Int, of columns: BookColumns, at time: Int64) {
    if self.columns == nil { firstTime = time }
    if self.columns !== columns { self.columns = columns }
    self.row = row
    self.time = time
    if !taken.isEmpty { taken.removeAll(keepingCapacity: true) }
  }

  /// Forgets the snapshot at the end of a day, which also releases its table.
  func clear() { columns = nil }

  /// The best price of one side; 0 if that side is empty.
  func bestPrice(buying: Bool) -> Double {
    guard let ladder = columns?.side(buying: buying) else { return 0 }
    for level in ladder.levels(of: row, atMost: .max) where ladder.price(level) != 0 { return ladder.price(level) }
    return 0
  }

  /// The number of a level or trade of the snapshot, as the orders of one side see it.
  static func slot(_ index: Int, isTrade: Bool, for order: Order) -> Int {
    4 * index + (isTrade ? 2 : 0) + (order.direction.isBuy ? 1 : 0)
  }

  subscript(taken slot: Int) -> Int64 {
    get { slot < taken.count ? taken[slot] : 0 }
    set {
      while taken.count <= slot { taken.append(0) }
      taken[slot] = newValue
    }
  }

  func add(_ order: Order) {
    if order.direction.isBuy { Book.insert(order, into: &purchases) } else { Book.insert(order, into: &sales) }
  }

  private static func insert(_ order: Order, into orders: inout [Order]) {
    var index: Int = orders.count
    while index > 0, !orders[index - 1].accepts(order.limit ?? (order.direction.isBuy ? .infinity : -.infinity)) {
      index -= 1
    }
    orders.insert(order, at: index)
  }

  func remove(_ order: Order) { if order.direction.isBuy { purchases.remove(order) } else { sales.remove(order) } }
}

extension [Order] {
  mutating func remove(_ order: Order) { if let index = firstIndex(where: { $0 === order }) { remove(at: index) } }
}
