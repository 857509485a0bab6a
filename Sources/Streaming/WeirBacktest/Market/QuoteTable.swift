import WeirHost
import WeirTables

/// The bars of one call of `appendQuotationMsg`, with the columns that matching reads as plain numbers.
struct BarTable {
  let rows: TableSnapshot
  let symbolColumn: Int
  private let times: FixedVector
  private let days: FixedVector
  private let prices: [DoubleColumn]

  /// - Throws: `.name` for a missing column, `.type` for one of another type.
  init(_ rows: TableSnapshot) throws {
    self.rows = rows
    symbolColumn = rows.columnIndex("symbol") ?? 0
    guard rows.columns.first != nil, rows.columns[symbolColumn].type.isLiteral else {
      throw KernelError.type("the bars must have a column `symbol` of strings")
    }
    let times = rows.columns[try BarTable.require("tradeTime", in: rows)]
    let days = rows.columnIndex("tradingDay").map { rows.columns[$0] } ?? times
    guard [times, days].allSatisfy({ $0.type.hasDate && $0.storage != .array }) else {
      throw KernelError.type("`tradeTime` of the bars must be a TIMESTAMP, and `tradingDay` a DATE")
    }
    self.times = try times.cast(to: .timestamp).longs()
    self.days = try days.cast(to: .date).longs()
    let required = ["open", "low", "high", "close", "volume"]
    for name in required { _ = try BarTable.require(name, in: rows) }
    prices = try (required + ["upLimitPrice", "downLimitPrice", "settlementPrice"]).map {
      try DoubleColumn($0, in: rows)
    }
  }

  static func require(_ name: String, in rows: TableSnapshot) throws -> Int {
    guard let index = rows.columnIndex(name) else {
      throw KernelError(.name, "the table has no column `\(name)`; it has \(rows.names.joined(separator: ", "))")
    }
    return index
  }

  var count: Int { rows.rowCount }
  func symbol(at row: Int) -> String { rows.columns[symbolColumn].text(at: row) }
  func time(at row: Int) -> Int64 { times.pointer(Int64.self)[row] }

  /// `tradingDay`, or where that is missing the date of the time.
  func day(at row: Int) -> Int64 {
    let day = days.pointer(Int64.self)[row]
    return day.isNull ? time(at: row).flooredDivision(by: 86_400_000) : day
  }

  func bar(at row: Int) -> Bar {
    Bar(
      time: time(at: row), day: day(at: row), open: prices[0][row], low: prices[1][row], high: prices[2][row],
      close: prices[3][row], volume: prices[4][row], upperLimit: prices[5][row], lowerLimit: prices[6][row],
      settlement: prices[7][row])
  }

  /// The table of some rows.
  func part(_ chosen: [Int]) throws -> TableSnapshot {
    TableSnapshot(differentNames: rows.names, columns: try rows.columns.map { try $0.gather(chosen) })
  }
}

/// A column of numbers by its name. A null, and every row of a missing column, reads as 0.
struct DoubleColumn {
  private let values: FixedVector?

  init(_ name: String, in rows: TableSnapshot) throws {
    values = try rows.columnIndex(name).map { index in
      let column = rows.columns[index]
      guard column.storage != .array, column.type.isNumeric || column.type.isDecimal else {
        throw KernelError.type("the column `\(name)` must have numbers, got \(column.type.name)")
      }
      return try column.doubles()
    }
  }

  subscript(row: Int) -> Double {
    guard let value = values?.pointer(Double.self)[row], value.hasValue, value.isFinite else { return 0 }
    return value
  }
}
