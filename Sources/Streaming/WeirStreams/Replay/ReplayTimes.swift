import WeirTables

/// When rows happened, from their column of dates, their column of times, or both.
struct ReplayTimes {
  let date: String?
  let time: String?

  /// NANOTIMESTAMP, or NANOTIME for times without a date. Without both columns, the number of a row is its time.
  func column(of rows: TableSnapshot) throws -> Vector {
    if date == nil, time == nil { return try FixedVector.moments(Array(0..<Int64(rows.rowCount)), .nanotimestamp) }
    guard let date, let time, date.lowercased() != time.lowercased() else {
      let column = rows.columns[try Table.require(date ?? time ?? "", in: rows)]
      return try column.cast(to: column.type.isTimeOfDay ? .nanotime : .nanotimestamp)
    }
    let (day, clock) = (
      rows.columns[try Table.require(date, in: rows)], rows.columns[try Table.require(time, in: rows)]
    )
    guard day.type == .date, clock.type.isTimeOfDay else {
      throw KernelError.type(
        "`dateColumn` and `timeColumn` must be a DATE and a time of the day, got \(day.type.name) and \(clock.type.name)"
      )
    }
    let (days, times) = (try day.cast(to: .nanotimestamp).longs(), try clock.cast(to: .nanotime).longs())
    let sums: [Int64] = zip(days.elements, times.elements).map { $0.isNull || $1.isNull ? .null : $0 + $1 }
    return try FixedVector.moments(sums, .nanotimestamp)
  }
}

extension FixedVector {
  /// - Precondition: a vector of LONG.
  var elements: [Int64] {
    let values = pointer(Int64.self)
    return withExtendedLifetime(self) { (0..<count).map { values[$0] } }
  }
}
