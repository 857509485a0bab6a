import WeirHost
import WeirTables

/// Reads the times of rows from one column, or from a DATE and a time of day, and writes those of results.
struct WindowTimes {
  private enum Source {
    case column(Int)
    /// Columns of dates and of times of day, and the units of a day.
    case dateAndTime(Int, Int, unitsPerDay: Int64)
  }

  private let source: Source
  /// The type of the times of results.
  let type: ElementType

  /// The column with the times; nil where there are two.
  var column: Int? { if case .column(let index) = source { index } else { nil } }

  /// - Throws: `.type` for columns that are no times, or do not go together.
  init(_ columns: [Int], of shape: TableSnapshot) throws {
    let types = columns.map { shape.columns[$0].type }
    switch types.count {
    case 1 where types[0].isTemporal && shape.columns[columns[0]].storage != .array:
      source = .column(columns[0])
      type = types[0]
    case 2 where types[0] == .date && WindowTimes.momentTypes[types[1]] != nil:
      type = WindowTimes.momentTypes[types[1]] ?? .timestamp
      source = .dateAndTime(
        columns[0], columns[1], unitsPerDay: WindowTimes.nanosecondsPerDay / type.nanosecondsPerUnit)
    default:
      throw KernelError.type(
        "`timeColumn` must be a column of times, or one of DATE and one of TIME, SECOND or NANOTIME")
    }
  }

  /// Also takes a column of integers, which a later step converts to times.
  init(ordering columns: [Int], of shape: TableSnapshot) throws {
    var own: TableSnapshot = shape
    if columns.count == 1, shape.columns[columns[0]].holdsEpochs {
      own.columns[columns[0]] = try Vector.empty(shape.columns[columns[0]].type == .long ? .timestamp : .datetime)
    }
    try self.init(columns, of: own)
  }

  private static let momentTypes: [ElementType: ElementType] = [
    .time: .timestamp, .second: .datetime, .nanotime: .nanotimestamp,
  ]
  private static let nanosecondsPerDay: Int64 = 86_400_000_000_000

  /// Engines add lengths to times, which must stay in the range of LONG: beyond this time, the year 2189 in
  /// nanoseconds, a row has none.
  static let farthest: Int64 = 3 << 61

  /// Writes the time of each row, `Int64.min` for null.
  func read(_ rows: TableSnapshot, into times: UnsafeMutablePointer<Int64>) {
    switch source {
    case .column(let index): WindowTimes.widen(rows.columns[index], into: times)
    case .dateAndTime(let dates, let clocks, let unitsPerDay):
      WindowTimes.widen(rows.columns[clocks], into: times)
      let column = rows.columns[dates]
      let days = column.pointer(Int32.self)
      for row in 0..<rows.rowCount {
        times[row] =
          days[row].isNull || times[row].isNull
          ? .null : Int64(days[row]).clampedProduct(unitsPerDay).clampedSum(times[row])
      }
    }
    if type.storage == .int64 { WindowTimes.removeFarTimes(times, count: rows.rowCount) }
  }

  private static func removeFarTimes(_ times: UnsafeMutablePointer<Int64>, count: Int) {
    // The highest bits of a time differ from 2^62 on: this loop has no branches.
    var bits: Int64 = 0
    for row in 0..<count { bits |= times[row] ^ (times[row] << 1) }
    guard bits < 0 else { return }
    for row in 0..<count where times[row].magnitude > farthest { times[row] = .null }
  }

  private static func widen(_ column: Vector, into times: UnsafeMutablePointer<Int64>) {
    guard column.storage == .int32 else {
      return times.update(from: column.pointer(Int64.self), count: column.count)
    }
    let values = column.pointer(Int32.self)
    for row in 0..<column.count { times[row] = values[row].isNull ? .null : Int64(values[row]) }
  }

  func column(_ times: [Int64]) throws -> Vector { try WindowTimes.column(times, type) }

  static func column(_ times: [Int64], _ type: ElementType) throws -> Vector {
    let column = try FixedVector(type, count: times.count)
    if type.storage == .int32 {
      for (row, time) in times.enumerated() { column.pointer(Int32.self)[row] = Int32(truncatingIfNeeded: time) }
    } else {
      for (row, time) in times.enumerated() { column.pointer(Int64.self)[row] = time }
    }
    return column
  }
}

extension Vector {
  /// Whether its elements may be the numbers of times.
  package var holdsEpochs: Bool { (type == .long || type == .int) && storage != .array }
}
