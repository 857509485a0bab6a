import WeirHost
import WeirRuntime
import WeirTables

/// The columns of the quotes or of the orders of a simulator: a table of the user, and a map of the simulator's names.
final class MessageSchema {
  /// The names of earlier versions of the plug-in, in lower case.
  private static let aliases: [String: String] = [
    "time": "timestamp", "upperlimitprice": "upLimitPrice", "lowerlimitprice": "downLimitPrice", "qty": "orderQty",
    "totaltradeqtyatbid": "totalBidQty", "totaltradeqtyatoffer": "totalOfferQty",
  ]

  /// The user's columns, without rows.
  let shape: TableSnapshot
  /// The simulator's names, and the index of each in `shape`.
  private var names: [String] = []
  private var indices: [Int] = []

  /// A column that the map leaves out keeps its name.
  /// - Throws: `.name` for a column that the table lacks.
  init(_ shape: TableSnapshot, map: DictionaryObject) throws {
    self.shape = shape
    let (keys, values) = (try map.keys, try map.values)
    for row in 0..<keys.count {
      let name: String = keys.text(at: row)
      add(Self.aliases[name.lowercased()] ?? name, try shape.requiredColumn(values.text(at: row)))
    }
    for index in shape.names.indices where !indices.contains(index) { add(shape.names[index], index) }
  }

  private func add(_ name: String, _ index: Int) {
    guard !names.contains(where: { $0.lowercased() == name.lowercased() }) else { return }
    names.append(name)
    indices.append(index)
  }

  /// The columns of `shape` under the simulator's names.
  func renamed(_ columns: [Vector]) -> TableSnapshot {
    TableSnapshot(differentNames: names, columns: indices.map { columns[$0] })
  }

  /// The columns of `shape` in the second argument: a table, or a tuple with one row or with whole columns.
  /// - Throws: `.shape` and `.type` for a message that does not fit.
  func columns(of call: borrowing Call) throws -> [Vector] {
    let problem: String = "must be a table or a tuple with the columns \(shape.names.joined(separator: ", "))"
    if let rows = try call[1].table?.snapshotForQuery() {
      let named: [Int] = shape.names.compactMap(rows.columnIndex)
      if named.count == shape.names.count { return named.map { rows.columns[$0] } }
      guard rows.columns.count == shape.columns.count else { throw call.invalid(1, problem) }
      return rows.columns
    }
    guard let tuple = call[1].tuple, tuple.count == shape.columns.count else { throw call.invalid(1, problem) }
    let columns: [Vector] = try shape.columns.enumerated().map { index, model in
      let column: Vector = try model.emptyLike(capacity: 1)
      let value: Cell = tuple.cell(at: index)
      // A plain vector is one row of an array vector.
      if let rows = value.vector, rows.storage.isNested || !model.storage.isNested {
        try column.append(contentsOf: rows)
      } else {
        try column.append(value.isMissing ? .void : value.copy())
      }
      return column
    }
    guard columns.allSatisfy({ $0.count == columns[0].count }) else {
      throw call.invalid(1, problem + " of one length")
    }
    return columns
  }
}
