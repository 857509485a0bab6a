import WeirRuntime
import WeirTables

/// The bars or snapshots of one step with their indicators, as the arguments `msg` and `indicator` of callbacks.
final class Message {
  enum Form {
    /// A dictionary of the columns of one row.
    case flat(NarrowMessage?)
    /// A dictionary from each symbol to such a dictionary.
    case bySymbol
    case table
  }

  private var table: TableSnapshot
  private var keys: SharedKeys
  /// The indices of its rows in `table`.
  private var rows: [Int]
  private let symbolColumn: Int
  /// Whether `table` is a copy of the rows, with the indicators as further columns.
  private var hasJoined = false
  /// The symbols and one column for each indicator, with a value for each of `rows`; none without indicators.
  private var indicators: TableSnapshot?
  private let indicatorKeys: SharedKeys

  var count: Int { rows.count }

  /// Advances the indicators by the rows.
  /// - Parameter joinsIndicators: whether `msg` gets them as further columns.
  init(
    _ rows: [Int], of table: TableSnapshot, keys: SharedKeys, symbolColumn: Int, _ subscribed: Indicators,
    joinsIndicators: Bool, in session: SessionContext
  ) throws {
    self.table = table
    self.keys = keys
    self.rows = rows
    self.symbolColumn = symbolColumn
    indicatorKeys = subscribed.keys
    guard subscribed.count > 0 else { return }
    let part: TableSnapshot = try Message.gather(rows, of: table)
    let values: [Vector] = try subscribed.compute(part, symbolColumn: symbolColumn, in: session)
    indicators = TableSnapshot(differentNames: subscribed.names, columns: values)
    guard joinsIndicators else { return }
    let added = zip(subscribed.names, values).filter { part.columnIndex($0.0) == nil }
    self.table = try TableSnapshot(names: part.names + added.map(\.0), columns: part.columns + added.map(\.1))
    self.keys = try SharedKeys(self.table.names)
    self.rows = Array(rows.indices)
    hasJoined = true
  }

  /// Sets the second and the third argument of a callback.
  /// - Parameter range: of its rows; one row for a flat form.
  func pass(_ range: Range<Int>, as form: Form, in arguments: borrowing ArgumentSlab) throws {
    arguments[2] = .void
    switch form {
    case .flat(let narrow):
      arguments[1] = .void
      if let narrow, !hasJoined {
        arguments[1] = try narrow.cell(row: rows[range.lowerBound])
      } else {
        arguments[1] = keys.dictionary(row: rows[range.lowerBound], of: table.columns)
      }
      if let indicators { arguments[2] = indicatorKeys.dictionary(row: range.lowerBound, of: indicators.columns) }
    case .bySymbol:
      let own = Array(rows[range])
      let symbols: Vector = try table.columns[symbolColumn].gather(own).cast(to: .string)
      arguments[1] = try Message.bySymbol(symbols, own, table.columns, keys)
      if let indicators {
        arguments[2] = try Message.bySymbol(symbols, Array(range), indicators.columns, indicatorKeys)
      }
    case .table:
      arguments[1] = .table(Table(try Message.gather(Array(rows[range]), of: table)))
      if let indicators { arguments[2] = .table(Table(try Message.gather(Array(range), of: indicators))) }
    }
  }

  @inline(never)
  private static func gather(_ rows: [Int], of table: TableSnapshot) throws -> TableSnapshot {
    TableSnapshot(differentNames: table.names, columns: try table.columns.map { try $0.gather(rows) })
  }

  /// Of several rows of a symbol, the last one counts.
  private static func bySymbol(_ symbols: Vector, _ rows: [Int], _ columns: [Vector], _ keys: SharedKeys) throws -> Cell
  {
    let values = AnyVector(capacity: rows.count)
    var index = KeyIndex()
    var areDistinct = true
    for position in rows.indices {
      values.push(keys.dictionary(row: rows[position], of: columns))
      if index.insert(position, symbols) != nil { areDistinct = false }
    }
    guard areDistinct else { return .dictionary(try DictionaryObject(keys: symbols, values: values)) }
    return .dictionary(DictionaryObject(sharing: symbols.sharingHeader(), index: index, values: values))
  }
}
